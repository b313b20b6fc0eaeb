package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func goldenCalendars(n *node) {
	moveToWaitingSubtask(n)
	op := doneOp("dav to", 1)
	op.Derived = &todo.Fields{Set: todo.FieldDate | todo.FieldX, Date: "2031-03-04", More: &todo.More{X: `{"dtstart":""}`}}
	n.do(new(TodoCommand(&todo.Command{Ops: []todo.Op{op}})))
}

func moveToWaitingSubtask(n *node) {
	parent, child := addOp("dav from", "parent"), addOp("dav to", "child")
	parent.Fields.More, child.Fields.More = &todo.More{UID: "p", File: "name"}, &todo.More{Above: "p"}
	n.do(todoCommand(parent), todoCommand(child), todoCommand(todo.Op{Kind: todo.Move, List: "dav from", ID: 1, To: "dav to"}))
}

// Only under the rules of version 2 does a moved entry keep its file name and get its waiting subtasks.
func TestMovedFile(t *testing.T) {
	old := newNode(t)
	for _, n := range []*node{old, newCurrentNode(t)} {
		current := n != old
		moveToWaitingSubtask(n)
		v := n.view()
		child, _ := v.Entry("dav to", 1)
		_, named := v.File("dav to", "name")
		if named != current || (child.More.Parent == 2) != current {
			t.Errorf("at version %d the name stayed: %v; the subtask has %+v", v.Version(), named, child.More)
		}
		if row, ok := v.TrashedFile("dav from", "name"); !ok || row.ID != 2 {
			t.Errorf("the old list has %+v", row)
		}
		v.Close()
	}
}

// The row that counts a list's trash is no entry, even if its key or its bytes match the name.
func TestTrashedFileSkipsTheCount(t *testing.T) {
	n := newCurrentNode(t)
	for id := range uint64('a') {
		n.do(todoCommand(todo.Op{Kind: todo.Add, List: "home", Fields: todo.Fields{Title: "x"}}), todoCommand(deleteOp("home", id+1)))
	}
	v := n.view()
	defer v.Close()
	for _, file := range []string{"a.ics", ".ics"} {
		if row, ok := v.TrashedFile("home", file); ok {
			t.Errorf("%s is entry %d", file, row.Entry.ID)
		}
	}
	l := v.list("home") // the first list has number 1, like its first entry
	first, _ := v.Trashed("home", 1)
	if row, ok := v.TrashedFile("home", l.File(&first.Entry)); !ok || row.Entry.ID != 1 {
		t.Errorf("the file of entry 1: entry %d, %t", row.Entry.ID, ok)
	}
}
