// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

var namedCheck = regexp.MustCompile(`'todod (status|members)[' ]|check the`)

// wantSafeAdvice runs a command about healthy nodes. Its output must have a text, and name a check before any drastic step.
func wantSafeAdvice(t *testing.T, code int, says string, args ...string) {
	t.Helper()
	out, errs, got := command(t, args...)
	said := out + errs
	t.Logf("%s: %s", args[0], said)
	if got != code || !strings.Contains(said, says) {
		t.Errorf("%s exited with %d, want %d and %q", args[0], got, code, says)
	}
	if step := drasticStep.FindStringIndex(said); step != nil && !namedCheck.MatchString(said[:step[0]]) {
		t.Errorf("%s advises %q before any check", args[0], said[step[0]:step[1]])
	}
}

const alreadyJoined = "already in this cluster: nothing is left to do"

func adviseHealthyNodes(t *testing.T) {
	t.Run("asked twice", adviseTwice)
	t.Run("recovered twice", adviseRecoveredTwice)
	t.Run("cut off", adviseCutOff)
	t.Run("moved", adviseMoved)
	t.Run("first join", adviseFirstJoin)
}

func adviseTwice(t *testing.T) {
	g := newGroup(t, 2)
	n1, n2, n3 := g.nodes[0], g.nodes[1], startSole(t, "n3")
	g.nodes = append(g.nodes, n3)
	n1.add("home", "Milk")
	twice := func(code int, says string, args ...string) {
		t.Helper()
		wantCommand(t, 0, args...)
		wantSafeAdvice(t, code, says, args...)
	}

	token := strings.TrimSpace(wantCommand(t, 0, "token", "--server", n1.HTTP))
	twice(4, alreadyJoined, "join", token, "--non-voter", "--socket", n3.socket())
	twice(0, "n3 is a voter already", "promote", "n3", "--server", n1.HTTP)
	wantSafeAdvice(t, 4, alreadyJoined, "join", n2.HTTP, "--server", n3.HTTP)
	wantSafeAdvice(t, 4, "reaches itself", "join", token, "--server", n1.HTTP)
	replace := strings.TrimSpace(wantCommand(t, 0, "token", "--replace", "n3", "--server", n1.HTTP))
	wantSafeAdvice(t, 4, alreadyJoined, "join", replace, "--server", n3.HTTP)

	// The script's first machine is newly installed, and then off.
	fresh := startSole(t, "n1")
	wantSafeAdvice(t, 4, "is not in it", "join", fresh.HTTP, "--server", n3.HTTP)
	wantSafeAdvice(t, 4, "already knows this node ID", "join", n2.HTTP, "--server", fresh.HTTP)
	fresh.terminate()
	wantSafeAdvice(t, 4, "no node answers at "+fresh.HTTP, "join", fresh.HTTP, "--server", n3.HTTP)
	lone := startSole(t, "n9")
	wantSafeAdvice(t, 5, "If it is, run 'todod token' on a member", "join", fresh.HTTP, "--server", lone.HTTP, "--timeout", "3s")
	wantSafeAdvice(t, 5, "start todod", "join", n1.HTTP, "--server", fresh.HTTP, "--timeout", "1s")
	g.waitVoters(3)

	sameTerm := repeatCommand(t, "transfer", "n2", "--server", n1.HTTP)
	wantSafeAdvice(t, 0, sameTerm, "transfer", "n2", "--server", n1.HTTP)
	wantCommand(t, 0, "leave", "--server", n3.HTTP)
	wantSafeAdvice(t, 5, "has already left", "leave", "--server", n3.HTTP, "--timeout", "1s")
	n3.wantExit(0)
	twice(1, "reset already", "reset", "--yes", "--data", n3.Data)
	twice(0, "n1 was removed from the cluster already", "remove", "n1", "--server", n2.HTTP)
	n2.add("home", "Bread")
	n2.wantTitles("home", []string{"Milk", "Bread"})
}

func adviseRecoveredTwice(t *testing.T) {
	g := newGroup(t, 2)
	n1, n2 := g.nodes[0], g.nodes[1]
	n1.add("home", "Milk")
	n1.Kill()
	n2.Kill()
	wantCommand(t, 0, "recover", "--yes", "--data", n1.Data)
	wantSafeAdvice(t, 0, "a cluster of one already", "recover", "--yes", "--data", n1.Data)
	n1.start()
	waitReady(t, n1)

	rejoin := []string{"recover", "--join", n1.HTTP, "--non-voter", "--data", n2.Data}
	wantCommand(t, 0, rejoin...)
	wantSafeAdvice(t, 0, "when you start it", rejoin...)
	n2.start()
	n2.wantTitles("home", []string{"Milk"})
	n2.terminate()
	wantSafeAdvice(t, 4, "already in the same cluster", rejoin...)
	n2.start()
	n1.add("home", "Bread")
	n2.wantTitles("home", []string{"Milk", "Bread"})
}

// isolated matches the status of a voter or a non-voter that sees no other voter.
var isolated = regexp.MustCompile(`^no leader: [01] of`)

// awaitIsolation waits until a node sees no leader and no other node.
func awaitIsolation(n *node) {
	waitFor(n.t, n.ID+" to miss the others", func() error {
		if out, _, _ := command(n.t, "status", "--server", n.HTTP); !isolated.MatchString(out) {
			return errors.New(out)
		}
		return nil
	})
}

func adviseCutOff(t *testing.T) {
	g, network := newCabledGroup(t, 3)
	n1, n3 := g.nodes[0], g.nodes[2]
	network.cut([]*node{n3}, g.others(n3))
	awaitIsolation(n3)
	g.leader(g.others(n3)...).add("home", "Milk")

	wantSafeAdvice(t, 5, "cut off", "status", "--server", n3.HTTP)
	wantSafeAdvice(t, 5, "cut off", "remove", "n1", "--server", n3.HTTP)
	wantSafeAdvice(t, 5, "no leader", "join", n1.HTTP, "--server", n3.HTTP)
	wantSafeAdvice(t, 4, "only if it is lost", "remove", "n2", "--server", n1.HTTP)
	network.Heal()
	n3.wantTitles("home", []string{"Milk"})
	g.waitVoters(3)
}

func adviseMoved(t *testing.T) {
	g := newGroup(t, 2)
	n1, n2 := g.nodes[0], g.nodes[1]
	for _, n := range g.nodes {
		n.terminate()
		n.HTTP, n.Raft, n.Args = freeAddr(t), freeAddr(t), nil
	}
	startAll(g)
	awaitIsolation(n1)
	wantSafeAdvice(t, 5, "restart one node with --join and the new address of another", "status", "--server", n1.HTTP)

	n1.terminate()
	n1.Args = []string{"--join", n2.HTTP}
	n1.start()
	g.waitReady(n1, n2)
}

// The first machine has not run setup, and then its firewall drops the packets.
func adviseFirstJoin(t *testing.T) {
	need.Programs(t, "nft")
	m := newMachines(t, 2, "10.77.0")
	m[0].start("n1")
	m[1].start("n2")
	loopback := "todod join " + lineWithPrefix(t, m[0].run("todod token", ""), "todod1-")
	m[1].refuses(loopback, "exit status 4: todod: this node reaches itself at 127.0.0.1:7454")

	join := lineWithPrefix(t, m[0].run("todod setup", ""), "sudo todod join ")
	m[0].drop("tcp dport 7454")
	for _, way := range []string{"", " --server 127.0.0.1:5454"} {
		m[1].refuses(join+way, "exit status 5: ", "todod: no node answers at 10.77.0.1:7454: open that port")
	}
	m[0].drop()
	m[1].run(join, "joined")
	m[1].refuses(join, alreadyJoined)
}
