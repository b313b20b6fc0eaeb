package https

import (
	"context"
	"crypto/tls"
	"errors"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
)

// refusingNode refuses one write of a certificate, as a cluster does while it has no leader.
type refusingNode struct {
	Node
	refuses *atomic.Bool
}

func (n refusingNode) SetSecret(ctx context.Context, s fsm.SetSecret) (bool, error) {
	if strings.HasSuffix(s.Key, ".crt") && n.refuses.Swap(false) {
		return false, errors.New("no leader")
	}
	return n.Node.SetSecret(ctx, s)
}

func TestARenewalThatCannotBeStoredKeepsTheOldCertificate_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const name = "todo.example.org"
	ctx, pebble := t.Context(), newACMEServer(t, 64*24*time.Hour)
	pebble.start()
	n := refusingNode{startNode(t), new(atomic.Bool)}
	_, c := serve(t, Config{ACME: "https://" + pebble.addr + "/dir", ACMERoots: filepath.Join(pebble.dir, "cert.pem")})
	c.Use(n)
	c.host.Store(new(name))
	must(t, c.addName(ctx, name))
	o := newOrders(c, n, 443)
	c.orders.Store(o)
	o.renew(ctx)
	old := o.find(name)
	if old == nil {
		t.Fatalf("no first certificate: %+v", c.Status())
	}

	n.refuses.Store(true)
	if err := o.order(ctx, name, nil, true); err == nil {
		t.Fatal("the renewal was stored")
	}
	shown, err := c.get(&tls.ClientHelloInfo{ServerName: name})
	must(t, err)
	if !shown.Leaf.Equal(old.Leaf) {
		t.Errorf("the node shows a certificate by %q, want the valid one by %q", shown.Leaf.Issuer, old.Leaf.Issuer)
	}
	// The ACME server has replaced the old certificate once, and refuses to do so again.
	if err := o.order(ctx, name, nil, false); err != nil {
		t.Errorf("the next attempt: %v", err)
	}
}
