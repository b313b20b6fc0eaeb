package server

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/internal/calls"
)

// Raft alone needs at least electionTimeout. The request comes through the voter that loses a tie, so another one must stand.
func TestSilentLeaderIsReplaced(t *testing.T) {
	for _, c := range []struct {
		size, writers int
		read          bool
	}{{3, 0, false}, {3, 0, true}, {3, 2, false}, {5, 0, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			withCluster(t, c.size, func(t *testing.T, s *sim) {
				defer s.startWriters(c.writers)()
				old, at := s.leader(), s.followers()[c.size-2]
				term, began := old.Cluster().Term, time.Now()
				s.isolate(old.id)
				if !c.read {
					s.mustAddEntries(at, 1)
				} else if _, err := s.titles(at, Linearizable); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > 300*time.Millisecond {
					t.Errorf("the request took %s", took)
				}
				s.net.heal()
				time.Sleep(2 * pingEvery)
				if got := old.Cluster().Term; got != term+1 {
					t.Errorf("the term went from %d to %d", term, got)
				}
			})
		})
	}
}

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

// Each follower finds the leader silent, but never both at once.
func TestSuspicionsDoNotAddUp(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.wantNoElection(func(leader string) {
			for _, id := range s.followers() {
				s.net.cutOff(leader+":70", []string{id + ":70"})
				s.await("a suspicion", func() bool {
					var says struct{ Gone bool }
					reply := s.node(id).call(calls.Silent, map[string]any{"leader": leader, "term": s.groupOf(id).Status().Term})
					return json.Unmarshal(reply, &says) == nil && says.Gone
				})
				s.net.heal()
			}
		})
	})
}

// The silence that is tolerated grows with the round trips.
func TestShortSilenceKeepsTheLeader(t *testing.T) {
	for oneWay, silence := range map[time.Duration]time.Duration{0: 190 * time.Millisecond, 40 * time.Millisecond: 280 * time.Millisecond} {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			s.net.setLatency(func() time.Duration { return oneWay })
			time.Sleep(3 * pingEvery)
			s.wantNoElection(func(leader string) {
				s.isolate(leader)
				time.Sleep(silence)
				s.net.heal()
			})
		})
	}
}
