package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// checkVoter checks that every running node sees n as a voter, or not, according to want.
func (g *group) checkVoter(n *node, want bool) error {
	for _, at := range g.nodes {
		if !at.Running() {
			continue
		}
		c, err := at.cluster()
		if err != nil {
			return err
		}
		votes := false
		for _, m := range c.Members {
			votes = votes || m.ID == n.ID && m.Voter
		}
		if votes != want {
			return fmt.Errorf("%s sees %s as voter: got %v, want %v", at.ID, n.ID, votes, want)
		}
	}
	return nil
}

func (n *node) copyTo(data string) {
	n.t.Helper()
	if err := localnode.CopyFolder(filepath.Join(data, n.ID), filepath.Join(n.Data, n.ID)); err != nil {
		n.t.Fatal(err)
	}
}

// waitSeenCaughtUp waits until all other nodes know that n has applied the entire log.
func (g *group) waitSeenCaughtUp(n *node) {
	g.t.Helper()
	for _, at := range g.others(n) {
		waitFor(g.t, at.ID+" to see "+n.ID+" caught up", func() error {
			c, err := at.cluster()
			if err != nil {
				return err
			}
			for _, m := range c.Members {
				if m.ID == n.ID && m.Applied < c.Applied {
					return fmt.Errorf("got applied index %d, want %d", m.Applied, c.Applied)
				}
			}
			return nil
		})
	}
}

// The cluster rejects a second process on a copy of a live folder, and a folder restored from an old copy. Either could vote
// twice.
func TestE2ECopiedFolder_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	g := newGroup(t, 3)
	orig := g.others(g.leader())[0]
	for i := range 20 {
		orig.add("bob", fmt.Sprint(i))
	}
	orig.terminate()
	twin := newNode(t, orig.ID)
	orig.copyTo(twin.Data)
	old := newNode(t, orig.ID)
	old.HTTP, old.Raft = orig.HTTP, orig.Raft
	orig.copyTo(old.Data)
	orig.start()
	g.waitReady(orig)

	twin.start() // on different addresses, while the original runs
	twin.wantExit(73)
	for _, n := range g.nodes {
		n.add("bob", n.ID)
	}
	g.wantSameHashes(g.nodes...)

	g.waitSeenCaughtUp(orig)
	orig.Kill()
	old.start() // on the original's addresses
	old.wantExit(73)
	if line := old.LastLines(1); !strings.Contains(line, "old copy") {
		t.Errorf("the last line should say why: %s", line)
	}
	orig.start()
	g.waitReady(orig)
	g.wantSameHashes(g.nodes...)

	// An up-to-date folder may move to other addresses.
	orig.terminate()
	moved := newNode(t, orig.ID)
	orig.copyTo(moved.Data)
	moved.start()
	g.nodes = append(g.others(orig), moved)
	g.waitReady(moved)
	waitFor(t, "its new address everywhere", func() error {
		for _, n := range g.nodes {
			c, err := n.cluster()
			if err != nil {
				return err
			}
			for _, m := range c.Members {
				if m.ID == moved.ID && m.Raft != moved.Raft {
					return fmt.Errorf("%s has %s", n.ID, m.Raft)
				}
			}
		}
		return nil
	})
	moved.add("bob", "moved")
	g.wantSameHashes(g.nodes...)
}
