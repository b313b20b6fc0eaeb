package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// nodeWithDeletedLists returns a node with two deleted lists of one name. The older one has settings, trash and history.
func nodeWithDeletedLists(t *testing.T) *node {
	n := newNode(t)
	title := todo.Op{Kind: todo.PatchList, List: "bob",
		ListFields: &todo.ListFields{Set: todo.ListTitle, ListMore: todo.ListMore{Title: "Bob's"}}}
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c")),
		todoCommand(titleOp("bob", 1, "a2")),
		todoCommand(title, deleteOp("bob", 3)))
	n.do(todoCommand(deleteListOp("bob")), addCommand("bob", "d"), todoCommand(deleteListOp("bob")))
	return n
}

// Deleted lists come back after a crash, a snapshot and a restored backup, the newest first, with all their contents.
// Both lists were named bob. The newer had entry 4, "d". The older had a title, "a2" (once "a"), "b", and 3 in its trash.
func TestUntrashList(t *testing.T) {
	for name, recoverNode := range map[string]func(t *testing.T, n *node) *node{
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
			other.do(addCommand("bob", "x"), todoCommand(deleteListOp("bob"))) // the restore must replace this trash
			other.stageBackup(b)
			other.do(restoreCommand(b, restoredEpoch))
			return other
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := nodeWithDeletedLists(t)
			n.flushAndCheck()
			n = recoverNode(t, n)
			v := n.view()
			if lists, _ := v.Lists("", "", 10); len(lists) != 0 {
				t.Errorf("deleted lists are shown: %+v", lists)
			}
			v.Close()

			// The newer list comes back under another name, which the older list then cannot take.
			code := n.codeOf(untrashListOp("bob", "new"))
			if code != todo.OK || n.titles("new") != "d" {
				t.Fatalf("the newer list: got code %d and %q, want OK and d", code, n.titles("new"))
			}
			code = n.codeOf(untrashListOp("bob", "new"))
			if code != todo.NameTaken {
				t.Errorf("under the name of another list: got code %d, want NameTaken", code)
			}

			// The older list comes back under its own name, and will not reuse the entry ID of the newer list.
			code = n.codeOf(untrashListOp("bob", ""))
			if code != todo.OK || n.titles("bob") != "a2 b" {
				t.Errorf("the older list: got code %d and %q, want OK and a2 b", code, n.titles("bob"))
			}
			if trash, history := trashOf(n, "bob"), historyOf(n, "bob", 1); trash != "3" || history != "2:3 a>a2" {
				t.Errorf("got the trash %q and the history %q, want entry 3 and the edit of a", trash, history)
			}
			v = n.view()
			if l, _ := v.List("bob"); l.More.Get() != (todo.ListMore{Title: "Bob's"}) || l.LastID != 4 {
				t.Errorf("the list is %+v with %+v, want the title Bob's and the last ID 4", l, l.More)
			}
			v.Close()

			code = n.codeOf(untrashListOp("bob", ""))
			if code != todo.NoTrashedList {
				t.Errorf("when none is left: got code %d, want NoTrashedList", code)
			}
			n.flushAndCheck()
		})
	}
}

// A deleted list is purged after the days in the settings. Until then nothing of it is swept.
func TestDeletedListsExpire(t *testing.T) {
	n := nodeWithDeletedLists(t) // two named bob, of which the newer has the entry "d"

	// A day before the default of 30 days, the newer list comes back whole.
	n.doAt(29*dayMS, purgeCommand(100))
	n.do(sweepCommand(100))
	code := n.codeOf(untrashListOp("bob", ""))
	if code != todo.OK || n.titles("bob") != "d" {
		t.Fatalf("on day 29: got code %d and %q, want OK and d", code, n.titles("bob"))
	}

	// The older list expires, and the restored list stays.
	n.doAt(30*dayMS, purgeCommand(100))
	code = n.codeOf(untrashListOp("bob", "older"))
	if code != todo.NoTrashedList || n.titles("bob") != "d" {
		t.Errorf("on day 30: got code %d and %q, want NoTrashedList and d", code, n.titles("bob"))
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
	n.do(addCommand("bob", "a"), todoCommand(deleteListOp("bob"))) // revs 1 and 2
	undo := func(rev uint64, wantCode todo.Code, wantTitles string) {
		t.Helper()
		code := n.codeOf(todo.Op{Kind: todo.Undo, Rev: rev})
		if titles := n.titles("bob"); code != wantCode || titles != wantTitles {
			t.Fatalf("undo of rev %d: got code %d and %q, want %d and %q", rev, code, titles, wantCode, wantTitles)
		}
	}

	// Each undo takes the next rev, which the following one undoes.
	undo(2, todo.OK, "a")
	undo(3, todo.OK, "")
	undo(4, todo.OK, "a")

	n.do(addCommand("bob", "b"))
	undo(5, todo.UndoConflict, "a b")
}

// A client that follows a list reads all of it again after it was restored.
func TestUntrashedListNeedsFullSync(t *testing.T) {
	n := newNode(t)
	// The list is deleted, a second list of its name is created and purged, and the first comes back as "new".
	const deleteRev, purgeRev = 2, 4
	n.do(addCommand("bob", "a"), todoCommand(deleteListOp("bob")),
		addCommand("bob", "b"), todoCommand(todo.Op{Kind: todo.PurgeList, List: "bob"}))
	n.do(todoCommand(untrashListOp("bob", "new")))

	v := n.view()
	defer v.Close()
	if d, ok := v.Delta("new", purgeRev, 10, 1<<20); !ok || !d.Replaced {
		t.Errorf("from the rev before: got %+v, %t, want a delta that replaces the list", d, ok)
	}
	if d, ok := v.Delta("new", deleteRev, 10, 1<<20); ok {
		t.Errorf("from the time of another list with the old name: got %+v, want a refusal", d)
	}
}
