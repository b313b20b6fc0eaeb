package peer

import (
	"sync"
	"time"
)

// RefusalTracker distinguishes persistent refusals from a single refusal, which may be based on stale information.
type RefusalTracker struct {
	Gap   time.Duration // a longer gap between refusals starts the count again
	Lasts time.Duration // how long they must last

	mu          sync.Mutex
	since, last time.Time
}

// Persists records a refusal and reports whether the refusals have lasted long enough.
func (t *RefusalTracker) Persists() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if now.Sub(t.last) > t.Gap {
		t.since = now
	}
	t.last = now
	return now.Sub(t.since) > t.Lasts
}
