package server

import (
	"bytes"
	"context"
	"io"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// startWithTruncatedLogs starts a cluster that truncates its logs early, so that a lost replica cannot be rebuilt from
// them.
func startWithTruncatedLogs(t *testing.T, size int) *sim {
	s := newSim(t)
	s.scrubEvery = 2 * time.Second
	s.set = func(c *Config) { c.SnapshotEntries, c.TrailingLogs = 20, 10 }
	s.startCluster(size)
	s.addAtLeader(60)
	for _, id := range s.ids {
		s.await("the log of "+id+" to be truncated", func() bool { return first(s.node(id).group().logs().FirstIndex()) > 1 })
		s.await(id+" to know of the others", func() bool { return len(s.node(id).folder.KnownPeers()) == size-1 })
	}
	return s
}

// startWithSlowSnapshots starts a cluster of three that truncates its logs often and sends snapshots slowly. The node
// away is down, and has missed more than the leader's log keeps, so it needs a snapshot. Writers run until stop is
// called.
func startWithSlowSnapshots(t *testing.T) (s *sim, away string, stop func()) {
	t.Helper()
	s = newSim(t)
	s.set = func(c *Config) {
		c.SnapshotEntries, c.TrailingLogs = 64, 16
		dial := c.Dial
		c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := dial(ctx, addr)
			// Only a snapshot makes large writes. Each pause is too short for the transfer to count as silent.
			pause := func() { time.Sleep(snapshotSilence / 2) }
			return &hookConn{Conn: conn, onLargeWrite: pause}, err
		}
	}

	s.startCluster(3)
	away = s.followers()[0]
	// Let it catch up first. If it died before that, the leader would delay truncation for a minute.
	time.Sleep(time.Second)
	s.crash(away)
	s.addAtLeader(500)
	s.await("the log to be truncated", func() bool { return first(s.leader().group().logs().FirstIndex()) > 300 })
	const writers = 4
	return s, away, s.startWriters(writers)
}

// startWithDivergentLog creates a cluster of three whose first leader, n1, crashed after it had appended entries alone
// for a long time. Its log differs from the others' from the same index on, and reaches beyond the beginning of theirs.
func startWithDivergentLog(t *testing.T) (s *sim, old string) {
	s = newSim(t)
	return s, s.divergeLeader()
}

// divergeLeader starts a cluster of three, and leaves its first leader down with log entries that no other node has. It
// returns that node. The new leader has truncated the entries that both share, so only a snapshot can repair the old
// leader's log.
func (s *sim) divergeLeader() (old string) {
	t := s.t
	t.Helper()
	s.keepShortLogs() // a snapshot leaves simTrailing entries
	s.startCluster(3)
	s.awaitEqualReplicas()
	old = s.resolve("leader")
	term := s.node(old).group().raft().CurrentTerm()
	s.crash(old)

	// Append entries of its term to its log, as if it had led on alone.
	logs := openLog(t, filepath.Join(s.dataDir(old), old))
	lastShared, err := logs.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(2 * simTrailing) {
		l := &raft.Log{Index: lastShared + 1 + i, Term: term, Data: machine.EncodeLogEntry(machine.EntryHeader{Term: term}, nil)}
		if err := logs.StoreLog(l); err != nil {
			t.Fatal(err)
		}
	}
	if err := logs.Close(); err != nil {
		t.Fatal(err)
	}

	// The new leader writes other entries, and truncates its log beyond the last entry that both share.
	newLeader := s.resolve("leader")
	s.mustAddEntries(newLeader, simTrailing+50)
	if err := s.node(newLeader).group().raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	if first, _ := s.node(newLeader).group().logs().FirstIndex(); first <= lastShared {
		t.Fatalf("the new leader's log begins at %d, want it to begin after %d", first, lastShared)
	}
	return old
}

// interruptSnapshot starts a cluster of three in which a follower needs a snapshot, and stops the transfer in the
// middle, as when the leader's machine loses power. It returns the isolated leader and the follower that waits for the
// rest.
func interruptSnapshot(t *testing.T, s *sim) (leader, behind string) {
	t.Helper()
	var armed atomic.Bool
	cut := make(chan struct{})
	// Only a snapshot makes a large write. Once armed, the first such write isolates the leader.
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

	// A follower misses more entries than the trailingLogs that the leader's log keeps after a snapshot.
	s.startCluster(3)
	leader = s.resolve("leader")
	behind = s.followers()[0]
	// Let it catch up first. If it died before that, the leader would delay truncation for a minute.
	time.Sleep(time.Second)
	s.crash(behind)
	s.mustAddEntries(leader, trailingLogs+300)
	s.awaitEqualReplicas()
	if err := s.node(leader).group().raft().Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	s.await("the log to be truncated", func() bool { return s.node(leader).group().Compacted(200) })

	// So it needs a snapshot when it returns.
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
	end := h.run.Add(int64(len(b))) + every - first // shifted, so that the hook is due at each multiple of every
	start := end - int64(len(b))
	if end/every > start/every {
		h.onLargeWrite()
	}
	return h.Conn.Write(b)
}

// sentSnapshot is a snapshot as a leader sends it.
type sentSnapshot struct {
	req  raft.InstallSnapshotRequest
	data []byte
}

// leaderSnapshot returns the leader's current snapshot with the request that would install it.
func (s *sim) leaderSnapshot(t *testing.T) sentSnapshot {
	t.Helper()
	snapshot, err := snapshotOf(s.leader().group())
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// snapshotOf returns a node's current snapshot, as it would send that in its present term.
func snapshotOf(g *group) (sentSnapshot, error) {
	if err := g.replica.Flush(); err != nil {
		return sentSnapshot{}, err
	}
	meta, rc, err := g.replica.Snapshots().Open("replica")
	if err != nil {
		return sentSnapshot{}, err
	}
	defer rc.Close()
	data := make([]byte, meta.Size)
	if _, err := io.ReadFull(rc, data); err != nil {
		return sentSnapshot{}, err
	}

	return sentSnapshot{data: data, req: raft.InstallSnapshotRequest{
		RPCHeader: raft.RPCHeader{
			ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(g.node.id), Addr: []byte(g.node.advertisedRaft),
		},
		SnapshotVersion:    meta.Version,
		Term:               g.raft().CurrentTerm(),
		LastLogIndex:       meta.Index,
		LastLogTerm:        meta.Term,
		Size:               meta.Size,
		Configuration:      raft.EncodeConfiguration(meta.Configuration),
		ConfigurationIndex: meta.ConfigurationIndex,
	}}, nil
}

// sendTo sends the snapshot to n as from would.
func (r *sentSnapshot) sendTo(n, from *Node) (success bool) {
	var resp raft.InstallSnapshotResponse
	err := from.group().transport().InstallSnapshot(raft.ServerID(n.id), raft.ServerAddress(n.id),
		&r.req, &resp, bytes.NewReader(r.data))
	return err == nil && resp.Success
}
