package https

import (
	"context"
	"errors"
	"slices"
	"testing"

	"todod/fsm"
	"todod/server"
)

// laggingNode answers stale reads from another replica, and allows a limited number of writes.
type laggingNode struct {
	Node
	stale      Node
	writesLeft int
}

func (n *laggingNode) Read(ctx context.Context, opt server.ReadOptions) (*server.Reading, error) {
	if opt.Level == server.Stale {
		return n.stale.Read(ctx, opt)
	}
	return n.Node.Read(ctx, opt)
}

func (n *laggingNode) SetSecret(ctx context.Context, s fsm.SetSecret) (bool, error) {
	if n.writesLeft--; n.writesLeft < 0 {
		return false, errors.New("too many writes")
	}
	return n.Node.SetSecret(ctx, s)
}

// Each compare-and-set costs one write, even if the local replica is behind.
func TestLaggingReplicaCausesNoRetries(t *testing.T) {
	n := startNode(t)
	_, c := serve(t, Config{})
	c.Use(&laggingNode{Node: n, stale: startNode(t), writesLeft: 3})
	for _, name := range []string{"a.lan", "b.lan", "A.lan."} {
		if err := errors.Join(c.Prepare(t.Context()), c.addName(t.Context(), name)); err != nil {
			t.Fatalf("add %s: %v", name, err)
		}
	}
	c.Use(n)
	if got, want := c.Names(), []string{"a.lan", "b.lan"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// addName adds a host name or an address that people use for the cluster.
func (c *Certificates) addName(ctx context.Context, name string) error {
	return c.changeNames(ctx, func(names []string) []string { return withNames(names, name) })
}
