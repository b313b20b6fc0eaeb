package server

import (
	"bytes"
	"context"
	"io"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/events"
	"todod/server/internal/tick"
)

// withDivergentLog creates a cluster of three whose first leader, n1, crashed after it had appended entries alone for a long
// time. Its log differs from the others' from the same index on, and reaches beyond the beginning of theirs.
func withDivergentLog(t *testing.T) (s *sim, old string) {
	s = newSim(t)
	return s, s.divergeLeader()
}

func (s *sim) divergeLeader() (old string) {
	t := s.t
	t.Helper()
	s.keepShortLogs()
	s.startCluster(3)
	s.settle()
	old = s.resolve("leader")
	term := s.node(old).group().raft().CurrentTerm()
	s.crash(old)
	logs := openLog(t, filepath.Join(s.data(old), old))
	last, err := logs.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(2 * simTrailing) { // as it would have appended them
		l := &raft.Log{Index: last + 1 + i, Term: term, Data: fsm.EncodeLogEntry(fsm.EntryHeader{Term: term}, nil)}
		if err := logs.StoreLog(l); err != nil {
			t.Fatal(err)
		}
	}
	if err := logs.Close(); err != nil {
		t.Fatal(err)
	}
	at := s.resolve("leader")
	s.mustAdd(at, simTrailing+50)
	if err := s.node(at).group().raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	if first, _ := s.node(at).group().logs().FirstIndex(); first <= last {
		t.Fatalf("the log begins at %d, the old leader's was left at %d", first, last)
	}
	return old
}

func (s *sim) countEventsAbout(typ, about string) (n int) {
	for _, id := range s.running() {
		got, _ := s.node(id).events.Since(0)
		for _, ev := range got {
			if ev.Type == typ && ev.Node == about {
				n++
			}
		}
	}
	return n
}

// A node with a diverged log installs a snapshot once.
func TestSnapshotReplacesDivergentLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withDivergentLog(t)
		n, err := s.start(old, nil)
		if err != nil {
			t.Fatal(err)
		}
		g := n.group()
		s.await("Raft to restart", func() bool { return n.group() != nil && n.group() != g })
		s.check()
		s.mustAdd(old, 50)
		time.Sleep(10 * time.Second)
		s.check()
		if count := len(s.leader().group().hooks().SnapshotsSent(old)); count < 1 || count > 2 {
			t.Errorf("got %d snapshots, want 1 or 2", count)
		}
		if s.countEventsAbout(events.SnapshotLoop, old) > 0 {
			t.Error("got a snapshot loop event, want none")
		}
		s.crash(old) // its files must be intact too
		s.mustStart(old, nil)
		s.check()
	})
}

// A restarted Raft may be needed for the majority. Writes in progress at its node wait for that majority, so the restart
// must not wait for them.
func TestRaftRestartsWhileWritesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withDivergentLog(t)
		for _, id := range s.followers() {
			s.crash(id)
		}
		began := time.Now()
		n, err := s.start(old, nil)
		if err != nil {
			t.Fatal(err)
		}
		g := n.group()
		var writers sync.WaitGroup
		for range 3 {
			writers.Go(func() {
				for n.group() == g {
					if _, err := s.add(old, "bob", WriteOptions{}); err != nil {
						tick.Wait(n.ctx, 10*time.Millisecond)
					}
				}
			})
		}
		s.await("Raft to restart", func() bool { return n.group() != nil && n.group() != g })
		s.await("a write", func() bool {
			_, err := s.add(old, "bob", WriteOptions{})
			return err == nil
		})
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("a majority took %s to acknowledge a write", took)
		}
		writers.Wait()
		s.check()
	})
}

// A snapshot that cannot be sent because the node is down does not count as a loop.
func TestUnsentSnapshotIsNotALoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, down := withDivergentLog(t)
		g := s.leader().group()
		time.Sleep(time.Minute) // Raft keeps retrying
		if count := len(g.hooks().SnapshotsSent(down)); count != 0 || s.countEventsAbout(events.SnapshotLoop, down) != 0 {
			t.Errorf("got %d sent snapshots, want 0 and no loop event", count)
		}
		s.mustStart(down, nil)
		s.check()
	})
}

// Without the workaround Raft sends snapshots in a loop. The third within five minutes is reported, once in that time.
func TestSnapshotLoopIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withDivergentLog(t)
		s.mustStart(old, func(c *Config) { c.keepStuck = true })
		g := s.leader().group()
		s.await("the loop to be reported", func() bool { return s.countEventsAbout(events.SnapshotLoop, old) > 0 })
		s.await("the loop to continue", func() bool { return len(g.hooks().SnapshotsSent(old)) > loopCount+1 })
		if n := s.counter(g.node.id, "todod_snapshot_loops"); n != 1 {
			t.Errorf("%v loops", n)
		}
		if got := s.countEventsAbout(events.SnapshotLoop, old); got != 1 {
			t.Errorf("got %d loop events, want 1", got)
		}
		s.crash(old) // a restart ends the loop
		s.mustStart(old, nil)
		s.check()
	})
}

// A snapshot loop is slowed down: from the third snapshot on a pause follows each. The pause delays neither writes nor the
// exit of the leader.
func TestSnapshotLoopIsSlowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := newSim(t), ""
		var pieces atomic.Int32
		s.set = func(c *Config) {
			dial := c.Dial
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := dial(ctx, addr)
				return &hookConn{Conn: conn, onLargeWrite: func() {
					if pieces.Add(1) == 30 { // without a pause, the loop would spin forever in virtual time
						s.isolate(old)
					}
				}}, err
			}
		}
		old = s.divergeLeader()
		s.mustStart(old, func(c *Config) { c.keepStuck = true })
		n := s.leader()
		hooks := n.group().hooks()
		s.await("the loop", func() bool {
			began := time.Now()
			s.mustAdd(n.id, 1)
			if took := time.Since(began); took >= loopPause {
				t.Errorf("a write waited for %v", took)
			}
			return len(hooks.SnapshotsSent(old)) > 2*loopCount
		})
		sent := hooks.SnapshotsSent(old)
		for i, at := range sent[1:] {
			if gap := at.Sub(sent[i]); (gap >= loopPause) != (i+1 >= loopCount) {
				t.Errorf("snapshot %d came %v after the one before", i+2, gap)
			}
		}
		began := time.Now() // in the middle of a pause
		s.mu.Lock()
		delete(s.live, n.id)
		s.mu.Unlock()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took >= loopPause {
			t.Errorf("it took %v to exit", took)
		}
	})
}

// sentSnapshot is a snapshot as a leader sends it.
type sentSnapshot struct {
	req  raft.InstallSnapshotRequest
	data []byte
}

func (s *sim) leaderSnapshot(t *testing.T) sentSnapshot {
	t.Helper()
	g := s.leader().group()
	if err := g.replica.Flush(); err != nil {
		t.Fatal(err)
	}
	meta, rc, err := g.replica.Snapshots().Open("replica")
	if err != nil {
		t.Fatal(err)
	}
	defer rc.Close()
	data, err := io.ReadAll(rc)
	if err != nil {
		t.Fatal(err)
	}
	return sentSnapshot{data: data, req: raft.InstallSnapshotRequest{
		RPCHeader:       raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(g.node.id), Addr: []byte(g.node.advertisedRaft)},
		SnapshotVersion: meta.Version, Term: g.raft().CurrentTerm(), LastLogIndex: meta.Index, LastLogTerm: meta.Term, Size: meta.Size,
		Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex}}
}

// sendTo sends the snapshot to n as from would.
func (r *sentSnapshot) sendTo(n, from *Node) (success bool) {
	var resp raft.InstallSnapshotResponse
	err := from.group().trans().InstallSnapshot(raft.ServerID(n.id), raft.ServerAddress(n.id), &r.req, &resp, bytes.NewReader(r.data))
	return err == nil && resp.Success
}

// A snapshot that arrives late does not undo entries that were applied since.
func TestLateSnapshotIsIgnored(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		add := func(n int) {
			t.Helper()
			s.addAtLeader(n)
			s.settle()
		}
		add(50)
		r := s.leaderSnapshot(t)
		add(50)
		n := s.node(s.followers()[0])
		before := n.group().replica.Hash()
		if !r.sendTo(n, s.leader()) {
			t.Error("a snapshot whose end the log still holds was refused: the leader could not continue")
		}
		if after := n.group().replica.Hash(); after != before {
			t.Errorf("the state changed from %+v to %+v", before, after)
		}
		add(trailingLogs + 50)
		if err := n.group().raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		before = n.group().replica.Hash()
		if r.sendTo(n, s.leader()) {
			t.Error("a snapshot older than the log was accepted")
		}
		if after := n.group().replica.Hash(); after != before {
			t.Errorf("the state changed from %+v to %+v", before, after)
		}
		s.check()
	})
}

// interruptSnapshot stops the next snapshot in the middle, as when the leader's machine loses power. It returns the isolated
// leader and the follower that waits for the rest.
func interruptSnapshot(t *testing.T, s *sim) (leader, behind string) {
	t.Helper()
	var armed atomic.Bool
	cut := make(chan struct{})
	s.set = func(c *Config) {
		dial := c.Dial
		c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := dial(ctx, addr)
			return &hookConn{Conn: conn, onLargeWrite: func() {
				if armed.Swap(false) {
					time.Sleep(10 * time.Millisecond) // the follower reads what was sent so far
					s.isolate(leader)
					close(cut)
				}
			}}, err
		}
	}
	s.startCluster(3)
	leader = s.resolve("leader")
	behind = s.followers()[0]
	time.Sleep(time.Second) // the log is held for a minute for a node that dies before it has caught up
	s.crash(behind)
	s.mustAdd(leader, trailingLogs+300)
	s.settle()
	if err := s.node(leader).group().raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	s.await("the log to be truncated", func() bool { return s.node(leader).group().Compacted(200) })
	armed.Store(true)
	s.mustStart(behind, nil)
	<-cut
	return leader, behind
}

// hookConn calls onLargeWrite after the first 64 KiB of a message, and then after every 256 KiB. Only snapshots are that long here.
type hookConn struct {
	net.Conn
	onLargeWrite func()
	run          atomic.Int64 // bytes since the last answer
}

func (h *hookConn) Read(b []byte) (int, error) {
	defer h.run.Store(0)
	return h.Conn.Read(b)
}

func (h *hookConn) Write(b []byte) (int, error) {
	const first, every = 64 << 10, 256 << 10
	if end := h.run.Add(int64(len(b))) + every - first; end/every > (end-int64(len(b)))/every {
		h.onLargeWrite()
	}
	return h.Conn.Write(b)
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
		s.check()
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
		began := time.Now()
		n := s.node(behind)
		s.mu.Lock()
		delete(s.live, behind)
		s.mu.Unlock()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %s to exit", took)
		}
		s.net.heal()
		s.mustStart(behind, nil)
		s.check()
	})
}
