package https

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// pebble is an ACME server for tests, by the makers of Let's Encrypt.
const pebble = "github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3"

// acmeServer is a Pebble that skips validation and issues certificates that last a few seconds.
type acmeServer struct {
	t          *testing.T
	dir, addr  string
	management string // the address at which tests control it
	resolver   string // the DNS server with which it does validate names, or ""
	process    *exec.Cmd
}

// freeAddr returns an address that no other test or connection takes while its server is off.
func freeAddr(t *testing.T) string {
	t.Helper()
	addr, err := localnode.FreeAddr()
	must(t, err)
	return addr
}

func newACMEServer(t *testing.T, lasts time.Duration) *acmeServer {
	t.Helper()
	s := &acmeServer{t: t, dir: t.TempDir(), addr: freeAddr(t), management: freeAddr(t)}
	need.GoProgram(t, s.dir, pebble)
	_, key, cert, err := sign(&x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	config, err := json.Marshal(map[string]any{"pebble": map[string]any{"listenAddress": s.addr, "managementListenAddress": s.management, "certificate": "cert.pem", "privateKey": "key.pem",
		"profiles": map[string]any{"default": map[string]any{"description": "", "validityPeriod": int(lasts.Seconds())}}}})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{"pebble.json": config, "cert.pem": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		"key.pem": pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})} {
		if err := os.WriteFile(filepath.Join(s.dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(s.stop)
	return s
}

func (s *acmeServer) start() {
	s.t.Helper()
	s.process = exec.Command("./pebble", "-config", "pebble.json")
	s.process.Dir, s.process.Env = s.dir, append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0")
	if s.resolver == "" {
		s.process.Env = append(s.process.Env, "PEBBLE_VA_ALWAYS_VALID=1")
	} else {
		s.process.Args = append(s.process.Args, "-dnsserver", s.resolver)
	}
	if err := s.process.Start(); err != nil {
		s.t.Fatal(err)
	}
	waitUntil(s.t, "the ACME server", func() bool {
		conn, err := net.Dial("tcp", s.addr)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

func (s *acmeServer) stop() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
		s.process = nil
	}
}

// While the ACME server is down, the old certificate is used until it expires, and the status and the log give the reason. When
// the server is back, the next attempt succeeds.
func TestRenewalWithoutTheACMEServer_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	n, server := startNode(t), newACMEServer(t, 12*time.Second)
	var log bytes.Buffer
	_, c := serve(t, Config{ACME: "https://" + server.addr + "/dir", ACMERoots: filepath.Join(server.dir, "cert.pem")})
	c.cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	c.Use(n)
	const name = "todo.example.org"
	host := name
	c.host.Store(&host)
	waitUntil(t, "a leader", func() bool { return c.addName(t.Context(), name) == nil })
	o := newOrders(c, n, 443)
	c.orders.Store(o)
	shows := func() *x509.Certificate {
		t.Helper()
		cert, err := c.get(&tls.ClientHelloInfo{ServerName: name})
		if err != nil {
			t.Fatal(err)
		}
		return cert.Leaf
	}
	attempt := func() Status {
		t.Helper()
		clear(o.lastAttempt) // as if the pause had passed
		if s, _ := o.state(name); s.Pause > 0 {
			must(t, c.SetNames(t.Context(), []string{name}, nil))
		}
		o.renew(t.Context())
		return c.Status()[0]
	}

	server.start()
	if s := attempt(); s.Error != "" || s.due || !c.trusted() {
		t.Fatalf("want a trusted certificate that is not due, got %+v\n%s", s, &log)
	}
	first := shows()
	server.stop()
	if s := attempt(); s.Error != "" {
		t.Errorf("renewal was attempted before it was due: %+v", s)
	}
	waitUntil(t, "the renewal to be due", func() bool { return isDue(first) })
	for range 2 {
		if s := attempt(); !strings.HasPrefix(s.Error, "the ACME server does not answer: ") || !s.Ends.Equal(first.NotAfter) || c.Due() != 1 {
			t.Errorf("the status is %+v, want that the ACME server does not answer, and the first certificate still due", s)
		}
	}
	if why := "got no certificate, trying again"; strings.Count(log.String(), why) != 1 {
		t.Errorf("want %q exactly once in the log:\n%s", why, &log)
	}
	if time.Now().Before(first.NotAfter) && !shows().Equal(first) {
		t.Error("the old certificate was dropped before it expired")
	}
	server.start()
	attempt() // Pebble has forgotten the account, and gets another one
	if s := attempt(); s.Error != "" || !s.Ends.After(first.NotAfter) || c.Due() != 0 || shows().Equal(first) {
		t.Errorf("after the ACME server restarted: got %+v, want a new certificate\n%s", s, &log)
	}
}

func waitUntil(t *testing.T, what string, reached func() bool) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); !reached(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// trusted reports whether this node has a publicly trusted certificate for its first host.
func (c *Certificates) trusted() bool {
	all := c.Status()
	return len(all) > 0 && c.TrustedAt(all[0].Host)
}
