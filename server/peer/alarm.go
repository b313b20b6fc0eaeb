package peer

import (
	"sync"
	"time"
)

// Alarm distinguishes persistent refusals from a single refusal, which may be based on stale information.
type Alarm struct {
	Gap   time.Duration // a longer gap between refusals resets the alarm
	Lasts time.Duration // how long they must last

	mu          sync.Mutex
	since, last time.Time
}

// Persists records a refusal and reports whether the refusals have lasted long enough.
func (a *Alarm) Persists() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if now.Sub(a.last) > a.Gap {
		a.since = now
	}
	a.last = now
	return now.Sub(a.since) > a.Lasts
}
