package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// lockOp returns the put with which a program takes a lock.
func lockOp(list, key string) todo.Op {
	op := valueOp(list, key, "held", 15)
	op.If.NoneMatch = []todo.ETag{todo.AnyETag}
	return op
}

func subtaskOfValue(list string, id uint64) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: "Step", More: &todo.More{Parent: id}}}
}

func priorityOp(list string, id uint64, priority uint8) todo.Op {
	more := todo.More{Priority: priority}
	return todo.Op{Kind: todo.Patch, List: list, ID: id, Fields: todo.Fields{Set: todo.FieldPriority, More: more.Normalized()}}
}

// fenceOp returns the check of a fencing token.
func fenceOp(list string, id uint64) todo.Op { return todo.Op{Kind: todo.Check, List: list, ID: id} }

func purgeKeyOp(list, key string) todo.Op {
	return todo.Op{Kind: todo.Delete, List: list, Key: key, Purge: true, MissingOK: true}
}

// goldenListKinds uses each rule of version 11 on values. It leaves an undecided list and a deleted key for the backup.
func goldenListKinds(n *node) {
	n.addPeople("kim", "kai")
	n.want(todo.OK, as("kim", shareOp("undecided", "kai", todo.Write)))
	n.want(todo.OK, as("kim", shareOp("flags", "kai", todo.Write)))
	n.want(todo.OK, as("kai", lockOp("kim/flags", "job")))
	n.want(todo.OK, as("kai", valueOp("kim/flags", "k", "v", 0)))
	n.want(todo.OnlyValues, as("kim", commentOp("flags", 2, "why?")))
	released := n.want(todo.OK, as("kim", deleteOp("flags", 1)))
	n.want(todo.UndoExpired, as("kim", undoOp(released.Rev)))

	for i := range busyKey + 2 {
		n.putCombinedAs("kim", "flags", fmt.Sprint(i))
	}
	n.putCombinedAs("kai", "kim/flags", "last")
	n.want(todo.OK, as("kai", purgeKeyOp("kim/flags", "k")))

	n.want(todo.OK, as("kim", renameListOp("flags", "switches")))
	n.want(todo.NoList, as("kim", valueOp("flags", "k", "v", 0)))
	n.want(todo.NoList, as("kim", addOp("flags", "hello")))
	revealed := n.want(todo.OK, as("kim", addOp("switches", "hello")))
	n.want(todo.OK, as("kim", undoOp(revealed.Rev)))
	n.want(todo.OK, as("kim", putKeyOp("tickets", "gh-12", "Fix the login")))
	n.want(todo.OK, as("kim", valueOp("tickets", "gh-12", "open", 0), lockOp("tickets", "job")))
	n.want(todo.HasLifetime, as("kim", titleOp("tickets", 2, "Mine")))
}

// putCombinedAs puts the key k as package kv does for concurrent calls.
func (n *node) putCombinedAs(name, list, value string) {
	n.tb.Helper()
	put := combinedCommand(valueOp(list, "k", value, 0))
	put.Principal = hashOf(name)
	n.want(todo.OK, put)
}

func TestFirstEntryDecidesTheKind(t *testing.T) {
	byHand := todo.Op{Kind: todo.AddList, List: "app"}
	value := valueOp("app", "k", "v", 0)
	milk := addOp("app", "milk")
	keyedToDo := valueOp("app", "milk", "2 l", 0)
	keyedToDo.MarkToDo()

	for name, c := range map[string]struct {
		ops      []todo.Op
		isValues bool
	}{
		"a value in a list made by hand": {[]todo.Op{byHand, value}, true},
		"a value after a lock":           {[]todo.Op{byHand, lockOp("app", "job"), value}, true},
		"a value from a list of values":  {[]todo.Op{valueOp("old", "k", "v", 0), moveToListOp("old", 1, "app")}, true},

		"a to-do after a lock":         {[]todo.Op{lockOp("app", "job"), milk, value}, false},
		"a to-do after a value":        {[]todo.Op{value, milk, valueOp("app", "more", "v", 0)}, false},
		"a to-do whose title is a key": {[]todo.Op{byHand, keyedToDo, value}, false},
		"an emptied list of to-dos":    {[]todo.Op{byHand, milk, deleteOp("app", 1), purgeOp("app", 1), value}, false},
		"the owner's choice":           {[]todo.Op{byHand, markOp("app", false), value}, false},
		"a key from a list of to-dos": {
			[]todo.Op{addOp("old", "milk"), valueOp("old", "k", "v", 0), moveToListOp("old", 2, "app")}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			for _, op := range c.ops {
				n.want(todo.OK, todoCommand(op))
			}
			n.wantMark("app", c.isValues)

			n.restoreFrom(n.backup())
			n.wantMark("app", c.isValues)
		})
	}
}

func TestListThatAShareMadeTakesTheKindOfItsFirstEntry(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	for _, list := range []string{"mail", "imported"} {
		n.want(todo.OK, as("ann", shareOp(list, "eve", todo.Write)))
	}
	n.want(todo.OK, as("eve", valueOp("ann/mail", "smtp/password", "secret", 0)))
	n.wantMark("mail", true)
	n.want(todo.OK, as("eve", markOp("ann/imported", true)))
	n.want(NotOwnersMark, as("eve", markOp("ann/imported", false)))
}

func TestLateToDoOfVersion10DecidesTheKind(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.AddList, List: "app"}))
	atVersion10(n, func(n *node) { n.want(todo.OK, todoCommand(addOp("app", "milk"))) })
	n.want(todo.OK, todoCommand(valueOp("app", "k", "v", 0)))
	n.wantMark("app", false)
}

func TestBatchMayEditAValueAfterAddingAToDo(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(valueOp("app", "k", "v", 0)))
	n.want(todo.OnlyValues, todoCommand(priorityOp("app", 1, 1), addOp("app", "milk")))
	n.want(todo.OK, todoCommand(addOp("app", "milk"), subtaskOfValue("app", 2), priorityOp("app", 1, 1)))
	n.wantMark("app", false)
}

func TestUndoGivesAValueNoFieldOfAToDo(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(markedOrdinary("app"), valueOp("app", "k", "v", 0), priorityOp("app", 1, 1)))
	cleared := n.want(todo.OK, todoCommand(priorityOp("app", 1, 0)))
	n.want(todo.OK, todoCommand(markOp("app", true)))
	n.want(todo.OnlyValues, todoCommand(undoOp(cleared.Rev)))
	n.wantMark("app", true)
}

// markedOrdinary returns the operation that creates an empty list of to-dos.
func markedOrdinary(list string) todo.Op {
	op := markOp(list, false)
	op.Kind = todo.AddList
	return op
}

func TestPutKeepsTheTitleOfAToDo(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(putKeyOp("work", "gh-12", "Fix the login")))
	put := n.want(todo.OK, todoCommand(valueOp("work", "gh-12", "open", 0))).Items[0].Entry
	if put.Title != "Fix the login" || put.More.Get().Notes != "open" {
		t.Errorf("the put left %s, want the old title with the notes open", entryText(put))
	}
	n.want(todo.NotAValue, todoCommand(valueOp("work", "gh-12", "open", 30)))
}

func TestOlderKeyWithAPriorityDoesNotExpire(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(addOp("app", "milk"), valueOp("app", "k", "v", 3)))
	n.want(todo.HasLifetime, todoCommand(priorityOp("app", 2, 1)))
	n.want(todo.HasLifetime, todoCommand(subtaskOfValue("app", 2)))

	var edited Result
	atVersion10(n, func(n *node) { edited = n.want(todo.OK, todoCommand(priorityOp("app", 2, 1))) })
	n.want(todo.OK, todoCommand(expireOp(edited)))
	n.want(todo.OK, todoCommand(fenceOp("app", 2)))
}

func TestNoFencingTokenReturns(t *testing.T) {
	const token = 1
	for name, takeAwayAndBack := range map[string]func(n *node){
		"an undo of a delete": func(n *node) {
			deleted := n.want(todo.OK, todoCommand(deleteOp("app", token)))
			n.want(todo.UndoExpired, todoCommand(undoOp(deleted.Rev)))
			n.want(todo.NotInTrash, todoCommand(untrashOp("app", token)))
		},
		"an older trash": func(n *node) {
			var deleted Result
			atVersion10(n, func(n *node) { deleted = n.want(todo.OK, todoCommand(deleteOp("app", token))) })
			n.want(todo.LifetimeEnded, todoCommand(undoOp(deleted.Rev)))
			n.want(todo.LifetimeEnded, todoCommand(untrashOp("app", token)))
		},
		"an undo of a move": func(n *node) {
			moved := n.want(todo.OK, todoCommand(moveToListOp("app", token, "other")))
			n.want(todo.LifetimeEnded, todoCommand(undoOp(moved.Rev)))
		},
		"a list whose successor has had the lock": func(n *node) {
			n.want(todo.OK, todoCommand(deleteListOp("app")))
			n.want(todo.OK, todoCommand(lockOp("app", "job")))
			n.want(todo.OK, todoCommand(todo.Op{Kind: todo.PurgeList, List: "app"}))
			n.want(todo.OK, todoCommand(untrashListOp("app", "")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			n.want(todo.OK, todoCommand(lockOp("app", "job"), valueOp("app", "k", "v", 0)))
			takeAwayAndBack(n)
			if n.codeOf(fenceOp("app", token)) == todo.OK {
				t.Error("the token is valid again")
			}
			if got := n.titles("app"); !strings.Contains(got, "k") || strings.Contains(got, "job") {
				t.Errorf("the list has %q, want only k", got)
			}
			n.finishSweeps()
			n.flushAndCheck()
		})
	}
}

// Nobody else can have held the lock, and its holder may still be working.
func TestListThatReturnsAtOnceKeepsItsLocks(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(lockOp("app", "job")))
	deleted := n.want(todo.OK, todoCommand(deleteListOp("app")))
	n.want(todo.OK, todoCommand(undoOp(deleted.Rev)))
	n.want(todo.OK, todoCommand(fenceOp("app", 1)))
}

func TestUndoBringsBackTheKeysWithoutALifetime(t *testing.T) {
	n := newCurrentNode(t)
	n.want(todo.OK, todoCommand(lockOp("app", "job"), valueOp("app", "k", "v", 0)))
	deleted := n.want(todo.OK, todoCommand(deleteOp("app", 1), deleteOp("app", 2)))
	n.want(todo.OK, todoCommand(undoOp(deleted.Rev)))
	n.want(todo.NoEntry, todoCommand(fenceOp("app", 1)))
	n.want(todo.OK, todoCommand(fenceOp("app", 2)))
}

func TestActivitySaysWhoDeletedAKey(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.want(todo.OK, as("ann", valueOp("app", "limit", "100", 0), valueOp("app", "job", "held", 15), addOp("app", "Secret plan")))
	expiring := n.want(todo.OK, as("ann", valueOp("app", "web", "up", 15)))
	n.want(todo.OK, as("ann", valueOp("app", "limit", "200", 0)))
	n.want(todo.OK, as("ann", shareOp("app", "eve", todo.Write)))

	n.want(todo.OK, as("eve", purgeKeyOp("ann/app", "limit")))
	n.want(todo.OK, as("ann", deleteAndPurgeOps("app", 2)...))
	n.want(todo.OK, as("ann", deleteAndPurgeOps("app", 3)...))
	n.want(todo.OK, as("ann", expireOp(expiring)))

	wantActivity := func() {
		t.Helper()
		var got []string
		n.viewAs("ann", func(v *View) {
			for _, a := range first(v.Activity("app", "", ActivityPlace{}, 10)) {
				got = append(got, fmt.Sprint(a.Who, " ", a.Title, a.From.More.Get().Notes, " ", a.Kind == todo.Delete))
			}
		})
		if want := []string{"ann job true", "eve limit true"}; !slices.Equal(got, want) {
			t.Errorf("the activity is %q, want %q", got, want)
		}
	}
	wantActivity()
	n.finishSweeps()
	wantActivity()
	n.flushAndCheck()

	n.restoreAs(Root, n.backup())
	wantActivity()
}

func TestHistoryNamesWhoSetABusyKey(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.want(todo.OK, as("ann", shareOp("flags", "eve", todo.Write)))
	for i := range 2 * busyKey {
		n.putCombinedAs("ann", "flags", fmt.Sprint(i))
	}
	// want is the newest record, and then the put that is newer, if there is one.
	wantNewest := func(want string) {
		t.Helper()
		n.viewAs("ann", func(v *View) {
			history, _, _ := v.History("flags", 1, 0, 1)
			got := history[0].Who + " " + history[0].To.More.Get().Notes
			if put, ok := v.UnrecordedPut("flags", 1, &history[0]); ok {
				got += ", " + put.Who + " " + put.To.More.Get().Notes
			}
			if got != want {
				t.Errorf("the history begins with %q, want %q", got, want)
			}
		})
	}

	n.putCombinedAs("eve", "ann/flags", "broken")
	wantNewest("eve broken")
	n.putCombinedAs("eve", "ann/flags", "worse")
	wantNewest("eve broken, eve worse")
	atVersion10(n, func(n *node) { n.putCombinedAs("ann", "flags", "safe") })
	wantNewest("eve broken, ann safe")
}

func TestFormerNameOfAListRefusesAStore(t *testing.T) {
	n := newCurrentNode(t)
	held := n.want(todo.OK, todoCommand(lockOp("app", "job")))
	n.want(todo.OK, todoCommand(renameListOp("app", "billing")))

	renewal := valueOp("app", "job", "held", 15)
	renewal.If = expireOp(held).If
	isMissing := todo.Op{Kind: todo.Check, List: "app", Key: "job", If: lockOp("app", "job").If}
	for _, op := range []todo.Op{lockOp("app", "job"), renewal, isMissing, purgeKeyOp("app", "job"), fenceOp("app", 1)} {
		n.want(todo.NoList, todoCommand(op))
	}

	n.want(todo.OK, todoCommand(renameListOp("billing", "app")))
	n.want(todo.OK, todoCommand(renewal))
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.AddList, List: "billing"}))
	n.want(todo.OK, todoCommand(valueOp("billing", "k", "a list that was created first takes it", 0)))

	n.want(todo.OK, todoCommand(renameListOp("app", "gone")))
	n.want(todo.OK, todoCommand(deleteListOp("gone")))
	n.want(todo.OK, todoCommand(lockOp("app", "job")))
}

func TestFormerNameOfValuesIsNotReusedInPassing(t *testing.T) {
	for name, first := range map[string]todo.Op{"a lock": lockOp("app", "job"), "a value": valueOp("app", "k", "v", 0)} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			n.addPeople("ann", "eve")
			n.want(todo.OK, as("ann", first, addOp("home", "milk")))
			n.want(todo.OK, as("ann", renameListOp("app", "billing")))
			for _, op := range []todo.Op{
				addOp("app", "hello"), putKeyOp("app", "z", "Hello"), shareOp("app", "eve", todo.Read),
				moveToListOp("home", 1, "app"), {Kind: todo.Copy, List: "home", ID: 1, To: "app"},
			} {
				n.want(todo.NoList, as("ann", op))
			}

			n.want(todo.OK, as("ann", todo.Op{Kind: todo.AddList, List: "app"}))
			n.want(todo.OK, as("ann", addOp("app", "hello")))
			n.want(todo.OK, as("ann", renameListOp("home", "house")))
			n.want(todo.OK, as("ann", addOp("home", "the former name of a list of to-dos is free")))
		})
	}
}

func TestUndoBringsBackTheMark(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.want(todo.OK, as("ann", valueOp("app", "k", "v", 0), addOp("home", "milk")))
	n.want(todo.OK, as("ann", shareOp("app", "eve", todo.Write)))
	undo := func(who string, done Result, wantMark bool) Result {
		t.Helper()
		undone := n.want(todo.OK, as(who, undoOp(done.Rev)))
		n.wantMark("app", wantMark)
		return undone
	}

	for _, op := range []todo.Op{addOp("app", "bread"), moveToListOp("home", 1, "app")} {
		undone := undo("ann", n.want(todo.OK, as("ann", op)), true)
		redone := undo("ann", undone, false)
		undo("ann", redone, true)
	}

	// Another to-do has come since, and its own undo finds a list that was ordinary already.
	first := n.want(todo.OK, as("ann", addOp("app", "one")))
	second := n.want(todo.OK, as("ann", addOp("app", "two")))
	undo("ann", first, false)
	undo("ann", second, false)

	n.want(todo.OK, as("ann", markOp("app", true)))
	undo("eve", n.want(todo.OK, as("eve", addOp("ann/app", "a guest may not mark"))), false)
}
