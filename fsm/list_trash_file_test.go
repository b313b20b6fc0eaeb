package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// goldenCalendars moves an entry with a CalDAV file name, and completes another with fields that its node has computed.
func goldenCalendars(n *node) {
	for _, op := range moveToWaitingSubtask() {
		n.wantOKFromRoot(op)
	}
	op := doneOp("dav to", 1)
	op.Derived = &todo.Fields{Set: todo.FieldDate | todo.FieldX, Date: "2031-03-04", More: &todo.More{X: `{"dtstart":""}`}}
	n.wantOKFromRoot(op)
}

// moveToWaitingSubtask returns operations that move an entry with a CalDAV file name into a list where a
// subtask already names it as parent.
func moveToWaitingSubtask() []todo.Op {
	parent, child := addOp("dav from", "parent"), addOp("dav to", "child")
	parent.Fields.More = &todo.More{UID: "p", File: "name"}
	child.Fields.More = &todo.More{Above: "p"}
	return []todo.Op{parent, child, moveToListOp("dav from", 1, "dav to")}
}

// An entry with the CalDAV file name "name" moves to a list in which a subtask waits for it as its parent. Only from
// cluster version 2 does it keep the file name and adopt the subtask. The old list always points to its new ID.
func TestMovedFile(t *testing.T) {
	const childID, movedID = 1, 2 // in the new list
	old := newNode(t)             // at version 1
	for _, n := range []*node{old, newCurrentNode(t)} {
		current := n != old
		for _, op := range moveToWaitingSubtask() {
			n.do(todoCommand(op))
		}

		v := n.view()
		child, _ := v.Entry("dav to", childID)
		adopted := child.More.Parent == movedID
		_, keptName := v.File("dav to", "name")
		if keptName != current || adopted != current {
			t.Errorf("version %d: kept the name %v, adopted %v, want both %v", v.Version(), keptName, adopted, current)
		}
		if row, ok := v.TrashedFile("dav from", "name"); !ok || row.ID != movedID {
			t.Errorf("the old list has %+v, want a pointer to entry %d", row, movedID)
		}
		v.Close()
	}
}

// TrashedFile searches the rows of a list's trash for a CalDAV file name. One of those rows only counts the trash. It
// must not be taken for an entry, even if its bytes or its key match the name.
func TestTrashedFileSkipsTheCount(t *testing.T) {
	n := newCurrentNode(t)
	// Delete 97 entries, so that the count is stored as the byte "a".
	for id := range uint64('a') {
		n.do(todoCommand(todo.Op{Kind: todo.Add, List: "home", Fields: todo.Fields{Title: "x"}}),
			todoCommand(deleteOp("home", id+1)))
	}
	v := n.view()
	defer v.Close()
	for _, file := range []string{"a.ics", ".ics"} {
		if row, ok := v.TrashedFile("home", file); ok {
			t.Errorf("%s is entry %d", file, row.Entry.ID)
		}
	}

	// The key of the count ends with the list's number, 1, which is also the ID of the first entry.
	l := v.list("home")
	first, _ := v.Trashed("home", 1)
	if row, ok := v.TrashedFile("home", l.File(&first.Entry)); !ok || row.Entry.ID != 1 {
		t.Errorf("the file of entry 1: entry %d, %t", row.Entry.ID, ok)
	}
}
