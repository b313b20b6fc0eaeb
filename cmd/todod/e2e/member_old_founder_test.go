package e2e_test

import (
	"errors"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

// The first machine is rolled back to a time when it was a majority by itself. The printed steps lead to one cluster with all writes.
func TestE2EOldFounder_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	t.Run("alone, and then three", oldFounderOfThree)
	t.Run("alone, and then a pair", oldFounderOfPair)
	t.Run("the voter of a pair", func(t *testing.T) { oldVoterOfPair(t, false) })
	t.Run("a pair after a power cut", func(t *testing.T) { oldVoterOfPair(t, true) })
}

func oldFounderOfThree(t *testing.T) {
	g := newGroup(t, 1)
	n1 := g.nodes[0]
	image := n1.imageWithOldWrite()
	n2 := g.joinFounder("n2")
	g.joinFounder("n3")
	g.addNewWrite()

	n1.rollBack(image)
	said := n1.awaitOldCopy("n1")
	n2.awaitOldCopy("n1")
	n1.must(http.StatusServiceUnavailable, "GET", "/readyz", "")
	n1.must(http.StatusServiceUnavailable, "POST", entriesPath("bob"), `{"title":"refused"}`)
	n1.must(http.StatusServiceUnavailable, "GET", entriesPath("bob")+"?consistency=linearizable", "")

	n1.runPrinted(said, `'todod (backup) FILE' here`, t.TempDir()+"/copy", "--server", n1.HTTP)
	token := n2.runPrinted(said, `'todod (token[^']*)' on n[23]`, "--server", n2.HTTP)
	n1.terminate()
	n1.runPrinted(said, `'todod (reset --join) TOKEN' here`, token, "--yes", "--data", n1.Data)
	n1.start()
	g.wantOneCluster()
}

func oldFounderOfPair(t *testing.T) {
	g := newGroup(t, 1)
	n1 := g.nodes[0]
	image := n1.imageWithOldWrite()
	n2 := g.joinFounder("n2", "--non-voter")
	g.addNewWrite()

	n1.rollBack(image)
	n1.awaitOldCopy("n1")
	said := n2.awaitOldCopy("n1")
	n1.terminate()
	g.recoverAsPrinted(said)
}

func oldVoterOfPair(t *testing.T, powerCut bool) {
	g := newGroup(t, 1)
	n1 := g.nodes[0]
	n2 := g.joinFounder("n2", "--non-voter")
	image := n1.imageWithOldWrite()
	g.addNewWrite()

	if powerCut {
		n1.Kill()
		n2.Kill()
		n2.start()
	}
	n1.rollBack(image)
	n1.wantExit(73)
	n1.start()
	n1.wantExit(73)

	n2.awaitOldCopy("n1")
	if shown := wantCommand(t, 0, "recover", "--show", "--data", n1.Data); !strings.Contains(shown, "n2 may have writes") {
		t.Errorf("recover --show does not warn of the old copy: %s", shown)
	}
	g.recoverAsPrinted(n1.LastLines(1))
}

// imageWithOldWrite adds the to-do "old", and copies the folder of the node during a restart.
func (n *node) imageWithOldWrite() (image string) {
	n.add("bob", "old")
	n.awaitPushKey()
	return n.takeImage()
}

func (g *group) joinFounder(id string, flags ...string) *node {
	n := newNode(g.t, id)
	n.start()
	waitReady(g.t, n)
	wantCommand(g.t, 0, append([]string{"join", g.nodes[0].HTTP, "--server", n.HTTP}, flags...)...)
	g.nodes = append(g.nodes, n)
	return n
}

func (g *group) addNewWrite() {
	g.nodes[0].add("bob", "new")
	g.wantSameHashes(g.nodes...)
}

// awaitOldCopy returns the status of the node once it says that the member id runs on an old copy.
func (n *node) awaitOldCopy(id string) (status string) {
	waitFor(n.t, n.ID+" to name the old copy", func() error {
		status, _, _ = command(n.t, "status", "--socket", n.socket())
		if !strings.Contains(status, id+" runs on an old copy") {
			return errors.New(status)
		}
		return nil
	})
	if n.ID != id && strings.Contains(status, "' here") {
		n.t.Errorf("the good node %s shows steps for the machine of the copy: %s", n.ID, status)
	}
	return status
}

// runPrinted runs the command in the groups of a pattern, which must occur in a message, and returns its output.
func (n *node) runPrinted(said, pattern string, args ...string) string {
	n.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(said)
	if found == nil {
		n.t.Fatalf("want %s as a step for %s, got: %s", pattern, n.ID, said)
	}
	line := strings.Fields(strings.Join(found[1:], " "))
	return repeatCommand(n.t, append(line, args...)...)
}

// recoverAsPrinted follows the steps for a pair whose first node is stopped.
func (g *group) recoverAsPrinted(said string) {
	n1, n2 := g.nodes[0], g.nodes[1]
	n2.terminate()
	n2.runPrinted(said, `'todod (recover)' on n2`, "--yes", "--data", n2.Data)
	n2.start()
	token := n2.runPrinted(said, `'todod (token)' on n2`, "--server", n2.HTTP)
	n1.runPrinted(said, `'todod (recover) --join TOKEN ([^']*)' (?:here|on n1)`, "--join", token, "--data", n1.Data)
	n1.start()
	g.wantOneCluster()
}

// wantOneCluster checks that all nodes are healthy, and have the writes from before the rollback and a later one.
func (g *group) wantOneCluster() {
	g.waitReady(g.nodes...)
	g.nodes[0].add("bob", "later")
	for _, n := range g.nodes {
		n.wantTitles("bob", []string{"old", "new", "later"})
		repeatCommand(g.t, "status", "--check", "--server", n.HTTP)
	}
}
