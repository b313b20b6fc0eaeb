package events

import (
	"slices"
	"testing"
	"time"
)

// The ring keeps the newest events in order. Since returns those after a sequence number, and a channel that signals
// the next event.
func TestEventsRing(t *testing.T) {
	e := New()
	if got, more := e.Since(0); got != nil || more == nil {
		t.Fatal("an empty ring returned events", got)
	}

	// Overfill the ring. Each event gets a term that is one below its sequence number.
	_, more := e.Since(0)
	for i := range uint64(2*maxEvents + 1) {
		e.Add(NodeUp, "n1", i, time.Unix(int64(i), 0))
	}
	select {
	case <-more:
	default:
		t.Error("the waiter was not woken")
	}

	kept, _ := e.Since(0)
	if len(kept) > maxEvents || len(kept) < maxEvents/2 || kept[len(kept)-1].Seq != 2*maxEvents+1 {
		t.Errorf("%d kept, the last %d", len(kept), kept[len(kept)-1].Seq)
	}
	for i, ev := range kept {
		if ev.Seq != kept[0].Seq+uint64(i) || ev.Term != ev.Seq-1 {
			t.Fatalf("event %d is %+v", i, ev)
		}
	}

	if got, _ := e.Since(kept[3].Seq); !slices.Equal(got, kept[4:]) {
		t.Errorf("since %d: %d events, the first %d", kept[3].Seq, len(got), got[0].Seq)
	}
	if got, more := e.Since(2*maxEvents + 1); got != nil || more == nil {
		t.Error("events after the last")
	}
}
