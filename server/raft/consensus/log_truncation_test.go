package consensus

import (
	"testing"
	"time"

	"todod/server/raft/raftguard"
)

// A leader delays log truncation while a follower gets a snapshot and catches up. It truncates anyway if the log has
// grown too much, if the disk is full, or if the follower has had enough time.
func TestLogHoldIsBounded(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader()
		_, snapshot, err := g.logHold.Snapshots(g.replica.Snapshots()).Open("replica") // as Raft does to send a snapshot
		if err != nil {
			t.Fatal(err)
		}
		const held, released = true, false
		wantLog := func(want bool, why string) {
			t.Helper()
			if got := g.holdsLog(); got != want {
				t.Errorf("%s: holdsLog = %v, want %v", why, got, want)
			}
		}
		wantLog(held, "a snapshot is being sent")

		// A lack of room ends the hold.
		g.logs.Snapshotted(-maxHeldLog) // subtracts from the log's counted size, so this adds maxHeldLog
		wantLog(released, "the log reached maxHeldLog")
		g.logs.Snapshotted(maxHeldLog) // back to its true size
		s.fillDisks(0)                 // no byte is free
		wantLog(released, "the disk is full")
		s.fillDisks(plenty)
		wantLog(held, "there is room again")

		// After the transfer, the hold lasts for HoldFor, or until the follower has caught up.
		g.logHold.Installed("n9") // a node that never reports progress
		if err := snapshot.Close(); err != nil {
			t.Error(err)
		}
		time.Sleep(raftguard.HoldFor - time.Second)
		wantLog(held, "the follower is still behind")
		time.Sleep(time.Second)
		wantLog(released, "the hold expired")
		g.logHold.Installed("n9")
		wantLog(held, "the follower installed another snapshot")
		g.logHold.CaughtUp("n9")
		wantLog(released, "the follower caught up")

		// A snapshot that fails to open holds nothing.
		if _, _, err := g.logHold.Snapshots(g.replica.Snapshots()).Open("received"); err == nil {
			t.Error("opened a snapshot that does not exist")
		}
		wantLog(released, "nothing was opened")
	})
}
