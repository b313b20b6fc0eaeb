package server

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/raftguard"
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
	s.crash(away)
	s.addAtLeader(500)
	s.await("the log to be truncated", func() bool { return first(s.leader().group().logs.FirstIndex()) > 300 })
	return s, away, s.load(4)
}

// A node that receives a snapshot also gets the entries after it, however long that takes: the log is not truncated before.
// Otherwise the node would need the next snapshot, for as long as clients write.
func TestSnapshotInstallDelaysTruncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, away, stop := withSlowSnapshots(t)
		began, at := time.Now(), s.leader().group().raft.LastIndex()
		n, err := s.start(away, nil)
		if err != nil {
			t.Fatal(err)
		}
		g := s.leader().group()
		s.await("it to have caught up", func() bool {
			applied, _ := n.group().replica.Applied()
			return applied > at && applied+32 > g.raft.LastIndex()
		})
		if took, count := time.Since(began), g.snapshotsSent.count(away); count != 1 {
			t.Errorf("catching up took %s and %d snapshots, want 1 snapshot", took, count)
		}
		if g.raft.LastIndex() < at+200 {
			t.Error("too few writes during the snapshot to trigger a truncation")
		}
		s.await("the log to be truncated again", func() bool { return first(g.logs.FirstIndex()) > at+16 })
		stop()
		s.check()
	})
}

// The log is truncated anyway if it has grown too much, if the disk is full, or if the node has had enough time.
func TestLogHoldIsBounded(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader().group()
		_, rc, err := g.logHold.Snapshots(g.replica.Snapshots()).Open("replica")
		if err != nil {
			t.Fatal(err)
		}
		keeps := func(want bool, why string) {
			t.Helper()
			if got := g.holdsLog(); got != want {
				t.Errorf("%s: kept %v", why, got)
			}
		}
		keeps(true, "a snapshot is being sent")
		g.logs.Snapshotted(-maxHeldLog)
		keeps(false, "the log reached maxHeldLog")
		g.logs.Snapshotted(maxHeldLog)
		s.fillDisks(0)
		keeps(false, "the disk is full")
		s.fillDisks(plenty)
		keeps(true, "there is room again")
		g.logHold.Installed("n9") // a node that never reports progress
		if err := rc.Close(); err != nil {
			t.Error(err)
		}
		time.Sleep(raftguard.HoldFor - time.Second)
		keeps(true, "the follower is still behind")
		time.Sleep(time.Second)
		keeps(false, "the hold expired")
		g.logHold.Installed("n9")
		keeps(true, "the follower installed another snapshot")
		g.logHold.CaughtUp("n9")
		keeps(false, "the follower caught up")
		if _, _, err := g.logHold.Snapshots(g.replica.Snapshots()).Open("received"); err == nil {
			t.Error("opened a snapshot that does not exist")
		}
		keeps(false, "nothing was opened")
	})
}
