package consensus

import (
	"testing"
	"time"

	"todod/server/raftguard"
)

// The log is truncated anyway if it has grown too much, if the disk is full, or if the node has had enough time.
func TestLogHoldIsBounded(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader()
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
