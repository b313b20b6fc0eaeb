package consensus

import (
	"sync"
	"time"

	"todod/server/events"
	"todod/server/internal/tick"
)

// Sending loopCount snapshots to one node within loopWithin counts as a snapshot loop, whether or not they arrive.
const (
	loopCount  = 3
	loopWithin = 5 * time.Minute
	loopPause  = 100 * time.Millisecond
)

// snapshotCounter counts the snapshots that this node sent as leader.
type snapshotCounter struct {
	mu       sync.Mutex
	sent     map[string][]time.Time
	reported map[string]time.Time // when the loop was last reported
}

// add records a snapshot that was sent to a node, and returns how many the node got within loopWithin. From loopCount
// on that is a loop, which is to be reported once in each such period.
func (s *snapshotCounter) add(to string) (count int, reportLoop bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent == nil {
		s.sent, s.reported = map[string][]time.Time{}, map[string]time.Time{}
	}
	now := time.Now()
	s.sent[to] = append(s.recent(to), now)
	count = len(s.sent[to])
	reportedAt, wasReported := s.reported[to]
	reportedLately := wasReported && now.Sub(reportedAt) < loopWithin
	if count < loopCount || reportedLately {
		return count, false
	}
	s.reported[to] = now
	return count, true
}

// recent returns the snapshots sent to a node within loopWithin. It is called with mu held.
func (s *snapshotCounter) recent(to string) []time.Time {
	all := s.sent[to]
	for len(all) > 0 && time.Since(all[0]) > loopWithin {
		all = all[1:]
	}
	return all
}

// loops returns the number of nodes in a loop.
func (s *snapshotCounter) loops() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for to := range s.sent {
		if len(s.recent(to)) >= loopCount {
			n++
		}
	}
	return n
}

// onSnapshotSent records that a node has received a snapshot.
func (g *Group) onSnapshotSent(to string) {
	g.metrics.snapshots.Inc()
	g.logHold.Installed(to)
	g.countSnapshot(to)
}

// countSnapshot counts a snapshot and reports a loop. In a loop it pauses after each snapshot. The pause is short: the
// log is truncated meanwhile, and the next snapshot must not be too old again.
func (g *Group) countSnapshot(to string) {
	count, reportLoop := g.snapshotsSent.add(to)
	if reportLoop {
		g.cfg.Event(events.SnapshotLoop, to, g.raft.CurrentTerm())
		g.log.Error("a node is sent snapshots over and over: check its log, its disk and its network",
			"peer", to, "times", count, "within", loopWithin)
	}
	if count >= loopCount {
		tick.Wait(g.ctx, loopPause)
	}
}

// SnapshotSize returns the size in bytes of the snapshot that this node is receiving, or 0.
func (g *Group) SnapshotSize() int64 {
	_, size := g.transport.Receiving()
	return size
}
