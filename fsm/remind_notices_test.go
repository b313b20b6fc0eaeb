package fsm

import (
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

func goldenNotices(n *node) {
	n.addPeople("nan", "ned")
	n.do(as("nan", shareOp("chores", "ned", todo.Write)))
	n.account(hashOf("ned"), Target{ID: "n1", Kind: "ntfy", Notices: true}, Target{ID: "n2", Kind: "mail"}, ChooseNotices{"n2", true},
		Notify{"nan/chores", listNotices}, Preference{SummaryAt, "07:00"})
	n.do(as("nan", addOp("chores", "a")), as("nan", addOp("chores", "b")), as("nan", assignOp("chores", 1, "ned")), as("nan", doneOp("chores", 2)))
	n.do(quietly(as("nan", addOp("chores", "imported"))))
	n.account(hashOf("ned"), n.snoozeFor("nan/chores", 1, 10), n.snoozeFor("nan/chores", 3, dayMS))
	n.do(as("nan", todo.Op{Kind: todo.Move, List: "chores", ID: 3, To: "private"}))
	n.elapsed += 10
	summary := Summary{Owner: idOf("ned"), Date: "2023-11-15"}
	summary.Add(&todo.List{Name: "nan/chores", Num: 1}, &todo.Entry{ID: 1, Title: "a"}, "2023-11-14", "08:00")
	n.do(new(TypeWake.Command(nil)), new(TypeSummary.Command(summary.Encode())))
}

func quietly(c *Command) *Command {
	cmd, _ := DecodeTodo(c.Payload)
	cmd.Quiet = true
	quiet := TodoCommand(&cmd)
	quiet.Principal = c.Principal
	return &quiet
}

func TestNoticesAreCollectedForAMinute(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "unseen")))
	n.wantSentAfter(pastWindow, "")
	n.account(hashOf("ann"), Notify{"l", NoticeDone})
	n.account(hashOf("bob"), Notify{"ann/l", NoticeAdded | NoticeDone})
	n.account(hashOf("eve"), Notify{"ann/l", NoticeAdded})
	n.do(as("ann", addOp("l", "milk")), as("bob", addOp("ann/l", "eggs")), as("ann", titleOp("l", 1, "renamed")))
	n.wantSentAfter(30_000, "")
	n.crash()
	n.do(as("bob", doneOp("ann/l", 2)))
	n.wantSentAfter(pastWindow-30_000, "bob: ann added milk in ann/l; eve: ann added milk in ann/l, bob added eggs in ann/l")
	n.wantSentAfter(30_000, "ann: bob done milk in l")
	n.wantSentAfter(pastWindow, "")
	n.flushAndCheck()
}

func TestAssignmentsAreSentAtOnce(t *testing.T) {
	n := newFamily(t)
	add := todo.Op{Kind: todo.Add, List: "l", Fields: todo.Fields{Title: "bins", Date: "2023-11-15",
		More: &todo.More{Repeat: "FREQ=DAILY", Assignee: "bob", Rotation: []string{"bob", "ann"}}}}
	n.account(hashOf("eve"), Notify{"ann/l", NoticeDone})
	rev := n.do(as("ann", add))[0].Rev
	n.wantSentAfter(0, "bob: ann assigned bins in ann/l")

	tick := doneOp("ann/l", 1)
	tick.At, tick.Next = rev, &todo.Next{Date: "2023-11-16", Repeat: "FREQ=DAILY"}
	rev = n.do(as("bob", tick))[0].Rev
	n.wantSentAfter(0, "ann: bob assigned bins in l")
	n.wantSentAfter(pastWindow, "eve: bob done bins in ann/l")

	n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev})) // it is Bob's turn again
	n.do(as("ann", shareOp("m", "bob", todo.Write)), as("ann", todo.Op{Kind: todo.Move, List: "l", ID: 1, To: "m"}), as("ann", assignOp("m", 1, "ann")))
	n.account(hashOf("bob"), Notify{"ann/m", 0})
	n.do(as("ann", assignOp("m", 1, "bob")))
	n.wantSentAfter(pastWindow, "")
}

// Notices have their own five messages a minute, so they use up none of those for reminders.
func TestNoticesDoNotDelayReminders(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("bob"), Target{ID: "old"})
	for id := range uint64(7) {
		n.do(as("ann", addOp("l", "x")), as("ann", assignOp("l", id+1, "bob")))
	}
	n.account(hashOf("bob"), n.snoozeFor("ann/l", 1, 10))
	n.wakeAfter(10)
	const one = "ann assigned x in ann/l"
	n.wantSentAfter(0, strings.Repeat("bob: "+one+"; ", 5)+"bob: ann/l 1 x")
	n.wantSentAfter(pastWindow, "bob: "+one+", "+one)
}

func TestChangesWithoutNotices(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("eve"), Notify{"ann/l", listNotices})
	n.do(quietly(as("ann", addOp("l", "imported"), addOp("l", "deleted"))))
	rev := n.do(as("ann", deleteOp("l", 2)))[0].Rev
	n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}), as("ann", deleteOp("l", 2)), as("ann", untrashOp("l", 2)))
	n.account(hashOf("eve"), Mute{"ann/l", true})
	n.do(as("ann", addOp("l", "muted")))
	n.account(hashOf("eve"), Mute{"ann/l", false})
	if waiting := n.outbox(); len(waiting) != 0 {
		t.Errorf("queued %+v", waiting)
	}
	n.do(as("ann", addOp("l", "a present for eve")), as("ann", todo.Op{Kind: todo.Move, List: "l", ID: 4, To: "private"}))
	n.do(as("ann", assignOp("l", 1, "bob")), as("ann", assignOp("l", 1, "ann")))
	n.do(as("ann", doneOp("l", 1)), as("ann", todo.Op{Kind: todo.Patch, List: "l", ID: 1, Fields: todo.Fields{Set: todo.FieldDone}}))
	n.wantSentAfter(pastWindow, "")
}

// A waiting notice is not sent once its share or token has ended.
func TestRightsAreCheckedBeforeNoticesAreSent(t *testing.T) {
	n := newFamily(t)
	n.addToken("token", "bob")
	n.addToken("scoped", "bob", "ann/l")
	n.account(hashOf("token"), Target{ID: "of token", Kind: "webhook", Notices: true})
	if got := n.account(hashOf("scoped"), ChooseNotices{"old", true}); got != Forbidden {
		t.Errorf("a scoped token chose a target: code %d", got)
	}
	n.account(hashOf("scoped"), Notify{"ann/l", NoticeAdded})
	n.account(hashOf("eve"), Notify{"ann/l", NoticeAdded})
	n.do(as("ann", addOp("l", "a")))
	n.wantSentAfter(pastWindow, "bob: ann added a in ann/l; eve: ann added a in ann/l; of token: ann added a in ann/l")

	n.do(as("ann", addOp("l", "b")), as("ann", shareOp("l", "eve", todo.NoRight)))
	n.account(hashOf("token"), SignOut{Hash: hashOf("token")})
	n.account(hashOf("bob"), ChooseNotices{"bob", false})
	n.wantSentAfter(pastWindow, "")
	if got := n.account(hashOf("eve"), Notify{"ann/l", NoticeDone}); got != todo.NoList {
		t.Errorf("a stranger subscribed: code %d", got)
	}
}

// A notice that joins a message while it is sent follows in another one.
func TestNoticeThatArrivesDuringTheDeliveryIsNotLost(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("eve"), Notify{"ann/l", NoticeAdded})
	n.do(as("ann", addOp("l", "a")), as("ann", addOp("l", "b")))
	m := n.outbox()[0]
	n.do(new(Delivery{Next: uint64(m.Next), Number: m.Number, Result: Delivered, Named: 1}.Command("")))
	n.wantSentAfter(0, "eve: ann added b in ann/l")

	n.elapsed += pastWindow
	batch := slices.Repeat([]todo.Op{addOp("l", "x")}, 60)
	n.do(as("ann", batch...), as("ann", batch...))
	if all := n.waitingFor("eve"); len(all) != 1 || len(all[0].Notices) != 50 || all[0].More != 70 {
		t.Errorf("120 notices are queued as %+v", all)
	}
}

// The restore gives the list l another number.
func TestChoiceOfNoticesSurvivesTrashAndRestore(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("eve"), Notify{"ann/l", NoticeAdded})
	n.do(as("ann", addOp("a", "x")), as("ann", deleteListOp("l")))
	n.restoreFrom(n.backup())
	n.do(as("ann", todo.Op{Kind: todo.UntrashList, List: "l", To: "back"}), as("ann", addOp("back", "milk")))
	n.wantSentAfter(pastWindow, "eve: ann added milk in ann/back")
}

func TestTickThatWasTakenBackIsNotAnnounced(t *testing.T) {
	n := newFamily(t)
	n.account(hashOf("eve"), Notify{"ann/l", NoticeDone})
	n.do(as("ann", choreOp("l", "Bins", ""), addOp("l", "Milk")))
	n.do(n.tickCommand("ann", "l", 1, "2030-01-02"))
	n.wantSentAfter(pastWindow, "eve: ann done Bins in ann/l")

	rev := n.do(n.tickCommand("ann", "l", 1, "2030-01-03"))[0].Rev
	n.do(as("ann", todo.Op{Kind: todo.Undo, Rev: rev}))
	n.do(as("ann", doneOp("l", 2)), as("ann", todo.Op{Kind: todo.Patch, List: "l", ID: 2, Fields: todo.Fields{Set: todo.FieldDone}}))
	n.elapsed += 1000
	n.do(as("bob", doneOp("ann/l", 2)))
	n.crash()
	n.wantSentAfter(pastWindow, "eve: bob done Milk in ann/l")
}
