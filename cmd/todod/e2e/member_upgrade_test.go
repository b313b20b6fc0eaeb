package e2e_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
)

const nextVersion = fsm.MaxVersion + 1

// nextBinary builds a stand-in for the next release. fsm/version_next.go defines its features.
// The tag makes nearly all of todod compile again, which takes half as long without optimisation.
var nextBinary = sync.OnceValues(func() (string, error) {
	return build("next", "-tags", "next", "-gcflags=todod/...=-N -l -dwarf=false")
})

func nextTodod(t *testing.T) string {
	t.Helper()
	bin, err := nextBinary()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(bin, "todod")
}

// restartWith stops a node gracefully and restarts it with another program.
func (g *group) restartWith(n *node, program string) {
	g.t.Helper()
	n.terminate()
	n.Program = program
	n.start()
	g.waitReady(n)
}

// wantNewFeatureRefused checks that a node refuses a feature of the next release and does not apply it.
func (g *group) wantNewFeatureRefused(n *node) {
	g.t.Helper()
	a := n.must(409, "POST", entriesPath("news"), newEntry("next: not yet"))
	p := a.problem()
	says := "the leader's todod does not know this change"
	for _, leader := range g.nodes {
		if leader.ID == p.Leader && leader.Program != program(g.t, "todod") {
			says = fmt.Sprintf("this change needs version %d of the cluster, which is at %d", nextVersion, fsm.MaxVersion)
		}
	}
	if says += ": run a newer todod on every node of the cluster first, without --hold-version"; p.Code != "version" || p.Outcome != "not_applied" || p.Detail != says {
		g.t.Errorf("%s refuses with %s, want %q", n.ID, a.body, says)
	}
}

// makeLeader makes a node the leader.
func (g *group) makeLeader(n *node) {
	g.t.Helper()
	waitFor(g.t, n.ID+" to lead", func() error {
		leader := g.leader()
		if leader == n {
			return nil
		}
		_, stderr, code := command(g.t, "transfer", n.ID, "--server", leader.HTTP) // it may not have been noticed yet
		return fmt.Errorf("%s leads, its transfer ended with %d %s", leader.ID, code, stderr)
	})
}

func (n *node) waitVersion(version uint64) {
	n.t.Helper()
	waitFor(n.t, fmt.Sprintf("%s to reach cluster version %d", n.ID, version), func() error {
		c, err := n.cluster()
		if err == nil && c.GroupVersion != version {
			err = fmt.Errorf("it is at %d", c.GroupVersion)
		}
		return err
	})
}

// Three nodes are upgraded in turn under load, with one rollback. Old and new leaders refuse new features until every node runs
// the new program. After that, no node can be rolled back.
func TestE2EUpgrade_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	next := nextTodod(t)
	g := newGroup(t, 3)
	l := startLoad(t, g.nodes, 6)
	l.waitAcks(50)
	last := g.leader()
	first, second := g.others(last)[0], g.others(last)[1]

	g.restartWith(first, next)
	g.wantNewFeatureRefused(first)
	l.waitAcks(50)
	g.restartWith(first, program(t, "todod")) // nothing new was logged
	l.waitAcks(50)
	g.restartWith(first, next)

	g.makeLeader(first)
	g.wantNewFeatureRefused(first)
	if out := wantCommand(t, 0, "status", "--server", first.HTTP); !strings.Contains(out, fmt.Sprintf("version %d, rises once all members are upgraded: waiting for ", fsm.MaxVersion)) {
		t.Errorf("status says\n%s", out)
	}
	l.waitAcks(50)
	g.restartWith(second, next)
	g.wantNewFeatureRefused(second)
	l.waitAcks(50)
	g.restartWith(last, next)
	for _, n := range g.nodes {
		n.waitVersion(nextVersion)
		n.add("news", "next: from "+n.ID)
	}
	for _, n := range g.nodes {
		n.wantTitles("news", []string{"next: from n1", "next: from n2", "next: from n3"})
	}
	l.waitAcks(50)
	pause := l.longestPause()

	for i, n := range g.nodes {
		if i == 0 {
			n.Kill()
		} else {
			n.terminate()
		}
		n.Program = program(t, "todod")
		n.start()
		n.wantExit(73)
		if says := n.LastLines(1); !strings.HasSuffix(says, fmt.Sprintf("the cluster is at version %d and this todod reads up to %d: run a newer todod on this folder", nextVersion, fsm.MaxVersion)) {
			t.Errorf("an older program on the folder of %s says %q", n.ID, says)
		}
		n.Program = next
		n.start()
		g.waitReady(n)
		l.waitAcks(50)
	}
	late := newNode(t, "n4", "--join", g.nodes[0].HTTP)
	late.start()
	late.wantExit(73)
	if says := late.LastLines(1); !strings.Contains(says, fmt.Sprintf("the cluster is at version %d and the todod of node n4 reads up to %d", nextVersion, fsm.MaxVersion)) {
		t.Errorf("an older program that wants to join says %q", says)
	}
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
	t.Logf("the longest pause of all writes during the upgrade was %v, including the downgrade attempts %v",
		pause.Round(time.Millisecond), l.longestPause().Round(time.Millisecond))
}

// longestPause returns the longest gap between acknowledged writes so far.
func (l *load) longestPause() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pause
}
