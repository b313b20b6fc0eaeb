package https

import (
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// serve starts a server that responds with the protocol of the request.
func serve(t *testing.T, cfg Config) (addr string, c *Certificates) {
	t.Helper()
	cfg.Logger = slog.New(slog.DiscardHandler)
	c, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		kind := "plain "
		if r.TLS != nil {
			kind = "secure "
		}
		io.WriteString(w, kind+r.Proto)
	})}
	l := Listen(raw, c.TLS(), Protocol{Name: "other", TLS: func() *tls.Config {
		config := c.TLS()
		config.NextProtos = []string{"other"}
		return config
	}, Take: func(conn *tls.Conn) {
		io.WriteString(conn, "other")
		conn.Close()
	}})
	go s.Serve(l) // until it is closed
	t.Cleanup(func() { s.Close() })
	return raw.Addr().String(), c
}

func client(versions ...string) *http.Client {
	tr := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true, NextProtos: versions}, ForceAttemptHTTP2: len(versions) == 0}
	return &http.Client{Transport: tr}
}

// One port serves HTTP, HTTPS and HTTP/2.
func TestOnePort(t *testing.T) {
	addr, _ := serve(t, Config{})
	silent := make([]net.Conn, maxSilent+10) // these must not block other clients
	for i := range silent {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		silent[i] = conn
	}
	for _, c := range []struct {
		client    *http.Client
		url, want string
	}{
		{client(), "http://" + addr, "plain HTTP/1.1"},
		{client(), "https://" + addr, "secure HTTP/2.0"},
		{client("http/1.1"), "https://" + addr, "secure HTTP/1.1"},
	} {
		resp, err := c.client.Get(c.url)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if string(body) != c.want || err != nil {
			t.Errorf("%s: %q, %v, want %q", c.url, body, err, c.want)
		}
		c.client.CloseIdleConnections()
	}
	// The oldest silent connections were closed to make room.
	if err := silent[0].SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := silent[0].Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("the oldest silent connection: %v", err)
	}
}

// Clients that ask for the other protocol do not reach the HTTP server.
func TestOtherProtocol(t *testing.T) {
	addr, _ := serve(t, Config{})
	conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"other"}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, err := io.ReadAll(conn); string(got) != "other" || err != nil {
		t.Errorf("the other protocol answered %q, %v; want the text other", got, err)
	}
}

// writeKeyPair writes a new pair, and returns the certificate.
func writeKeyPair(t *testing.T, cert, key string) *x509.Certificate {
	t.Helper()
	pair, err := (&Certificates{}).selfSigned()
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(pair.PrivateKey.(*ecdsa.PrivateKey))
	if err != nil {
		t.Fatal(err)
	}
	for name, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: pair.Certificate[0]}, key: {Type: "EC PRIVATE KEY", Bytes: der}} {
		if err := os.WriteFile(name, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return pair.Leaf
}

// Changed files are reloaded. While certificate and key do not match, the old certificate stays.
func TestFiles(t *testing.T) {
	dir := t.TempDir()
	cert, key, other := filepath.Join(dir, "cert"), filepath.Join(dir, "key"), filepath.Join(dir, "other")
	first := writeKeyPair(t, cert, key)
	addr, c := serve(t, Config{CertFile: cert, KeyFile: key})
	shows := func(want *x509.Certificate) {
		t.Helper()
		c.mu.Lock()
		c.checkedAt = time.Time{} // as if a second had passed
		c.mu.Unlock()
		conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if got := conn.ConnectionState().PeerCertificates[0]; !got.Equal(want) {
			t.Errorf("got certificate %s, want %s", got.SerialNumber, want.SerialNumber)
		}
	}
	shows(first)
	second := writeKeyPair(t, cert, other)
	touch(t, cert)
	shows(first)
	if err := os.Rename(other, key); err != nil {
		t.Fatal(err)
	}
	touch(t, key)
	shows(second)
	if err := os.Remove(cert); err != nil {
		t.Fatal(err)
	}
	shows(second)
	if _, err := New(Config{CertFile: cert, KeyFile: key}); err == nil || strings.Contains(err.Error(), dir) {
		t.Errorf("a missing file: %v", err)
	}
}

// touch gives a file another time, since several changes may come within one tick of the file system's clock.
func touch(t *testing.T, name string) {
	t.Helper()
	at := time.Now().Add(time.Minute)
	if err := os.Chtimes(name, at, at); err != nil {
		t.Fatal(err)
	}
}
