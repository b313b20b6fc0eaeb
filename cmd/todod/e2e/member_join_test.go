package e2e_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

func TestE2EJoinByCommand(t *testing.T) {
	skipInShortRace(t)
	g := newGroup(t, 1)
	n1 := g.nodes[0]
	n1.add("bob", "before")
	n2 := newNode(t, "n2")
	n2.start()
	waitReady(t, n2) // a separate one-node cluster
	wantCommand(t, 0, "join", n1.HTTP, "--server", n2.HTTP)
	g.nodes = append(g.nodes, n2)
	g.waitVoters(2)
	g.waitReady(n2)
	n2.wantTitles("bob", []string{"before"})
	n2.add("bob", "after")
	n1.wantTitles("bob", []string{"before", "after"})

	// It stays a member after a restart with its original flags, which name no cluster.
	n2.terminate()
	n2.start()
	g.waitReady(n2)
	g.waitVoters(2)

	// A node that holds entries would lose them by joining. It is refused and left unchanged.
	full := newNode(t, "full")
	full.start()
	waitReady(t, full)
	full.add("carol", "mine")
	_, stderr, code := command(t, "join", n1.HTTP, "--server", full.HTTP)
	if code != 4 || strings.Count(strings.TrimSpace(stderr), "\n") != 0 {
		t.Errorf("join of a node with entries: exit code %d, %q", code, stderr)
	}
	full.wantTitles("carol", []string{"mine"})
	full.add("carol", "still writable")
	g.waitVoters(2)
}

// Three machines form a cluster with a token, which one of them reads from standard input. The secret appears in no log. A new
// machine then replaces a dead one.
func TestE2EJoinByToken(t *testing.T) {
	g := newGroup(t, 1)
	token := strings.TrimSpace(wantCommand(t, 0, "token", "--server", g.nodes[0].HTTP))
	for _, id := range []string{"n2", "n3"} {
		n := newNode(t, id)
		n.start()
		waitReady(t, n)
		join := exec.Command(program(t, "todod"), "join", "--server", n.HTTP)
		join.Stdin = strings.NewReader(token + "\n")
		if _, stderr, code := runCommand(t, join); code != 0 {
			t.Fatalf("exit code %d: %s", code, stderr)
		}
		g.nodes = append(g.nodes, n)
	}
	g.waitVoters(3)
	g.nodes[2].add("bob", "to all")

	late := newNode(t, "late")
	late.start()
	waitReady(t, late)
	if _, stderr, code := command(t, "join", token, "--server", late.HTTP); code != 4 || !strings.Contains(stderr, "used up") {
		t.Errorf("a fourth node: exit code %d, %q", code, stderr)
	}

	dead := g.nodes[2]
	dead.Kill()
	replace := strings.TrimSpace(wantCommand(t, 0, "token", "--replace", "n3", "--server", g.nodes[0].HTTP))
	fresh := newNode(t, "n3")
	fresh.start()
	waitReady(t, fresh)
	wantCommand(t, 0, "join", replace, "--server", fresh.HTTP)
	g.nodes[2] = fresh
	g.waitVoters(3)
	g.waitReady(g.nodes...)
	fresh.wantTitles("bob", []string{"to all"})
	g.wantSameHashes(g.nodes...)
	for _, n := range append(g.nodes, late, dead) {
		log, err := os.ReadFile(n.Log)
		must(t, err)
		if bytes.Contains(log, []byte(token)) || bytes.Contains(log, []byte(replace)) {
			t.Errorf("the log of %s has a token", n.ID)
		}
	}
}

func TestE2EBootstrapExpect_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	g := &group{t: t}
	for i := range 3 {
		g.nodes = append(g.nodes, newNode(t, fmt.Sprintf("n%d", i+1)))
	}
	for _, n := range g.nodes {
		n.Args = []string{"--bootstrap-expect", "3", "--join", strings.Join(g.addrs(), ",")}
	}
	// Two of the three are not enough.
	g.nodes[2].start()
	g.nodes[1].start()
	for _, n := range g.nodes[1:] {
		waitFor(t, n.ID+" to see the other and wait for the third", func() error {
			c, err := n.cluster()
			if err == nil && (len(c.Sees) != 2 || c.Leader != "") {
				err = fmt.Errorf("it sees %v, leader %q", c.Sees, c.Leader)
			}
			return err
		})
		if err := wantStatus(503)(n.get("/readyz")); err != nil {
			t.Errorf("%s, without a cluster: %v", n.ID, err)
		}
	}
	g.nodes[0].start()
	g.waitReady(g.nodes...)
	g.waitVoters(3)
	groups := map[string]bool{}
	for _, n := range g.nodes {
		c, err := n.cluster()
		if err != nil {
			t.Fatal(err)
		}
		groups[c.Group] = true
		n.add("bob", n.ID)
	}
	if len(groups) != 1 {
		t.Errorf("got %d clusters, want 1", len(groups))
	}

	// Restarting with the same flags does not create a new cluster.
	for _, n := range g.nodes {
		n.Kill()
	}
	for _, n := range g.nodes {
		n.start()
	}
	g.waitReady(g.nodes...)
	for _, n := range g.nodes {
		n.wantTitles("bob", []string{"n1", "n2", "n3"})
		c, err := n.cluster()
		if err != nil || !groups[c.Group] {
			t.Errorf("%s is in cluster %s after the restart (%v)", n.ID, c.Group, err)
		}
	}

	// A fourth node with the same flags joins the cluster.
	n4 := newNode(t, "n4", g.nodes[0].Args...)
	n4.start()
	g.nodes = append(g.nodes, n4)
	g.waitReady(n4)
	g.waitVoters(4)
	n4.wantTitles("bob", []string{"n1", "n2", "n3"})
}

// A node with a wiped folder has forgotten its vote, so it must not rejoin under its old name.
func TestE2EWipedFolder_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	g := newGroup(t, 3)
	g.nodes[0].add("bob", "before")
	wiped := g.others(g.leader())[0]
	wiped.Kill()
	if err := os.RemoveAll(filepath.Join(wiped.Data, wiped.ID)); err != nil {
		t.Fatal(err)
	}
	rest := g.others(wiped)
	wiped.Args = []string{"--join", rest[0].HTTP + "," + rest[1].HTTP}
	wiped.start()
	wiped.wantExit(73)
	if line := wiped.LastLines(1); !strings.Contains(line, wiped.ID) {
		t.Errorf("the last line should name the node: %s", line)
	}
	for _, n := range rest {
		n.add("bob", n.ID)
	}

	// It can join under a new name once the old member is removed.
	wantCommand(t, 0, "remove", wiped.ID, "--server", rest[0].HTTP)
	wiped.ID = "n4"
	wiped.start()
	g.waitReady(wiped)
	g.waitVoters(3)
	wiped.wantTitles("bob", []string{"before", rest[0].ID, rest[1].ID})
}

// Without --join, a wiped member starts as an empty cluster. It refuses clients, and its advice brings it back.
func TestE2EWipedFolderWithoutJoin_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.nodes[0].add("bob", "before")
	wiped := g.others(g.leader())[0]
	member := g.others(wiped)[0]
	wiped.Kill()
	must(t, os.RemoveAll(filepath.Join(wiped.Data, wiped.ID)))
	wiped.Args = nil
	wiped.start()
	wiped.waitVerdict("degraded: writes are refused, " + wiped.ID + " has lost its data folder")

	wiped.must(503, "GET", "/readyz", "")
	wiped.must(503, "GET", entriesPath("bob"), "")
	said := wiped.must(503, "POST", entriesPath("bob"), newEntry("refused")).problem().Detail

	token := wantCommand(t, 0, append(advisedLine(t, said, "token"), "--server", member.HTTP)...)
	wantCommand(t, 0, append(withToken(advisedLine(t, said, "join"), token), "--server", wiped.HTTP)...)
	g.waitReady(wiped)
	g.waitVoters(3)
	wiped.add("bob", "after")
	wiped.wantTitles("bob", []string{"before", "after"})
}

func TestE2EOneFolderTwoProcesses(t *testing.T) {
	g := newGroup(t, 1)
	first := g.nodes[0]
	second := newNode(t, first.ID)
	second.Data = first.Data
	second.start()
	second.wantExit(1)
	if line := second.LastLines(1); !strings.Contains(line, "process") {
		t.Errorf("the refusal should say that another process runs there: %s", line)
	}
	first.add("bob", "undisturbed")
}

// A node of another cluster reuses a member's address. Neither cluster may accept the other's log.
func TestE2EForeignNodeAtAMembersAddress_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	ours := newGroup(t, 3)
	gone := ours.others(ours.leader())[0]
	gone.Kill()

	// It has its data before it gets that address. An empty node would take itself for the member.
	stranger := newNode(t, gone.ID)
	stranger.start()
	waitReady(t, stranger)
	stranger.add("theirs", "one")
	stranger.terminate()
	stranger.Raft, stranger.HTTP = gone.Raft, gone.HTTP
	stranger.start()
	stranger.wantTitles("theirs", []string{"one"})
	waitFor(t, "the health check to report the calls of our cluster", func() error {
		answer, err := stranger.get("/readyz")
		return errors.Join(err, containsText(answer.body, "has become a second cluster"))
	})

	rest := ours.others(gone)
	for i := range 50 {
		rest[i%2].add("ours", fmt.Sprint(i))
	}
	stranger.wantTitles("ours", nil)
	stranger.wantTitles("theirs", []string{"one"})
	for _, n := range rest {
		n.wantTitles("theirs", nil)
	}
	// The foreign node cannot join our cluster. It has an entry, and its ID and address are taken.
	if _, _, code := command(t, "join", rest[0].HTTP, "--server", stranger.HTTP); code != 4 {
		t.Errorf("join of a node of another cluster: exit code %d, want 4", code)
	}
	stranger.add("theirs", "two")
	stranger.terminate()

	gone.start()
	ours.waitReady(gone)
	gone.wantTitles("theirs", nil)
	ours.wantSameHashes(ours.nodes...)
}
