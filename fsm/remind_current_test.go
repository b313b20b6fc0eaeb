package fsm

import (
	"fmt"
	"slices"
	"testing"

	"todod/fsm/todo"
)

func TestNoticesThatWereTakenBackAreNotCounted(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", shareOp("big", "bob", todo.Read)))
	n.account(hashOf("bob"), Notify{"ann/l", NoticeAdded}, Notify{"ann/big", NoticeAdded})
	addAndUndo := func(count int) {
		rev := n.do(as("ann", slices.Repeat([]todo.Op{addOp("big", "x")}, count)...))[0].Rev
		n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))
	}
	for _, before := range []int{0, 50, 1000} {
		for range min(before, 3) {
			addAndUndo(before)
		}
		n.do(as("ann", addOp("l", "milk")))
		addAndUndo(300)
		n.crash()
		if all := n.waitingFor("bob"); len(all) != 1 || all[0].More != 0 {
			t.Fatalf("after %d: %+v", before, all)
		}
		n.wantSentAfter(pastWindow, "bob: ann added milk in ann/l")
	}
	for range 3 { // more than are checked
		n.do(as("ann", slices.Repeat([]todo.Op{addOp("big", "x")}, 1000)...))
	}
	if all := n.waitingFor("bob"); len(all) != 1 || len(all[0].Notices) != 50 || all[0].More != 2950 {
		t.Errorf("3,000 notices are sent as %d and %d more", len(all[0].Notices), all[0].More)
	}
}

func TestWaitingNoticesAreTrue(t *testing.T) {
	rename := todo.Op{Kind: todo.PatchList, List: "l", To: "home"}
	for name, c := range map[string]struct {
		ops  []todo.Op
		want string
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

func TestWaitingAssignmentIsSentOnceAndOnlyToAWriter(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "x")))
	for range maxPerMinute + 4 {
		n.do(as("ann", assignOp("l", 1, "ann")), as("ann", assignOp("l", 1, "bob")))
		n.sendAfter(0)
	}
	if all := n.waitingFor("bob"); len(all) != 1 || len(all[0].Notices) != 1 || all[0].More != 0 {
		t.Errorf("four equal assignments are sent as %+v", all)
	}
	n.do(as("ann", shareOp("l", "bob", todo.Read)))
	n.wantSentAfter(pastWindow, "")
}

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

func TestReminderNamesAnotherAssignee(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addReminderOp("l", "Pick up Tom")), as("ann", assignOp("l", 1, "ann")))
	n.account(hashOf("ann"), Target{ID: "ann"}) // no message would reach her
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)
	if all := n.waitingFor("eve"); len(all) != 1 || all[0].Reminders[0].Assignee != "ann" {
		t.Fatalf("the reminder is sent as %+v", all)
	}
	n.do(as("ann", deleteAndPurgeOps("l", 1)...))
	n.wantSentAfter(0, "")
}

func TestReminderOutlastsTheTrashOfItsOldList(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addReminderOp("l", "Pills")))
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)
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
	n.do(as("ann", deleteAndPurgeOps("c", 1)...))
	n.wantSentAfter(0, "")
}

func (n *node) failAll() {
	for _, m := range n.outbox() {
		n.do(deliveryCommand(&m, GivenUp, noRetry))
	}
}

func (n *node) failedOf(name string) (all []Message) {
	n.viewAs(name, func(v *View) { all = v.Undelivered() })
	return all
}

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
	if got = append(got, retry()); !slices.Equal(got, []todo.Code{todo.OK, todo.OK, todo.OK, todo.OK, TargetBusy, todo.OK}) {
		t.Errorf("after one message, retries have the codes %v", got)
	}
}

func TestFullPoolOfFailedMessagesTrimsItsHeaviestUser(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("bob"), ProbeTarget{"bob"}, ProbeTarget{"bob"})
	for i := range maxFailed + 50 {
		id := fmt.Sprint("t", i)
		n.account(hashOf("eve"), Target{ID: id, Kind: "webhook"}, Target{ID: id})
		n.failAll()
	}
	if bob, eve := len(n.failedOf("bob")), len(n.failedOf("eve")); bob != 2 || eve != maxFailed-2 {
		t.Errorf("Bob has %d failed messages, and Eve %d", bob, eve)
	}
}
