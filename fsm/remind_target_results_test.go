package fsm

import (
	"fmt"
	"testing"

	"todod/fsm/todo"
)

// targetResults returns ID:ERROR for each target.
func (n *node) targetResults() (all string) {
	v := n.view()
	defer v.Close()
	for _, t := range v.Targets() {
		all += t.ID + ":" + t.Error + ";"
	}
	return all
}

// A target shows the error of its last delivery until a delivery succeeds. Version 1 stores no errors.
func TestTargetKeepsItsLastError(t *testing.T) {
	version1, current := newNode(t), newCurrentNode(t)
	for n, want := range map[*node]string{version1: "a:;", current: "a:no answer;"} { // "TARGET:ERROR;"
		// The greeting to a new target fails.
		n.do(targetCommand(Target{ID: "a", Kind: "ntfy"}))
		n.do(deliveryCommand(&n.outbox()[0], Postponed, testTime+10))
		v := n.view()
		waiting := v.Postponed(10)
		v.Close()
		if got := n.targetResults(); got != want || len(waiting) != 1 {
			t.Fatalf("after a failure: %q, want %q; waiting: %v", got, want, waiting)
		}

		// The next attempt succeeds.
		n.do(new(Delivery{Next: uint64(waiting[0].Next), Number: waiting[0].Number, Result: Delivered}.Command("")))
		if got := n.targetResults(); got != "a:;" {
			t.Errorf("after a success: got %q, want no error", got)
		}
	}
}

// A browser's push subscription is deleted when it ends or is replaced, so that it does not count against the limit.
func TestEndedPushTargetsAreDeleted(t *testing.T) {
	n := newNode(t)
	add := func(id, kind, address string) todo.Code {
		return n.do(targetCommand(Target{ID: id, Kind: kind, Address: address}))[0].Code
	}

	// Version 1 keeps the subscriptions that the push service has ended.
	for i := range MaxTargets {
		add(fmt.Sprint(i), "push", fmt.Sprint(i))
		n.do(deliveryCommand(&n.outbox()[0], TargetOff, noRetry))
	}
	if code := add("a", "push", "phone"); code != TargetsFull {
		t.Errorf("version 1 changed its result to %v, want TargetsFull", code)
	}

	// The current version deletes them. want checks the remaining targets, each written as "ID:;".
	n.do(versionCommand(MaxVersion))
	want := func(when, want string) {
		t.Helper()
		if got := n.targetResults(); got != want {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
	}
	add("a", "push", "phone")
	want("after a new subscription", "a:;")
	n.do(deliveryCommand(&n.outbox()[0], TargetOff, noRetry))
	want("after a 410", "")

	// A subscription replaces the one with the same address. A new push key of the cluster ends all subscriptions.
	add("b", "push", "laptop")
	add("c", "push", "laptop")
	add("d", "ntfy", "laptop")
	want("after two tabs subscribed", "c:;d:;")
	n.do(new(SetSecret{Key: SecretPushKey, Value: "new"}.Command()))
	want("after a new key", "d:;")
}

// A message that waits for another attempt is visible only to its recipient, and only while they can read its list.
func TestPostponedMessagesFollowRights(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")
	n.do(as("ann", addReminderOp("diary", "secret")), as("ann", shareOp("diary", "bob", todo.Read)),
		as("bob", addOp("shop", "x")))
	n.addToken("scoped", "bob", "shop") // cannot read the diary
	n.account(hashOf("bob"), Target{ID: "a", Kind: "ntfy"})
	// record reports the result of sending the first waiting message.
	record := func(result DeliveryResult, reason string) {
		m := n.outbox()[0]
		delivery := Delivery{Next: uint64(m.Next), Number: m.Number, Result: result, Named: 1,
			Again: testTime + minute, Error: reason}
		n.do(new(delivery.Command("")))
	}
	viewOf := func(secret string) *View {
		v := n.view()
		t.Cleanup(v.Close)
		v.As(hashOf(secret), 0)
		return v
	}

	// The greeting to bob's new target arrives, but the reminder from ann's diary fails.
	record(Delivered, "")
	n.elapsed = 1000
	n.fireAt(1000, "diary", 1)
	record(Postponed, "no answer")
	for secret, want := range map[string]int{"bob": 1, "ann": 0, "scoped": 0} {
		if got := viewOf(secret).Postponed(10); len(got) != want {
			t.Errorf("%s sees %+v, want %d messages", secret, got, want)
		}
	}

	n.do(as("ann", shareOp("diary", "bob", todo.NoRight)))
	if got := viewOf("bob").Postponed(10); len(got) != 0 {
		t.Errorf("without the share, bob sees %+v, want nothing", got)
	}

	// Delivered with a reason means that the message was dropped unsent. The target keeps its last error.
	record(Delivered, "nothing to send")
	if got := viewOf("bob").Targets()[0].Error; got != "no answer" {
		t.Errorf("a dropped message changed the last error to %q", got)
	}
}
