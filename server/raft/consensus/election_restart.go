package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft draws a candidate's timer once, when the candidacy begins. A timer that was drawn for slow disks would go on for
// up to 40 s after the disks have recovered. So a lasting fall of the timeout restarts the timer.

// fallFactor is the factor by which the timeout may shrink without a restart. It covers the doublings.
const fallFactor = 1 << maxDoublings

// timeoutPeak is the highest recent election timeout. Its method may be called concurrently.
type timeoutPeak struct {
	mu         sync.Mutex
	highest    time.Duration
	lastNearAt time.Time // when a timeout was last within fallFactor of highest
}

// record notes the current timeout, and reports each lasting fall once. A fall must last as long as the new timer can
// run. So one fast sync of a slow disk cuts no election short, and restarts cannot keep the timer from expiring.
func (p *timeoutPeak) record(timeout time.Duration) (hasFallen bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if timeout*fallFactor >= p.highest {
		p.highest = max(p.highest, timeout)
		p.lastNearAt = time.Now()
		return false
	}

	longestTimer := 2 * timeout
	if time.Since(p.lastNearAt) < longestTimer {
		return false
	}
	p.highest = timeout
	p.lastNearAt = time.Now()
	return true
}

// restartCandidateTimer makes a candidate draw its timer from the current election timeout. Raft does so only when the
// heartbeat timeout falls, so that timeout is raised by a nanosecond and lowered again.
func (g *Group) restartCandidateTimer() {
	if g.raft.State() != raft.Candidate {
		return
	}
	g.reloadRaftConfig(func(c *raft.ReloadableConfig) {
		c.HeartbeatTimeout += time.Nanosecond
		c.ElectionTimeout = max(c.ElectionTimeout, c.HeartbeatTimeout) // Raft refuses a shorter one
	})
	g.reloadRaftConfig(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout -= time.Nanosecond })
}
