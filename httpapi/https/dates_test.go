package https

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
	"todod/server"
)

const day = 24 * time.Hour

// shiftedNode is a node whose cluster's time is off.
type shiftedNode struct {
	*server.Node
	offset atomic.Int64
}

func (n *shiftedNode) Now() time.Time { return time.Now().Add(time.Duration(n.offset.Load())) }

// handshake connects as a device that trusts one CA certificate in PEM, and whose clock is off by some time. It returns the chain.
func handshake(addr, trusted string, offset time.Duration) ([]*x509.Certificate, error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(trusted))
	conn, err := tls.Dial("tcp", addr, &tls.Config{RootCAs: roots, Time: func() time.Time { return time.Now().Add(offset) }})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates, nil
}

// A cluster is set up and used with a wrong time. Once that is corrected, devices accept it without a restart.
func TestCertificatesAfterAWrongClock(t *testing.T) {
	for name, offset := range map[string]time.Duration{"3 hours ahead": 3 * time.Hour, "40 days ahead": 40 * day, "a year ahead": 365 * day, "a year behind": -365 * day, "1970": time.Until(time.Unix(0, 0))} {
		t.Run(name, func(t *testing.T) {
			n := &shiftedNode{Node: startNode(t)}
			n.offset.Store(int64(offset))
			addr, c := serve(t, Config{})
			c.Use(n)
			if err := c.Prepare(t.Context()); err != nil {
				t.Fatal(err)
			}
			installed, _ := c.Authority()
			if _, err := handshake(addr, installed, offset); err != nil && name != "1970" {
				t.Errorf("a device that shares the cluster's time: %v", err)
			}
			if _, err := handshake(addr, installed, 0); err != nil && offset.Abs() <= 40*day {
				t.Errorf("before the correction: %v", err)
			}
			n.offset.Store(0)
			if err := c.Prepare(t.Context()); err != nil {
				t.Fatal(err)
			}
			if now, _ := c.Authority(); now != installed {
				t.Error("the CA has changed")
			}
			if _, err := handshake(addr, installed, -time.Hour); err != nil {
				t.Errorf("after the correction: %v", err)
			}
		})
	}
}

// A machine's wrong clock does not date its certificate, because the cluster knows the time.
func TestCertificatesFollowTheClustersTime(t *testing.T) {
	addr, c := serve(t, Config{Clock: unsetClock{}})
	c.Use(startNode(t))
	if err := c.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	installed, _ := c.Authority()
	if _, err := handshake(addr, installed, 0); err != nil {
		t.Error(err)
	}
}

// olderAuthority returns a CA as release 0.2.0 stores it at a time, and its certificate alone.
func olderAuthority(t *testing.T, at time.Time) (stored, certificate string) {
	t.Helper()
	text, err := newAuthority()
	if err != nil {
		t.Fatal(err)
	}
	a, err := parseAuthority(text)
	if err != nil {
		t.Fatal(err)
	}
	a.cert.NotBefore, a.cert.NotAfter = at.Add(-time.Hour), at.Add(20*365*day)
	der, err := x509.CreateCertificate(rand.Reader, a.cert, a.cert, a.key.Public(), a.key)
	if err != nil {
		t.Fatal(err)
	}
	certificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	return certificate + text[strings.Index(text, "-----BEGIN EC"):], certificate
}

// A CA that is not valid gets new dates, once. Pins of the first certificate, devices that have it, and older nodes keep working.
func TestAuthorityWithWrongDates(t *testing.T) {
	for name, c := range map[string]struct {
		made     time.Time
		offset   time.Duration // of the cluster's time now
		repaired bool
		trusted  bool // by a device that has the first certificate
	}{
		"made a day ahead":            {made: time.Now().Add(day), repaired: true},
		"made in 1970":                {made: time.Unix(0, 0), repaired: true},
		"right":                       {made: time.Now(), trusted: true},
		"right, with a clock behind":  {made: time.Now(), offset: -9 * day, repaired: true, trusted: true},
		"right, with a clock in 1970": {made: time.Now(), offset: time.Until(time.Unix(0, 0)), trusted: true},
	} {
		t.Run(name, func(t *testing.T) {
			n := &shiftedNode{Node: startNode(t)}
			addr, certs := serve(t, Config{})
			certs.Use(n)
			stored, old := olderAuthority(t, c.made)
			if _, err := n.SetSecret(t.Context(), fsm.SetSecret{Key: caKey, Value: stored}); err != nil {
				t.Fatal(err)
			}
			for _, offset := range []time.Duration{c.offset, c.offset, 0} {
				n.offset.Store(int64(offset))
				if certs.Prepare(t.Context()) != nil {
					t.Fatal("Prepare failed")
				}
			}
			served, _ := certs.Authority()
			chain, err := handshake(addr, served, 0)
			want := 2
			if c.repaired {
				want = 3
			}
			if err != nil || len(chain) != want || (served != old) != c.repaired {
				t.Fatalf("%d certificates, want %d; /ca.pem changed: %v; %v", len(chain), want, served != old, err)
			}
			if _, err := handshake(addr, old, 0); (err == nil) != c.trusted {
				t.Errorf("a device with the first certificate: %v", err)
			}
			text := []byte(certs.readShared().pem)
			pair, err := tls.X509KeyPair(text, text) // as an older node reads it
			if err != nil {
				t.Fatal(err)
			}
			if !pair.Leaf.Equal(chain[len(chain)-1]) || chain[0].CheckSignatureFrom(pair.Leaf) != nil {
				t.Error("the chain lacks the first certificate, which a client may have pinned")
			}
			if now := chain[1]; !now.PermittedDNSDomainsCritical || !slices.Equal(now.PermittedDNSDomains, privateDomains) || len(now.PermittedIPRanges) != len(privateNetworks) {
				t.Error("the name constraints have changed")
			}
		})
	}
}

// A pause that a clock recorded while it was 40 days ahead does not hold up a renewal.
func TestScheduleFromTheFuture(t *testing.T) {
	if s := (schedule{Pause: time.Minute, Next: time.Now().Add(40 * day)}); !s.hasWork(nil) {
		t.Error("no order is due")
	}
	leaf := leafTemplate(time.Now())
	if s := (schedule{Asked: time.Now().Add(40 * day)}); !s.hasWork(leaf) {
		t.Error("no request for advice is due")
	}
}

// countingListener counts the calls of Accept.
type countingListener struct {
	net.Listener
	calls atomic.Int64
}

func (l *countingListener) Accept() (net.Conn, error) {
	l.calls.Add(1)
	return l.Listener.Accept()
}

// A client gets a certificate of the cluster's CA also if it connects before the node is open, or after it has closed.
func TestHandshakeWaitsForTheReplica(t *testing.T) {
	raw, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, c := serve(t, Config{})
	counted := &countingListener{Listener: raw}
	l := Listen(counted, c.TLS(), Protocol{Name: "other"})
	defer l.Close()
	early := make(chan *x509.Certificate, 1)
	go func() {
		defer close(early)
		if conn, err := tls.Dial("tcp", raw.Addr().String(), &tls.Config{InsecureSkipVerify: true}); err == nil {
			defer conn.Close()
			early <- conn.ConnectionState().PeerCertificates[0]
		}
	}()
	n := startNode(t)
	c.Use(n)
	if err := c.Prepare(t.Context()); err != nil || counted.calls.Load() != 0 {
		t.Fatalf("%v; accepted %d times before the server did", err, counted.calls.Load())
	}
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if leaf := <-early; leaf == nil || leaf.CheckSignatureFrom(c.readShared().cert) != nil {
		t.Error("the early client got no certificate of the CA")
	}
	installed, _ := c.Authority()
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := handshake(raw.Addr().String(), installed, 0); err != nil {
		t.Errorf("after the node has closed: %v", err)
	}
}

type unsetClock struct{}

func (unsetClock) Now() time.Time { return time.Unix(0, 0) }
