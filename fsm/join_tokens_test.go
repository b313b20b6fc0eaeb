package fsm

import (
	"fmt"
	"testing"
	"time"

	"todod/fsm/todo"
)

// A token admits the given number of nodes, until it expires by the cluster's time.
func TestJoinTokens(t *testing.T) {
	n := newNode(t)
	join := func(id, folder, token string) *Command {
		return memberCommand(Member{ID: id, Folder: folder, Status: Known, Token: token})
	}
	remove := func(id, folder string) *Command {
		return memberCommand(Member{ID: id, Folder: folder, Status: Removed})
	}
	for i, s := range []struct {
		cmd  *Command
		want todo.Code
	}{
		{join("n1", "f1", ""), todo.OK},
		{join("n2", "f2", "t1"), TokenInvalid}, // no such token
		{joinTokenCommand("t1", time.Hour, 2, ""), todo.OK},
		{join("n2", "f2", "t1"), todo.OK},
		{join("n2", "f2", "t1"), todo.OK}, // a retry does not consume a second use
		{join("n3", "f2", "t1"), MemberKnown},
		{join("n3", "f3", "t1"), todo.OK},
		{join("n4", "f4", "t1"), TokenInvalid},
		{joinTokenCommand("t2", time.Hour, 9, "n3"), todo.OK},
		{join("n3", "f5", "t2"), MemberKnown}, // n3 is still a member
		{remove("n3", "f3"), todo.OK},
		{join("n3", "f5", ""), MemberKnown},
		{join("n3", "f5", "t1"), TokenInvalid},
		{join("n3", "f3", "t2"), MemberKnown}, // the removed node itself
		{join("n3", "f5", "t2"), todo.OK},
		{join("n9", "f3", "t2"), MemberKnown},
		{remove("n2", "f2"), todo.OK},
		{join("n2", "f6", "t2"), TokenInvalid}, // the token replaces another node
		{joinTokenCommand("t3", 0, 9, ""), todo.OK},
	} {
		if got := n.do(s.cmd)[0].Code; got != s.want {
			t.Errorf("step %d: got %d, want %d", i, got, s.want)
		}
	}
	n.elapsed += 1000
	if got := n.do(join("n8", "f8", "t3"))[0].Code; got != TokenInvalid {
		t.Errorf("expired token: got code %d, want a refusal", got)
	}
	v := n.view()
	if m, _ := v.Member("n3"); m.Folder != "f5" || m.Token != "t2" {
		t.Errorf("member n3 is %+v, want the folder f5 and the token t2", m)
	}
	v.Close()
	for i := range maxTokens + 5 {
		n.do(joinTokenCommand(fmt.Sprint("many", i), time.Hour, 1, ""))
	}
	n.elapsed += (keepTokens + 2*time.Hour).Milliseconds()
	v = n.view()
	if got := len(v.rows.joinTokens()); got != maxTokens {
		t.Errorf("%d tokens are kept", got)
	}
	v.Close()
	n.do(joinTokenCommand("last", time.Hour, 1, ""))
	v = n.view()
	defer v.Close()
	if got := v.rows.joinTokens(); len(got) != 1 {
		t.Errorf("%d tokens are left", len(got))
	}
	n.flushAndCheck()
}
