package e2e_test

import (
	"syscall"
	"testing"

	"todod/deploy/need"
)

// All nodes stop and return: two at each other's addresses, the third at new ones. They find each other.
func TestE2ENodesChangeAddresses_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	g := newGroup(t, 3)
	a, b, c := g.nodes[0], g.nodes[1], g.nodes[2]
	a.add("bob", "before")
	for _, n := range g.nodes {
		n.Signal(syscall.SIGTERM) // two signals at once are one, as when a supervisor signals the process and its group
		n.Signal(syscall.SIGINT)
		if code, err := n.Process().Wait(t.Context()); err != nil || code != 0 {
			t.Errorf("%s exited with %d, %v: %s", n.ID, code, err, n.LastLines(1))
		}
	}
	a.HTTP, a.Raft, b.HTTP, b.Raft = b.HTTP, b.Raft, a.HTTP, a.Raft
	c.HTTP, c.Raft = freeAddr(t), freeAddr(t)
	for _, n := range g.nodes {
		n.start()
	}
	g.waitReady(g.nodes...)
	for _, n := range g.nodes {
		n.wantTitles("bob", []string{"before"})
	}
}
