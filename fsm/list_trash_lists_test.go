package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// nodeWithDeletedLists returns a node with two deleted lists of one name. The older one has settings, trash and history.
func nodeWithDeletedLists(t *testing.T) *node {
	n := newNode(t)
	title := todo.Op{Kind: todo.PatchList, List: "bob", ListFields: &todo.ListFields{Set: todo.ListTitle, ListMore: todo.ListMore{Title: "Bob's"}}}
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c")), todoCommand(titleOp("bob", 1, "a2")), todoCommand(title, deleteOp("bob", 3)))
	n.do(todoCommand(deleteListOp("bob")), addCommand("bob", "d"), todoCommand(deleteListOp("bob")))
	return n
}

// Deleted lists come back after a crash, a snapshot and a restored backup, the newest first, with all their contents.
func TestUntrashList(t *testing.T) {
	for name, reach := range map[string]func(t *testing.T, n *node) *node{
		"at once":       func(_ *testing.T, n *node) *node { return n },
		"after a crash": func(_ *testing.T, n *node) *node { n.flushAndCheck(); n.crash(); return n },
		"after a snapshot": func(t *testing.T, n *node) *node {
			other := newNode(t)
			if err := installSnapshot(n, other); err != nil {
				t.Fatal(err)
			}
			other.log = n.log
			return other
		},
		"from a backup": func(t *testing.T, n *node) *node {
			b, other := n.backup(), newNode(t)
			other.do(addCommand("bob", "x"), todoCommand(deleteListOp("bob")))
			other.stageBackup(b)
			other.do(restoreCommand(b, restoredEpoch))
			return other
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := nodeWithDeletedLists(t)
			n.flushAndCheck()
			n = reach(t, n)
			v := n.view()
			if lists, _ := v.Lists("", "", 10); len(lists) != 0 {
				t.Errorf("deleted lists are shown: %+v", lists)
			}
			v.Close()
			if code := n.codeOf(untrashListOp("bob", "new")); code != todo.OK || n.titles("new") != "d" {
				t.Fatalf("the newest: code %d, %s", code, n.titles("new"))
			}
			if code := n.codeOf(untrashListOp("bob", "new")); code != todo.NameTaken {
				t.Errorf("under the name of another list: code %d", code)
			}
			if code := n.codeOf(untrashListOp("bob", "")); code != todo.OK || n.titles("bob") != "a2 b" || trashOf(n, "bob") != "3" || historyOf(n, "bob", 1) != "2:3 a>a2" {
				t.Errorf("the older one: code %d, %s, trash %s, history %s", code, n.titles("bob"), trashOf(n, "bob"), historyOf(n, "bob", 1))
			}
			v = n.view()
			if l, _ := v.List("bob"); l.More.Get() != (todo.ListMore{Title: "Bob's"}) || l.LastID != 4 {
				t.Errorf("the list is %+v with %+v", l, l.More)
			}
			v.Close()
			if code := n.codeOf(untrashListOp("bob", "")); code != todo.NoTrashedList {
				t.Errorf("when none is left: code %d", code)
			}
			n.flushAndCheck()
		})
	}
}

// A deleted list is purged after the days in the settings. Until then nothing of it is swept.
func TestDeletedListsExpire(t *testing.T) {
	n := nodeWithDeletedLists(t)
	n.doAt(29*dayMS, purgeCommand(100))
	n.do(sweepCommand(100))
	if code := n.codeOf(untrashListOp("bob", "")); code != todo.OK || n.titles("bob") != "d" {
		t.Fatalf("on day 29: code %d, %s", code, n.titles("bob"))
	}
	n.doAt(30*dayMS, purgeCommand(100))
	if code := n.codeOf(untrashListOp("bob", "older")); code != todo.NoTrashedList || n.titles("bob") != "d" {
		t.Errorf("on day 30: code %d, %s", code, n.titles("bob"))
	}
	purgeLists(n, "bob")
	n.sweepInStepsOf(2)
	if got := nonEmptyTables(n, listTables...); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// An undo restores a deleted list, and an undo of that deletes it again, unless the list has changed.
func TestUndoOfDeletedList(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "a"), todoCommand(deleteListOp("bob")))
	undo := func(rev uint64) todo.Code { return n.codeOf(todo.Op{Kind: todo.Undo, Rev: rev}) }
	if code := undo(2); code != todo.OK || n.titles("bob") != "a" {
		t.Fatalf("undo: code %d, %s", code, n.titles("bob"))
	}
	if code := undo(3); code != todo.OK || n.titles("bob") != "" {
		t.Fatalf("undo of the undo: code %d, %s", code, n.titles("bob"))
	}
	if code := undo(4); code != todo.OK || n.titles("bob") != "a" {
		t.Fatalf("the third undo: code %d, %s", code, n.titles("bob"))
	}
	n.do(addCommand("bob", "b"))
	if code := undo(5); code != todo.UndoConflict || n.titles("bob") != "a b" {
		t.Errorf("after a change: code %d, %s", code, n.titles("bob"))
	}
}

// A client that follows a list reads all of it again after it was restored.
func TestUntrashedListNeedsFullSync(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "a"), todoCommand(deleteListOp("bob")), addCommand("bob", "b"), todoCommand(todo.Op{Kind: todo.PurgeList, List: "bob"}))
	n.do(todoCommand(untrashListOp("bob", "new")))
	v := n.view()
	defer v.Close()
	if d, ok := v.Delta("new", 4, 10, 1<<20); !ok || !d.Replaced {
		t.Errorf("from the rev before: %+v, %t", d, ok)
	}
	if d, ok := v.Delta("new", 2, 10, 1<<20); ok {
		t.Errorf("from the time of another list with the old name: %+v", d)
	}
}
