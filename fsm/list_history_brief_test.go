package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// longValue returns a value that begins with name, and is too long to stay in a brief record.
func longValue(name string) string { return name + strings.Repeat("~", 100) }

// putLong puts the long value of a name under the key k.
func (n *node) putLong(list, name string) Result {
	n.tb.Helper()
	return n.want(todo.OK, todoCommand(valueOp(list, "k", longValue(name), 0)))
}

// valueChange describes a change between two long values as "OLD>NEW", by their names.
func valueChange(t *todo.Trace) string {
	return strings.ReplaceAll(t.From.More.Get().Notes+">"+t.To.More.Get().Notes, "~", "")
}

// wantValueHistory checks the changes of the first entry of a list, newest first, in its history and in the activity.
func (n *node) wantValueHistory(list string, want ...string) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()

	var inHistory, inActivity []string
	history, _, _ := v.History(list, 1, 0, 100)
	for _, t := range history[:len(history)-1] { // the last is the creation
		inHistory = append(inHistory, valueChange(&t.Trace))
	}
	activity, _ := v.Activity(list, "", ActivityPlace{}, 100)
	for _, a := range activity {
		inActivity = append(inActivity, valueChange(&a.Trace))
	}
	if !slices.Equal(inHistory, want) || !slices.Equal(inActivity, want) {
		n.tb.Fatalf("the history of %s is %q and its activity %q, want %q", list, inHistory, inActivity, want)
	}
}

func (n *node) wantLongValue(list, name string) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if e, _ := v.UID(list, "k"); e.More.Get().Notes != longValue(name) {
		n.tb.Fatalf("the value in %s is %q, want that of %q", list, e.More.Get().Notes, name)
	}
}

// goldenBriefRecords is a part of the golden log. It puts a value three times at once, and undoes the last put.
func goldenBriefRecords(n *node) {
	n.addPeople("bea")
	n.want(todo.OK, as("bea", valueOp("brief", "k", longValue("a"), 0)))
	n.want(todo.OK, as("bea", valueOp("brief", "k", longValue("b"), 0)))
	last := n.want(todo.OK, as("bea", valueOp("brief", "k", longValue("c"), 0)))
	n.want(todo.OK, as("bea", undoOp(last.Rev)))
}

func TestQuickPutsCanBeReadAndUndone(t *testing.T) {
	n := newCurrentNode(t)
	n.putLong("app", "a")
	second := n.putLong("app", "b")
	third := n.putLong("app", "c")
	n.wantValueHistory("app", "b>c", "a>b")

	n.flushAndCheck()
	n.want(todo.OK, todoCommand(renameListOp("app", "renamed")))
	n.putLong("app2", "other")
	n.want(todo.UndoConflict, todoCommand(undoOp(second.Rev)))
	n.want(todo.OK, todoCommand(undoOp(third.Rev)))
	n.wantLongValue("renamed", "b")
	n.want(todo.OK, todoCommand(undoOp(second.Rev)))
	n.wantLongValue("renamed", "a")
	n.wantValueHistory("renamed", "b>a", "c>b", "b>c", "a>b")
}

// Both lists have the same key under the same ID, and the second batch puts one of them twice.
func TestBriefRecordsOfABatchKeepListsApart(t *testing.T) {
	n := newCurrentNode(t)
	put := func(list, name string) todo.Op { return valueOp(list, "k", longValue(name), 0) }
	n.want(todo.OK, todoCommand(put("test", "t1"), put("live", "l1")))
	second := n.want(todo.OK, todoCommand(put("test", "t2"), put("live", "l2"), put("test", "t3")))
	n.wantValueHistory("test", "t1>t3")
	n.wantValueHistory("live", "l1>l2")

	n.want(todo.OK, todoCommand(undoOp(second.Rev)))
	n.wantLongValue("test", "t1")
	n.wantLongValue("live", "l1")
}

// A value that stood for a minute stays in the history when the changes have gone, as does a short one.
func TestHistoryKeepsValuesThatStood(t *testing.T) {
	n := newCurrentNode(t)
	n.putLong("app", "stood")
	n.passTime(youngValue)
	n.putLong("app", "passing")
	n.putLong("app", "last")
	n.want(todo.OK, todoCommand(valueOp("short", "k", "1", 0)))
	n.want(todo.OK, todoCommand(valueOp("short", "k", "2", 0)))

	n.restoreFrom(n.backup()) // a backup has no changes
	n.wantValueHistory("app", oldTextGone+">"+newTextGone, "stood>passing")
	n.wantValueHistory("short", "1>2")

	// The change of the young value is gone, so the next record must have its text.
	next := n.putLong("app", "next")
	n.want(todo.OK, todoCommand(undoOp(next.Rev)))
	n.wantLongValue("app", "last")
}

// An undo must never store a placeholder.
func TestUndoWithoutTheOldTextIsRefused(t *testing.T) {
	n := newCurrentNode(t)
	n.r.limits.minChanges, n.r.limits.changeLife = 1, youngValue
	n.putLong("app", "a")
	n.passTime(youngValue - 1)
	second := n.putLong("app", "b")
	n.passTime(1)
	n.putLong("other", "trims the first change")

	n.want(todo.UndoExpired, todoCommand(undoOp(second.Rev)))
	n.wantLongValue("app", "b")
}

// The history has room for the texts of 64 puts, and for about 800 brief records.
func TestBusyProgramLeavesOtherHistoryWhole(t *testing.T) {
	const keys, rounds = 10, 200
	n := newCurrentNode(t)
	n.r.limits.historyBytes = 128 << 10
	n.want(todo.OK, todoCommand(addOp("home", "Milk")))
	n.retitle("home", 1, "Oat milk", 1, 3)
	before := historyOf(n, "home", 1)

	for round := range rounds {
		for key := range keys {
			value := fmt.Sprint(round, strings.Repeat("x", 1000))
			n.want(todo.OK, todoCommand(valueOp("busy", fmt.Sprint(key), value, 0)))
		}
	}
	if after := historyOf(n, "home", 1); after != before {
		t.Errorf("the history of the to-do is %q, want %q", after, before)
	}

	// A person's second put can still be undone, and a busy key's last value is recorded once it has stood.
	n.putLong("app", "a")
	second := n.putLong("app", "b")
	n.want(todo.OK, todoCommand(undoOp(second.Rev)))
	n.passTime(youngValue)
	late := n.want(todo.OK, todoCommand(valueOp("busy", "0", "late", 0)))
	n.want(todo.OK, todoCommand(undoOp(late.Rev)))
	n.flushAndCheck()
}
