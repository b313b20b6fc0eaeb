package fsm

import (
	"fmt"
	"slices"
	"testing"

	"todod/fsm/todo"
)

// Bob gets notices when ann adds to-dos. A message lists up to 50 notices, and counts the rest in More. Adds that were
// undone before the delivery are neither listed nor counted.
func TestNoticesThatWereTakenBackAreNotCounted(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", shareOp("big", "bob", todo.Read)))
	n.account(hashOf("bob"), Notify{"ann/l", NoticeAdded}, Notify{"ann/big", NoticeAdded})
	addAndUndo := func(count int) {
		rev := n.do(as("ann", slices.Repeat([]todo.Op{addOp("big", "x")}, count)...))[0].Rev
		n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))
	}

	// Only milk stays, however many undone adds surround it.
	for _, batchSize := range []int{0, 50, 1000} {
		for range min(batchSize, 3) { // three batches, or none
			addAndUndo(batchSize)
		}
		n.do(as("ann", addOp("l", "milk")))
		addAndUndo(300)
		n.crash()
		if all := n.waitingFor("bob"); len(all) != 1 || all[0].More != 0 {
			t.Fatalf("after batches of %d: got %+v, want one message with More = 0", batchSize, all)
		}
		n.wantSentAfter(pastWindow, "bob: ann added milk in ann/l")
	}

	// Adds that stay are all counted, even if they are too many to be checked one by one.
	for range 3 {
		n.do(as("ann", slices.Repeat([]todo.Op{addOp("big", "x")}, 1000)...))
	}
	if all := n.waitingFor("bob"); len(all) != 1 || len(all[0].Notices) != 50 || all[0].More != 2950 {
		t.Errorf("3,000 notices are sent as %d and %d more, want 50 and 2950", len(all[0].Notices), all[0].More)
	}
}

// Ann adds a to-do, and changes it while eve's notice still waits. The notice follows the state at its delivery.
func TestWaitingNoticesAreTrue(t *testing.T) {
	rename := todo.Op{Kind: todo.PatchList, List: "l", To: "home"}
	for name, c := range map[string]struct {
		ops  []todo.Op
		want string // "RECIPIENT: NOTICE", or "" if nothing is sent
	}{
		"deleted list":     {[]todo.Op{deleteListOp("l")}, ""},
		"renamed list":     {[]todo.Op{rename}, "eve: ann added Gift in ann/home"},
		"new title":        {[]todo.Op{titleOp("l", 1, "Call")}, "eve: ann added Call in ann/l"},
		"done and deleted": {[]todo.Op{doneOp("l", 1), deleteOp("l", 1)}, "eve: ann done Gift in ann/l"},
		"done and purged":  {append([]todo.Op{doneOp("l", 1)}, deleteAndPurgeOps("l", 1)...), ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newFamily(t)
			n.account(hashOf("eve"), Notify{"ann/l", listNotices})
			n.do(as("ann", addOp("l", "Gift")))
			for _, op := range c.ops {
				n.do(as("ann", op))
			}
			n.wantSentAfter(pastWindow, c.want)
		})
	}
}

// Ann assigns a to-do to bob again and again. The four notices beyond the rate limit wait, and become one notice.
// That notice is dropped when bob loses the right to write.
func TestWaitingAssignmentIsSentOnceAndOnlyToAWriter(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "x")))
	for range maxPerMinute + 4 {
		n.do(as("ann", assignOp("l", 1, "ann")), as("ann", assignOp("l", 1, "bob")))
		n.sendAfter(0)
	}
	if all := n.waitingFor("bob"); len(all) != 1 || len(all[0].Notices) != 1 || all[0].More != 0 {
		t.Errorf("four equal assignments are sent as %+v, want one notice", all)
	}
	n.do(as("ann", shareOp("l", "bob", todo.Read)))
	n.wantSentAfter(pastWindow, "")
}

// Eve and bob take turns at a daily chore. Each completion tells bob the date of his turn.
func TestTurnIsAnnouncedWithItsDate(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", shareOp("l", "eve", todo.Write)), as("ann", choreOp("l", "Bins", "eve", "eve", "bob")))
	n.sendAfter(0)
	for _, date := range []string{"2030-01-02", "2030-01-03"} {
		n.elapsed += 1000
		n.do(n.tickCommand("ann", "l", 1, date))
		if all := n.waitingFor("bob"); len(all) != 1 || !all[0].Notices[0].Turn || all[0].Notices[0].Due.Date != date {
			t.Fatalf("the turn on %s is sent as %+v", date, all)
		}
		n.sendAfter(0)
		n.do(as("ann", shareOp("l", "eve", todo.NoRight))) // so the next turn is Bob's again
	}
}

// If the assignee has no target for messages, other readers get the reminder with the assignee's name.
func TestReminderNamesAnotherAssignee(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addReminderOp("l", "Pick up Tom")), as("ann", assignOp("l", 1, "ann")))
	n.account(hashOf("ann"), Target{ID: "ann"}) // a target without a kind is deleted
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)
	if all := n.waitingFor("eve"); len(all) != 1 || all[0].Reminders[0].Assignee != "ann" {
		t.Fatalf("the reminder is sent as %+v", all)
	}

	// Purging the to-do drops the waiting reminder.
	n.do(as("ann", deleteAndPurgeOps("l", 1)...))
	n.wantSentAfter(0, "")
}

// A reminder waits for ann, bob and eve while its to-do moves on. It reaches those who can read the to-do's new list,
// with the current title, even after the copy that the move left in the first list's trash is erased.
func TestReminderOutlastsTheTrashOfItsOldList(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addReminderOp("l", "Pills")))
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)

	// The to-do ends up in the list c, which eve can read and bob cannot.
	n.do(as("ann", moveToListOp("l", 1, "a")), as("ann", moveToListOp("a", 1, "b")), as("ann", titleOp("b", 1, "Private")))
	n.do(as("ann", todo.Op{Kind: todo.PatchList, List: "b", To: "c"}), as("ann", shareOp("c", "eve", todo.Read)))
	n.do(as("ann", shareOp("b", "bob", todo.Read))) // another list with the old name
	n.account(hashOf("ann"), EraseMoved{"l", []uint64{1}})
	for name, want := range map[string][]string{"ann": {"Private"}, "eve": {"Private"}, "bob": nil} {
		var got []string
		for _, m := range n.waitingFor(name) {
			got = append(got, m.Reminders[0].Title)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is reminded of %q, want %q", name, got, want)
		}
	}

	// Purging the to-do itself drops the reminder.
	n.do(as("ann", deleteAndPurgeOps("c", 1)...))
	n.wantSentAfter(0, "")
}

// failAll gives up the delivery of each waiting message.
func (n *node) failAll() {
	for _, m := range n.outbox() {
		n.do(deliveryCommand(&m, GivenUp, noRetry))
	}
}

// failedOf returns the undelivered messages that a person sees.
func (n *node) failedOf(name string) (all []Message) {
	n.viewAs(name, func(v *View) { all = v.Undelivered() })
	return all
}

// A target takes five messages a minute. After one test message, the fifth retry has to wait for the next minute.
func TestRetriesCountTowardsTheLimitOfATarget(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("eve"), ProbeTarget{"eve"})
	retry := func() todo.Code {
		n.failAll()
		m := n.failedOf("eve")[0]
		return n.account(hashOf("eve"), Delivery{Next: uint64(m.Next), Number: m.Number, Result: SendAgain})
	}
	got := []todo.Code{retry(), retry(), retry(), retry(), retry()}
	n.elapsed += minute
	got = append(got, retry())
	if want := []todo.Code{todo.OK, todo.OK, todo.OK, todo.OK, TargetBusy, todo.OK}; !slices.Equal(got, want) {
		t.Errorf("after one message, retries have the codes %v, want %v", got, want)
	}
}

// Eve overfills the pool with the greetings of targets that she adds and deletes. Bob keeps his two older messages.
func TestFullPoolOfFailedMessagesTrimsItsHeaviestUser(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("bob"), ProbeTarget{"bob"}, ProbeTarget{"bob"})
	for i := range maxFailed + 50 {
		id := fmt.Sprint("t", i)
		n.account(hashOf("eve"), Target{ID: id, Kind: "webhook"}, Target{ID: id})
		n.failAll()
	}
	if bob, eve := len(n.failedOf("bob")), len(n.failedOf("eve")); bob != 2 || eve != maxFailed-2 {
		t.Errorf("Bob has %d failed messages, and Eve %d, want 2 and %d", bob, eve, maxFailed-2)
	}
}
