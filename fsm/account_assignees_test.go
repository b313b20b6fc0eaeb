package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

// goldenTurns adds a chore at which ida and jon take turns. Jon completes it, and ida undoes that and completes it
// herself, so it is jon's turn.
func goldenTurns(n *node) {
	n.addPeople("ida", "jon")
	chore := choreOp("chores", "Bins", "ida", "ida", "jon")
	chore.Fields.More.Section = "Outside"
	n.do(as("ida", shareOp("chores", "jon", todo.Write)), keyed(as("ida", chore), "the key of a chore"),
		as("jon", choreOp("ida/chores", "refused", "nobody")))
	rev := n.do(n.tickCommand("jon", "ida/chores", 1, "2023-11-16"))[0].Rev
	n.do(as("ida", todo.Op{Kind: todo.Undo, Rev: rev}))
	n.do(n.tickCommand("ida", "chores", 1, "2023-11-16"))
}

// A chore keeps its rotation of assignees and its activity, both on a restarted node and in a restored cluster.
func TestTurnsSurviveCrashAndRestore(t *testing.T) {
	n := newCurrentNode(t)
	goldenTurns(n)
	b := n.backup()
	n.crash()
	other := newCurrentNode(t)
	if code := other.restoreAs(Root, b); code != todo.OK {
		t.Fatalf("restore: got code %d, want OK", code)
	}
	other.signInAgain("ida")

	for _, n := range []*node{n, other} {
		more := n.entryFor("ida", "chores", 1).More
		if fmt.Sprint(more.Section, more.Rotation, more.Assignee, " ", more.Completer) != "Outside[ida jon]jon ida" {
			t.Errorf("got %+v, want section Outside, rotation [ida jon], assignee jon and completer ida", more)
		}
		// Each change is AUTHOR KIND ENTRY, newest first. Kind 1 is an add, and kind 3 is a patch.
		if got, want := n.activityFor("ida", "chores", 2), "ida 3 1, ida 3 1, jon 3 1, ida 1 1"; got != want {
			t.Errorf("the activity is %q, want %q", got, want)
		}
		ticked := n.do(n.tickCommand("ida", "chores", 1, "2023-11-17"))[0]
		if got := ticked.Items[0].Entry.More.Assignee; got != "ida" {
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

// activityAmongOtherLists checks the paging of a list's activity, its feed of recent changes. It separates two changes
// of the list l by more changes of another list than one page may scan. The first page must have onFirstPage of the
// two changes: 1 if the node's layout scans other lists too, and 2 if it skips them. All pages together must have both,
// also for eve, with whom l is shared.
func activityAmongOtherLists(t *testing.T, n *node, onFirstPage int) {
	n.addPeople("ann", "eve")
	n.do(as("ann", shareOp("l", "eve", todo.Write)), as("eve", addOp("ann/l", "first")))

	// The list busy gets enough changes to use up the scan of a page.
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("busy", "x")}, todo.MaxBatch)...))
	for round := range maxActivityScan / todo.MaxBatch {
		ops := make([]todo.Op, todo.MaxBatch)
		for i := range ops {
			ops[i] = titleOp("busy", uint64(i+1), fmt.Sprint(round))
		}
		n.do(as("ann", ops...))
	}

	// The batch of adds is too large to appear in the activity. The deletion is the second change.
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("l", "x")}, maxTracedAdds+1)...), as("ann", deleteOp("l", 2)))
	v := n.view()
	defer v.Close()
	page, next := v.Activity("l", "", ActivityPlace{}, 10)
	isLastPage, wantLastPage := next.Rev == 0, onFirstPage == 2
	if len(page) != onFirstPage || isLastPage != wantLastPage {
		t.Errorf("first page: got %d changes, last %t, want %d, %t", len(page), isLastPage, onFirstPage, wantLastPage)
	}
	const want = "ann 4 2, eve 1 1" // ann deleted (kind 4) entry 2, and eve added (kind 1) entry 1
	if got := n.activityFor("eve", "ann/l", 10); got != want {
		t.Errorf("the activity is %q, want %q", got, want)
	}
}

// Reminders go to the assignee alone, or to all readers if no message would reach the assignee.
func TestRemindersGoToAssignee(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "eve", "joe", "kid")
	for _, name := range []string{"eve", "joe", "kid"} {
		n.do(as("ann", shareOp("home", name, todo.Write)))
	}
	for _, name := range []string{"ann", "eve", "joe"} { // kid gets no target, which is a destination for messages
		n.account(hashOf(name), Target{ID: name, Kind: "ntfy", Address: "https://example.org"})
	}
	n.do(as("ann", choreOp("home", "a", "eve"), choreOp("home", "b", "kid"), choreOp("home", "c", "joe")))

	// ring empties the outbox and rings the three chores. want has RECIPIENT:TITLE for each new message.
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

		// Ann's event stream has as many reminders as her target gets.
		v := n.view()
		defer v.Close()
		v.As(hashOf("ann"), testTime+n.elapsed)
		changes, _, _ := v.Changes("home", v.Rev()-1, 1, 1<<20)
		if got, want := len(changes[0].Items), strings.Count(want, "ann:"); got != want {
			t.Errorf("%s: ann's stream has %d reminders, want %d", what, got, want)
		}
	}
	ring("kid has no target", "ann:b eve:a eve:b joe:b joe:c")

	n.do(as("ann", shareOp("home", "joe", todo.Read)))
	n.account(hashOf("eve"), Mute{List: "ann/home", On: true})
	ring("joe only reads, and eve has muted the list", "ann:a ann:b ann:c joe:a joe:b joe:c")
}
