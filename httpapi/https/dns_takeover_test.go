package https

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
	"todod/server"
)

// startNodeWithClock is startNode with a function that moves the cluster's time forward.
func startNodeWithClock(t *testing.T) (n *server.Node, skip func(time.Duration)) {
	t.Helper()
	var ahead atomic.Int64
	n, err := server.Open(server.Config{ID: "n1", Data: t.TempDir(), Raft: "127.0.0.1:0", AdvertiseHTTP: "127.0.0.1:1", NoSync: true,
		Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }})
	must(t, err)
	t.Cleanup(func() { n.Close() })
	waitUntil(t, "the node to be ready", func() bool { return n.Ready() == nil })
	return n, func(d time.Duration) { ahead.Add(int64(d)) }
}

// dyingNode writes nothing after its life has ended.
type dyingNode struct {
	Node
	life context.Context
}

func (n dyingNode) SetSecret(ctx context.Context, s fsm.SetSecret) (bool, error) {
	if err := n.life.Err(); err != nil {
		return false, err
	}
	return n.Node.SetSecret(ctx, s)
}

// takeOverOrder lets a second node die after it has added its TXT record. Its record and its locks stay. The survivor must wait for
// the locks, and then get the certificate.
func takeOverOrder(t *testing.T, survivor *orders, n *server.Node, fake *fakeProviders, skip func(time.Duration)) {
	d := server.DNS{Name: "other.example.org", Provider: server.Cloudflare, Zone: "example.org", Wait: time.Millisecond, HasToken: true}
	ctx, c := t.Context(), survivor.certs
	must(t, errors.Join(n.SetDNS(ctx, d, flareToken), c.SetNames(ctx, []string{d.Name}, c.Names())))
	before, publish := len(fake.all()), fake.publish

	life, die := context.WithCancel(ctx)
	defer die()
	fake.publish = func(name, text string) {
		publish(name, text)
		die()
		fake.broken = func(*http.Request) (*http.Response, error) { return nil, life.Err() }
	}
	dying := newOrders(c, dyingNode{n, life}, 443)
	if err := dying.attempt(life, d.Name, c.solverFor(d.Name)); !errors.Is(err, context.Canceled) {
		t.Fatalf("the order was not interrupted: %v", err)
	}
	fake.publish, fake.broken = publish, nil
	stale := fake.all()
	if len(stale) != before+1 {
		t.Fatalf("the dead node left no record: %q", stale)
	}

	for _, step := range []struct {
		wait   time.Duration
		issued bool
	}{{0, false}, {3*time.Minute + time.Second, true}} {
		skip(step.wait)
		must(t, survivor.attempt(ctx, d.Name, c.solverFor(d.Name)))
		must(t, survivor.storage.read(ctx, func(*server.Reading) {}))
		if s, leaf := survivor.state(d.Name); s.Error != "" || (leaf != nil) != step.issued || !slices.Equal(fake.all(), stale) {
			t.Errorf("after %v: %+v, a certificate: %t, the records %q", step.wait, s, leaf != nil, fake.all())
		}
	}
}
