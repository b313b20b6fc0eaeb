package diskmeter

import (
	"sync"
	"time"
)

// recentSyncs has the durations of the last two syncs that did not overlap.
type recentSyncs struct {
	mu             sync.Mutex
	last, previous time.Duration
	lastEnd        time.Time
}

// add records a sync that has just ended. It skips a sync that overlaps the last one, because one stall delays both.
func (r *recentSyncs) add(took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	began := now.Add(-took)
	if began.Before(r.lastEnd) {
		return
	}
	r.previous = r.last
	r.last = took
	r.lastEnd = now
}

// SyncTime returns how long a sync usually takes, or 0 before the second write. It is the shorter of the last two
// syncs, so that a single stall does not count.
func (m *Meter) SyncTime() time.Duration {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	return min(m.recent.last, m.recent.previous)
}
