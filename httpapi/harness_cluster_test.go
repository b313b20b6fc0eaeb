package httpapi

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server"
	"todod/server/nodeerr"
)

// nodeNetwork is the network of a node. It can be cut.
type nodeNetwork struct {
	net.Listener
	mu   sync.Mutex
	cut  bool
	open []net.Conn
}

func (w *nodeNetwork) add(conn net.Conn) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cut {
		conn.Close()
		return errors.New("the network is cut")
	}
	w.open = append(w.open, conn)
	return nil
}

func (w *nodeNetwork) Accept() (net.Conn, error) {
	for {
		conn, err := w.Listener.Accept()
		if err != nil || w.add(conn) == nil {
			return conn, err
		}
	}
}

func (w *nodeNetwork) dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err == nil {
		err = w.add(conn)
	}
	return conn, err
}

func (w *nodeNetwork) cutOff() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut = true
	for _, conn := range w.open {
		conn.Close()
	}
}

// testCluster is a cluster of three real nodes in this process: a leader, a follower, and one that will be cut off.
type testCluster struct {
	t        *testing.T
	nodes    [3]*server.Node
	servers  [3]*Server
	networks [3]*nodeNetwork
	ids      map[string]string // of people
}

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	c := &testCluster{t: t, ids: map[string]string{}}
	for i := range c.nodes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		c.networks[i] = &nodeNetwork{Listener: l}
		cfg := server.Config{ID: fmt.Sprint("n", i+1), Data: t.TempDir(), Raft: l.Addr().String(), AdvertiseHTTP: fmt.Sprint("127.0.0.1:", i+1),
			Listener: c.networks[i], Dial: c.networks[i].dial, NoSync: true, Version: "test"}
		if i > 0 {
			cfg.Join = []string{c.nodes[0].Address()}
		}
		if c.nodes[i], err = server.Open(cfg); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.nodes[i].Close() })
		c.servers[i] = New(Config{Node: c.nodes[i]})
		c.servers[i].static = sharedDocs()
		t.Cleanup(c.servers[i].stop)
	}
	for _, n := range c.nodes {
		waitUntil(t, "three voters that are ready", func() bool {
			members := n.Cluster().Members
			return len(members) == 3 && members[0].Voter && members[1].Voter && members[2].Voter && n.Ready() == nil
		})
	}
	return c
}

// isTransient reports whether a command failed as it may on a busy machine: by an election, a timeout or a full queue.
func isTransient(err error) bool {
	if err == nil {
		return false
	}

	failure := nodeerr.As(err)
	return failure.Retryable() || failure.Kind == nodeerr.Overloaded
}

// untilAnswered repeats a command after transient failures, for up to a minute.
// maybeTwice reports that an earlier attempt may have been applied too.
func untilAnswered(send func() (fsm.Result, error)) (res fsm.Result, maybeTwice bool, err error) {
	for end := time.Now().Add(time.Minute); ; {
		res, err = send()
		if !isTransient(err) || time.Now().After(end) {
			return res, maybeTwice, err
		}

		maybeTwice = maybeTwice || nodeerr.As(err).Outcome != nodeerr.NotApplied
	}
}

// change applies a command on accounts. These commands have no idempotency key, so a second copy may be refused.
func (c *testCluster) change(cmd fsm.AccountCommand, principal string) {
	res, maybeTwice, err := untilAnswered(func() (fsm.Result, error) {
		return c.nodes[0].ChangeAccounts(context.Background(), cmd, principal)
	})
	if err != nil || res.Code != todo.OK && !maybeTwice {
		c.t.Errorf("%T: code %d, %v", cmd, res.Code, err)
	}
}

// write applies a command on to-dos exactly once, and returns its rev.
func (c *testCluster) write(cmd todo.Command, principal string) uint64 {
	opt := server.WriteOptions{Key: rand.Text(), Principal: principal}
	res, _, err := untilAnswered(func() (fsm.Result, error) { return c.nodes[0].Write(context.Background(), cmd, opt) })
	if err != nil || res.Code != todo.OK {
		c.t.Errorf("%+v: code %d, %v", cmd.Ops, res.Code, err)
	}
	return res.Rev
}
