package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// A loop is reported once, and ends after a quiet time.
func TestSnapshotLoopEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s snapshotCounter
		for i, want := range []bool{false, false, true, false} {
			if count, tell := s.add("n2"); count != i+1 || tell != want {
				t.Errorf("snapshot %d: counted %d, reported: %v", i+1, count, tell)
			}
		}
		if n := s.loops(); n != 1 {
			t.Errorf("%d loops", n)
		}
		time.Sleep(loopWithin + time.Second)
		if n := s.loops(); n != 0 {
			t.Errorf("%d loops after %s of quiet", n, loopWithin)
		}
	})
}
