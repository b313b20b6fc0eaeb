package fsm

import (
	"fmt"
	"testing"
	"time"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A join token admits the given number of nodes, until it expires by the cluster's time. A node is known by its ID and
// by the ID of its data folder. Only a token that names a removed member lets a new folder take that member's ID.
func TestJoinTokens(t *testing.T) {
	n := newNode(t)
	join := func(id, folder, token string) *machine.Command {
		return memberCommand(Member{ID: id, Folder: folder, Status: Known, Token: token})
	}
	remove := func(id, folder string) *machine.Command {
		return memberCommand(Member{ID: id, Folder: folder, Status: Removed})
	}
	for i, s := range []struct {
		cmd  *machine.Command
		want todo.Code
	}{
		{join("n1", "f1", ""), todo.OK},
		{join("n2", "f2", "t1"), TokenInvalid},              // no such token
		{joinTokenCommand("t1", time.Hour, 2, ""), todo.OK}, // for two nodes
		{join("n2", "f2", "t1"), todo.OK},
		{join("n2", "f2", "t1"), todo.OK},     // a retry does not consume a second use
		{join("n3", "f2", "t1"), MemberKnown}, // the folder of n2
		{join("n3", "f3", "t1"), todo.OK},
		{join("n4", "f4", "t1"), TokenInvalid}, // used up

		{joinTokenCommand("t2", time.Hour, 9, "n3"), todo.OK}, // may replace n3
		{join("n3", "f5", "t2"), MemberKnown},                 // n3 is still a member
		{remove("n3", "f3"), todo.OK},
		{join("n3", "f5", ""), MemberKnown},    // no token
		{join("n3", "f5", "t1"), TokenInvalid}, // not the token for n3
		{join("n3", "f3", "t2"), MemberKnown},  // the removed node itself
		{join("n3", "f5", "t2"), todo.OK},
		{join("n9", "f3", "t2"), MemberKnown}, // the removed folder under a new ID
		{remove("n2", "f2"), todo.OK},
		{join("n2", "f6", "t2"), TokenInvalid},      // the token replaces another node
		{joinTokenCommand("t3", 0, 9, ""), todo.OK}, // expires at once
	} {
		got := n.do(s.cmd)[0].Code
		if got != s.want {
			t.Errorf("step %d: got %d, want %d", i, got, s.want)
		}
	}

	n.elapsed += 1000
	got := n.do(join("n8", "f8", "t3"))[0].Code
	if got != TokenInvalid {
		t.Errorf("expired token: got code %d, want a refusal", got)
	}
	v := n.view()
	if m, _ := v.Member("n3"); m.Folder != "f5" || m.Token != "t2" {
		t.Errorf("member n3 is %+v, want the folder f5 and the token t2", m)
	}
	v.Close()

	// At most maxTokens are stored. Long after their expiry, the next new token deletes them all.
	for i := range maxTokens + 5 {
		n.do(joinTokenCommand(fmt.Sprint("many", i), time.Hour, 1, ""))
	}
	n.elapsed += (keepTokens + 2*time.Hour).Milliseconds()
	v = n.view()
	if got := len(v.rows.joinTokens()); got != maxTokens {
		t.Errorf("%d tokens are kept, want %d", got, maxTokens)
	}
	v.Close()
	n.do(joinTokenCommand("last", time.Hour, 1, ""))
	v = n.view()
	defer v.Close()
	if got := v.rows.joinTokens(); len(got) != 1 {
		t.Errorf("%d tokens are left, want 1", len(got))
	}
	n.flushAndCheck()
}
