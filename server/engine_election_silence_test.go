package server

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/raft/peer/calls"
)

// A leader falls silent while a read or write waits. It is replaced in one election, and sooner than the
// electionTimeout that Raft alone needs. The request comes through the last follower, which loses a tie, so another
// voter must campaign.
func TestSilentLeaderIsReplaced(t *testing.T) {
	for _, c := range []struct {
		size, writers int
		read          bool
	}{{size: 3}, {size: 3, read: true}, {size: 3, writers: 2}, {size: 5}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			withCluster(t, c.size, func(t *testing.T, s *sim) {
				stop := s.startWriters(c.writers)
				defer stop()
				old := s.leader()
				lastFollower := s.followers()[c.size-2]
				term, began := old.Cluster().Term, time.Now()

				s.isolate(old.id)
				if !c.read {
					s.mustAddEntries(lastFollower, 1)
				} else if _, err := s.titles(lastFollower, Linearizable); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > 300*time.Millisecond {
					t.Errorf("the request took %s, want at most 300ms", took)
				}

				s.net.heal()
				time.Sleep(2 * pingEvery)
				if got := old.Cluster().Term; got != term+1 {
					t.Errorf("the term went from %d to %d, want one election", term, got)
				}
			})
		})
	}
}

// Some followers, which are no majority, lose the leader for less than Raft's election timeout. No election follows.
func TestSilenceSeenByAMinority_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for size, cut := range map[int]int{2: 1, 3: 1, 5: 2} {
		withCluster(t, size, func(t *testing.T, s *sim) {
			s.wantNoElection(func(leader string) {
				for _, id := range s.followers()[:cut] {
					s.net.cutOff(leader+":70", []string{id + ":70"})
				}
				time.Sleep(380 * time.Millisecond)
				s.net.heal()
			})
		})
	}
}

// Each follower finds the leader silent, but never both at once. No election follows.
func TestSuspicionsDoNotAddUp(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.wantNoElection(func(leader string) {
			for _, id := range s.followers() {
				s.net.cutOff(leader+":70", []string{id + ":70"})
				s.await("a suspicion", func() bool {
					// Ask the follower, as a peer would, whether it considers the leader gone.
					var says struct{ Gone bool }
					reply := s.node(id).call(calls.Silent, map[string]any{"leader": leader, "term": s.groupOf(id).Status().Term})
					return json.Unmarshal(reply, &says) == nil && says.Gone
				})
				s.net.heal()
			}
		})
	})
}

// A short silence of the leader causes no election. The silence that is tolerated grows with the latency.
func TestShortSilenceKeepsTheLeader_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for oneWay, silence := range map[time.Duration]time.Duration{
		0:                     190 * time.Millisecond,
		40 * time.Millisecond: 280 * time.Millisecond,
	} {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			s.net.setLatency(func() time.Duration { return oneWay })
			time.Sleep(3 * pingEvery) // the pings measure the round trips
			s.wantNoElection(func(leader string) {
				s.isolate(leader)
				time.Sleep(silence)
				s.net.heal()
			})
		})
	}
}
