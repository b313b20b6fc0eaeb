package diskmeter

import (
	"testing"
	"testing/synctest"
	"time"
)

// The sync time is the shorter of the last two writes. Writes that overlap in one stall count once.
func TestSyncTimeIgnoresOneStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Meter
		write := func(took time.Duration) {
			time.Sleep(took)
			m.Wrote(took)
		}

		write(time.Millisecond)
		write(2 * time.Second)
		m.Wrote(time.Second) // a probe that began during the stall
		if got := m.SyncTime(); got != time.Millisecond {
			t.Errorf("after one stall the sync time is %s, want 1ms", got)
		}

		write(300 * time.Millisecond)
		if got := m.SyncTime(); got != 300*time.Millisecond {
			t.Errorf("after two slow writes the sync time is %s, want 300ms", got)
		}
	})
}
