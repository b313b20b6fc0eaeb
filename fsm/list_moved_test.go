package fsm

import (
	"bytes"
	"strings"
	"testing"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

func goldenPurges(n *node) {
	n.addPeople("pam")
	n.do(as("pam", addOp("a", "x"), addOp("a", "y")), as("pam", moveToListOp("a", 1, "b"), moveToListOp("a", 2, "b")), as("pam", deleteAndPurgeOps("b", 1)...))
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
	n.do(as("ann", addOp("a", "secret too")), as("ann", titleOp("a", 1, "secret")), as("ann", moveToListOp("a", 1, "b")), as("ann", moveToListOp("b", 1, "c")))
	return n
}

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

func (n *node) wantNoCopies() {
	n.tb.Helper()
	n.sweepSlowly()
	if keys := append(append(n.keysOf(string(tabTrash)), n.keysOf(string(tabHistory))...), n.keysOf(movedCursor+"\x00")...); len(keys) > 0 {
		n.tb.Fatalf("rows are left: %q", keys)
	}
	n.flushAndCheck()
}

func TestPurgeDeletesTheCopiesOfAMovedTodo(t *testing.T) {
	for name, purge := range map[string]func(n *node){
		"of the to-do": func(n *node) { n.do(as("ann", deleteAndPurgeOps("c", 1)...)) },
		"of its list":  func(n *node) { n.do(as("ann", todo.Op{Kind: todo.PurgeList, List: "c"})) },
		"of its deleted list": func(n *node) {
			n.account(hashOf("ann"), PurgeDeleted{"c", n.do(as("ann", deleteListOp("c")))[0].Rev})
		},
		"after a restore": func(n *node) { n.restoreFrom(n.backup()); n.do(as("ann", deleteAndPurgeOps("c", 1)...)) },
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
				t.Errorf("before the sweep the activity has %q", got)
			}
			n.wantNoCopies()
			n.viewAs("ann", func(v *View) {
				if used := v.StorageUsed(idOf("ann")); used > 3*(rowCharge+50) {
					t.Errorf("at most three empty lists use %d bytes", used)
				}
			})
		})
	}
}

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
	n.restoreFrom(backup)
	n.do(as("ann", deleteAndPurgeOps("c", 1)...)) // before the copies are indexed
	n.wantNoCopies()
}

func TestErasedCopyKeepsItsPointer(t *testing.T) {
	n := secretTrail(t, MaxVersion)
	_, lastMove := n.r.Applied()
	n.do(as("ann", titleOp("c", 1, "public")), as("ann", shareOp("b", "bob", todo.Read)))
	if got := n.account(hashOf("bob"), EraseMoved{"ann/b", []uint64{1}}); got != Forbidden {
		t.Errorf("a reader erased a copy: code %d", got)
	}
	n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: lastMove + 1}))
	n.account(hashOf("ann"), EraseMoved{"b", []uint64{1, 9}}, EraseMoved{"a", []uint64{1}})
	if got := n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: lastMove}))[0].Code; got != todo.UndoExpired {
		t.Errorf("the undo of the move has code %d", got)
	}
	n.do(as("ann", titleOp("c", 1, "public")))
	backup := n.backup()
	if got := bytes.Count(backup, []byte("secret")); got != 3 { // the three changes of its title in c
		t.Errorf("the backup has the old title %d times", got)
	}
	for range 2 {
		n.sweepSlowly()
		if res := n.do(as("ann", doneOp("a", 1)))[0]; res.Code != todo.Moved || res.Items[0].List != "c" || n.activityTitles("ann", "a") != "" {
			t.Fatalf("a request for the first place gets %+v", res)
		}
		n.restoreFrom(backup)
	}
	n.do(as("ann", deleteOp("c", 1)))
	if got := n.do(as("ann", doneOp("a", 1)))[0].Code; got != todo.NoEntry {
		t.Errorf("after its deletion a request for the first place has code %d", got)
	}
}

func TestGuestSeesNothingOfATodoThatLeftBeforeTheShare(t *testing.T) {
	for _, version := range []uint64{2, MaxVersion} {
		n := secretTrail(t, version)
		n.do(as("ann", addOp("a", "stays")), as("ann", titleOp("a", 2, "stayed")), as("ann", shareOp("a", "bob", todo.Write)))
		rev := n.do(as("ann", moveToListOp("c", 1, "a")))[0].Rev
		n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))
		if got := n.activityTitles("bob", "ann/a"); got != "stayed" {
			t.Errorf("version %d: the guest sees %q", version, got)
		}
		n.do(as("ann", moveToListOp("a", 2, "c")))
		n.restoreFrom(n.backup())
		want := ""
		if n.r.meta.has(rule.MovedIndex) {
			want = "stayed stayed"
		}
		if got := n.activityTitles("bob", "ann/a"); got != want {
			t.Errorf("version %d: after a later move the guest sees %q, want %q", version, got, want)
		}
	}
}

func TestUndoNamesNoTodoThatHasLeft(t *testing.T) {
	n := secretTrail(t, MaxVersion)
	rev := n.do(as("ann", addOp("l", "secret"), addOp("l", "milk")))[0].Rev
	n.do(as("ann", moveToListOp("l", 1, "c")), as("ann", shareOp("l", "bob", todo.Write)))
	res := n.do(as("bob", todo.Op{Kind: todo.Undo, Rev: rev}))[0]
	if len(res.Items) != 2 || res.Items[1].Entry.ID != 1 || res.Items[1].Entry.Title != "" {
		t.Errorf("the guest's undo returns %+v", res)
	}
}

func TestActivityEndsAtTheFirstChangeOfItsList(t *testing.T) {
	n := newCurrentNode(t)
	add, done := make([]todo.Op, 1000), make([]todo.Op, 1000)
	for round := range uint64(maxActivityScan/1000 + 1) {
		for i := range add {
			add[i], done[i] = addOp("busy", "x"), doneOp("busy", round*1000+uint64(i)+1)
		}
		n.do(todoCommand(add...), todoCommand(done...))
	}
	n.do(addCommand("new", "x"), todoCommand(doneOp("new", 1)), addCommand("quiet", "x"))
	v := n.view()
	defer v.Close()
	for list, want := range map[string]int{"new": 1, "quiet": 0} {
		if page, next := v.Activity(list, "", ActivityPlace{}, 100); len(page) != want || next != (ActivityPlace{}) {
			t.Errorf("%s: %d changes, and a next page at %v", list, len(page), next)
		}
	}
}

// A batch moves a to-do that it has just added or moved. After the undo, one purge must reach every copy.
func TestUndoOfAMoveAfterAnotherStep(t *testing.T) {
	onward := todo.Op{Kind: todo.Move, List: "m", IDOf: 1, To: "n"}
	n := newCurrentNode(t)
	n.do(undoOf(n.want(todo.OK, todoCommand(addWithComments("m", todo.Comment{Text: "hello"}), onward))))
	n.want(todo.OK, todoCommand(untrashOp("n", 1)))
	n.wantThread("", "n", 1, "1  hello")
	n.want(todo.OK, todoCommand(deleteAndPurgeOps("n", 1)...))

	n.do(addCommand("l", "secret"))
	n.do(undoOf(n.want(todo.OK, todoCommand(moveToListOp("l", 1, "m"), onward))))
	n.want(todo.OK, todoCommand(deleteAndPurgeOps("l", 1)...))
	if backup := n.backup(); bytes.Contains(backup, []byte("secret")) {
		t.Error("a backup before the sweep has the text")
	}
	n.finishSweeps()
	if nonEmptyTables(n, tabTrash, tabHistory, tabComment) != "" {
		t.Errorf("the tables %q have rows", nonEmptyTables(n, tabTrash, tabHistory, tabComment))
	}
}
