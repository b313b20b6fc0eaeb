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
