package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// recoverInfo holds the fields of todod recover --show --output json that the test uses.
type recoverInfo struct {
	ID        string `json:"id"`
	Group     string `json:"group"`
	LastTerm  uint64 `json:"last_term"`
	LastIndex uint64 `json:"last_index"`
	Applied   uint64 `json:"applied"`
	Chain     string `json:"chain"`
	Members   []struct {
		ID    string `json:"id"`
		Voter bool   `json:"voter"`
	} `json:"members"`
}

func (n *node) recoverInfo() (s recoverInfo) {
	n.t.Helper()
	out := wantCommand(n.t, 0, "recover", "--show", "--data", n.Data, "--id", n.ID, "--output", "json")
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		n.t.Fatalf("the output of recover --show is no JSON: %v: %s", err, out)
	}
	return s
}

// All nodes die, and two of the three are given up. The best survivor becomes a one-node cluster. The other two return as a
// majority of the old cluster and refuse writes. Finally they join it.
func TestE2ERecover_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	g := newGroup(t, 3)
	l := startLoad(t, g.nodes, 6)
	l.waitAcks(200)
	l.end()
	g.wantSameHashes(g.nodes...)

	// While there is a majority there is nothing to recover.
	down := g.others(g.leader())[0]
	down.Kill()
	_, stderr, code := command(t, "recover", "--yes", "--data", down.Data, "--id", down.ID)
	if code != 4 || !strings.Contains(stderr, "the cluster works without "+down.ID) {
		t.Errorf("with a majority alive: exit code %d, %s", code, stderr)
	}
	running := g.others(down)[0]
	if _, stderr, code := command(t, "recover", "--show", "--data", running.Data); code != 1 || !strings.Contains(stderr, "stop it first") {
		t.Errorf("on a running node: exit code %d, %s", code, stderr)
	}
	down.start()
	g.waitReady(down)
	for _, n := range g.nodes {
		n.Kill()
	}

	best, looks := g.nodes[0], map[*node]recoverInfo{}
	for _, n := range g.nodes {
		s := n.recoverInfo()
		looks[n] = s
		if s.LastTerm > looks[best].LastTerm || s.LastTerm == looks[best].LastTerm && s.LastIndex > looks[best].LastIndex {
			best = n
		}
		if s.ID != n.ID || len(s.Members) != 3 || s.Chain == "" || s.Group != looks[g.nodes[0]].Group {
			t.Errorf("%s shows %+v", n.ID, s)
		}
	}
	if _, stderr, code := command(t, "recover", "--data", best.Data); code != 2 || !strings.Contains(stderr, "--yes") {
		t.Errorf("without a terminal: exit code %d, %s", code, stderr)
	}
	wantCommand(t, 0, "recover", "--yes", "--data", best.Data, "--id", best.ID)
	best.start()
	g.waitReady(best)
	alone := &group{t: t, nodes: []*node{best}}
	alone.waitVoters(1)
	l.verify(best)
	c, err := best.cluster()
	if err != nil || c.Group == looks[best].Group {
		t.Errorf("got cluster ID %s, %v, want a new one", c.Group, err)
	}
	oldMajorityComesBack(t, g, best)

	for i, n := range g.others(best) {
		if _, stderr, code := command(t, "recover", "--join", n.HTTP, "--data", n.Data); code != 5 {
			t.Errorf("joining an unreachable address: exit code %d, %s", code, stderr)
		}
		wantCommand(t, 0, "recover", "--join", best.HTTP, "--data", n.Data)
		for _, name := range []string{"raft.db", "replica.db", "node.json"} {
			if _, err := os.Stat(filepath.Join(n.Data, n.ID, "before-recover-1", name)); err != nil {
				t.Errorf("not kept: %v", err)
			}
		}
		n.start()
		g.waitReady(n)
		alone.nodes = append(alone.nodes, n)
		alone.waitVoters(2 + i)
	}
	for _, n := range g.nodes {
		n.add("ours", n.ID)
	}
	g.wantSameHashes(g.nodes...)
	l.verify(g.nodes...)
	// recover --join refuses a node that already belongs to the new cluster.
	n := g.others(best)[0]
	n.terminate()
	if _, stderr, code := command(t, "recover", "--join", best.HTTP, "--data", n.Data); code != 4 || !strings.Contains(stderr, "same cluster") {
		t.Errorf("joining its own cluster: exit code %d, %s", code, stderr)
	}
}

// oldMajorityComesBack starts the two abandoned nodes. They are a majority of the old cluster, and yield to the new one.
func oldMajorityComesBack(t *testing.T, g *group, best *node) {
	old := &group{t: t, nodes: g.others(best)}
	for _, n := range old.nodes {
		n.start()
	}
	for _, n := range old.nodes {
		waitFor(t, n.ID+" to yield", func() error {
			c, err := n.cluster()
			if err == nil && !slices.ContainsFunc(c.Problems, func(p api.ClusterProblem) bool { return p.Kind == "cluster_replaced" && p.StopsWrites }) {
				err = fmt.Errorf("its problems are %+v", c.Problems)
			}
			return err
		})
	}
	best.add("ours", "beside them")
	at := old.leader()
	at.must(503, "GET", "/v1/lists?consistency=linearizable", "")
	at.must(503, "GET", "/v1/lists", "")
	for _, path := range []string{"/v1/export", "/v1/lists?consistency=auto", "/v1/backup?consistency=linearizable"} {
		if level := at.must(200, "GET", path, "").header.Get("Todod-Consistency"); level != "stale" {
			t.Errorf("%s in the old cluster is %q", path, level)
		}
	}
	file := filepath.Join(t.TempDir(), "old.backup")
	wantCommand(t, 0, "backup", file, "--server", at.HTTP)
	if _, stderr, code := command(t, "restore", file, "--yes", "--server", at.HTTP, "--timeout", "2s"); code == 0 || !strings.Contains(stderr, "recover --join") {
		t.Errorf("a restore in the old cluster: exit code %d, %s", code, stderr)
	}
	for _, n := range old.nodes {
		n.terminate()
	}
}
