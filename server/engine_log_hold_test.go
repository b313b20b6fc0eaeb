package server

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// withSlowSnapshots returns a cluster of three that truncates its logs often and sends snapshots slowly, after a node was away
// for too long. Writers run until stop is called.
func withSlowSnapshots(t *testing.T) (s *sim, away string, stop func()) {
	t.Helper()
	s = newSim(t)
	s.set = func(c *Config) {
		c.SnapshotEntries, c.TrailingLogs = 64, 16
		dial := c.Dial
		c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := dial(ctx, addr)
			return &hookConn{Conn: conn, onLargeWrite: func() { time.Sleep(snapshotSilence / 2) }}, err
		}
	}
	s.startCluster(3)
	away = s.followers()[0]
	time.Sleep(time.Second) // the log is held for a minute for a node that dies before it has caught up
	s.crash(away)
	s.addAtLeader(500)
	s.await("the log to be truncated", func() bool { return first(s.leader().group().logs().FirstIndex()) > 300 })
	return s, away, s.load(4)
}

// A node that receives a snapshot also gets the entries after it, however long that takes: the log is not truncated before.
// Otherwise the node would need the next snapshot, for as long as clients write.
func TestSnapshotInstallDelaysTruncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, away, stop := withSlowSnapshots(t)
		began, at := time.Now(), s.leader().group().raft().LastIndex()
		n, err := s.start(away, nil)
		if err != nil {
			t.Fatal(err)
		}
		g := s.leader().group()
		s.await("it to have caught up", func() bool {
			applied, _ := n.group().replica.Applied()
			return applied > at && applied+32 > g.raft().LastIndex()
		})
		if took, count := time.Since(began), len(g.hooks().SnapshotsSent(away)); count != 1 {
			t.Errorf("catching up took %s and %d snapshots, want 1 snapshot", took, count)
		}
		if g.raft().LastIndex() < at+200 {
			t.Error("too few writes during the snapshot to trigger a truncation")
		}
		s.await("the log to be truncated again", func() bool { return first(g.logs().FirstIndex()) > at+16 })
		stop()
		s.check()
	})
}
