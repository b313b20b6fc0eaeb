package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// marks returns the alarm watermark of each entry of a list, in ms after testTime.
func (n *node) marks(list string) string {
	n.tb.Helper()
	v, all := n.view(), []string(nil)
	defer v.Close()
	v.Ringing(list, 0, func(e *todo.Entry, m todo.Watermark) bool {
		all = append(all, fmt.Sprintf("%s %d", strings.Clone(e.Title), m.At-testTime))
		return true
	})
	return strings.Join(all, ", ")
}

// An alarm rings once, and only if it is due and its entry is open and unchanged. Ringing is an event with a rev of its
// own, but no edit. The result of a Fire command has the number of alarms that rang in Value.
func TestAlarmsRingOnce(t *testing.T) {
	n := newNode(t)
	const a, b, c, silent, missing = 1, 2, 3, 4, 99 // IDs
	const maxChanges, maxBytes = 10, 1 << 20
	n.do(todoCommand(addReminderOp("bob", "a"), addReminderOp("bob", "b"), addReminderOp("bob", "c"),
		addOp("bob", "silent")))
	n.elapsed = 1000
	before := n.view()
	rev, list := before.Rev(), first(before.List("bob"))
	before.Close()

	// The entries with a reminder ring, in one event.
	res := n.fireAt(1000, "bob", a, b, silent)
	if res.Code != todo.OK || res.Value != 2 || res.Rev != rev+1 {
		t.Fatalf("firing the alarms gave %+v, want two that ring at rev %d", res, rev+1)
	}
	v := n.view()
	defer v.Close()
	changes, _, ok := v.Changes("bob", rev, maxChanges, maxBytes)
	if !ok || len(changes) != 1 || len(changes[0].Items) != 2 {
		t.Fatalf("the changes are %+v, want one with two items", changes)
	}
	if item := changes[0].Items[1]; item.Kind != todo.Ring || item.Alarm.At != testTime+1000 {
		t.Fatalf("the second item is %+v, want a ring at the alarm's time", item)
	}

	// Ringing leaves nothing to sync or to undo.
	if e, _ := v.Entry("bob", a); e.Rev != rev || first(v.List("bob")).Rev != list.Rev {
		t.Error("the entry or its list has another rev")
	}
	if d, ok := v.Delta("bob", rev, maxChanges, maxBytes); !ok || len(d.Entries) != 0 {
		t.Errorf("there is something to sync: %+v", d)
	}
	if res := n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: rev + 1}))[0]; res.Code != todo.Final {
		t.Errorf("the undo gave %+v, want Final", res)
	}

	// These alarms stay silent, because they already rang, are not due yet, or are stale.
	due := todo.Alarm{At: testTime + 1000}
	stale := Fire{List: "bob", Num: list.Num,
		Alarms: []EntryAlarm{{ID: c, Rev: rev - 1, Alarm: due}, {ID: missing, Rev: rev, Alarm: due}}}
	for what, res := range map[string]Result{
		"again": n.fireAt(1000, "bob", a),
		"early": n.fireAt(1001, "bob", c),
		"stale": n.do(fireCommand(stale))[0],
	} {
		if res.Code != todo.OK || res.Value != 0 || res.Rev != rev+1 {
			t.Errorf("firing %s gave %+v, want OK, no alarm and no new rev", what, res)
		}
	}

	// So do the alarms of a completed entry, and those of another list with the same name.
	n.do(todoCommand(doneOp("bob", c)))
	if res := n.fireAt(1000, "bob", c); res.Value != 0 {
		t.Errorf("a completed entry gave %+v, want no alarm", res)
	}
	if res := n.do(fireCommand(Fire{List: "bob", Num: list.Num + 1}))[0]; res.Code != todo.NoList {
		t.Errorf("another list gave %+v, want NoList", res)
	}
	n.flushAndCheck()
}

// Alarms that are already past when they are set stay silent. Other changes do not silence any.
// An entry's watermark is the time up to which its alarms stay silent.
func TestPastAlarmsStaySilent(t *testing.T) {
	n := newNode(t)
	// step applies ops 10 ms later. want has "TITLE WATERMARK" for each entry that can ring.
	step := func(want string, ops ...todo.Op) {
		t.Helper()
		n.elapsed += 10
		if res := n.do(todoCommand(ops...))[0]; res.Code != todo.OK {
			t.Fatalf("changing the to-dos gave %+v, want OK", res)
		}
		if got := n.marks("bob"); got != want {
			t.Errorf("%+v: %q, want %q", ops, got, want)
		}
	}
	set := func(id uint64, f todo.Fields) todo.Op {
		return todo.Op{Kind: todo.Patch, List: "bob", ID: id, Fields: f}
	}

	// A new date or reminder raises the watermark to the present, and a new title does not.
	step("a 10, b 10", addReminderOp("bob", "a"), addReminderOp("bob", "b"), addOp("bob", "c"))
	step("A 10, b 10", titleOp("bob", 1, "A"))
	step("A 30, b 10", set(1, todo.Fields{Set: todo.FieldDate, Date: "2023-11-16"}))
	step("A 30, b 40", set(2, todo.Fields{Set: todo.FieldRemind, More: &todo.More{Remind: []string{"-PT5M"}}}))

	// Reopening an entry raises it, as does a return from the trash or a move.
	step("b 40", doneOp("bob", 1))
	step("A 60, b 40", set(1, todo.Fields{Set: todo.FieldDone}))
	step("b 40", deleteOp("bob", 1))
	step("A 80, b 40", untrashOp("bob", 1))
	n.elapsed += 10
	n.do(todoCommand(deleteListOp("bob")))
	step("A 100, b 100", todo.Op{Kind: todo.UntrashList, List: "bob"})
	step("A 100", todo.Op{Kind: todo.Move, List: "bob", ID: 2, To: "eve"})
	if got := n.marks("eve"); got != "b 110" {
		t.Errorf("after the move: got %s, want b 110", got)
	}

	// Watermarks survive a crash, and are deleted with their lists.
	n.crash()
	if got := n.marks("bob"); got != "A 100" {
		t.Errorf("after a crash: got %s, want A 100", got)
	}
	n.do(todoCommand(todo.Op{Kind: todo.PurgeList, List: "bob"}), todoCommand(todo.Op{Kind: todo.PurgeList, List: "eve"}))
	n.sweepInStepsOf(1)
	if got := nonEmptyTables(n, tabWatermark); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// A restore of a backup silences earlier alarms and empties the outbox. Targets stay.
func TestRestoreSilencesEarlierAlarms(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addReminderOp("bob", "a")),
		targetCommand(Target{ID: "t1", Kind: "webhook", Address: "https://example.org", Secret: "hidden"}))
	b := n.backup()
	if strings.Contains(string(b), "hidden") {
		t.Error("the backup has the secret of a target")
	}

	// An alarm rings at 500 ms. The restore at 900 ms silences all alarms up to then.
	n.elapsed = 500
	n.fireAt(500, "bob", 1)
	n.stageBackup(b)
	n.elapsed = 900
	n.do(restoreCommand(b, restoredEpoch))
	if got := n.marks("bob"); got != "a 900" {
		t.Errorf("after the restore: got the watermark %s, want a 900", got)
	}
	if res := n.fireAt(800, "bob", 1); res.Value != 0 {
		t.Errorf("an alarm from before the restore rang: %+v", res)
	}

	v := n.view()
	defer v.Close()
	if waits, targets := n.outbox(), v.Targets(); len(waits) != 0 || len(targets) != 1 || targets[0].Secret != "hidden" {
		t.Errorf("the outbox is %+v and the targets are %+v, want no message and one target with its secret", waits, targets)
	}
	n.flushAndCheck()
}

// describeMessages returns the titles in each message, with the time at which it is due in ms after testTime.
func describeMessages(all []Message) string {
	var out []string
	for _, m := range all {
		var titles []string
		for _, x := range m.Reminders {
			titles = append(titles, x.Title)
		}
		out = append(out, fmt.Sprintf("%d:%s", m.Next-testTime, strings.Join(titles, "+")))
	}
	return strings.Join(out, " ")
}

// A target gets at most five messages a minute, then a digest. Many simultaneous reminders share one message.
// The outbox is written as "DUE:TITLE+TITLE" for each message, with times in ms.
func TestMessagesAreRateLimited(t *testing.T) {
	n := newNode(t)
	n.do(targetCommand(Target{ID: "t1", Kind: "webhook", Address: "https://example.org"}))
	var ops []todo.Op
	for i := range 9 {
		ops = append(ops, addReminderOp("bob", fmt.Sprint(i+1)))
	}
	n.do(todoCommand(ops...), todoCommand(addReminderOp("eve", "x")))

	// After the new target's greeting, five reminders get a message each. The rest of that minute shares a digest.
	n.elapsed = 1000
	n.fireAt(1000, "bob", 1, 2)
	n.fireAt(1000, "bob", 3, 4)
	n.fireAt(1000, "eve", 1)
	n.fireAt(1000, "bob", 5)
	n.elapsed = 60_999
	n.fireAt(2000, "bob", 6, 7)
	if got, want := describeMessages(n.outbox()), "0: 1000:1 1000:2 1000:3 1000:4 1000:x 62000:5+6+7"; got != want {
		t.Errorf("the outbox has %s, want %s", got, want)
	}

	// In the next minute, nine simultaneous reminders take one message, so x need not wait.
	n.elapsed = 61_000
	n.fireAt(61_000, "bob", 1, 2, 3, 4, 5, 6, 7, 8, 9)
	n.fireAt(61_000, "eve", 1)
	if got, want := describeMessages(n.outbox()[7:]), "61000:x 62000:5+6+7"; got != want {
		t.Errorf("the outbox has %s, want %s", got, want)
	}
	if got, want := describeMessages(n.outbox()[6:7]), "61000:1+2+3+4+5+6+7+8+9"; got != want {
		t.Errorf("the outbox has %s, want %s", got, want)
	}
	ids := map[string]bool{}
	for _, m := range n.outbox() {
		ids[m.ID] = true
	}
	if len(ids) != 9 {
		t.Errorf("the 9 messages have %d different IDs", len(ids))
	}

	// A muted list and a very late alarm add no message.
	n.account("", Mute{List: "eve", On: true})
	n.elapsed = 200_000
	n.fireAt(200_000, "eve", 1)
	n.elapsed += 2 * dayMS
	n.fireAt(200_000, "bob", 1) // rings two days late
	if all := n.outbox(); len(all) != 9 {
		t.Errorf("a muted list, or a late alarm, made a message: %s", describeMessages(all))
	}
	n.flushAndCheck()
}

// Each result of a delivery has its effect on the outbox, which is written as "DUE:TITLE" for each message.
// A message whose target is gone is kept, and can be sent again.
func TestDeliveries(t *testing.T) {
	n := newNode(t)
	n.do(targetCommand(Target{ID: "t1", Kind: "webhook", Address: "https://example.org"}),
		todoCommand(addReminderOp("bob", "a"), addReminderOp("bob", "b"), addReminderOp("bob", "c")))
	greeting := n.outbox()[0] // each new target gets one
	n.elapsed = 10
	n.fireAt(10, "bob", 1, 2)

	// A delivered message leaves the outbox.
	n.do(deliveryCommand(&greeting, Delivered, noRetry))
	if describeMessages(n.outbox()) != "10:a 10:b" {
		t.Errorf("delivered: got %s, want 10:a 10:b", describeMessages(n.outbox()))
	}

	// A postponed message is due later. A late result of its old attempt is refused.
	a := n.outbox()[0]
	n.do(deliveryCommand(&a, Postponed, testTime+500))
	all := n.outbox()
	if describeMessages(all) != "10:b 500:a" || all[1].ID != a.ID || all[1].Tries != 1 || all[1].Error != "no answer" {
		t.Errorf("postponed: got %+v, want a at 500 with its ID, one try and the error", all)
	}
	if res := n.do(deliveryCommand(&a, Delivered, noRetry))[0]; res.Code != NoMessage {
		t.Errorf("the old attempt: got %+v, want NoMessage", res)
	}

	// The target turns out to be gone. So b has failed, and c gets no message.
	b := n.outbox()[0]
	n.do(deliveryCommand(&b, TargetOff, noRetry))
	n.fireAt(10, "bob", 3)
	if got := describeMessages(n.outbox()); got != "500:a" {
		t.Errorf("after the target is off: got %s, want 500:a", got)
	}
	v := n.view()
	defer v.Close()
	failed := v.Undelivered()
	if len(failed) != 1 || failed[0].ID != b.ID || v.Targets()[0].Off != "no answer" {
		t.Fatalf("the undelivered messages are %+v and the targets %+v, want message b and a target that is off",
			failed, v.Targets())
	}

	// Sending b again puts it back into the outbox.
	n.elapsed = 2000
	n.do(deliveryCommand(&failed[0], SendAgain, noRetry))
	if all := n.outbox(); describeMessages(all) != "500:a 2000:b" || all[1].ID != b.ID || all[1].Tries != 0 {
		t.Errorf("sent again: got %+v, want b at 2000 with its ID and no tries", all)
	}
	n.flushAndCheck()
}

// Reminders that join a message while it is being sent go into a new message.
func TestReminderAddedDuringDeliveryGetsNewMessage(t *testing.T) {
	n := newNode(t)
	n.do(targetCommand(Target{ID: "t1", Kind: "webhook", Address: "https://example.org"}))
	var ops []todo.Op
	for i := range 7 {
		ops = append(ops, addReminderOp("bob", fmt.Sprint(i+1)))
	}
	n.do(todoCommand(ops...))

	// The outbox gets a greeting and five single reminders. The sixth exceeds the rate limit, and begins a digest.
	n.elapsed = 10
	for id := range uint64(6) {
		n.fireAt(10, "bob", id+1)
	}

	// The seventh reminder joins the digest after the sender has read it.
	digest := n.outbox()[6]
	n.fireAt(10, "bob", 7)
	n.do(deliveryCommand(&digest, Delivered, noRetry))
	if all := n.outbox(); len(all) != 7 || describeMessages(all[6:]) != "10:7" || all[6].ID == digest.ID {
		t.Errorf("the outbox is %s, want a last message for reminder 7, due at 10 ms, with a new ID", describeMessages(all))
	}
}

// The number of targets (destinations for messages) is limited, and so is the number of failed messages that are kept.
func TestTargetsAreLimited(t *testing.T) {
	n := newNode(t)
	codes := []todo.Code{}
	for i := range MaxTargets + 1 {
		target := Target{ID: fmt.Sprint(i), Kind: "ntfy", Address: "https://example.org"}
		codes = append(codes, n.do(targetCommand(target))[0].Code)
	}
	if i := slices.Index(codes, TargetsFull); i != MaxTargets {
		t.Errorf("adding targets gave the codes %v, want the first TargetsFull after %d", codes, MaxTargets)
	}

	// A command without a kind deletes the target.
	res := n.do(targetCommand(Target{ID: "3"}), targetCommand(Target{ID: "3"}))
	if res[0].Code != todo.OK || res[1].Code != NoTarget {
		t.Errorf("deleted twice: got %+v, want OK and NoTarget", res)
	}

	// More messages fail than are kept. Storing a target queues a greeting, which refills the outbox.
	var lastFailed Message
	for range maxFailed + 5 {
		m := n.outbox()[0]
		lastFailed = m
		n.do(deliveryCommand(&m, GivenUp, noRetry))
		n.do(targetCommand(Target{ID: "1", Kind: "ntfy", Address: "https://example.org"}))
	}
	if state, _ := n.r.Reminders(); state.Failed != maxFailed || lastFailed.Number < maxFailed {
		t.Errorf("got %d failed messages, want maxFailed", state.Failed)
	}
	n.flushAndCheck()
}

// A reminder goes to everybody who sees the list and has not muted it. Each gets it under the name that they use.
func TestRemindersReachReadersOfList(t *testing.T) {
	n := newNode(t)
	n.do(targetCommand(Target{ID: "t of ann", Kind: "ntfy", Address: "https://example.org"})) // before there are accounts
	n.addPeople("ann", "eve", "joe", "may")
	for _, name := range []string{"eve", "joe", "may"} {
		target := Target{ID: "t of " + name, Kind: "ntfy", Address: "https://example.org"}
		if code := n.account(hashOf(name), target); code != todo.OK {
			t.Fatalf("adding the target of %s gave code %d, want OK", name, code)
		}
	}
	for _, m := range n.outbox() { // the greetings to the new targets
		n.do(deliveryCommand(&m, Delivered, noRetry))
	}
	n.do(as("eve", addReminderOp("home", "a")),
		as("eve", shareOp("home", "ann", todo.Read)), as("eve", shareOp("home", "joe", todo.Write)))
	// recipients returns the target and the list's name of each waiting message, and lets its delivery fail.
	recipients := func() (all []string) {
		for _, m := range n.outbox() {
			all = append(all, m.Target+" "+m.Reminders[0].List)
			n.do(deliveryCommand(&m, GivenUp, noRetry))
		}
		slices.Sort(all)
		return all
	}

	// The list is not shared with may.
	stored := ownedPrefix + idOf("eve") + "/home"
	n.elapsed = 10
	n.fireAt(10, stored, 1)
	if got := recipients(); !slices.Equal(got, []string{"t of ann eve/home", "t of eve home", "t of joe eve/home"}) {
		t.Errorf("the recipients are %q, want ann, eve and joe, each with their name for the list", got)
	}

	// Ann mutes the list, and joe loses his share.
	if code := n.account(hashOf("ann"), Mute{List: "eve/home", On: true}); code != todo.OK {
		t.Errorf("muted: got code %d, want OK", code)
	}
	n.do(as("eve", shareOp("home", "joe", todo.NoRight)))
	n.elapsed = 20
	n.fireAt(20, stored, 1)
	if got := recipients(); !slices.Equal(got, []string{"t of eve home"}) {
		t.Errorf("after a mute and a revoked share: got recipients %q, want only eve", got)
	}

	// Joe sees his failed reminder only while he can read the list.
	withdrawn := n.view()
	withdrawn.As(hashOf("joe"), testTime)
	if len(withdrawn.Undelivered()) > 0 {
		t.Error("joe sees a failed reminder of a list that is no longer shared")
	}
	withdrawn.Close()
	n.do(as("eve", shareOp("home", "joe", todo.Read)))
	v := n.view()
	defer v.Close()
	v.As(hashOf("joe"), testTime)
	failed := v.Undelivered()
	if len(failed) != 1 || len(v.Targets()) != 1 || v.Targets()[0].ID != "t of joe" {
		t.Fatalf("joe sees %+v, %+v, want only his own message and target", failed, v.Targets())
	}

	// Only joe can send it again, and only a node can report its delivery.
	again := Delivery{Next: uint64(failed[0].Next), Number: failed[0].Number, Result: SendAgain}
	for who, want := range map[string]todo.Code{hashOf("may"): NoMessage, "": SignedOut, hashOf("nobody"): SignedOut} {
		if code := n.account(who, again); code != want {
			t.Errorf("%.4s sends it again: got code %d, want %d", who, code, want)
		}
	}
	stolen := again
	stolen.Result = Delivered
	if code := n.account(hashOf("joe"), stolen); code != Forbidden {
		t.Errorf("delivery reported by a person: got code %d, want Forbidden", code)
	}
	if code := n.account(hashOf("may"), Mute{List: "eve/home", On: true}); code != todo.NoList {
		t.Errorf("muting an unreadable list: got code %d, want NoList", code)
	}
	if code := n.account(hashOf("joe"), again); code != todo.OK || len(n.outbox()) != 1 {
		t.Errorf("joe sends it again: got code %d, want OK and one waiting message", code)
	}
}

// The preferred time of day for reminders arrives with a snapshot. Changing it advances the counter Clocks, which is
// local to a node. Replicas agree even if a snapshot install has reset that counter on one of them.
func TestRemindAtSurvivesSnapshotInstall(t *testing.T) {
	leader, follower := newNode(t), newNode(t)
	leader.account("", Preference{RemindAt, "07:00"})
	leader.flushAndCheck()
	if err := installSnapshot(leader, follower); err != nil {
		t.Fatal(err)
	}
	follower.log = slices.Clone(leader.log)

	for _, n := range []*node{leader, follower} {
		v := n.view()
		if got := v.RemindAt("bob"); got != "07:00" {
			t.Errorf("RemindAt: got %q, want 07:00", got)
		}
		v.Close()
		before, _ := n.r.Reminders()
		n.account("", Preference{RemindAt, "08:00"})
		if after, _ := n.r.Reminders(); after.Clocks == before.Clocks {
			t.Error("setting RemindAt did not change Clocks")
		}
	}
	wantSameState(t, leader, follower)
}
