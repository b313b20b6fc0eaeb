package https

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/server"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connectionTo is a connection that arrived at a local IP address.
type connectionTo struct {
	net.Conn
	ip string
}

func (c connectionTo) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

// wantClusterCA checks that a client which trusts only the cluster's CA accepts host, when it arrives at a local address.
func wantClusterCA(t *testing.T, c *Certificates, host, local string) {
	t.Helper()
	hello := &tls.ClientHelloInfo{Conn: connectionTo{ip: local}}
	if !isIP(host) {
		hello.ServerName = host
	}
	cert, err := c.get(hello)
	must(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(c.readShared().cert)
	if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); err != nil {
		t.Errorf("the cluster's authority has not signed for %s: %v", host, err)
	}
}

// In a container, the advertised host is neither a name from setup nor a local address.
func TestAdvertisedHostIsSigned(t *testing.T) {
	_, c := serve(t, Config{})
	c.Use(startNode(t))
	must(t, c.Prepare(t.Context()))
	for _, host := range []string{"nas.local", "192.168.1.10", "pi.tail1234.ts.net", "todod-0.todod-nodes.default.svc.cluster.local"} {
		c.host.Store(&host)
		wantClusterCA(t, c, host, "172.17.0.2")
	}
}

func TestNameOutsideAnOlderCASpoilsNoOther(t *testing.T) {
	_, c := serve(t, Config{})
	c.Use(startNode(t))
	all := privateDomains
	privateDomains = []string{"local", "localhost"}
	err := c.Prepare(t.Context())
	privateDomains = all
	must(t, errors.Join(err, c.SetNames(t.Context(), []string{"nas.local", "pi.tail1234.ts.net"}, nil)))
	wantClusterCA(t, c, "nas.local", "10.0.0.1")
	if c.Covers("pi.tail1234.ts.net") || !c.Covers("nas.local") {
		t.Error("Covers does not follow the constraints of the stored CA")
	}
}

// Three nodes share a public name, from its first certificate to the theft of a disk.
func TestOrdersOfACluster_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const name = "todo.example.org"
	ctx, n, pebble := t.Context(), startNode(t), newACMEServer(t, 90*24*time.Hour)
	pebble.start()
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	var nodes []*orders
	for _, host := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
		addr, c := serve(t, Config{ACME: "https://" + pebble.addr + "/dir", ACMERoots: filepath.Join(pebble.dir, "cert.pem")})
		c.cfg.Logger = logger
		c.Use(n)
		c.host.Store(&host)
		c.orders.Store(newOrders(c, n, int(netip.MustParseAddrPort(addr).Port())))
		nodes = append(nodes, c.orders.Load())
	}
	o, c := nodes[0], nodes[0].certs
	renew := func(issued, refused int) {
		t.Helper()
		log.Reset()
		for range 2 {
			var all sync.WaitGroup
			for _, o := range nodes {
				all.Go(func() { o.renew(ctx) })
			}
			all.Wait()
		}
		if strings.Count(log.String(), "got a certificate") != issued || strings.Count(log.String(), "refused it") != refused {
			t.Fatalf("want %d certificates and %d refusals:\n%s", issued, refused, &log)
		}
	}

	// A name that the ACME server refuses costs the cluster one attempt, and the next setup drops it.
	const mistyped = "to_do.example.org"
	must(t, errors.Join(c.Prepare(ctx), c.SetNames(ctx, []string{"nas.local", mistyped}, nil)))
	renew(0, 1)
	if s, _ := o.state(mistyped); s.Pause != time.Minute {
		t.Errorf("more than one attempt: %+v", s)
	}
	must(t, c.SetNames(ctx, []string{name}, nil))
	if got := c.Names(); !slices.Equal(got, []string{"nas.local", name}) {
		t.Errorf("the names are %q", got)
	}
	renew(1, 0)
	wantClusterCA(t, c, "10.0.0.1", "10.0.0.1")
	wantClusterCA(t, c, "nas.local", "10.0.0.1")

	// The ACME server advises an early renewal.
	advice, err := json.Marshal(map[string]string{"Certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: o.find(name).Leaf.Raw})),
		"ARIResponse": `{"suggestedWindow": {"start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z"}}`})
	must(t, err)
	resp, err := c.client.HTTPClient.Post("https://"+pebble.management+"/set-renewal-info/", "application/json", bytes.NewReader(advice))
	must(t, err)
	resp.Body.Close()
	renew(0, 0)
	must(t, o.storage.Delete(ctx, schedules)) // as if adviceInterval had passed
	renew(1, 0)

	// After a theft, the ACME server accepts neither key.
	var stolen []string
	readLocal(n, func(r *server.Reading) { stolen = exposedKeys(r) })
	must(t, c.RevokeAfter(ctx, func() error {
		_, err := n.ChangeAccounts(ctx, fsm.SignOut{}, fsm.Root)
		return err
	}))
	o.revokeExposed(ctx)
	if len(stolen) != 2 {
		t.Fatalf("%d keys, want those of the account and of the certificate", len(stolen))
	}
	for i, want := range []string{"deactivated", "alreadyRevoked"} {
		if err := o.revoke(ctx, stolen[i]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s\n%s", err, want, &log)
		}
	}
	renew(1, 0)
}
