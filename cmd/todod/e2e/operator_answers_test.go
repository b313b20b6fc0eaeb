package e2e_test

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// asRoot runs a command at a node's admin socket, and returns all that it says.
func (n *node) asRoot(args ...string) string {
	n.t.Helper()
	out, said, code := command(n.t, append(args, "--socket", n.socket())...)
	if code != 0 {
		n.t.Fatalf("todod %q exits with %d: %s%s", args, code, out, said)
	}
	return said + out
}

func wantSaid(t *testing.T, said string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(said, part) {
			t.Errorf("%q is missing from:\n%s", part, said)
		}
	}
}

// The audit log names who made a join token and who removed a node. The removals say what has ended, and ask nothing.
func TestE2ENodesInTheAuditLog_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g := newGroup(t, 3)
	leader := g.leader()
	follower, stolen := g.others(leader)[0], g.others(leader)[1]
	waitFor(t, "the newest version", func() error {
		c, err := follower.cluster()
		if err == nil && c.GroupVersion < c.Reads {
			return errors.New("it has not risen")
		}
		return err
	})
	follower.asRoot("user", "add", "ann")
	follower.asRoot("user", "add", "bob")
	follower.asRoot("token")
	wantSaid(t, follower.asRoot("user", "remove", "bob"), "sessions, tokens", "have ended", "bob can no longer sign in")
	wantSaid(t, follower.asRoot("remove", stolen.ID, "--stolen"), "All sessions, tokens", "authority is new", stolen.ID+" was removed")

	var audit api.Audit
	must(t, json.Unmarshal([]byte(leader.asRoot("audit", "--output", "json")), &audit))
	for _, want := range [][3]string{{"root", "make join token", ""}, {"root", "remove member", stolen.ID}} {
		if !slices.ContainsFunc(audit.Records, func(r api.AuditRecord) bool { return [3]string{r.Who, r.Action, r.Of} == want }) {
			t.Errorf("%q is missing from %+v", want, audit.Records)
		}
	}
}

// On a new machine, somebody makes the first account before the restore. The backup's account keeps its name.
func TestE2ERestoreAfterTheFirstInvitation(t *testing.T) {
	t.Parallel()
	old, fresh := newNode(t, "n1"), newNode(t, "n2")
	for _, n := range []*node{old, fresh} {
		n.start()
		waitReady(t, n)
		n.asRoot("user", "add", "ann")
	}
	backup := filepath.Join(t.TempDir(), "backup")
	old.asRoot("backup", backup)
	wantSaid(t, fresh.asRoot("restore", backup, "--yes"), "the invitation for ann and its link have ended",
		"'todod user reset ann --socket "+fresh.socket()+"'")
	if people := fresh.asRoot("user", "list"); strings.Count(people, "ann") != 1 {
		t.Errorf("the people are:\n%s", people)
	}
	wantSaid(t, fresh.asRoot("user", "reset", "ann"), "/welcome#")
}
