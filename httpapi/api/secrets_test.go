package api

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// headerEcho answers each request with its Authorization header, as the name of a person.
type headerEcho struct{}

func (headerEcho) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"person":{"name":%q}}`, r.Header.Get("Authorization"))
}

func (e headerEcho) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	e.ServeHTTP(w, r)
	return w.Result(), nil
}

func sentToken(t *testing.T, c *Client) string {
	t.Helper()
	session, err := c.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(session.Person.Name, "Bearer ")
}

func TestKeysOfTokensAreAddresses(t *testing.T) {
	for _, c := range []struct{ addr, key, want string }{
		{"n1.example:5454", "n1.example:5454", "secret"},
		{"http://n1.example:5454/", "http://n1.example:5454/", "secret"},
		{"127.0.0.1:5454", ":5454", "secret"},
		{"https://n1.example:5454", "n1.example:5454", "secret"},
		{"https://N1.example/", "https://N1.example/", "secret"},
		{"https://n1.example", "https://n1.example:443", "secret"},
		{"https://n1.example", "N1.example:443", "secret"},
		{"n1.example:5454", "https://n1.example:5454", ""},
		{"http://n1.example:443", "https://n1.example", ""},
		{"https://n1.example", "n1.example:5454", ""},
		{"https://n2.example", "https://n1.example", ""},
	} {
		client, err := NewClient([]string{c.addr}, Options{Transport: headerEcho{}, Tokens: map[string]string{c.key: "secret"}})
		if err != nil {
			t.Fatal(err)
		}
		if got := sentToken(t, client); got != c.want {
			t.Errorf("the key %s sent %q to %s, want %q", c.key, got, c.addr, c.want)
		}
	}
}

func TestTokenGoesOnlyToTheGivenAddresses(t *testing.T) {
	addrs := []string{"https://n1.example:5454", "https://n2.example:5454/", "https://n3.example"}
	opt := Options{Transport: headerEcho{}, Token: "secret", Tokens: map[string]string{"https://n3.example": "own"}}
	client, err := NewClient(addrs, opt)
	if err != nil {
		t.Fatal(err)
	}
	for addr, want := range map[string]string{
		addrs[0]: "secret", addrs[1]: "secret", addrs[2]: "own", "n1.example:5454": "", "https://n4.example": "",
	} {
		one, err := client.At(addr)
		if err != nil {
			t.Fatal(err)
		}
		if got := sentToken(t, one); got != want {
			t.Errorf("%s got the token %q, want %q", addr, got, want)
		}
	}
}

func TestNewClientRefusesMisplacedSecrets(t *testing.T) {
	addrs := []string{"https://n1.example:5454", "n2.example:5454"}
	for want, opt := range map[string]Options{
		"without encryption":  {Token: "secret"},
		"Options.Tokens":      {Tokens: map[string]string{"n1.example": "secret"}},
		"Options.Authorities": {Authorities: map[string]string{"n1.example": "00"}},
	} {
		if _, err := NewClient(addrs, opt); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("NewClient with %+v failed with %v, want %q", opt, err, want)
		}
	}
}

func TestKeysOfAuthoritiesAreAddresses(t *testing.T) {
	s := httptest.NewTLSServer(headerEcho{})
	defer s.Close()
	// The certificate of httptest signs itself, so it is also the authority of the chain.
	own := s.TLS.Certificates[0]
	s.TLS.Certificates[0] = tls.Certificate{Certificate: [][]byte{own.Certificate[0], own.Certificate[0]}, PrivateKey: own.PrivateKey}
	sum := sha256.Sum256(own.Certificate[0])

	for key, fingerprint := range map[string]string{
		s.Listener.Addr().String(): fmt.Sprintf("%x", sum),
		s.URL + "/":                strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":"),
	} {
		client, err := NewClient([]string{s.URL}, Options{Token: "secret", Authorities: map[string]string{key: fingerprint}})
		if err != nil {
			t.Fatal(err)
		}
		if got := sentToken(t, client); got != "secret" {
			t.Errorf("with the key %s, the node got the token %q", key, got)
		}
		client.Close()
	}
}
