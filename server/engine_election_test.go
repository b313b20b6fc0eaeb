package server

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/server/events"
	"todod/server/nodeerr"
)

// The leader exits as with kill -9. This measures the time to the next acknowledged write.
func TestFailoverTime_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for _, size := range []int{3, 5} {
		for _, writers := range []int{0, 16} {
			t.Run(fmt.Sprintf("%d nodes, %d writers", size, writers), func(t *testing.T) {
				withCluster(t, size, func(t *testing.T, s *sim) {
					stop := s.startWriters(writers)
					defer stop()
					var longest time.Duration
					for range 5 {
						old := s.resolve("leader")
						s.crash(old)
						longest = max(longest, s.awaitWrite(s.running()[0]))
						time.Sleep(50 * time.Millisecond)
						s.mustStart(old, nil)
						s.await("the old leader follows", func() bool { return s.node(old).Ready() == nil })
						time.Sleep(2 * pingEvery)
					}
					if longest > 100*time.Millisecond {
						t.Errorf("up to %s passed until a write was acknowledged", longest)
					}
					t.Log("at most", longest)
				})
			})
		}
	}
}

func TestFailoverFalseAlarm_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			withCluster(t, size, func(t *testing.T, s *sim) {
				for range 5 {
					s.wantNoElection(func(leader string) { s.net.closeStreams(leader+":70", "") })
					if testing.Short() {
						break
					}
				}
			})
		})
	}
}

// Two nodes start an election at the same moment, with the leader alive or dead. One of them leads soon, and nothing is
// lost.
func TestFailoverConcurrentElections_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for _, dead := range []bool{false, true} {
		t.Run(fmt.Sprintf("leader dead: %v", dead), func(t *testing.T) {
			withCluster(t, 5, func(t *testing.T, s *sim) {
				stop := s.startWriters(8)
				defer stop()
				for range 5 {
					old := s.resolve("leader")
					ids := s.followers()
					term := s.node(ids[0]).group().raft().CurrentTerm()
					if dead {
						s.crash(old)
					}
					var both sync.WaitGroup
					for _, id := range ids[:2] {
						both.Go(func() { s.node(id).group().startElection("forced by the test") })
					}
					both.Wait()
					s.await("a leader of a newer term", func() bool {
						l := s.leader()
						return l != nil && l.group().raft().CurrentTerm() > term
					})
					if took := s.awaitWrite(ids[0]); took > 3*time.Second {
						t.Errorf("a write took %s", took)
					}
					if dead {
						s.mustStart(old, nil)
					}
					time.Sleep(2 * pingEvery)
				}
			})
		})
	}
}

// A leader that restarts within a millisecond has another boot ID and no longer leads. The others start an election without
// waiting for a heartbeat timeout.
func TestFailoverLeaderRestarted_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			withCluster(t, size, func(t *testing.T, s *sim) {
				stop := s.startWriters(4)
				defer stop()
				for range 5 {
					old := s.resolve("leader")
					at := s.followers()[0]
					s.crash(old)
					s.mustStart(old, nil)
					if took := s.awaitWrite(at); took > 2*rankPause {
						t.Errorf("a write took %s after the leader was restarted", took)
					}
					time.Sleep(2 * pingEvery)
				}
			})
		})
	}
}

func TestFailoverListenerGone(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.wantNoElection(func(leader string) { s.net.closeListener(leader + ":70") })
		// One follower loses its stream and is refused. The other still has its own, so there is no majority.
		s.wantNoElection(func(leader string) { s.net.closeStreams(s.followers()[0]+":70", leader+":70") })
		// All followers are refused. A majority considers the leader dead, and the leader steps down. That is one election, and
		// nothing is lost.
		old := s.resolve("leader")
		stop := s.startWriters(4)
		defer stop()
		s.net.closeStreams(old+":70", "")
		s.await("another leader", func() bool { l := s.leader(); return l != nil && l.id != old })
		stop()
		s.crash(old) // nobody reaches it
		s.mustStart(old, nil)
	})
}

// The leader refuses some followers while others see it alive.
func TestFailoverDisagreement(t *testing.T) {
	for size, blind := range map[int]int{3: 1, 5: 2} {
		t.Run(fmt.Sprintf("%d of %d", blind, size), func(t *testing.T) {
			withCluster(t, size, func(t *testing.T, s *sim) {
				s.wantNoElection(func(leader string) {
					for _, id := range s.followers()[:blind] {
						s.net.refuseDials(id+":70", leader+":70")
						s.net.closeStreams(id+":70", leader+":70")
					}
				})
			})
		})
	}
}

// The leader is dead, but the other nodes cannot reach each other. None starts an election.
func TestFailoverSurvivorsPartitioned(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		ids, old := s.followers(), s.resolve("leader")
		s.net.cutOff(ids[0]+":70", []string{ids[1] + ":70"})
		s.crash(old)
		time.Sleep(3 * time.Second)
		if n := s.electionCount(); n > 1 { // the first node started one when it created the cluster
			t.Errorf("got %v unexpected elections", n)
		}
		if s.leader() != nil {
			t.Errorf("%s leads alone", s.leader().id)
		}
		s.net.heal()
		s.mustStart(old, nil)
	})
}

func TestFailoverThreeOfFive(t *testing.T) {
	withCluster(t, 5, func(t *testing.T, s *sim) {
		old, ids := s.resolve("leader"), s.followers()
		s.crash(ids[0])
		s.crash(ids[1])
		s.crash(old)
		began := time.Now()
		_, err := s.add(ids[2], "bob", WriteOptions{})
		if err == nil || time.Since(began) < 4*time.Second {
			t.Fatalf("a write with two of five alive: %v after %s", err, time.Since(began))
		}
		if f := nodeerr.As(err); f.Outcome != nodeerr.NotApplied && f.Outcome != nodeerr.Unknown {
			t.Errorf("outcome %s", f.Outcome)
		}
		if s.leader() != nil {
			t.Errorf("%s leads two of five", s.leader().id)
		}
		s.mustStart(old, nil)
		if took := s.awaitWrite(ids[3]); took > 5*time.Second {
			t.Errorf("with three of five alive again a write took %s", took)
		}
		for _, id := range ids[:2] {
			s.mustStart(id, nil)
		}
	})
}

func TestFailoverFollowerDead(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		dead := s.followers()[0]
		s.wantNoElection(func(string) { s.crash(dead) })
		for _, id := range s.running() {
			var down []string
			for _, e := range first(s.node(id).events.Since(0)) {
				if e.Type == events.NodeDown {
					down = append(down, e.Node)
				}
			}
			if strings.Join(down, " ") != dead {
				t.Errorf("%s reported as down: %q", id, down)
			}
		}
		s.mustStart(dead, nil)
	})
}

// A member without a vote sees that the leader is dead, but starts no election.
func TestFailoverNonvoter(t *testing.T) {
	withCluster(t, 4, func(t *testing.T, s *sim) {
		s.await("n1 leads", func() bool {
			l := s.leader()
			if l != nil && l.id != "n1" {
				_ = l.Transfer(context.Background(), "n1") // retried until it works
			}
			return l != nil && l.id == "n1"
		})
		leader, nonvoter := s.node("n1").group(), s.node("n4").group()
		isNonvoter := func() bool {
			server, _ := findServer(nonvoter.configuration(), "n4")
			return server.Suffrage == raft.Nonvoter
		}
		s.await("n4 has no vote", func() bool { // the leader soon promotes it again
			return leader.raft().DemoteVoter("n4", 0, 0).Error() == nil && isNonvoter()
		})
		s.crash("n1")
		s.await("another leader", func() bool { return s.leader() != nil })
		if n := s.metricSum("n4", "todod_campaigns_total"); n != 0 {
			t.Errorf("a member without a vote began %v elections", n)
		}
		if took := s.awaitWrite("n4"); took > 2*rankPause {
			t.Errorf("a write took %s", took)
		}
		s.mustStart("n1", nil)
	})
}
