package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// readChecker compares linearizable reads with what was acknowledged before each of them began.
type readChecker struct {
	*sim
	newestAckedRev atomic.Uint64 // the rev counts the cluster's writes
	answeredReads  sync.Map      // node -> *atomic.Int64
}

// write adds an entry at a node and records it once it is acknowledged.
func (w *readChecker) write(id string) error {
	res, err := w.add(id, "bob", WriteOptions{})
	for err == nil { // raise newestAckedRev, unless another writer has a later rev
		old := w.newestAckedRev.Load()
		if res.Rev <= old || w.newestAckedRev.CompareAndSwap(old, res.Rev) {
			break
		}
	}
	return err
}

// read makes a linearizable read at a node, and returns the error if the node refuses it. It fails the test if the data
// lacks a write that was acknowledged before the read began. A rev counts the writes, so comparing revs shows that.
func (w *readChecker) read(ctx context.Context, id string) error {
	n := w.node(id)
	acked := w.newestAckedRev.Load()
	v, err := n.Read(ctx, ReadOptions{Level: Linearizable})
	if err != nil {
		return err
	}
	defer v.Close()
	if v.Rev() < acked {
		w.t.Errorf("a linearizable read at %s saw rev %d after rev %d was acknowledged", id, v.Rev(), acked)
	}

	// The test uses this count to check that an isolated node answers again after it has returned.
	count, _ := w.answeredReads.LoadOrStore(id, new(atomic.Int64))
	count.(*atomic.Int64).Add(1)
	return nil
}

// answered returns how many reads a node has answered.
func (w *readChecker) answered(id string) int64 {
	if count, ok := w.answeredReads.Load(id); ok {
		return count.(*atomic.Int64).Load()
	}
	return 0
}

// startReads runs two readers and one writer at every node until stop is called. Each read fails the test if it misses
// an acknowledged write. pause gives the time between reads, and a writer waits seven times as long.
func (w *readChecker) startReads(pause func() time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	for _, id := range w.ids {
		for range 2 {
			all.Go(func() {
				for tick.Wait(ctx, pause()) {
					_ = w.read(ctx, id) // a node that is cut off may refuse
				}
			})
		}
		all.Go(func() {
			for tick.Wait(ctx, 7*pause()) {
				_ = w.write(id) // may fail too; only acknowledged writes count
			}
		})
	}
	return func() { cancel(); all.Wait() }
}

// The ways in which freeze cuts the links of a node.
const (
	_ = iota // both directions
	freezeOnlyOutgoing
	freezeOnlyIncoming
	freezeWays // their number
)

// freeze isolates a node as a pause of its process would, or in one direction only.
func (w *readChecker) freeze(id string, way int) {
	for _, o := range w.ids {
		if o != id && way != freezeOnlyOutgoing {
			w.net.cutOneWay(o+":70", id+":70")
		}
		if o != id && way != freezeOnlyIncoming {
			w.net.cutOneWay(id+":70", o+":70")
		}
	}
}

// The old leader is isolated during an election, in one or both directions, and returns while it has reads in progress. In
// 200 elections no linearizable read at any node misses a write that was acknowledged before. Without the round that
// confirms the leader this test fails.
func TestReadsAcrossElections_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, c := range []struct{ size, elections int }{{size: 3, elections: 130}, {size: 5, elections: 70}} {
		t.Run(fmt.Sprint(c.size), func(t *testing.T) {
			seed := testseed.Get(t)
			synctest.Test(t, func(t *testing.T) {
				w := &readChecker{sim: newSim(t)}
				w.startCluster(c.size)
				time.Sleep(2 * pingEvery) // until all nodes have pinged each other
				rng := &lockedRand{r: rand.New(rand.NewPCG(seed, uint64(c.size)))}
				stop := w.startReads(func() time.Duration { return time.Duration(1+rng.intN(20)) * time.Millisecond })
				defer func() { stop() }() // stop is replaced once it has been called

				for elections := 0; elections < c.elections; {
					old := w.resolve("leader")
					term := w.node(old).group().raft().CurrentTerm()
					answeredBefore := w.answered(old)
					w.freeze(old, rng.intN(freezeWays))
					if rng.intN(8) == 0 { // back before anyone noticed
						time.Sleep(time.Duration(rng.intN(500)) * time.Millisecond)
						w.net.heal()
						continue
					}
					if rng.intN(3) > 0 { // while the old leader still holds its lease, as after a false alarm or a pause
						w.node(w.followers()[0]).group().startElection("forced by the test")
					}
					w.await("another leader", func() bool { l := w.leader(); return l != nil && l.id != old })
					newLeader := w.resolve("leader")

					// Every node tries to read while the new leader writes. w.read fails the test on stale data.
					var readers sync.WaitGroup
					for _, id := range w.ids {
						readers.Go(func() {
							for tries := 0; w.read(context.Background(), id) != nil && tries < 30; tries++ {
								// Retry until the read is answered.
							}
						})
					}
					for range 1 + rng.intN(3) {
						if err := w.write(newLeader); err != nil {
							t.Errorf("the new leader: %v", err)
						}
					}

					// The old leader returns, and must answer reads again.
					time.Sleep(time.Duration(rng.intN(30)) * time.Millisecond)
					w.net.heal()
					readers.Wait()
					if w.answered(old) == answeredBefore {
						t.Errorf("no read at %s, which was back", old)
					}
					if now := w.node(newLeader).group().raft().CurrentTerm(); now > term {
						elections++
					}
				}

				stop()
				stop = func() {}
				w.checkAckedWrites()
			})
		})
	}
}

// An isolated node refuses each read after readTimeout, however many others are waiting.
func TestReadsTimeOutWhileIsolated(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		for _, id := range []string{s.resolve("leader"), s.followers()[0]} {
			s.isolate(id)
			var reads sync.WaitGroup
			for range 100 {
				reads.Go(func() {
					began := time.Now()
					v, err := s.node(id).Read(t.Context(), ReadOptions{Level: Linearizable})
					if err == nil {
						v.Close()
						return // the leader's lease had not ended
					}
					if took := time.Since(began); nodeerr.As(err).Kind != nodeerr.NoLeader || took != readTimeout {
						t.Errorf("the read gave %v after %s, want NoLeader after %s", err, took, readTimeout)
					}
				})
				time.Sleep(70 * time.Millisecond)
			}
			reads.Wait()
			s.net.heal()
			s.await("a leader", func() bool { return s.leader() != nil })
		}
	})
}

// A follower reads a rev that was just acknowledged without waiting for the leader's next heartbeat.
func TestMinRevReadDoesNotWaitForHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		time.Sleep(2 * pingEvery) // until all nodes have pinged each other
		for range 20 {
			for _, id := range s.ids {
				res, err := s.add(id, "bob", WriteOptions{})
				if err != nil {
					t.Fatal(err)
				}
				began := time.Now()
				r, err := s.node(id).Read(t.Context(), ReadOptions{Level: Stale, MinRev: res.Rev})
				if err != nil {
					t.Fatal(err)
				}
				r.Close()
				if took := time.Since(began); took > 2*maxCatchUpPause { // far less than the time between heartbeats
					t.Fatalf("%s took %s to read rev %d", id, took, res.Rev)
				}
			}
		}
	})
}

// The leader answers reads with either follower silent, and none when both are.
func TestReadToleratesSilentFollower(t *testing.T) {
	for silentFirst := range 2 {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			time.Sleep(pingEvery)
			leader, followers := s.resolve("leader"), s.followers()
			s.isolate(followers[silentFirst])
			began := time.Now()
			// The leader may wait nearTimeout for the silent follower before it asks the other.
			if _, err := s.titles(leader, Linearizable); err != nil || time.Since(began) > 2*nearTimeout {
				t.Errorf("with one follower: %v after %s", err, time.Since(began))
			}
			s.isolate(followers[1-silentFirst])
			if _, err := s.titles(leader, Linearizable); err == nil {
				t.Error("the leader answered without a follower")
			}
		})
	}
}
