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

func TestTargetKeepsItsLastError(t *testing.T) {
	for n, want := range map[*node]string{newNode(t): "a:;", newCurrentNode(t): "a:no answer;"} {
		n.do(targetCommand(Target{ID: "a", Kind: "ntfy"}))
		n.do(deliveryCommand(&n.outbox()[0], Postponed, testTime+10))
		v := n.view()
		waiting := v.Postponed(10)
		v.Close()
		if got := n.targetResults(); got != want || len(waiting) != 1 {
			t.Fatalf("after a failure: %q, want %q; waiting: %v", got, want, waiting)
		}
		n.do(new(Delivery{Next: uint64(waiting[0].Next), Number: waiting[0].Number, Result: Delivered}.Command("")))
		if got := n.targetResults(); got != "a:;" {
			t.Errorf("after a success: %q", got)
		}
	}
}

func TestEndedPushTargetsAreDeleted(t *testing.T) {
	n := newNode(t)
	add := func(id, kind, address string) todo.Code {
		return n.do(targetCommand(Target{ID: id, Kind: kind, Address: address}))[0].Code
	}
	for i := range MaxTargets {
		add(fmt.Sprint(i), "push", fmt.Sprint(i))
		n.do(deliveryCommand(&n.outbox()[0], TargetOff, noRetry))
	}
	if code := add("a", "push", "phone"); code != TargetsFull {
		t.Errorf("version 1 changed its result to %v", code)
	}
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
	add("b", "push", "laptop")
	add("c", "push", "laptop")
	add("d", "ntfy", "laptop")
	want("after two tabs subscribed", "c:;d:;")
	n.do(new(SetSecret{Key: SecretPushKey, Value: "new"}.Command()))
	want("after a new key", "d:;")
}

func TestPostponedMessagesFollowRights(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")
	n.do(as("ann", addReminderOp("diary", "secret")), as("ann", shareOp("diary", "bob", todo.Read)), as("bob", addOp("shop", "x")))
	n.addToken("scoped", "bob", "shop")
	n.account(hashOf("bob"), Target{ID: "a", Kind: "ntfy"})
	record := func(result DeliveryResult, reason string) {
		m := n.outbox()[0]
		n.do(new(Delivery{Next: uint64(m.Next), Number: m.Number, Result: result, Named: 1, Again: testTime + minute, Error: reason}.Command("")))
	}
	viewOf := func(secret string) *View {
		v := n.view()
		t.Cleanup(v.Close)
		v.As(hashOf(secret), 0)
		return v
	}
	record(Delivered, "")
	n.elapsed = 1000
	n.fireAt(1000, "diary", 1)
	record(Postponed, "no answer")
	for secret, want := range map[string]int{"bob": 1, "ann": 0, "scoped": 0} {
		if got := viewOf(secret).Postponed(10); len(got) != want {
			t.Errorf("%s sees %+v", secret, got)
		}
	}
	n.do(as("ann", shareOp("diary", "bob", todo.NoRight)))
	if got := viewOf("bob").Postponed(10); len(got) != 0 {
		t.Errorf("without the share, bob sees %+v", got)
	}
	record(Delivered, "nothing to send")
	if got := viewOf("bob").Targets()[0].Error; got != "no answer" {
		t.Errorf("a dropped message changed the last error to %q", got)
	}
}
