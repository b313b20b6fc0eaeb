package e2e_test

import (
	"testing"

	"todod/deploy/need"
)

// Five nodes survive the loss of two. After a third is lost, they report errors.
func TestE2EFiveNodes_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	g := newGroup(t, 5)
	l := startLoad(t, g.nodes, 8)
	l.waitAcks(50)
	first := g.leader()
	first.Kill()
	l.waitAcks(50)
	second := g.leader()
	second.Kill()
	l.waitAcks(50)

	third := g.leader()
	l.end()
	third.Kill()
	rest := g.others(first, second, third)
	waitFor(t, "a write to be refused", func() error {
		return wantStatus(503)(rest[0].do("POST", entriesPath("refused"), newEntry("no majority")))
	})
	third.start()
	g.waitReady(third)
	first.start()
	second.start()
	g.waitReady(g.nodes...)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
}
