package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

func goldenTurns(n *node) {
	n.addPeople("ida", "jon")
	chore := choreOp("chores", "Bins", "ida", "ida", "jon")
	chore.Fields.More.Section = "Outside"
	n.do(as("ida", shareOp("chores", "jon", todo.Write)), keyed(as("ida", chore), "the key of a chore"), as("jon", choreOp("ida/chores", "refused", "nobody")))
	rev := n.do(n.tickCommand("jon", "ida/chores", 1, "2023-11-16"))[0].Rev
	n.do(as("ida", todo.Op{Kind: todo.Undo, Rev: rev}))
	n.do(n.tickCommand("ida", "chores", 1, "2023-11-16"))
}

func TestTurnsSurviveCrashAndRestore(t *testing.T) {
	n := newCurrentNode(t)
	goldenTurns(n)
	b := n.backup()
	n.crash()
	other := newCurrentNode(t)
	if code := other.restoreAs(Root, b); code != todo.OK {
		t.Fatalf("restore: code %d", code)
	}
	other.signInAgain("ida")
	for _, n := range []*node{n, other} {
		if m := n.entryFor("ida", "chores", 1).More; fmt.Sprint(m.Section, m.Rotation, m.Assignee, " ", m.Completer) != "Outside[ida jon]jon ida" {
			t.Errorf("got %+v", m)
		}
		if got := n.activityFor("ida", "chores", 2); got != "ida 3 1, ida 3 1, jon 3 1, ida 1 1" {
			t.Errorf("the activity is %s", got)
		}
		if got := n.do(n.tickCommand("ida", "chores", 1, "2023-11-17"))[0].Items[0].Entry.More.Assignee; got != "ida" {
			t.Errorf("the turn went to %q, want ida", got)
		}
		n.flushAndCheck()
	}
}

// activityFor returns the author, kind and entry of each change, read in pages.
func (n *node) activityFor(name, list string, limit int) string {
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	var all []string
	for at, first := (ActivityPlace{}), true; first || at.Rev != 0; first = false {
		var page []Activity
		page, at = v.Activity(list, "", at, limit)
		for _, a := range page {
			all = append(all, fmt.Sprint(a.Who, " ", a.Kind, " ", a.ID))
		}
	}
	return strings.Join(all, ", ")
}

// A page looks at a limited number of changes, and the next one continues there. From version 6 it skips those of other lists.
// Large commands leave no trace of their adds.
func TestActivityAmongOtherLists(t *testing.T) {
	t.Run("indexed", func(t *testing.T) { activityAmongOtherLists(t, newIndexedNode(t), 1) })
	t.Run("linked", func(t *testing.T) { activityAmongOtherLists(t, newCurrentNode(t), 2) })
}

func activityAmongOtherLists(t *testing.T, n *node, onFirstPage int) {
	n.addPeople("ann", "eve")
	n.do(as("ann", shareOp("l", "eve", todo.Write)), as("eve", addOp("ann/l", "first")))
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("busy", "x")}, todo.MaxBatch)...))
	for round := range maxActivityScan / todo.MaxBatch {
		ops := make([]todo.Op, todo.MaxBatch)
		for i := range ops {
			ops[i] = todo.Op{Kind: todo.Patch, List: "busy", ID: uint64(i + 1), Fields: todo.Fields{Set: todo.FieldTitle, Title: fmt.Sprint(round)}}
		}
		n.do(as("ann", ops...))
	}
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("l", "x")}, maxTracedAdds+1)...), as("ann", deleteOp("l", 2)))
	v := n.view()
	defer v.Close()
	if page, next := v.Activity("l", "", ActivityPlace{}, 10); len(page) != onFirstPage || (next.Rev == 0) != (onFirstPage == 2) {
		t.Errorf("the first page has %d changes and ends at %v", len(page), next)
	}
	if got := n.activityFor("eve", "ann/l", 10); got != "ann 4 2, eve 1 1" {
		t.Errorf("the activity is %s", got)
	}
}

// Reminders go to the assignee alone, or to all readers if no message would reach the assignee.
func TestRemindersGoToAssignee(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve", "joe", "kid")
	for _, name := range []string{"eve", "joe", "kid"} {
		n.do(as("ann", shareOp("home", name, todo.Write)))
	}
	for _, name := range []string{"ann", "eve", "joe"} {
		n.account(hashOf(name), Target{ID: name, Kind: "ntfy", Address: "https://example.org"})
	}
	n.do(as("ann", choreOp("home", "a", "eve"), choreOp("home", "b", "kid"), choreOp("home", "c", "joe")))
	ring := func(what, want string) {
		t.Helper()
		for _, m := range n.outbox() {
			n.do(deliveryCommand(&m, Delivered, noRetry))
		}
		n.elapsed += 2 * minute
		n.fireAt(n.elapsed, "home", 1, 2, 3)
		var got []string
		for _, m := range n.outbox() {
			v := n.view()
			_, send := v.Deliverable(&m, time.UnixMilli(m.Next))
			got = append(got, m.Target+":"+send.Reminders[0].Title)
			v.Close()
		}
		slices.Sort(got)
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", what, got, want)
		}
		v := n.view()
		defer v.Close()
		v.As(hashOf("ann"), testTime+n.elapsed)
		changes, _, _ := v.Changes("home", v.Rev()-1, 1, 1<<20)
		if got := len(changes[0].Items); got != strings.Count(want, "ann:") {
			t.Errorf("%s: ann's stream has %d reminders", what, got)
		}
	}
	ring("kid has no target", "ann:b eve:a eve:b joe:b joe:c")
	n.do(as("ann", shareOp("home", "joe", todo.Read)))
	n.account(hashOf("eve"), Mute{List: "ann/home", On: true})
	ring("joe only reads, and eve has muted the list", "ann:a ann:b ann:c joe:a joe:b joe:c")
}
