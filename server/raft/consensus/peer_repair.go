package consensus

import (
	"context"
	"strings"

	"todod/server/internal/report"
	"todod/server/raft/peer/calls"
)

// askRepair updates the progress of a member's repair after a ping. A node under repair runs without Raft, and its pong is empty.
func (h *peerHealth) askRepair(p *peerState, emptyPong bool) {
	var progress []byte
	if emptyPong {
		ctx, cancel := context.WithTimeout(h.g.ctx, calls.Timeout)
		defer cancel()
		progress, _ = p.client.Call(ctx, calls.Repair, nil) // empty after an error
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	p.repairProgress = report.Shorten(string(progress))
}

// downloads reports whether a member is receiving a replica.
func (p *peerState) downloads() bool {
	return p.repairProgress != "" && !strings.HasPrefix(p.repairProgress, report.RepairFails)
}

// RepairProgress returns the progress of another member that is downloading a replica, why it cannot, or "".
func (g *Group) RepairProgress(id string) string {
	p, _ := g.peers.state(id)
	return p.repairProgress
}
