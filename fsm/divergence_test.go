package fsm

import (
	"context"
	"errors"
	"testing"
)

// Every node has the same hashes at a mark: those after its log entry. A replica that replaces another one has no
// marks.
func TestHashesAgreeAtMarks(t *testing.T) {
	a, b := newNode(t), newNode(t)
	for i := range maxMarks + 3 {
		a.do(addCommand("bob", "one"), markCommand(), addCommand("bob", "two"))
		h, err := a.r.NextHash(t.Context(), uint64(i))
		if err != nil || h != a.r.Hash() {
			t.Fatalf("mark %+v, state %+v, %v", h, a.r.Hash(), err)
		}
		b.r.Apply(a.log[i])
	}
	last := uint64(maxMarks + 3)
	for i := range last + 1 {
		ha, ok := a.r.HashAt(i)
		hb, okB := b.r.HashAt(i)
		if ok != (i > 3) || ok != okB || ha != hb {
			t.Errorf("mark %d: %+v and %+v", i, ha, hb)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := a.r.NextHash(ctx, last); !errors.Is(err, context.Canceled) {
		t.Errorf("a mark after the last one: %v", err)
	}
	b.log = append(b.log, a.log...)
	b.do(addCommand("bob", "three"))
	if err := errors.Join(b.r.Flush(), installSnapshot(b, a)); err != nil {
		t.Fatal(err)
	}
	if h, ok := a.r.HashAt(last); ok {
		t.Errorf("got mark %+v after a snapshot install, want none", h)
	}
}

// A replica in quarantine is neither sent nor replaced by a received one.
func TestQuarantine(t *testing.T) {
	a, b := newNode(t), newNode(t)
	a.do(addCommand("bob", "one"))
	a.flush()
	why := errors.New("hashes differ")
	for _, n := range []*node{a, b} {
		n.r.Quarantine(why)
		if err := installSnapshot(a, b); !errors.Is(err, why) {
			t.Errorf("sent: %v", err)
		}
		n.r.Quarantine(nil)
	}
	if err := installSnapshot(a, b); err != nil || a.r.Quarantined() != nil {
		t.Errorf("installing the snapshot gave %v and the quarantine %v, want neither", err, a.r.Quarantined())
	}
	wantSameState(t, a, b)
}
