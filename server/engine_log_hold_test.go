package server

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node that receives a snapshot also gets the entries after it, however long that takes: the log is not truncated before.
// Otherwise the node would need the next snapshot, for as long as clients write.
func TestSnapshotInstallDelaysTruncation(t *testing.T) {
	const (
		caughtUpLag      = 32  // the writers go on, so the node is always some entries behind
		enoughToTruncate = 200 // entries
	)
	synctest.Test(t, func(t *testing.T) {
		s, away, stop := startWithSlowSnapshots(t)
		began, endAtReturn := time.Now(), s.leader().group().raft().LastIndex()
		n, err := s.start(away, nil)
		if err != nil {
			t.Fatal(err)
		}

		leader := s.leader().group()
		s.await("the node to have caught up", func() bool {
			applied, _ := n.group().replica.Applied()
			return applied > endAtReturn && applied+caughtUpLag > leader.raft().LastIndex()
		})
		if took, count := time.Since(began), len(leader.hooks().SnapshotsSent(away)); count != 1 {
			t.Errorf("catching up took %s and %d snapshots, want 1 snapshot", took, count)
		}
		if leader.raft().LastIndex() < endAtReturn+enoughToTruncate {
			t.Error("too few writes during the snapshot to trigger a truncation")
		}

		// With the install over, the leader drops the entries that it held back.
		s.await("the log to be truncated again", func() bool { return first(leader.logs().FirstIndex()) > endAtReturn+16 })
		stop()
		s.checkAckedWrites()
	})
}
