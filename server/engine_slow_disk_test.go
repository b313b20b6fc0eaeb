package server

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/datadir/diskmeter"
	"todod/server/internal/tick"
	"todod/server/raft/consensus"
)

// The leader crashes while some disks are slow, and one election must suffice. An election takes 12 syncs at most, and
// the first write a few more. A second election would exceed the limit.
func TestElectionOnSlowDisks(t *testing.T) {
	for _, slow := range []string{"n2", "n3", "n1 n2 n3"} {
		t.Run(slow, func(t *testing.T) { wantFailoverWithin(t, 9*time.Second, 400*time.Millisecond, slow) })
	}
}

// The only other voter needs longer to store its vote than the longest usual timeout of the candidate.
// The failover waits for five syncs, and the limit allows as many again.
func TestElectionOutlastsTheUsualTimeout(t *testing.T) {
	const syncTime = 2*consensus.ElectionTimeout + 100*time.Millisecond
	wantFailoverWithin(t, 10*syncTime, syncTime, "n3")
}

// wantFailoverWithin crashes the leader n1 while the disks of the nodes in slow need syncTime, and times the next write.
func wantFailoverWithin(t *testing.T, limit, syncTime time.Duration, slow string) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.setSyncTime(syncTime, strings.Fields(slow)...)
		for range 3 { // each node measures its disk, and tells the others
			s.mustAddEntries("n2", 1)
			time.Sleep(2 * pingEvery)
		}

		s.crash("n1")
		if took := s.awaitWrite("n2"); took > limit {
			t.Errorf("the first write took %s, want at most %s", took, limit)
		}
	})
}

// One long stall says nothing about the next write, so it must leave the timers of a fast disk as they are.
func TestOneStallKeepsFailoverFast(t *testing.T) {
	const stall = 2500 * time.Millisecond
	for _, stallAfter := range []string{"log: stored", "hard state: stored CurrentTerm", "hard state: stored LastVoteCand"} {
		for way, limit := range map[string]time.Duration{"crash": 50 * time.Millisecond, "freeze": 400 * time.Millisecond} {
			t.Run(stallAfter+", "+way, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newSim(t)
					var armed atomic.Bool
					var raisedTimeout atomic.Int64
					s.set = func(c *Config) {
						c.otherMaxVersion = versionOfSplitVotes // which has all of these steps
						// At each step of n3, record a raised election timeout. Once armed, stall the sync that follows
						// the step stallAfter.
						c.step = func(_ context.Context, step string) {
							g := s.groupOf("n3")
							if c.ID != "n3" || g == nil || g.Replaying() {
								return
							}
							if timeout := g.raft().ReloadableConfig().ElectionTimeout; timeout > electionTimeout {
								raisedTimeout.Store(int64(timeout))
							}
							if step == stallAfter && armed.Swap(false) {
								s.disks["n3"].nextStall.Store(int64(stall))
							}
						}
					}
					s.startForTransfer()

					// An election and two writes take n3 through that step.
					armed.Store(true)
					s.disks["n1"].nextStall.Store(int64(10 * time.Millisecond)) // so that n3 votes before n2 wins
					s.makeLeader("n2")
					s.mustAddEntries("n1", 2)
					time.Sleep(stall + 2*pingEvery)
					if armed.Load() || s.disks["n3"].nextStall.Load() != 0 {
						t.Fatal("setup: the disk has not stalled")
					}

					// The new leader fails, so the next election needs n3.
					if way == "crash" {
						s.crash("n2")
					} else {
						s.isolate("n2")
					}
					if took := s.awaitWrite("n1"); took > limit {
						t.Errorf("the first write took %s, want at most %s", took, limit)
					}
					if timeout := time.Duration(raisedTimeout.Load()); timeout != 0 {
						t.Errorf("the election timeout rose to %s", timeout)
					}
				})
			})
		}
	}
}

// The candidates draw timers of about 20 s or more while their disks are slow, and nobody hears their pre-votes. Once
// disks and network have recovered, they must elect a leader without waiting for those timers.
func TestElectionAfterDisksRecover(t *testing.T) {
	const limit = 9 * time.Second // it leaves time for split votes
	for _, recoveredSync := range []time.Duration{0, 20 * time.Millisecond} {
		t.Run(recoveredSync.String(), func(t *testing.T) {
			withCluster(t, 3, func(t *testing.T, s *sim) {
				s.setSyncTime(1200*time.Millisecond, s.ids...)
				for range 3 { // each node measures its disk, and tells the others
					s.awaitWrite("n1")
					time.Sleep(2 * pingEvery)
				}
				s.isolate("n1")
				s.isolate("n2")
				for _, id := range s.ids {
					s.await(id+" to stand", func() bool { return s.groupOf(id).raft().State() == raft.Candidate })
				}

				s.setSyncTime(recoveredSync, s.ids...)
				time.Sleep(3 * time.Second)
				s.net.heal()
				if took := s.awaitWrite("n2"); took > limit {
					t.Errorf("the first write took %s, want at most %s", took, limit)
				}
			})
		})
	}
}

// Raft accepts no proposal during a sync. The writes wait for it, because a request has 5 s.
func TestWritesWaitForOneSlowSync(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.mustAddEntries("n1", 1)
		s.disks["n1"].nextStall.Store(int64(2500 * time.Millisecond))

		var writers sync.WaitGroup
		for i := range 4 {
			writers.Go(func() {
				if _, err := s.add("n1", fmt.Sprint("list", i), WriteOptions{}); err != nil {
					t.Errorf("write %d during the stall failed: %v", i, err)
				}
			})
			time.Sleep(100 * time.Millisecond)
		}
		writers.Wait()
	})
}

// Requests keep arriving at a node during an outage. Afterwards the oldest waiting request always has less time left
// than a commit takes. The node must still get a write through.
func TestSteadyRequestsLetANodeWrite(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		for _, id := range s.ids {
			s.crash(id)
		}
		s.setSyncTime(40*time.Millisecond, s.ids...)
		s.mustStart("n3", nil)

		// Start a write every 50 ms, until one is acknowledged or 20 s have passed.
		ctx, stop := context.WithTimeout(t.Context(), 20*time.Second)
		defer stop()
		var acknowledged atomic.Bool
		var writers sync.WaitGroup
		writers.Go(func() {
			for tick.Wait(ctx, 50*time.Millisecond) {
				writers.Go(func() {
					if _, err := s.add("n3", "bob", WriteOptions{}); err == nil && ctx.Err() == nil {
						acknowledged.Store(true)
						stop()
					}
				})
			}
		})

		// The majority returns after the first requests have timed out.
		time.Sleep(6 * time.Second)
		s.mustStart("n1", nil)
		s.mustStart("n2", nil)
		writers.Wait()
		if !acknowledged.Load() {
			t.Error("the node acknowledged no write while the requests kept coming")
		}
	})
}

// An isolated node campaigns again and again. After three failed elections it logs one warning, with the sync times and
// the round trip that it has measured.
func TestFailedElectionsWarnOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		var logged lockedBuffer
		s.log = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn}))
		s.startCluster(3)
		s.setSyncTime(30*time.Millisecond, s.ids...)
		s.net.setRoundTrip(20 * time.Millisecond)
		s.mustAddEntries("n2", 3)
		time.Sleep(3 * pingEvery)

		s.isolate("n2")
		for failed, want := range []int{0, 0, 0, 1, 1, 1} { // warnings so far, by the number of earlier elections
			s.groupOf("n2").startElection("the test says so")
			time.Sleep(200 * time.Millisecond)
			s.endCandidacy("n2")
			if got := strings.Count(logged.String(), "elections fail"); got != want {
				t.Fatalf("after %d failed elections the log has %d warnings, want %d:\n%s", failed, got, want, &logged)
			}
		}
		if !strings.Contains(logged.String(), "sync=30ms peer_sync=30ms round_trip=20ms") {
			t.Errorf("the warning lacks the measurements:\n%s", &logged)
		}
	})
}

// endCandidacy makes a candidate a follower without a leader, by a heartbeat that names no sender.
func (s *sim) endCandidacy(id string) {
	s.t.Helper()
	g := s.groupOf(id)
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	s.await(id+" to give up", func() bool {
		_, err := g.transport().Deliver(&raft.AppendEntriesRequest{RPCHeader: header, Term: g.raft().CurrentTerm()})
		return err == nil && g.raft().State() == raft.Follower
	})
}

// An idle node probes a disk that is known to be slow only every 30 s. The leader still exits if that disk dies.
func TestIdleSlowDiskRests(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		d.slowDisks(300*time.Millisecond, d.ids...)
		for _, id := range d.ids {
			d.awaitState(id, diskmeter.Slow)
			d.disks[id].probes.Store(0)
		}

		time.Sleep(30 * time.Second)
		for id, disk := range d.disks {
			if probes := disk.probes.Load(); probes > 2 {
				t.Errorf("%s probed its disk %d times in 30 s, want at most 2", id, probes)
			}
		}

		d.disks["n1"].hang()
		d.await("the leader to exit", func() bool { return d.node("n1").Err() != nil })
		d.disks["n1"].resume()
		d.crash("n1")
		d.awaitWrite("n2")
	})
}
