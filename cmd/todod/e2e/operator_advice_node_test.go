// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// adviseTheRightNode runs advised lines as they stand, in cases where they could hit a healthy member.
func adviseTheRightNode(t *testing.T) {
	t.Run("old machine", adviseOldMachine)
	t.Run("old copy", adviseOldCopy)
	t.Run("two voters", adviseTwoVoters)
	t.Run("swapped join", adviseSwappedJoin)
	t.Run("all replaced", adviseAllReplaced)
	t.Run("new proxy", adviseNewProxy)
}

// wantAlive waits until 'todod status' at a member shows all these nodes as alive, at their own addresses.
func wantAlive(at *node, nodes ...*node) {
	at.t.Helper()
	for _, n := range nodes {
		row := regexp.MustCompile(`(?m)^` + n.ID + ` +\S+ +yes .* ` + regexp.QuoteMeta(n.Raft) + ` `)
		waitFor(at.t, at.ID+" to show "+n.ID+" as alive", func() error {
			if out, _, _ := command(at.t, "status", "--socket", at.socket()); !row.MatchString(out) {
				return errors.New(out)
			}
			return nil
		})
	}
}

// replaceMember kills a member, and returns the new machine that takes its place under the same ID.
func replaceMember(old, at *node) *node {
	old.Kill()
	fresh := startSole(old.t, old.ID)
	token := repeatCommand(old.t, "token", "--replace", old.ID, "--server", at.HTTP)
	wantCommand(old.t, 0, "join", token, "--server", fresh.HTTP)
	return fresh
}

// A replaced machine is switched on, first as it was and then with a damaged folder.
func adviseOldMachine(t *testing.T) {
	g := newGroup(t, 3)
	n1, old := g.nodes[0], g.nodes[2]
	g.nodes[2] = replaceMember(old, n1)
	damaged := newNode(t, old.ID)
	old.copyTo(damaged.Data)
	must(t, os.Remove(filepath.Join(damaged.Data, old.ID, "raft.db")))

	for _, n := range []*node{old, damaged} {
		n.start()
		n.wantExit(73)
		said := n.LastLines(1)
		if strings.Contains(said, "remove ") {
			t.Errorf("the old machine advises removing a node, whose ID a healthy one has: %s", said)
		}
		wantCheckFirst(t, said, "'todod status' on a member")
		said = wantCommand(t, 0, "reset", "--empty", "--yes", "--data", n.Data) // the check has found another machine with the ID
		wantCheckFirst(t, said, "'todod status' on a member. If n3 is alive there")
		wantCheckFirst(t, said, "start it with another --id and join with a plain token")
	}

	wantAlive(n1, g.nodes...)
	old.ID, old.Args = "n4", nil
	old.start()
	waitReady(t, old)
	wantCommand(t, 0, "join", repeatCommand(t, "token", "--server", n1.HTTP), "--server", old.HTTP)
	wantAlive(n1, append(g.nodes, old)...)
}

// The folder of a node was moved to a new machine, and the old machine is switched on.
func adviseOldCopy(t *testing.T) {
	g := newGroup(t, 3)
	n1, old := g.nodes[0], g.nodes[1]
	old.terminate()
	moved := newNode(t, old.ID)
	old.copyTo(moved.Data)
	g.nodes[1] = moved
	moved.start()
	g.waitReady(moved)
	for i := range 5 {
		moved.add("home", fmt.Sprint("Milk ", i))
	}
	g.wantSameHashes(g.nodes...)
	g.waitSeenCaughtUp(moved)

	old.start()
	old.wantExit(73)
	wantCheckFirst(t, old.LastLines(1), "if 'todod status' on a member shows n2 as alive")
	wantCheckFirst(t, old.LastLines(1), "leave this copy off")
	wantAlive(n1, g.nodes...)
}

// The second of two nodes on one machine follows the advice to become a non-voter.
func adviseTwoVoters(t *testing.T) {
	n1 := startSole(t, "n1")
	n2 := startSole(t, "n2")
	_, said, _ := command(t, "join", n1.HTTP, "--server", n2.HTTP)

	help := strings.Join(strings.Fields(wantCommand(t, 0, advisedLine(t, said, "join")...)), " ")
	wantCommand(t, 0, append(advisedLine(t, help, "leave"), "--server", n2.HTTP)...)
	n2.wantExit(0)

	replace := advisedLine(t, help, "token --replace")
	replace[slices.Index(replace, "ID")] = n2.ID
	token := repeatCommand(t, append(replace, "--server", n1.HTTP)...)
	wantCommand(t, 0, append(withToken(advisedLine(t, help, "reset"), token), "--yes", "--data", n2.Data)...)
	n2.start()
	wantAlive(n1, n1, n2)
	n1.awaitRole(n2, "non-voter")
}

// A join names the new node as the target. The cluster has one node, then two, and then also accounts.
func adviseSwappedJoin(t *testing.T) {
	n1 := startSole(t, "n1")
	n1.add("home", "Milk")
	members := []*node{n1}
	swap := func(id string, at ...string) (said string) {
		t.Helper()
		members = append(members, startSole(t, id))
		_, said, code := command(t, append([]string{"join", members[len(members)-1].HTTP}, at...)...)
		if code != 4 || !strings.HasPrefix(said, "todod: if you meant to add that node to this cluster") {
			t.Fatalf("the swapped join exited with %d, want 4 and the right line first: %s", code, said)
		}
		return said
	}

	for _, id := range []string{"n2", "n3"} {
		said := swap(id, "--server", n1.HTTP)
		wantCommand(t, 0, advisedLine(t, said, "join")...)
		wantAlive(n1, members...)
	}

	wantCommand(t, 0, "user", "add", "ann", "--admin", "--socket", n1.socket())
	said := swap("n4", "--socket", n1.socket())
	if leave := advisedLine(t, said, "leave"); !slices.Contains(leave, n1.socket()) {
		t.Errorf("join advises %q, want it with the given --socket", leave)
	}
	token := repeatCommand(t, advisedLine(t, said, "token")...)
	wantCommand(t, 0, withToken(advisedLine(t, said, "join"), token)...)
	wantAlive(n1, members...)
}

// A non-voter returns after all voters were replaced, so it can check none of their keys.
func adviseAllReplaced(t *testing.T) {
	g := newGroup(t, 3)
	away := startSole(t, "n4")
	wantCommand(t, 0, "join", g.nodes[0].HTTP, "--non-voter", "--server", away.HTTP)
	away.terminate()
	for i, old := range g.nodes {
		g.nodes[i] = replaceMember(old, g.nodes[(i+1)%3])
	}
	n1 := g.nodes[0]
	n1.add("home", "Milk")

	away.start()
	awaitIsolation(away)
	wantSafeAdvice(t, 5, "read the log of this node", "status", "--server", away.HTTP)
	(&group{t: t, nodes: []*node{away}}).waitLogged("If none is left, replace node n4 as 'todod token --help' says")
	help := strings.Join(strings.Fields(wantCommand(t, 0, "token", "--help")), " ")
	wantCheckFirst(t, help, "check that 'todod status' shows it as down")

	away.terminate()
	token := repeatCommand(t, "token", "--replace", away.ID, "--server", n1.HTTP)
	wantCommand(t, 0, append(withToken(advisedLine(t, help, "reset"), token), "--yes", "--data", away.Data)...)
	away.start()
	waitReady(t, away)
	away.wantTitles("home", []string{"Milk"})
	wantAlive(n1, append(g.nodes, away)...)
}

// A running cluster gets a proxy. The configuration that the advice names must reach each node.
func adviseNewProxy(t *testing.T) {
	m := newMachines(t, 4, "10.77.0")
	nodes, proxy := m[:3], m[3]
	formCluster(t, nodes, "todod", "")

	said := nodes[0].run("todod setup --proxy "+proxy.ip+" "+siteName, "give the proxy the configuration that the last one prints")
	line := regexp.MustCompile(`Run '(sudo todod setup)' without arguments on n2, n3`).FindStringSubmatch(said)
	if line == nil {
		t.Fatalf("setup does not send the operator to n2 and n3:\n%s", said)
	}
	nodes[1].run(line[1], "reverse_proxy")
	last := nodes[2].run(line[1], "reverse_proxy")

	upstreams := strings.Fields(regexp.MustCompile(`reverse_proxy ([^{]*)`).FindStringSubmatch(last)[1])
	if len(upstreams) != len(nodes) {
		t.Fatalf("the last configuration has the nodes %q, want all three", upstreams)
	}
	for _, upstream := range upstreams {
		proxy.await("curl -fsS "+upstream+"/readyz", "")
	}
}
