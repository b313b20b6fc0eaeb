package server

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node that receives a snapshot also gets the entries after it, however long that takes: the log is not truncated before.
// Otherwise the node would need the next snapshot, for as long as clients write.
func TestSnapshotInstallDelaysTruncation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, away, stop := startWithSlowSnapshots(t)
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
		s.checkAckedWrites()
	})
}
