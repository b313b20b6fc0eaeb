package raftguard

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Raft keeps sending to a follower that is down. Once the log is truncated, it opens a snapshot for each attempt before it dials,
// which reads the whole replica. So a message that failed does not return while the follower's heartbeats fail too. This also
// spares a follower that comes back Raft's pause of up to 10 s between attempts.
//
// Test: TestNoSnapshotForNodeThatIsDown.

// awaitFollower waits until a follower answers heartbeats, or this node no longer replicates to it in that term.
func (t *Transport) awaitFollower(id raft.ServerID, term uint64) {
	p, r := t.paceOf(id), t.raft.Load()
	for r != nil && p.down.Load() && r.State() == raft.Leader && r.CurrentTerm() == term &&
		slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool { return s.ID == id }) {
		select {
		case <-p.beat:
		case <-time.After(t.cfg.ElectionTimeout):
		case <-t.cfg.Context.Done():
			return
		}
	}
}

// noteReachable records whether a heartbeat was answered, and wakes awaitFollower.
func (p *pace) noteReachable(answered bool) {
	if wasDown := p.down.Swap(!answered); wasDown {
		select {
		case p.beat <- struct{}{}:
		default:
		}
	}
}
