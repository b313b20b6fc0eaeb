package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

func askingForReminder(op todo.Op) todo.Op {
	op.DefaultReminder = true
	return op
}

// parcelOp adds a to-do that is due at 17:00, and asks for the default reminder.
func parcelOp(list, assignee string) todo.Op {
	return askingForReminder(todo.Op{Kind: todo.Add, List: list,
		Fields: todo.Fields{Title: "Parcel", Date: "2023-11-15", More: &todo.More{Time: "17:00", Assignee: assignee}}})
}

// goldenDefaultReminders gives to-dos 1 and 2 to rex, whose default reminder is five minutes before the due time.
func goldenDefaultReminders(n *node) {
	n.addPeople("roz", "rex")
	n.account(hashOf("rex"), Preference{DefaultRemind, "-PT5M"})
	n.do(as("roz", shareOp("parcels", "rex", todo.Write)),
		as("roz", parcelOp("parcels", "rex")),
		as("roz", parcelOp("parcels", "")),
		as("roz", askingForReminder(assignOp("parcels", 2, "rex"))))
}

// A to-do gets its assignee's default reminder only if that preference is a duration.
func TestDefaultReminderIsADuration(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	goldenDefaultReminders(n) // adds to-dos 1 and 2 while rex has the valid default -PT5M

	// To-dos 3 and 4 are added with invalid defaults.
	for _, edited := range []string{"soon", "2031-03-04T09:00:00Z"} { // as from an edited backup
		n.account(hashOf("rex"), Preference{DefaultRemind, edited})
		n.do(as("roz", parcelOp("parcels", "rex")))
	}

	for id, want := range map[uint64]string{1: "-PT5M", 2: "-PT5M", 3: "", 4: ""} {
		if got := strings.Join(n.entryFor("roz", "parcels", id).More.Remind, " "); got != want {
			t.Errorf("entry %d has the reminders %q, want %q", id, got, want)
		}
	}
	n.flushAndCheck()
}

// An add is retried with its idempotency key after the default reminder has changed. From cluster version 5 the replay
// has the reminder of the first answer. Version 4 did not store it.
func TestReplayedAddHasItsDefaultReminder(t *testing.T) {
	t.Parallel()
	for version, want := range map[uint64]string{4: "", 5: "-PT5M"} {
		n := newNode(t)
		n.do(versionCommand(version))
		n.account("", Preference{DefaultRemind, "-PT5M"})
		first := n.do(keyed(todoCommand(parcelOp("parcels", "")), "key"))[0]
		if got := strings.Join(first.Items[0].Entry.More.Remind, " "); got != "-PT5M" {
			t.Fatalf("version %d: the first answer has the reminders %q, want -PT5M", version, got)
		}

		n.account("", Preference{DefaultRemind, "-PT1H"})
		again := n.do(keyed(todoCommand(parcelOp("parcels", "")), "key"))[0]
		more := again.Items[0].Entry.More
		if got := strings.Join(more.Remind, " "); got != want || !again.Replayed || more.Time != "17:00" {
			t.Errorf("version %d: the second answer has %+v (replayed: %v), want the reminders %q",
				version, more, again.Replayed, want)
		}
		n.flushAndCheck()
	}
}

// A newcomer gets a default reminder with their first push target. From cluster version 4 that includes the first
// account, unless a default was chosen before there were accounts.
func TestFirstPersonIsANewcomer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version      uint64
		before, want string
	}{
		{version: 3, before: "", want: ""},
		{version: 4, before: "", want: whenDue},
		{version: 4, before: "-PT1H", want: "-PT1H"},
	} {
		n := newNode(t)
		n.do(versionCommand(c.version))
		n.account("", Preference{DefaultRemind, c.before})
		n.addPeople("ann")
		n.account(hashOf("ann"), Target{ID: "phone", Kind: "push", Address: "https://example.org"})

		v := n.view()
		if got := v.preference(idOf("ann"), DefaultRemind); got != c.want {
			t.Errorf("version %d, default %q before accounts: got %q, want %q", c.version, c.before, got, c.want)
		}
		v.Close()
	}
}
