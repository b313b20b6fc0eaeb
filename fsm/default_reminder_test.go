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

func parcelOp(list, assignee string) todo.Op {
	return askingForReminder(todo.Op{Kind: todo.Add, List: list,
		Fields: todo.Fields{Title: "Parcel", Date: "2023-11-15", More: &todo.More{Time: "17:00", Assignee: assignee}}})
}

func goldenDefaultReminders(n *node) {
	n.addPeople("roz", "rex")
	n.account(hashOf("rex"), Preference{DefaultRemind, "-PT5M"})
	n.do(as("roz", shareOp("parcels", "rex", todo.Write)), as("roz", parcelOp("parcels", "rex")), as("roz", parcelOp("parcels", "")),
		as("roz", askingForReminder(assignOp("parcels", 2, "rex"))))
}

func TestDefaultReminderIsADuration(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	goldenDefaultReminders(n)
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

// The preference may have changed by the time of the retry, so the key keeps the reminder.
func TestReplayedAddHasItsDefaultReminder(t *testing.T) {
	t.Parallel()
	for version, want := range map[uint64]string{4: "", 5: "-PT5M"} {
		n := newNode(t)
		n.do(versionCommand(version))
		n.account("", Preference{DefaultRemind, "-PT5M"})
		first := n.do(keyed(todoCommand(parcelOp("parcels", "")), "key"))[0]
		if got := strings.Join(first.Items[0].Entry.More.Remind, " "); got != "-PT5M" {
			t.Fatalf("version %d: the first answer has the reminders %q", version, got)
		}

		n.account("", Preference{DefaultRemind, "-PT1H"})
		again := n.do(keyed(todoCommand(parcelOp("parcels", "")), "key"))[0]
		more := again.Items[0].Entry.More
		if got := strings.Join(more.Remind, " "); got != want || !again.Replayed || more.Time != "17:00" {
			t.Errorf("version %d: the second answer has %+v (replayed: %v), want the reminders %q", version, more, again.Replayed, want)
		}
		n.flushAndCheck()
	}
}

func TestFirstPersonIsANewcomer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version      uint64
		before, want string
	}{{3, "", ""}, {4, "", whenDue}, {4, "-PT1H", "-PT1H"}} {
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
