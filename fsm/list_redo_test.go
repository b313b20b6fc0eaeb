package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// movedAndBack moves a to-do with a subtask from l to m, and returns the rev of the undo.
func movedAndBack(n *node, who string) uint64 {
	subtask := addOp("l", "sub")
	subtask.Fields.More = &todo.More{Parent: 1}
	n.do(as(who, addOp("l", "top"), subtask))
	rev := n.do(as(who, moveToListOp("l", 1, "m")))[0].Rev
	return n.do(as(who, todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
}

func TestRedoneMoveIsAMove(t *testing.T) {
	n := newFamily(t)
	rev := movedAndBack(n, "ann")
	n.account(hashOf("ann"), n.snoozeFor("l", 2, 1000))
	for _, list := range []string{"m", "l", "m", "l"} {
		rev = n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
		n.wantSnoozed("ann", list+" 2")
		other := map[string]string{"l": "m", "m": "l"}[list]
		if res := n.do(as("ann", titleOp(other, 1, "late")))[0]; res.Code != todo.Moved {
			t.Errorf("an edit in %s has code %d", other, res.Code)
		}
		if res := n.do(as("ann", untrashOp(other, 1)))[0]; res.Code == todo.OK {
			t.Fatalf("the trash of %s has a second copy", other)
		}
		n.flushAndCheck()
	}
}

func TestMoveIsRedoneWholeOrNotAtAll(t *testing.T) {
	for name, c := range map[string]struct {
		between *Command
		l, m    string
	}{
		"deleted list":  {as("ann", deleteListOp("m")), "top sub", "-"},
		"purged list":   {as("ann", todo.Op{Kind: todo.PurgeList, List: "m"}), "top sub", "-"},
		"emptied trash": {new(EraseMoved{"m", []uint64{1, 2}}.Command(hashOf("ann"))), "top sub", ""},
		"edited":        {as("ann", titleOp("l", 1, "new"), titleOp("l", 2, "too")), "new too", ""},
		"moved on":      {as("ann", moveToListOp("l", 1, "third")), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFamily(t)
			rev := movedAndBack(n, "ann")
			n.do(c.between)
			code := n.undoAs("ann", rev)
			if l, m := n.titlesFor("ann", "l"), n.titlesFor("ann", "m"); code == todo.OK || l != c.l || m != c.m {
				t.Errorf("the redo has code %d, and leaves %q and %q, want %q and %q", code, l, m, c.l, c.m)
			}
		})
	}
}

func goldenRedoneMoves(n *node) {
	n.addPeople("red")
	rev := movedAndBack(n, "red")
	rev = n.do(as("red", todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
	n.do(as("red", deleteListOp("l")), as("red", todo.Op{Kind: todo.Undo, Rev: rev}))
}
