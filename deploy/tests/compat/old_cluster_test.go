//go:build compat

package compat_test

import (
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/fsm"
)

// A cluster below fsm.MinVersion is upgraded node by node, under load.
func TestUpgradeOfAnOldCluster(t *testing.T) {
	t.Parallel()
	u := startUpgrade(t, format5)
	n1, n2, n3 := u.nodes[0], u.nodes[1], u.nodes[2]
	u.bob.todo(u.old, "add home First", "share home ann")
	stop := u.startLoad()
	defer stop()
	u.settle(u.old.version())

	t.Log("the new program makes a backup of an old node, and refuses to join it")
	u.ann.run(0, current, "todod", "backup", "old.backup", socket(n2))
	u.ann.run(0, current, "todod", "verify", "old.backup")
	u.wantJoinRefused(n2)

	t.Log("the first upgraded node waits, and the other two serve")
	check(t, n1.Stop(soon(t)))
	n1.Program = current.path("todod")
	check(t, n1.Start())
	u.wantWaiting(n1)
	u.awaitWrites()

	t.Log("with the second node, the new majority takes over, and the last old node stops")
	restart(t, n2, current)
	check(t, n1.Ready(soon(t)))
	if code, err := n3.Process().Wait(soon(t)); err != nil || code != 73 {
		t.Fatalf("the last old node has ended with %d and %v, want exit code 73", code, err)
	}
	u.awaitWrites()

	restart(t, n3, current)
	for _, n := range u.nodes {
		waitFor(t, "the newest version", func() bool { return u.cluster(n).GroupVersion == fsm.MaxVersion })
	}
	u.settle(fsm.MaxVersion)
	stop()
	u.wantAllWrites()
}

// wantWaiting checks that a node serves no client, and says everywhere what to do.
func (u *upgrade) wantWaiting(n *localnode.Node) {
	u.t.Helper()
	const advice = "upgrade the next node"
	waitFor(u.t, "the advice at /readyz", func() bool {
		status, answer := u.ann.try(n, "GET", "/readyz", "")
		return status == http.StatusServiceUnavailable && strings.Contains(answer, advice)
	})
	waitFor(u.t, "the advice in the log", func() bool { return strings.Contains(n.LastLines(1000), advice) })

	report, _ := exec.CommandContext(soon(u.t), n.Program, "status", socket(n)).CombinedOutput() // only the text matters
	wantIn(u.t, string(report), advice)

	// After a 409, the page would drop a change that waits.
	for method, body := range map[string]string{"GET": "", "POST": `{"title":"Refused"}`} {
		if status, answer := u.bob.try(n, method, "/v1/lists/home/entries", body); status != http.StatusServiceUnavailable {
			u.t.Errorf("%s at the waiting node got %d %s, want 503", method, status, answer)
		}
	}
}

// wantJoinRefused checks that a new node does not join through an old member, and that both stay as they were.
func (u *upgrade) wantJoinRefused(member *localnode.Node) {
	u.t.Helper()
	p := newPerson(u.t)
	n := newNode(u.t, current, "n4")
	restart(u.t, n, current)
	token := regexp.MustCompile(`todod\d-\w+`).FindString(p.run(0, u.old, "todod", "token", socket(member)))

	refusal, err := exec.CommandContext(soon(u.t), n.Program, "join", token, socket(n)).CombinedOutput()
	if err == nil {
		u.t.Fatalf("the join has succeeded: %s", refusal)
	}
	wantIn(u.t, string(refusal), "upgrade")

	if members := u.cluster(member).Members; len(members) != len(u.nodes) {
		u.t.Errorf("the old cluster has the members %+v, want its three", members)
	}
	p.call(n, "POST", "/v1/lists/home/entries", `{"title":"Still a cluster of its own"}`)
	n.Kill()
}
