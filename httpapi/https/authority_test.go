package https

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"strings"
	"testing"

	"todod/fsm"
	"todod/server"
)

func TestIsPublic(t *testing.T) {
	for host, want := range map[string]bool{"todo.example.org": true, "Todo.Example.Org.": true, "n1": false, "localhost": false, "n1.lan": false, "n1.Local": false, "nas.fritz.box": false,
		"fritz.box": false, "notlocal": false, "not.mylocal": true, "8.8.8.8": true, "10.1.2.3": false, "192.168.1.1": false, "172.31.0.1": false, "172.32.0.1": true, "100.100.1.1": false,
		"169.254.1.1": false, "127.0.0.1": false, "::1": false, "fd00::1": false, "fe80::1": false, "2606:4700::1": true, "::ffff:10.0.0.1": false, "0.0.0.0": false, "224.0.0.1": false} {
		if got := IsPublic(host); got != want {
			t.Errorf("IsPublic(%s) = %v, want %v", host, got, want)
		}
	}
}

// startNode starts a cluster of one.
func startNode(t *testing.T) *server.Node {
	t.Helper()
	n, err := server.Open(server.Config{ID: "n1", Data: t.TempDir(), Raft: "127.0.0.1:0", AdvertiseHTTP: "127.0.0.1:1", NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	waitUntil(t, "the node to be ready", func() bool { return n.Ready() == nil })
	return n
}

// The cluster's CA is valid only for private names and addresses.
func TestAuthority(t *testing.T) {
	n := startNode(t)
	addr, c := serve(t, Config{})
	c.Use(n)
	if text, fingerprint := c.Authority(); text != "" || fingerprint != "" {
		t.Errorf("before Prepare: got the CA %s, want none", text)
	}
	if err := c.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := n.SetSecret(t.Context(), fsm.SetSecret{Key: fsm.SecretNames, Value: "nas.local,todo.example.org"}); err != nil {
		t.Fatal(err)
	}
	text, fingerprint := c.Authority()
	if len(fingerprint) != 64 || strings.Contains(text, "KEY-----") {
		t.Errorf("want a fingerprint of 64 digits and a certificate without its key, got %s\n%s", fingerprint, text)
	}
	if err := c.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	if again, _ := c.Authority(); again != text {
		t.Error("the second Prepare replaced the CA")
	}
	trust := x509.NewCertPool()
	trust.AppendCertsFromPEM([]byte(text))
	for name, want := range map[string]bool{"": true, "localhost": true, "nas.local": true, "todo.example.org": false, "other.local": false, "evil.example": false} {
		tr := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trust, ServerName: name}, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: tr}).Get("https://" + addr)
		if err == nil {
			resp.Body.Close()
		}
		if (err == nil) != want {
			t.Errorf("a request to %q gave %v, want trusted = %v", name, err, want)
		}
	}
	// Server names that clients invent do not trigger new certificates.
	before := c.permittedCert
	for range 100 {
		if conn, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: trust, ServerName: "a.local"}); err == nil {
			conn.Close()
			t.Fatal("an invented name was certified")
		}
	}
	if before == nil || c.permittedCert != before || c.unpermittedCert == nil {
		t.Error("want the same certificate as before inside the constraints, and one outside them")
	}
}
