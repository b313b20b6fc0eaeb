//go:build compat

package compat_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// lead makes a voter the leader.
func lead(t *testing.T, n *localnode.Node) {
	t.Helper()
	waitFor(t, n.ID+" to lead", func() bool {
		_ = exec.Command(n.Program, "transfer", n.ID, socket(n)).Run() // an election may be under way
		c, err := n.Cluster(t.Context())
		return err == nil && c.Leader == n.ID
	})
}

// A node was away while the leader replaced a machine. Release 0.7.0 confirms no replacement, so that node catches up once it and
// one member that it knows are upgraded. Until then, no upgraded node advises a reset.
func TestReplacementInAMixedCluster(t *testing.T) {
	p, nodes := newPerson(t), start(t, release070, 5) // not in parallel: an election would end the refusals
	known, old, away := nodes[0], nodes[2], nodes[4]
	lead(t, known)
	check(t, away.Stop(soon(t)))
	old.Kill()

	fresh := newNode(t, current, old.ID)
	token := regexp.MustCompile(`todod\d-\w+`).FindString(p.run(0, release070, "todod", "token", "--replace", old.ID, socket(known)))
	restart(t, fresh, current, "--join", token)
	lead(t, fresh)
	p.call(fresh, "POST", "/v1/lists/home/entries", `{"title":"Milk"}`)

	logs := func(n *localnode.Node, text string) bool { return strings.Contains(n.LastLines(10000), text) }
	check(t, away.Start())
	waitFor(t, "the leader to explain the refusal", func() bool { return logs(fresh, "node n5 is behind") })
	away.Kill()
	away.Program = current.path("todod")
	check(t, away.Start())
	waitFor(t, "the upgraded node to refuse", func() bool { return logs(away, "no member that answers confirms a replacement") })

	restart(t, known, current)
	wantIn(t, p.call(away, "GET", "/v1/lists/home/entries?consistency=linearizable", ""), "Milk")
	if logs(fresh, "todod reset") {
		t.Errorf("the leader advises a reset:\n%s", fresh.LastLines(40))
	}

	restart(t, fresh, release070)
	wantIn(t, p.call(fresh, "GET", "/v1/lists/home/entries?consistency=linearizable", ""), "Milk")
}
