package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/chaos/cable"
	"todod/deploy/need"
)

// A voter is rolled back to its image from before the join, and joins again while another voter lags. Then the leader dies.
func TestE2ERolledBackVoterLosesNoWrite_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g, links := newCabledGroup(t, 2)
	leader := g.leader()
	lagging := g.others(leader)[0]

	n3, image := newNode(t, "n3"), t.TempDir()
	links.plug(n3)
	n3.start()
	waitReady(t, n3)
	n3.terminate()
	n3.copyTo(image)
	n3.start()
	waitReady(t, n3)
	wantCommand(t, 0, "join", leader.HTTP, "--server", n3.HTTP)
	g.nodes = append(g.nodes, n3)
	g.waitVoters(3)
	memberKey := n3.key()

	lagging.terminate()
	large := fmt.Sprintf(`{"title":"large","notes":%q}`, strings.Repeat("x", 16_000))
	for range 128 {
		leader.must(http.StatusCreated, "POST", entriesPath("bob"), large)
	}
	const last = "/v1/lists/bob/keys/last"
	leader.must(http.StatusCreated, "PUT", last, `{"title":"acknowledged"}`)
	repeatCommand(t, "transfer", leader.ID, "--server", leader.HTTP)
	token := strings.TrimSpace(wantCommand(t, 0, "token", "--replace", "n3", "--server", leader.HTTP))

	for _, to := range g.others(leader) {
		links.Set(leader.ID, to.ID, cable.Link{Rate: 1_000_000 / 8})
	}
	lagging.start()
	n3.rollBack(image)
	n3.waitVerdict("degraded: writes are refused, n3 has lost its data folder")           // the image is an empty cluster of its own
	command(t, "join", token, "--server", n3.HTTP, "--output", "json", "--timeout", "3s") // the node keeps asking afterwards

	leader.Kill()
	links.Heal()
	if answer, err := lagging.get(last + "?consistency=linearizable"); err == nil && answer.status == http.StatusNotFound {
		t.Fatalf("the acknowledged key is lost after the leader's death: %s", answer.body)
	}

	leader.start()
	g.waitReady(g.nodes...)
	g.waitVoters(3)
	n3.must(http.StatusOK, "GET", last, "")
	if n3.key() == memberKey {
		t.Error("the image has joined with the key of the old member, want a new key")
	}
}

// key returns the content of the node's key file.
func (n *node) key() string {
	key, err := os.ReadFile(filepath.Join(n.Data, n.ID, "node.key"))
	must(n.t, err)
	return string(key)
}

// One unused card is copied for two machines, which join a cluster that was not made from that card.
func TestE2EClonesBecomeTwoMembers_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	m[0].start("n1")
	m[1].start("pi")
	m[1].node.Kill()
	must(t, localnode.CopyFolder(filepath.Join(m[2].dir, "data"), filepath.Join(m[1].dir, "data")))
	m[1].start("")
	m[2].start("")

	token := regexp.MustCompile(`todod1-\w+`).FindString(m[0].run("todod setup --name ann", "todod1-"))
	m[1].run("todod join "+token, "pi joined the cluster")
	m[2].run("todod join --socket data/pi/admin.sock "+token, "The member pi remains")
	m[0].run("todod status", "3 of 3 nodes")
}

// The first node of a cluster is rolled back to its unused image, which has the cluster's ID too.
func TestE2ERolledBackFounderReplacesItself_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g := newGroup(t, 1)
	n1 := g.nodes[0]
	n1.awaitPushKey()
	image := n1.takeImage()
	for _, id := range []string{"n2", "n3"} {
		n := newNode(t, id, "--join", n1.HTTP)
		n.start()
		g.nodes = append(g.nodes, n)
	}
	g.waitReady(g.nodes...)
	g.waitVoters(3)
	n1.add("bob", "kept")

	n1.rollBack(image)
	n1.awaitOldCopy("n1")
	token := repeatCommand(t, "token", "--replace", "n1", "--server", g.nodes[1].HTTP)
	wantCommand(t, 0, "join", strings.TrimSpace(token), "--socket", n1.socket())

	g.waitVoters(3)
	n1.wantTitles("bob", []string{"kept"})
}

// awaitPushKey waits until a new cluster has stored its key for Web Push, which can be just after it is ready.
// The members prove their claims with that key, so an image without the key would not yield.
func (n *node) awaitPushKey() {
	waitFor(n.t, n.ID+" to store its key for Web Push", func() error {
		answer, err := n.get("/v1/reminders")
		if err != nil {
			return err
		}
		if !strings.Contains(answer.body, `"push_key"`) {
			return fmt.Errorf("status %d: %s", answer.status, answer.body)
		}
		return nil
	})
}

// rollBack kills a node, and starts it with an image of its folder.
func (n *node) rollBack(image string) {
	n.Kill()
	must(n.t, os.RemoveAll(filepath.Join(n.Data, n.ID)))
	must(n.t, localnode.CopyFolder(filepath.Join(n.Data, n.ID), filepath.Join(image, n.ID)))
	n.start()
}
