package fsm

import (
	"fmt"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// movedAndBack moves a to-do with a subtask from l to m, undoes the move, and returns the rev of the undo.
func movedAndBack(n *node, who string) uint64 {
	subtask := addOp("l", "sub")
	subtask.Fields.More = &todo.More{Parent: 1}
	n.do(as(who, addOp("l", "top"), subtask))
	rev := n.do(as(who, moveToListOp("l", 1, "m")))[0].Rev
	return n.do(as(who, todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
}

// A to-do with a subtask was moved from l to m, and an undo has brought it back. Undoing that undo moves it to m again,
// and each further undo moves it the other way. Each time, a snooze follows the subtask. The list that the to-do left
// reports it as moved, and has no copy in its trash.
func TestRedoneMoveIsAMove(t *testing.T) {
	const parent, subtask = 1, 2 // entry IDs in both lists
	n := newFamily(t)
	rev := movedAndBack(n, "ann")
	n.account(hashOf("ann"), n.snoozeFor("l", subtask, 1000))

	from, to := "l", "m"
	for range 4 {
		rev = n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
		n.wantSnoozed("ann", fmt.Sprint(to, " ", subtask))
		edit := n.do(as("ann", titleOp(from, parent, "late")))[0]
		if edit.Code != todo.Moved {
			t.Errorf("an edit in %s has code %d, want Moved", from, edit.Code)
		}
		untrash := n.do(as("ann", untrashOp(from, parent)))[0]
		if untrash.Code == todo.OK {
			t.Fatalf("the trash of %s has a second copy", from)
		}
		n.flushAndCheck()
		from, to = to, from
	}
}

// The to-do "top" and its subtask "sub" were moved from list l to m, and the move was undone. If a command then changes
// either side, the redo is refused and moves neither of them.
func TestMoveIsRedoneWholeOrNotAtAll(t *testing.T) {
	for name, c := range map[string]struct {
		between *machine.Command // applied between the undo and the redo
		l, m    string           // the wanted titles in each list, "-" if the list is gone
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

// goldenRedoneMoves redoes a move, and tries to undo it again after the first list is deleted.
func goldenRedoneMoves(n *node) {
	n.addPeople("red")
	rev := movedAndBack(n, "red")
	rev = n.do(as("red", todo.Op{Kind: todo.Undo, Rev: rev}))[0].Rev
	n.do(as("red", deleteListOp("l")), as("red", todo.Op{Kind: todo.Undo, Rev: rev}))
}
