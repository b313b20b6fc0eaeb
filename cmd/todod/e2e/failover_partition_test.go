package e2e_test

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
)

// partitionSide records the outcomes of the adds on one side of a partition.
type partitionSide struct {
	mu      sync.Mutex
	yes, no []string // acknowledged; certainly not applied
	unknown []string
}

// try adds many entries to one list at some nodes, 200 at a time.
func (s *partitionSide) try(t *testing.T, nodes []*node, list, prefix string, count int) {
	t.Helper()
	var wg sync.WaitGroup
	next := make(chan int)
	for range 200 {
		wg.Go(func() {
			for i := range next {
				s.one(t, nodes[i%len(nodes)], list, fmt.Sprintf("%s-%d", prefix, i))
			}
		})
	}
	for i := range count {
		next <- i
	}
	close(next)
	wg.Wait()
	t.Logf("%s: %d acknowledged, %d refused, %d unknown", prefix, len(s.yes), len(s.no), len(s.unknown))
}

func (s *partitionSide) one(t *testing.T, n *node, list, title string) {
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	a, err := n.request(ctx, "POST", entriesPath(list), newEntry(title), "Prefer", "wait=1")
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil:
		t.Errorf("%s did not answer, though only its peers are cut off: %v", n.ID, err)
	case a.status == 201:
		s.yes = append(s.yes, title)
	case a.status == 503 && a.problem().Outcome == "not_applied":
		s.no = append(s.no, title)
	case a.status == 504 && a.problem().Outcome == "unknown":
		s.unknown = append(s.unknown, title)
	default:
		t.Errorf("%s answered %d: %s", n.ID, a.status, a.body)
	}
}

// check compares a node's entries with the recorded outcomes.
func (s *partitionSide) check(t *testing.T, n *node, list, prefix string) {
	t.Helper()
	stored := map[string]int{}
	all, err := n.entries(list, "linearizable")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range all {
		if strings.HasPrefix(e.Title, prefix+"-") {
			stored[e.Title]++
		}
	}
	for _, title := range s.yes {
		if stored[title] != 1 {
			t.Errorf("%s: %s was acknowledged and is there %d times", n.ID, title, stored[title])
		}
	}
	for _, title := range s.no {
		if stored[title] != 0 {
			t.Errorf("%s: %s was refused and is there", n.ID, title)
		}
	}
	for _, title := range s.unknown {
		if stored[title] > 1 {
			t.Errorf("%s: %s is there %d times", n.ID, title, stored[title])
		}
	}
}

// 1,000 adds are tried on each side of a partition. The original server lost 1,000 of the 2,000 each time.
func TestE2EPartition_Timed(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	g, c := newCabledGroup(t, 3)
	adds := rounds(1000, 200)
	for _, who := range []string{"leader", "follower"} {
		alone := g.leader()
		if who == "follower" {
			alone = g.others(alone)[0]
		}
		rest := g.others(alone)
		c.cut([]*node{alone}, rest)

		few, many := &partitionSide{}, &partitionSide{}
		minority, majority := who+"-minority", who+"-majority"
		var both sync.WaitGroup
		both.Go(func() { few.try(t, []*node{alone}, "bob", minority, adds) })
		both.Go(func() {
			g.leader(rest...)
			many.try(t, rest, "bob", majority, adds)
		})
		both.Wait()
		if len(few.yes) != 0 {
			t.Errorf("the isolated %s acknowledged %d adds, want 0", who, len(few.yes))
		}
		if len(few.no) < adds/2 {
			t.Errorf("the isolated %s refused %d adds as not applied, want at least half", who, len(few.no))
		}
		if len(many.yes) < adds*9/10 {
			t.Errorf("the majority acknowledged only %d of %d", len(many.yes), adds)
		}
		// The isolated node still serves reads and marks them as stale.
		a := alone.must(200, "GET", entriesPath("bob")+"?consistency=auto&limit=1", "")
		if a.header.Get("Todod-Consistency") != "stale" {
			t.Errorf("read at the isolated node: got consistency %q, want stale", a.header.Get("Todod-Consistency"))
		}
		began := time.Now()
		_, says, code := runCommand(t, exec.Command(program(t, "todo"), "ls", "bob", "--server", alone.HTTP, "--timeout", "3s"))
		if code != 5 || !strings.Contains(says, "no leader") || time.Since(began) > 20*time.Second {
			t.Errorf("todo ls at the isolated node ended with %d after %s: %s", code, time.Since(began), says)
		}

		c.Heal()
		g.leader()
		g.waitReady(g.nodes...)
		for _, n := range g.nodes {
			few.check(t, n, "bob", minority)
			many.check(t, n, "bob", majority)
		}
	}
	g.wantSameHashes(g.nodes...)
}
