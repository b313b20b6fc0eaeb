package server

import (
	"sync"
	"testing"
	"time"

	"todod/server/raft/peer/calls"
)

// The leader is paused while it has a follower's write, and another one is elected within milliseconds. The write goes to
// the new leader without waiting for the old one.
func TestWritesGoToTheNewLeaderWhenTheOldIsPaused(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		old, ids := s.resolve("leader"), s.followers()
		for _, id := range ids { // each has a session, and a stream to the leader
			s.mustAddEntries(id, 1)
		}
		s.await("both have all of the log", func() bool { // else one of them cannot win
			end := s.node(old).group().raft().LastIndex()
			return s.node(ids[0]).group().raft().LastIndex() == end && s.node(ids[1]).group().raft().LastIndex() == end
		})

		// One follower forwards writes to the silent leader, and has more waiting. The other follower then campaigns.
		s.isolate(old)
		var all sync.WaitGroup
		for range 2 * maxForwards {
			all.Go(func() {
				began := time.Now()
				_, err := s.add(ids[0], "bob", WriteOptions{})
				if took := time.Since(began); err != nil || took > calls.Timeout/2 {
					t.Errorf("a write in flight took %s: %v", took, err)
				}
			})
		}
		time.Sleep(10 * time.Millisecond)
		s.node(ids[1]).group().startElection("forced by the test")
		all.Wait()
	})
}
