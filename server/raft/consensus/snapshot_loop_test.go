package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// Three snapshots to one follower in a short time count as a loop. It is reported once, and ends after a quiet time.
func TestSnapshotLoopEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s snapshotCounter
		for i, want := range []bool{false, false, true, false} { // only the third of four snapshots is reported
			count, reported := s.add("n2")
			if count != i+1 || reported != want {
				t.Errorf("snapshot %d: counted %d, reported: %v, want reported: %v", i+1, count, reported, want)
			}
		}
		if n := s.loops(); n != 1 {
			t.Errorf("got %d loops, want 1", n)
		}

		time.Sleep(loopWithin + time.Second)
		if n := s.loops(); n != 0 {
			t.Errorf("%d loops after %s of quiet", n, loopWithin)
		}
	})
}
