package e2e_test

import (
	"testing"

	"todod/deploy/chaos/cable"
)

// network connects the nodes of a cluster. Clients bypass it.
type network struct {
	*cable.Net
	t *testing.T
}

func newNetwork(t *testing.T) *network {
	c := &network{cable.New(), t}
	t.Cleanup(c.Close)
	return c
}

// newCabledGroup is newGroup over a network that can be cut.
func newCabledGroup(t *testing.T, size int) (*group, *network) {
	t.Helper()
	c := newNetwork(t)
	return startGroup(t, size, c.plug), c
}

// plug puts a proxy in front of a node that has not been started.
func (c *network) plug(n *node) {
	c.t.Helper()
	addr, err := c.Plug(n.ID, "127.0.0.1:0", n.Raft, n.PID)
	if err != nil {
		c.t.Fatal(err)
	}
	n.Args = append(n.Args, "--advertise-raft", addr)
}

// cut separates the nodes of one side from those of the other.
func (c *network) cut(one, other []*node) { c.Cut(ids(one), ids(other)) }

func ids(nodes []*node) (all []string) {
	for _, n := range nodes {
		all = append(all, n.ID)
	}
	return all
}
