package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// wantSnoozed checks the snoozes that a person or token sees, each as "LIST ID".
func (n *node) wantSnoozed(principal, want string) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf(principal), testTime)
	var got []string
	for _, s := range v.Snoozed() {
		got = append(got, fmt.Sprint(s.List, " ", s.ID))
	}
	if strings.Join(got, ", ") != want {
		n.tb.Fatalf("%s has snoozed %q, want %q", principal, got, want)
	}
}

// Eve snoozes a to-do for 500 ms, and then for 1000 ms instead. It rings once and only for her, although she has muted
// the list and the node crashes.
func TestSnoozeRingsOnceForOnePerson(t *testing.T) {
	n := newFamily(t)
	rev := n.do(as("ann", addOp("l", "a")))[0].Rev
	n.account(hashOf("eve"), Mute{"ann/l", true}, n.snoozeFor("ann/l", 1, 500), n.snoozeFor("ann/l", 1, 1000))
	n.wantSnoozed("eve", "ann/l 1")
	n.wantSnoozed("ann", "")

	n.wakeAfter(999)
	n.wantSentAfter(0, "")
	n.crash()
	n.wakeAfter(1)
	n.wakeAfter(0) // must not ring again
	n.wantSentAfter(0, "eve: ann/l 1 a")

	// The snooze took no rev, and leaves no rows.
	leftovers := nonEmptyTables(n, tabSnooze, tabSnoozer, tabWake)
	if _, now := n.r.Applied(); now != rev || leftovers != "" {
		t.Errorf("got rev %d and rows in the tables %q, want rev %d and no rows", now, leftovers, rev)
	}
}

// A snooze follows its entry through a move, and through the undo of a move.
// Eve has snoozed the entries 1 to 7 of ann's list l, and can also read the list m.
func TestSnoozeFollowsItsEntry(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("l", "x")}, 7)...), as("ann", shareOp("m", "eve", todo.Read)))
	for id := range uint64(7) {
		n.account(hashOf("eve"), n.snoozeFor("ann/l", id+1, 1000))
	}

	redate := todo.Op{Kind: todo.Patch, List: "l", ID: 3, Fields: todo.Fields{Set: todo.FieldDate, Date: "2023-12-01"}}
	n.do(as("ann",
		doneOp("l", 1), deleteOp("l", 2), redate, // each ends a snooze
		titleOp("l", 4, "y"),                                             // keeps it
		moveToListOp("l", 5, "private"), moveToListOp("private", 1, "m"), // becomes entry 1 of m
		moveToListOp("l", 6, "private"))) // out of eve's reach
	rev := n.do(as("ann", moveToListOp("l", 7, "m")))[0].Rev // becomes entry 2 of m
	n.wantSnoozed("eve", "ann/l 4, ann/m 1, ann/m 2")

	// Entry 7 returns with its snooze, and entry 2 without. The list m is renamed.
	n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}), as("ann", untrashOp("l", 2)), as("ann", renameListOp("m", "n")))
	n.wantSnoozed("eve", "ann/l 4, ann/l 7, ann/n 1")

	// A token that is limited to a list sees only that list's snoozes.
	n.addToken("scoped", "eve", "ann/n")
	n.wantSnoozed("scoped", "ann/n 1")

	// The snoozes of a deleted list are hidden, and ring once the list is back.
	n.do(as("ann", deleteListOp("l")))
	n.wantSnoozed("eve", "ann/n 1")
	n.do(as("ann", todo.Op{Kind: todo.UntrashList, List: "l", To: "back"}))
	n.wakeAfter(1000)
	n.wantSentAfter(0, "eve: ann/back 4 y; eve: ann/back 7 x; eve: ann/n 1 x")
	n.flushAndCheck()
}

func TestSnoozeEndsWithATickThatKeepsTheDate(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", choreOp("l", "Bins", "")))
	n.account(hashOf("eve"), n.snoozeFor("ann/l", 1, 1000))
	n.wantSnoozed("eve", "ann/l 1")
	n.do(n.tickCommand("ann", "l", 1, n.entryFor("ann", "l", 1).Date))
	n.wantSnoozed("eve", "")
}

func TestSnoozeEndsWithTheRightAndWithARestore(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "a")))
	n.account(hashOf("eve"), n.snoozeFor("ann/l", 1, 1000))
	n.account(hashOf("ann"), n.snoozeFor("l", 1, dayMS))
	n.wakeAfter(1000)
	n.do(as("ann", shareOp("l", "eve", todo.NoRight)))
	n.wantSentAfter(0, "")
	n.restoreFrom(n.backup())
	n.wantSnoozed("ann", "")
}

// A person can snooze up to 100 open to-dos that they can read, each for up to 30 days.
func TestLimitsOfSnoozes(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", slices.Repeat([]todo.Op{addOp("l", "x")}, 102)...), as("ann", doneOp("l", 102)),
		as("ann", addOp("private", "x")), as("eve", addOp("own", "x")))
	for id := range uint64(100) {
		n.account(hashOf("eve"), n.snoozeFor("ann/l", id+1, 1000))
	}

	for _, c := range []struct {
		Snooze
		want todo.Code
	}{
		{n.snoozeFor("ann/l", 1, 30*dayMS), todo.OK}, // replaces one of the 100
		{n.snoozeFor("ann/l", 1, 30*dayMS+1), SnoozeTime},
		{n.snoozeFor("ann/l", 1, 0), SnoozeTime},
		{n.snoozeFor("ann/l", 101, 1000), SnoozesFull},
		{n.snoozeFor("ann/l", 102, 1000), SnoozeOfDone},
		{n.snoozeFor("ann/l", 103, 1000), todo.NoEntry},
		{n.snoozeFor("ann/private", 1, 1000), todo.NoList},
	} {
		if got := n.account(hashOf("eve"), c.Snooze); got != c.want {
			t.Errorf("%+v: code %d, want %d", c.Snooze, got, c.want)
		}
	}

	// Snoozes in a list that eve can no longer read do not count, because she could not end them.
	n.do(as("ann", shareOp("l", "eve", todo.NoRight)))
	n.account(hashOf("eve"), n.snoozeFor("own", 1, 1000))
	n.wantSnoozed("eve", "own 1")
}
