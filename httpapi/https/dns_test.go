package https

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"todod/deploy/need"
	"todod/fsm"
	"todod/server"
)

var sharedIP = netip.MustParseAddr("192.168.1.250")

func TestProvidersPointTheName(t *testing.T) {
	for _, c := range []struct{ provider, token, name, zone string }{
		{server.DuckDNS, duckToken, "smith.duckdns.org", "duckdns.org"},
		{server.Cloudflare, flareToken, "example.org", "example.org"},
		{server.Cloudflare, flareToken, "todo.smith.example.org", "example.org"},
		{server.Cloudflare, flareToken, "todo.home.example.org", "home.example.org"},
	} {
		fake, s := newFakeProviders(t), &solver{DNS: server.DNS{Name: c.name, Provider: c.provider}, token: c.token}
		challenge := acme.Challenge{KeyAuthorization: "key"}
		must(t, errors.Join(s.setAddress(t.Context(), sharedIP.Next()), s.setAddress(t.Context(), sharedIP), s.Present(t.Context(), challenge)))
		must(t, s.Present(t.Context(), challenge)) // as the next node does if the first has died
		if got := fake.all(); len(got) != 2 || !strings.Contains(got[1], challenge.DNS01KeyAuthorization()) {
			t.Errorf("%s during a challenge: %q", c.name, got)
		}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		must(t, s.CleanUp(over, challenge))
		if got := fake.all(); s.Zone != c.zone || !slices.Equal(got, []string{c.name + " A 192.168.1.250"}) {
			t.Errorf("%s is in the zone %s, with the records %q", c.name, s.Zone, got)
		}
	}
}

func wantSentence(t *testing.T, err error, says, token string) {
	t.Helper()
	text := fmt.Sprintf("%+v", err)
	_, isProviderError := errors.AsType[providerError](err)
	if !isProviderError || !strings.Contains(text, says) || strings.Contains(text, "\n") || len(text) > 300 ||
		strings.Contains(text, token) || strings.Contains(text, url.QueryEscape(token)) {
		t.Errorf("got %q, want a short line with %q and without the token", text, says)
	}
}

func TestProviderErrorsHideTheToken(t *testing.T) {
	echo := func(r *http.Request) string {
		return r.URL.String() + " " + r.Header.Get("Authorization") + " " + url.QueryEscape(r.Header.Get("Authorization"))
	}
	lost := func(r *http.Request) (*http.Response, error) { return nil, errors.New("a proxy refused " + echo(r)) }
	garbled := func(r *http.Request) (*http.Response, error) {
		return &http.Response{StatusCode: http.StatusBadGateway, Body: io.NopCloser(strings.NewReader(`{"errors":[{"message":"` + echo(r) + `"}]}`))}, nil
	}
	proxied := func(*http.Request) (*http.Response, error) { // as in github.com/maxfield-allison/dnsweaver/issues/161
		return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(`{"errors":[{"code":9003,"message":"Target is not allowed for a proxied record"}]}`))}, nil
	}
	silent := func(r *http.Request) (*http.Response, error) { <-r.Context().Done(); return nil, r.Context().Err() }
	for _, c := range []struct {
		provider, token, name string
		broken                func(*http.Request) (*http.Response, error)
		says                  string
	}{
		{server.DuckDNS, strings.Repeat("a+/=", 9), "smith.duckdns.org", nil, "DuckDNS refused the token for smith.duckdns.org"},
		{server.DuckDNS, duckToken, "jones.duckdns.org", nil, "DuckDNS refused the token for jones.duckdns.org"},
		{server.DuckDNS, duckToken[1:], "smith.duckdns.org", nil, "has 36 characters"},
		{server.DuckDNS, duckToken, "todo.smith.duckdns.org", nil, "is no name of DuckDNS"},
		{server.DuckDNS, duckToken, "duckdns.org", nil, "is no name of DuckDNS"},
		{server.DuckDNS, duckToken, "smith.duckdns.org", lost, "DuckDNS does not answer"},
		{server.DuckDNS, duckToken, "smith.duckdns.org", garbled, "neither OK nor KO"},
		{server.DuckDNS, duckToken, "smith.duckdns.org", silent, "DuckDNS does not answer"},
		{server.Cloudflare, "wrong-one", "todo.example.org", nil, "Invalid access token"},
		{server.Cloudflare, flareToken, "todo.example.net", nil, "no zone for todo.example.net"},
		{server.Cloudflare, flareToken, "todo.example.org", lost, "Cloudflare does not answer"},
		{server.Cloudflare, flareToken, "todo.example.org", garbled, "HTTP 502"},
		{server.Cloudflare, flareToken, "todo.example.org", proxied, "turn the record's proxy off"},
		{server.Cloudflare, flareToken, "todo.example.org", silent, "Cloudflare does not answer"},
	} {
		synctest.Test(t, func(t *testing.T) {
			fake, s := newFakeProviders(t), &solver{DNS: server.DNS{Name: c.name, Provider: c.provider}, token: c.token}
			fake.broken = c.broken
			began := time.Now()
			wantSentence(t, s.setAddress(t.Context(), sharedIP), c.says, c.token)
			if got := fake.all(); got != nil || time.Since(began) > 30*time.Second {
				t.Errorf("%s: after %v, the records are %q", c.says, time.Since(began), got)
			}
		})
	}
}

// script returns a solver whose program is a shell script.
func script(t *testing.T, text string) *solver {
	t.Helper()
	need.Programs(t, "sh")
	s := &solver{server.DNS{Name: "smith.dedyn.io", Provider: server.DNSCommand}, "s3cr3t+to/ken", filepath.Join(t.TempDir(), "dns hook")}
	must(t, os.WriteFile(s.program, []byte("#!/bin/sh\n"+text), 0o700))
	return s
}

func TestDNSCommand(t *testing.T) {
	t.Setenv("RESTIC_PASSWORD", "of-the-backups")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "of-the-backups")
	s := script(t, `{ printf '%s|' "$@"; cat; env; } >"$0.out"`)
	must(t, s.changeTXT(t.Context(), present, "-a; b"))
	out, err := os.ReadFile(s.program + ".out")
	must(t, err)
	env, ok := strings.CutPrefix(string(out), "present|_acme-challenge.smith.dedyn.io.|-a; b|s3cr3t+to/ken\n")
	if !ok || !strings.Contains(env, "PATH="+os.Getenv("PATH")) || strings.Contains(env, "of-the-backups") || strings.Contains(env, s.token) {
		t.Errorf("the program got\n%s", out)
	}

	s = script(t, `read -r token; head -c 100000 /dev/zero; echo; echo "401 for $token" >&2; exit 22`)
	wantSentence(t, s.changeTXT(t.Context(), cleanup, "x"), "failed at 'cleanup' (exit status 22, 401 for [token])", s.token)
	must(t, os.Remove(s.program))
	wantSentence(t, s.changeTXT(t.Context(), present, "x"), "no such file", s.token)
}

// A program that hangs is ended, with its children.
func TestDNSCommandThatHangs(t *testing.T) {
	s := script(t, `sleep 600 >"$0.pipe"; true`)
	need.Programs(t, "mkfifo")
	if err := exec.Command("mkfifo", s.program+".pipe").Run(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	failed := make(chan error)
	go func() { failed <- s.changeTXT(ctx, present, "x") }()
	pipe, err := os.Open(s.program + ".pipe") // it returns when the child runs
	must(t, err)
	defer pipe.Close()
	cancel()
	wantSentence(t, <-failed, "did not finish 'present' in time", s.token)
	_ = pipe.SetReadDeadline(time.Now().Add(30 * time.Second)) // not all systems have deadlines for a named pipe
	if _, err := pipe.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the child still runs: %v", err)
	}
}

// The manual's script sends what deSEC's API takes: a list of record sets, in which one without records is deleted.
// See github.com/desec-io/desec-stack, docs/dns/rrsets.rst, "Bulk Operations".
func TestManualScriptForDeSEC(t *testing.T) {
	need.Programs(t, "curl")
	got := make(chan string, 3)
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var sets []struct {
			Subname, Type string
			TTL           int
			Records       []string
		}
		if r.Header.Get("Authorization") != "Token s3cr3t+to/ken" {
			w.WriteHeader(http.StatusUnauthorized)
		} else if json.NewDecoder(r.Body).Decode(&sets) != nil || r.Header.Get("Content-Type") != "application/json" {
			w.WriteHeader(http.StatusBadRequest)
		}
		got <- fmt.Sprint(r.Method, " ", r.URL.Path, " ", sets)
	}))
	defer fake.Close()
	page, err := os.ReadFile("../../deploy/docs/https.md")
	must(t, err)
	text := regexp.MustCompile("(?s)#!/bin/sh\n(.*?)https://desec.io(.*?)```").FindStringSubmatch(string(page))
	s := script(t, text[1]+fake.URL+text[2])
	for _, step := range [][2]string{{present, `["-v"]`}, {cleanup, "[]"}} {
		must(t, s.changeTXT(t.Context(), step[0], "-v"))
		if got, want := <-got, "PUT /api/v1/domains/smith.dedyn.io/rrsets/ [{_acme-challenge TXT 3600 "+step[1]+"}]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	s.token = "wrong-one"
	wantSentence(t, s.changeTXT(t.Context(), present, "v"), "401", s.token)
}

// useDNS starts pebble-challtestsrv on loopback, and makes the ACME server validate names with it. It returns a function that
// publishes a TXT record.
func (s *acmeServer) useDNS() (publish func(name, text string)) {
	t := s.t
	need.GoProgram(t, s.dir, strings.Replace(pebble, "@", "-challtestsrv@", 1))
	free, err := net.Listen("tcp", "127.0.0.1:0") // freeAddr would keep the UDP port
	must(t, err)
	must(t, free.Close())
	s.resolver = free.Addr().String()
	management := freeAddr(t)
	dns := exec.Command(filepath.Join(s.dir, "pebble-challtestsrv"), "-dnsserver", s.resolver, "-management", management,
		"-http01=", "-https01=", "-tlsalpn01=", "-doh=", "-defaultIPv4=", "-defaultIPv6=")
	must(t, dns.Start())
	t.Cleanup(func() { _, _ = dns.Process.Kill(), dns.Wait() })
	post := func(name, text string) bool {
		resp, err := client().Post("http://"+management+"/set-txt", "application/json", strings.NewReader(fmt.Sprintf(`{"host":%q,"value":%q}`, name+".", text)))
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}
	waitUntil(t, "the DNS server", func() bool { return post("up.example.org", "up") })
	return func(name, text string) {
		if !post(name, text) {
			t.Errorf("the record %s was not published", name)
		}
	}
}

// Pebble validates the records that the providers get. The names have no address, so it cannot connect to a node.
func TestOrdersByDNS_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	n, skip := startNodeWithClock(t)
	ctx, pebble := t.Context(), newACMEServer(t, 90*24*time.Hour)
	publish := pebble.useDNS()
	pebble.start()
	fake := newFakeProviders(t)
	fake.publish = publish
	var log bytes.Buffer
	_, c := serve(t, Config{ACME: "https://" + pebble.addr + "/dir", ACMERoots: filepath.Join(pebble.dir, "cert.pem")})
	c.cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	c.Use(n)
	c.setHost("192.168.1.1", 443)
	o := c.orders.Load()
	must(t, c.Prepare(ctx))
	order := func(d server.DNS, token string) schedule {
		t.Helper()
		must(t, errors.Join(n.SetDNS(ctx, d, token), c.SetNames(ctx, []string{d.Name}, slices.DeleteFunc(c.Names(), func(name string) bool { return name == d.Name }))))
		o.renew(ctx)
		waitUntil(t, "the order", func() bool { return !o.dnsOrderRunning.Load() })
		must(t, o.storage.read(ctx, func(*server.Reading) {}))
		s, _ := o.state(d.Name)
		return s
	}
	secrets := func() (keys []string) {
		must(t, o.storage.read(ctx, func(r *server.Reading) { keys = r.SecretKeys("dns/") }))
		return keys
	}

	// A token that was revoked pauses the cluster, as a refusal does.
	duck := server.DNS{Name: "smith.duckdns.org", Provider: server.DuckDNS, Zone: "duckdns.org", Wait: time.Millisecond, HasToken: true}
	revoked := strings.ToUpper(duckToken)
	if s := order(duck, revoked); s.Pause != time.Minute || !strings.HasPrefix(s.Error, "DuckDNS refused the token") {
		t.Errorf("with a revoked token: %+v", s)
	}
	flare := server.DNS{Name: "todo.example.org", Provider: server.Cloudflare, Zone: "example.org", Wait: time.Millisecond, HasToken: true}
	for _, step := range []struct {
		server.DNS
		token string
	}{{duck, duckToken}, {flare, flareToken}} {
		if s := order(step.DNS, step.token); s.Error != "" || fake.all() != nil {
			t.Fatalf("%s: %+v, with the records %q left", step.Provider, s, fake.all())
		}
		cert, err := c.get(&tls.ClientHelloInfo{ServerName: step.Name})
		if err != nil || !strings.HasPrefix(cert.Leaf.Issuer.CommonName, "Pebble") || cert.Leaf.VerifyHostname(step.Name) != nil {
			t.Errorf("%s has no certificate of Pebble: %v", step.Name, err)
		}
	}
	wantClusterCA(t, c, "192.168.1.1", "192.168.1.1")
	if got := secrets(); !slices.Equal(got, []string{"dns/cloudflare"}) {
		t.Errorf("the cluster keeps the tokens %q", got)
	}

	// A new shared address needs no new token, unless that was on a stolen disk.
	if _, err := c.PointName(ctx, flare, "", sharedIP); err != nil || !slices.Equal(fake.all(), []string{"todo.example.org A 192.168.1.250"}) {
		t.Errorf("with the stored token: %v, %q", err, fake.all())
	}
	_, err := n.ChangeAccounts(ctx, fsm.SignOut{}, fsm.Root)
	must(t, err)
	if s := order(flare, ""); !strings.Contains(s.Error, "revoke it at the provider, then run 'sudo todod setup --dns cloudflare'") {
		t.Errorf("after a theft: %+v", s)
	}

	takeOverOrder(t, o, n, fake, skip)

	// A node without the program leaves the name to the others.
	if s := order(server.DNS{Name: "smith.dedyn.io", Provider: server.DNSCommand, Wait: time.Millisecond}, ""); s != (schedule{}) {
		t.Errorf("without the program: %+v", s)
	}
	if text := log.String(); strings.Contains(strings.ToLower(text), duckToken) || strings.Contains(text, flareToken) {
		t.Errorf("the log has a token:\n%s", text)
	}
}
