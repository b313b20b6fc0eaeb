package machine_test

import (
	"context"
	"errors"
	"testing"

	"todod/fsm/machine"
)

// A mark is a command at which each node records its hashes, as they are after the whole log entry. Nodes agree on
// them, keep the newest maxMarks, and forget them when they install a snapshot.
func TestHashesAgreeAtMarks(t *testing.T) {
	const maxMarks = 16
	const dropped = 3 // marks beyond the limit
	a, b := newNode(t), newNode(t)
	for i := range maxMarks + dropped {
		a.do(put("k", "one"), &machine.Command{Type: machine.TypeMark}, put("k", "two"))
		h, err := a.NextHash(t.Context(), uint64(i))
		if err != nil || h != a.Hash() {
			t.Fatalf("the mark has %+v, %v, want the hashes after its log entry, %+v", h, err, a.Hash())
		}
		b.Apply(a.log[i])
	}

	// Both nodes have dropped the oldest marks, and agree on the others.
	last := uint64(maxMarks + dropped)
	for i := range last + 1 {
		hashA, keptA := a.HashAt(i)
		hashB, keptB := b.HashAt(i)
		if wantKept := i > dropped; keptA != wantKept || keptB != wantKept || hashA != hashB {
			t.Errorf("mark %d: got %+v, %t and %+v, %t, want equal hashes, %t", i, hashA, keptA, hashB, keptB, wantKept)
		}
	}

	// The wait for a further mark ends with its context.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := a.NextHash(ctx, last); !errors.Is(err, context.Canceled) {
		t.Errorf("a mark after the last one: got %v, want context.Canceled", err)
	}

	// b gets ahead, and a installs its snapshot.
	b.do(put("k", "three"))
	must(t, errors.Join(b.Flush(), installSnapshot(b, a)))
	if h, ok := a.HashAt(last); ok {
		t.Errorf("got mark %+v after a snapshot install, want none", h)
	}
}

// A snapshot transfer fails while the sender or the receiver is in quarantine, and works once the quarantine is lifted.
func TestQuarantine(t *testing.T) {
	sender, receiver := newNode(t), newNode(t)
	sender.do(put("k", "one"))
	must(t, sender.Flush())

	why := errors.New("hashes differ")
	for _, n := range []*node{sender, receiver} {
		n.Quarantine(why)
		if err := installSnapshot(sender, receiver); !errors.Is(err, why) {
			t.Errorf("a transfer in quarantine gave %v, want %v", err, why)
		}
		n.Quarantine(nil) // lifts it
	}

	if err := installSnapshot(sender, receiver); err != nil || sender.Quarantined() != nil {
		t.Errorf("installing the snapshot gave %v and the quarantine %v, want neither", err, sender.Quarantined())
	}
	wantSameState(t, sender, receiver)
}
