package server

import (
	"testing"
	"time"
)

// The experiment of the book: one node of two takes a write, and stops at once. The other can elect no leader.
func TestLeaderThatStopsTellsItsCommitIndex(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		leader, follower := s.resolve("leader"), s.followers()[0]
		s.setSyncTime(5*time.Millisecond, leader, follower) // so the old leader is gone before it has stored an entry of the next
		s.mustAddEntries(leader, 1)
		s.node(leader).HandOver(t.Context())
		s.crash(leader)

		time.Sleep(time.Second)
		if titles, err := s.titles(follower, Stale); len(titles) != 1 {
			t.Errorf("the other node has %q, %v, want the write", titles, err)
		}
		s.mustStart(leader, nil)
	})
}

func TestSilentFollowerDelaysAStopOnlyBriefly(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, followers := s.resolve("leader"), s.followers()
		s.mustAddEntries(leader, 1)
		time.Sleep(2 * pingEvery)
		s.isolate(followers[1])

		began := time.Now() // virtual time
		s.node(leader).HandOver(t.Context())
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("the leader has waited %s, want under a second", waited)
		}
	})
}
