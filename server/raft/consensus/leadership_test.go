package consensus

import (
	"testing"
	"time"
)

// A leadership that ends just as it becomes usable must not stay published. The node would refuse all writes until it leads
// again.
func TestEndedLeadershipIsUnpublished(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		g := s.node("n1")
		original := g.leadership.Load()
		defer g.leadership.Store(original)

		// Start a second leadership and take it back, as if it had not yet published itself.
		lost := g.startLeadership()
		s.await("usable", func() bool { return g.leadership.Load() == lost })
		g.leadership.Store(nil)

		// Its goroutine has checked the context just before the cancellation, and publishes the leadership after it.
		lost.done.Go(func() {
			<-lost.ctx.Done()
			time.Sleep(time.Millisecond)
			g.leadership.Store(lost)
		})

		g.endLeadership(lost)
		if g.leadership.Load() == lost {
			t.Error("the ended leadership is still published")
		}
	})
}

// A status that reads the term before an election must not name the winner as the leader of that term.
func TestTermHasOneLeader(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.node("n1")
		oldTerm := g.Status().Term
		if got := g.LeaderOf(oldTerm); got != "n1" {
			t.Errorf("the leader of the first term is %q, want n1", got)
		}

		if err := g.Transfer(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		s.await("n1 to follow n2", func() bool { return g.LeaderOf(g.Status().Term) == "n2" })
		if got := g.LeaderOf(oldTerm); got != "" {
			t.Errorf("the leader of the past term is %q, want none", got)
		}
	})
}
