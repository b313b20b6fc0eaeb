package peer

import (
	"sync"
	"time"
)

// Alarm tells a refusal that lasts from a single one, which may rest on outdated knowledge.
type Alarm struct {
	Gap   time.Duration // after a longer pause the refusals count from zero
	Lasts time.Duration // how long they must last

	mu          sync.Mutex
	since, last time.Time
}

// Persists notes another refusal and returns whether they have lasted long enough.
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
