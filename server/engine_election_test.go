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

// The leader exits as with kill -9, five times in a row. Each time a write is acknowledged within 100 ms.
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
						t.Errorf("up to %s passed until a write was acknowledged, want at most 100ms", longest)
					}
					t.Log("at most", longest)
				})
			})
		}
	}
}

// All streams of a healthy leader break, as they would at its death. The followers can dial again, so no election
// follows.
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
						t.Errorf("a write took %s, want at most 3s", took)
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
					// rankPause is the delay between the campaigns of two followers.
					if took := s.awaitWrite(at); took > 2*rankPause {
						t.Errorf("a write took %s after the leader was restarted", took)
					}
					time.Sleep(2 * pingEvery)
				}
			})
		})
	}
}

// A running leader stops accepting connections. It is replaced only when a majority has lost its streams and is
// refused.
func TestFailoverListenerGone(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		// The open streams still work.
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

// The leader refuses the connections of a minority, while the other followers see it alive. No election follows.
func TestFailoverDisagreement(t *testing.T) {
	for size, refused := range map[int]int{3: 1, 5: 2} {
		t.Run(fmt.Sprintf("%d of %d", refused, size), func(t *testing.T) {
			withCluster(t, size, func(t *testing.T, s *sim) {
				s.wantNoElection(func(leader string) {
					for _, id := range s.followers()[:refused] {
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
		if n := s.electionCount(); n != 0 { // it counts only the running nodes
			t.Errorf("got %v unexpected elections", n)
		}
		if s.leader() != nil {
			t.Errorf("%s leads alone", s.leader().id)
		}

		s.net.heal()
		s.mustStart(old, nil)
	})
}

// Three of five voters crash, including the leader. A write waits for a leader, and fails. Writes resume when one voter
// returns.
func TestFailoverThreeOfFive(t *testing.T) {
	withCluster(t, 5, func(t *testing.T, s *sim) {
		old, followers := s.resolve("leader"), s.followers()
		s.crash(followers[0])
		s.crash(followers[1])
		s.crash(old)

		began := time.Now()
		_, err := s.add(followers[2], "bob", WriteOptions{})
		if err == nil || time.Since(began) < 4*time.Second {
			t.Fatalf("a write with two of five alive gave %v after %s, want an error after 4s or more", err, time.Since(began))
		}
		if f := nodeerr.As(err); f.Outcome != nodeerr.NotApplied && f.Outcome != nodeerr.Unknown {
			t.Errorf("got the outcome %s, want not applied or unknown", f.Outcome)
		}
		if s.leader() != nil {
			t.Errorf("%s leads two of five", s.leader().id)
		}

		s.mustStart(old, nil)
		if took := s.awaitWrite(followers[3]); took > 5*time.Second {
			t.Errorf("with three of five alive again a write took %s, want at most 5s", took)
		}
		for _, id := range followers[:2] {
			s.mustStart(id, nil)
		}
	})
}

// The death of a follower causes no election. Each other node reports exactly that follower as down, once.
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
				t.Errorf("%s reported %q as down, want only %s", id, down, dead)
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

		// Take the vote from n4, and crash the leader as soon as n4 knows that.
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
			t.Errorf("a write took %s, want at most %s", took, 2*rankPause)
		}
		s.mustStart("n1", nil)
	})
}
