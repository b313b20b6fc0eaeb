package server

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/events"
	"todod/server/internal/tick"
)

// A former leader returns with log entries that no other node has. It installs a snapshot, restarts its Raft instance,
// and then follows by the log. At most two snapshots are sent.
func TestSnapshotReplacesDivergentLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := startWithDivergentLog(t)
		n, err := s.start(old, nil)
		if err != nil {
			t.Fatal(err)
		}
		firstGroup := n.group()
		s.await("Raft to restart", func() bool { return n.group() != nil && n.group() != firstGroup })
		s.checkAckedWrites()

		s.mustAddEntries(old, 50)
		time.Sleep(10 * time.Second)
		s.checkAckedWrites()
		if count := len(s.leader().group().hooks().SnapshotsSent(old)); count < 1 || count > 2 {
			t.Errorf("got %d snapshots, want 1 or 2", count)
		}
		if s.countEventsAbout(events.SnapshotLoop, old) > 0 {
			t.Error("got a snapshot loop event, want none")
		}

		s.crash(old) // its files must be intact too
		s.mustStart(old, nil)
		s.checkAckedWrites()
	})
}

// A node with a diverged log restarts its Raft instance after a snapshot, and may be needed for the majority. Writes in
// progress at that node wait for that majority, so the restart must not wait for them.
func TestRaftRestartsWhileWritesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := startWithDivergentLog(t)
		for _, id := range s.followers() {
			s.crash(id)
		}
		began := time.Now()
		n, err := s.start(old, nil)
		if err != nil {
			t.Fatal(err)
		}

		// Keep writes in progress until the restart, which replaces the node's group.
		firstGroup := n.group()
		var writers sync.WaitGroup
		for range 3 {
			writers.Go(func() {
				for n.group() == firstGroup {
					if _, err := s.add(old, "bob", WriteOptions{}); err != nil {
						tick.Wait(n.ctx, 10*time.Millisecond)
					}
				}
			})
		}

		s.await("Raft to restart", func() bool { return n.group() != nil && n.group() != firstGroup })
		s.await("a write", func() bool {
			_, err := s.add(old, "bob", WriteOptions{})
			return err == nil
		})
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("a majority took %s to acknowledge a write, want at most 3s", took)
		}
		writers.Wait()
		s.checkAckedWrites()
	})
}

// A snapshot that cannot be sent because the node is down does not count as a loop.
func TestUnsentSnapshotIsNotALoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, down := startWithDivergentLog(t)
		g := s.leader().group()
		time.Sleep(time.Minute) // Raft keeps retrying
		if count := len(g.hooks().SnapshotsSent(down)); count != 0 || s.countEventsAbout(events.SnapshotLoop, down) != 0 {
			t.Errorf("got %d sent snapshots, want 0 and no loop event", count)
		}
		s.mustStart(down, nil)
		s.checkAckedWrites()
	})
}

// keepStuck turns off the workaround for a diverged log, so Raft sends snapshots in a loop. The third within five
// minutes is reported, once in that time.
func TestSnapshotLoopIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := startWithDivergentLog(t)
		s.mustStart(old, func(c *Config) { c.keepStuck = true })
		g := s.leader().group()
		s.await("the loop to be reported", func() bool { return s.countEventsAbout(events.SnapshotLoop, old) > 0 })
		s.await("the loop to continue", func() bool { return len(g.hooks().SnapshotsSent(old)) > loopCount+1 })
		if n := s.metricSum(g.node.id, "todod_snapshot_loops"); n != 1 {
			t.Errorf("the metric shows %v loops, want 1", n)
		}
		if got := s.countEventsAbout(events.SnapshotLoop, old); got != 1 {
			t.Errorf("got %d loop events, want 1", got)
		}

		s.crash(old) // a restart ends the loop
		s.mustStart(old, nil)
		s.checkAckedWrites()
	})
}

// A snapshot loop is slowed down: from the third snapshot on a pause follows each. The pause delays neither writes nor the
// exit of the leader.
func TestSnapshotLoopIsSlowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		var old string // the former leader, which gets the snapshots
		var largeWrites atomic.Int32
		s.set = func(c *Config) {
			dial := c.Dial
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := dial(ctx, addr)
				return &hookConn{Conn: conn, onLargeWrite: func() {
					if largeWrites.Add(1) == 30 { // without a pause, the loop would spin forever in virtual time
						s.isolate(old)
					}
				}}, err
			}
		}

		// keepStuck turns off the workaround for a diverged log, so the leader sends snapshot after snapshot.
		old = s.divergeLeader()
		s.mustStart(old, func(c *Config) { c.keepStuck = true })
		leader := s.leader()
		hooks := leader.group().hooks()
		s.await("the loop", func() bool {
			began := time.Now()
			s.mustAddEntries(leader.id, 1)
			if took := time.Since(began); took >= loopPause {
				t.Errorf("a write waited for %v", took)
			}
			return len(hooks.SnapshotsSent(old)) > 2*loopCount
		})

		sent := hooks.SnapshotsSent(old)
		for i, at := range sent[1:] {
			gap := at.Sub(sent[i])
			paused, wantPause := gap >= loopPause, i+1 >= loopCount
			if paused != wantPause {
				t.Errorf("snapshot %d came %v after the one before, want a pause: %v", i+2, gap, wantPause)
			}
		}

		// Take the leader out of the simulator, and close it in the middle of a pause.
		began := time.Now()
		s.mu.Lock()
		delete(s.live, leader.id)
		s.mu.Unlock()
		if err := leader.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took >= loopPause {
			t.Errorf("it took %v to exit, want less than %v", took, loopPause)
		}
	})
}

// A snapshot that arrives late does not undo entries that were applied since.
func TestLateSnapshotIsIgnored(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		add := func(n int) {
			t.Helper()
			s.addAtLeader(n)
			s.awaitEqualReplicas()
		}
		add(50)
		oldSnapshot := s.leaderSnapshot(t)
		add(50)
		follower := s.node(s.followers()[0])

		// While its log reaches back to the snapshot, the follower reports success and changes nothing.
		before := follower.group().replica.Hash()
		if !oldSnapshot.sendTo(follower, s.leader()) {
			t.Error("a snapshot whose end the log still holds was refused: the leader could not continue")
		}
		if after := follower.group().replica.Hash(); after != before {
			t.Errorf("the state changed from %+v to %+v", before, after)
		}

		// Once its log is truncated beyond the snapshot, the replica still holds those entries, so the answer is the same.
		add(trailingLogs + 50)
		if err := follower.group().raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		before = follower.group().replica.Hash()
		if !oldSnapshot.sendTo(follower, s.leader()) {
			t.Error("a snapshot whose entries the replica holds was refused: the leader could not continue")
		}
		if after := follower.group().replica.Hash(); after != before {
			t.Errorf("the state changed from %+v to %+v", before, after)
		}
		s.checkAckedWrites()
	})
}

// A leader vanishes while it sends a snapshot. The follower stops waiting for the rest, and votes.
func TestLeaderLostDuringSnapshotInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, behind := interruptSnapshot(t, s)
		began := time.Now()
		s.await("another leader", func() bool { l := s.leader(); return l != nil && l.id != leader })
		if took := time.Since(began); took > snapshotSilence+3*time.Second {
			t.Errorf("another leads after %s", took)
		}

		s.net.heal()
		s.checkAckedWrites()
		if s.node(behind).Ready() != nil {
			t.Errorf("%s is not ready after the snapshot: %v", behind, s.node(behind).Ready())
		}
	})
}

// A node that is stopped does not wait for the rest of a snapshot.
func TestStopDuringSnapshotInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		_, behind := interruptSnapshot(t, s)

		// Take the receiver out of the simulator, and close it.
		began := time.Now()
		n := s.node(behind)
		s.mu.Lock()
		delete(s.live, behind)
		s.mu.Unlock()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %s to exit, want at most 1s", took)
		}

		s.net.heal()
		s.mustStart(behind, nil)
		s.checkAckedWrites()
	})
}
