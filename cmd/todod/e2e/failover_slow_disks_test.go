package e2e_test

import (
	"syscall"
	"testing"

	"todod/deploy/need"
)

// With syncs of 150 ms, a vote takes longer than Raft's usual timeout.
func TestE2EFailoverOnSlowDisks_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	g := newGroup(t, 3)
	for _, n := range g.nodes {
		tamperWith(t, n, "delay_exit=150ms")
	}
	leader := g.leader()
	leader.add("bob", "before")

	survivors := g.others(leader)
	leader.Signal(syscall.SIGKILL)
	g.leader(survivors...)
	g.waitReady(survivors...)
	survivors[0].add("bob", "after")
	for _, n := range survivors {
		n.wantTitles("bob", []string{"before", "after"})
	}
}
