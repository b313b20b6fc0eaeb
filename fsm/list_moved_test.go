package fsm

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// goldenPurges purges a moved to-do, erases the copy that another has left, and purges a deleted list.
func goldenPurges(n *node) {
	n.addPeople("pam")
	n.do(as("pam", addOp("a", "x"), addOp("a", "y")),
		as("pam", moveToListOp("a", 1, "b"), moveToListOp("a", 2, "b")),
		as("pam", deleteAndPurgeOps("b", 1)...))
	n.account(hashOf("pam"), EraseMoved{"a", []uint64{2}})
	rev := n.do(as("pam", deleteListOp("b")), as("pam", addOp("b", "z")))[0].Rev
	n.account(hashOf("pam"), PurgeDeleted{"b", rev})
	n.do(sweepCommand(100))
}

// secretTrail returns a node at a version on which ann's to-do "secret", once "secret too", has moved from a over b to c.
func secretTrail(t *testing.T, version uint64) *node {
	n := newNode(t)
	n.do(versionCommand(version))
	n.addPeople("ann", "bob")
	n.do(as("ann", addOp("a", "secret too")),
		as("ann", titleOp("a", 1, "secret")),
		as("ann", moveToListOp("a", 1, "b")),
		as("ann", moveToListOp("b", 1, "c")))
	return n
}

// activityTitles returns the title of the to-do for each change that a person sees in a list's activity.
func (n *node) activityTitles(name, list string) string {
	var titles []string
	n.viewAs(name, func(v *View) {
		page, _ := v.Activity(list, "", ActivityPlace{}, 100)
		for _, a := range page {
			titles = append(titles, a.Title)
		}
	})
	return strings.Join(titles, " ")
}

// sweepSlowly deletes one row with each command, and restarts in between.
func (n *node) sweepSlowly() {
	for i := 0; n.r.NeedsSweep(); i++ {
		n.do(sweepCommand(1))
		if i%3 == 0 {
			n.flushAndCheck()
			n.crash()
		}
	}
}

// wantNoCopies finishes all sweeps, and checks that the trash, the history and the index of moves are empty.
func (n *node) wantNoCopies() {
	n.tb.Helper()
	n.sweepSlowly()
	keys := slices.Concat(n.keysOf(string(tabTrash)), n.keysOf(string(tabHistory)), n.keysOf(movedCursor+"\x00"))
	if len(keys) > 0 {
		n.tb.Fatalf("rows are left: %q", keys)
	}
	n.flushAndCheck()
}

// ann's to-do "secret" was edited in list a, and moved to b and then to c. Each move left a copy in the old list. Any
// purge of the to-do hides those copies at once, and the sweeps free their storage.
func TestPurgeDeletesTheCopiesOfAMovedTodo(t *testing.T) {
	for name, purge := range map[string]func(n *node){
		"of the to-do": func(n *node) { n.do(as("ann", deleteAndPurgeOps("c", 1)...)) },
		"of its list":  func(n *node) { n.do(as("ann", todo.Op{Kind: todo.PurgeList, List: "c"})) },
		"of its deleted list": func(n *node) {
			deletedAt := n.do(as("ann", deleteListOp("c")))[0].Rev
			n.account(hashOf("ann"), PurgeDeleted{List: "c", Rev: deletedAt})
		},
		"after a restore": func(n *node) {
			n.restoreFrom(n.backup())
			n.do(as("ann", deleteAndPurgeOps("c", 1)...))
		},
		"while one is erased": func(n *node) {
			n.account(hashOf("ann"), EraseMoved{"b", []uint64{1}})
			n.do(as("ann", deleteAndPurgeOps("c", 1)...))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := secretTrail(t, MaxVersion)
			if got := n.activityTitles("ann", "a"); got != "secret secret" {
				t.Fatalf("the activity has %q, want the move and the edit", got)
			}

			purge(n)
			if got := n.activityTitles("ann", "a"); got != "" {
				t.Errorf("before the sweep the activity has %q, want nothing", got)
			}
			n.wantNoCopies()
			n.viewAs("ann", func(v *View) {
				const emptyList = rowCharge + 50 // bytes, at most
				if used := v.StorageUsed(idOf("ann")); used > 3*emptyList {
					t.Errorf("ann uses %d bytes, want at most %d for three empty lists", used, 3*emptyList)
				}
			})
		})
	}
}

// ann's to-do "secret" has moved from list a to b and then to c, and left a copy in the trash table of each old list.
// After its purge, cluster version 2 only hides the copies. Version 3 indexes and deletes them.
func TestOlderCopiesAreHiddenAtOnceAndFreedLater(t *testing.T) {
	n := secretTrail(t, 2)
	backup := n.backup()
	n.do(as("ann", deleteAndPurgeOps("c", 1)...))
	n.sweepSlowly()
	n.viewAs("ann", func(v *View) {
		if _, ok := v.Moved("a", 1); ok || !v.Purged("a", 1) || n.activityTitles("ann", "a") != "" {
			t.Error("version 2 shows the purged to-do")
		}
	})
	if nonEmptyTables(n, tabTrash) == "" || bytes.Contains(n.backup(), []byte("secret")) {
		t.Fatal("version 2 has deleted the copies, or its backup has them")
	}

	n.do(versionCommand(3))
	n.wantNoCopies()

	// The copies from an old backup are deleted too.
	n.restoreFrom(backup)
	n.do(as("ann", deleteAndPurgeOps("c", 1)...)) // before the copies are indexed
	n.wantNoCopies()
}

// ann's to-do "secret" has moved from list a to b and then to c, and left a copy in each old list. Erasing a copy
// deletes its text and history, but requests for the old place still learn where the to-do is.
func TestErasedCopyKeepsItsPointer(t *testing.T) {
	n := secretTrail(t, MaxVersion)
	_, lastMove := n.r.Applied()

	// A reader may not erase a copy.
	edit := n.do(as("ann", titleOp("c", 1, "public")), as("ann", shareOp("b", "bob", todo.Read)))[0]
	code := n.account(hashOf("bob"), EraseMoved{"ann/b", []uint64{1}})
	if code != Forbidden {
		t.Errorf("a reader's erasure has code %d, want Forbidden", code)
	}

	// The owner may, and then the move cannot be undone.
	n.undoAs("ann", edit.Rev) // so that the edit is not what prevents it
	const noSuchCopy = 9
	n.account(hashOf("ann"), EraseMoved{"b", []uint64{1, noSuchCopy}}, EraseMoved{"a", []uint64{1}})
	code = n.undoAs("ann", lastMove)
	if code != todo.UndoExpired {
		t.Errorf("the undo of the move has code %d, want UndoExpired", code)
	}

	n.do(as("ann", titleOp("c", 1, "public")))
	backup := n.backup()
	if got := bytes.Count(backup, []byte("secret")); got != 3 { // the three changes of its title in c
		t.Errorf("the backup has the old title %d times, want 3", got)
	}

	// The pointer survives the sweeps and, in the second round, a restore.
	for range 2 {
		n.sweepSlowly()
		res := n.do(as("ann", doneOp("a", 1)))[0]
		if res.Code != todo.Moved || res.Items[0].List != "c" || n.activityTitles("ann", "a") != "" {
			t.Fatalf("a request for the first place gets %+v, want Moved to c, and no activity in a", res)
		}
		n.restoreFrom(backup)
	}

	n.do(as("ann", deleteOp("c", 1)))
	code = n.do(as("ann", doneOp("a", 1)))[0].Code
	if code != todo.NoEntry {
		t.Errorf("after its deletion a request for the first place has code %d, want NoEntry", code)
	}
}

// ann's to-do "secret" has moved from list a to c before she shares a with bob. He sees nothing of it in the activity
// of a, even after she moves it back and undoes that.
func TestGuestSeesNothingOfATodoThatLeftBeforeTheShare(t *testing.T) {
	for _, version := range []uint64{2, MaxVersion} {
		n := secretTrail(t, version)
		n.do(as("ann", addOp("a", "stays")),
			as("ann", shareOp("a", "bob", todo.Write)),
			as("ann", titleOp("a", 2, "stayed")))
		rev := n.do(as("ann", moveToListOp("c", 1, "a")))[0].Rev
		n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))
		if got := n.activityTitles("bob", "ann/a"); got != "stayed" {
			t.Errorf("version %d: the guest sees %q, want only the edit of the other to-do", version, got)
		}

		// The other to-do leaves after the share. Version 2 does not store when a share began, so it hides this one too.
		n.do(as("ann", moveToListOp("a", 2, "c")))
		n.restoreFrom(n.backup())
		want := ""
		if n.r.meta.has(rule.MovedIndex) {
			want = "stayed stayed" // the move and the edit
		}
		if got := n.activityTitles("bob", "ann/a"); got != want {
			t.Errorf("version %d: after a later move the guest sees %q, want %q", version, got, want)
		}
	}
}

// A guest undoes a batch of two adds. The result does not reveal the title of the to-do that has left the list.
func TestUndoNamesNoTodoThatHasLeft(t *testing.T) {
	n := secretTrail(t, MaxVersion)
	n.do(as("ann", shareOp("l", "bob", todo.Write)))
	rev := n.do(as("ann", addOp("l", "secret"), addOp("l", "milk")))[0].Rev
	n.do(as("ann", moveToListOp("l", 1, "c")))
	res := n.do(as("bob", todo.Op{Kind: todo.Undo, Rev: rev}))[0]
	if len(res.Items) != 2 || res.Items[1].Entry.ID != 1 || res.Items[1].Entry.Title != "" {
		t.Errorf("the guest's undo returns %+v", res)
	}
}

// A busy list has more changes than one page of activity scans. The activity of a list that was created later still
// ends on its first page.
func TestActivityEndsAtTheFirstChangeOfItsList(t *testing.T) {
	n := newCurrentNode(t)
	add, done := make([]todo.Op, 1000), make([]todo.Op, 1000)
	for round := range uint64(maxActivityScan/1000 + 1) {
		for i := range add {
			add[i], done[i] = addOp("busy", "x"), doneOp("busy", round*1000+uint64(i)+1)
		}
		n.do(todoCommand(add...), todoCommand(done...))
	}

	n.do(addCommand("new", "x"), todoCommand(doneOp("new", 1)), addCommand("quiet", "x")) // an add is no activity
	v := n.view()
	defer v.Close()
	for list, want := range map[string]int{"new": 1, "quiet": 0} {
		if page, next := v.Activity(list, "", ActivityPlace{}, 100); len(page) != want || next != (ActivityPlace{}) {
			t.Errorf("%s: %d changes, and a next page at %v, want %d and none", list, len(page), next, want)
		}
	}
}

// A batch moves a to-do that it has just added or moved, and each move leaves a copy in the old list. After an undo of
// the batch, one purge must reach every copy.
func TestUndoOfAMoveAfterAnotherStep(t *testing.T) {
	onward := todo.Op{Kind: todo.Move, List: "m", IDOf: 1, To: "n"} // moves the to-do of the batch's first operation
	n := newCurrentNode(t)

	// Add and move. The undo puts the to-do into the trash of its last list, with its comment.
	batch := n.want(todo.OK, todoCommand(addWithComments("m", todo.Comment{Text: "hello"}), onward))
	n.do(undoOf(batch))
	n.want(todo.OK, todoCommand(untrashOp("n", 1)))
	n.wantThread("", "n", 1, "1  hello") // comment 1, without an author
	n.want(todo.OK, todoCommand(deleteAndPurgeOps("n", 1)...))

	// Move twice. The undo brings the to-do back to its first list.
	n.do(addCommand("l", "secret"))
	batch = n.want(todo.OK, todoCommand(moveToListOp("l", 1, "m"), onward))
	n.do(undoOf(batch))
	n.want(todo.OK, todoCommand(deleteAndPurgeOps("l", 1)...))
	if backup := n.backup(); bytes.Contains(backup, []byte("secret")) {
		t.Error("a backup before the sweep has the text")
	}

	n.finishSweeps()
	if nonEmptyTables(n, tabTrash, tabHistory, tabComment) != "" {
		t.Errorf("the tables %q have rows", nonEmptyTables(n, tabTrash, tabHistory, tabComment))
	}
}
