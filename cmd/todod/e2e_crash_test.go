package main_test

import (
	"fmt"
	"sync/atomic"
	"testing"
)

// rounds returns short with -short, and long otherwise.
func rounds(long, short int) int {
	if testing.Short() {
		return short
	}
	return long
}

// waitIncrease waits until a counter has gone up by n.
func waitIncrease(t *testing.T, what string, count *atomic.Int64, n int64) {
	t.Helper()
	goal := count.Load() + n
	waitFor(t, what, func() error {
		if now := count.Load(); now < goal {
			return fmt.Errorf("%d of %d", now, goal)
		}
		return nil
	})
}

// Five nodes survive the loss of two. After a third is lost, they report errors.
func TestE2EFiveNodes(t *testing.T) {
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
