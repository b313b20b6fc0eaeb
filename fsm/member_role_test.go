package fsm

import (
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// goldenRoles adds two non-voters, and promotes the first.
func goldenRoles(n *node) {
	n.do(joinAs("copy1", NonVoter), joinAs("copy2", NonVoter), new(Promote{"copy1"}.Command(Root)))
}

// joinAs returns the command that records a member with a status.
func joinAs(id string, status Status) *machine.Command {
	return &machine.Command{Type: TypeMember, Version: 2, Payload: Member{ID: id, Folder: "of " + id, Status: status}.Encode()}
}

// A member is recorded again whenever its addresses change, and a request to join may arrive late.
// Neither changes whether the member votes. A voter has the status Known.
func TestOnlyPromoteChangesARole(t *testing.T) {
	n := newCurrentNode(t)
	for i, step := range []struct {
		cmd    *machine.Command
		code   todo.Code
		status Status // of n2 afterwards
	}{
		{joinAs("n2", NonVoter), todo.OK, NonVoter},
		{joinAs("n2", Known), todo.OK, NonVoter},
		{new(Promote{"n9"}.Command(Root)), NoMember, NonVoter},
		{new(Promote{"n2"}.Command(Root)), todo.OK, Known},
		{joinAs("n2", NonVoter), todo.OK, Known},
	} {
		res := n.do(step.cmd)[0]
		if m, _, _ := n.r.Member("n2"); res.Code != step.code || m.Status != step.status {
			t.Errorf("step %d: got code %d and status %d, want %d and %d", i, res.Code, m.Status, step.code, step.status)
		}
	}
}
