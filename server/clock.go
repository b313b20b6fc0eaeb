package server

import (
	"time"

	"todod/server/clocks"
	"todod/server/nodeerr"
)

// measureClock compares the clocks. The other voters' clocks are extrapolated from their last answers, which also
// reveals a jump of this node's own clock.
func (h *peerHealth) measureClock() {
	conf := h.g.configuration()
	wall := h.g.node.cfg.Now().Round(0)
	all := voters(conf)
	var offsets []time.Duration
	h.mu.Lock()
	for _, v := range all {
		p := h.nodes[string(v.ID)]
		switch {
		case string(v.ID) == h.g.node.id:
			offsets = append(offsets, 0)
		case p != nil && p.boot != "" && time.Since(p.lastHeard) < maxClockOffset:
			offsets = append(offsets, p.clock.Add(time.Since(p.lastHeard)).Sub(wall))
		}
	}
	h.mu.Unlock()
	h.clock.Store(clocks.Compare(wall, offsets, len(all)))
}

// clockOffset returns how far this node's clock is ahead of the median, 0 while that is unknown.
func (g *group) clockOffset() time.Duration { return g.peers.clock.Load().Offset }

// clockError returns why this node may not timestamp commands. A clock that is years ahead would expire all idempotency keys
// permanently.
func (g *group) clockError() error {
	c := g.peers.clock.Load()
	switch step := c.Step(g.node.cfg.Now()); {
	case step.Abs() > maxClockOffset: // the clock jumped since the last comparison
		return nodeerr.Refuse(nodeerr.Clock, "the clock of the leader %s jumped by %s: try again when it has been compared with the other nodes", g.node.id, step.Abs().Round(time.Second))
	case !c.Known:
		return nodeerr.Refuse(nodeerr.Clock, "the leader %s has not compared its clock with the other nodes yet: try again", g.node.id)
	case c.Offset.Abs() > maxClockOffset:
		return nodeerr.Refuse(nodeerr.Clock, "the clock of the leader %s differs from the other nodes by %s: correct it", g.node.id, c.Offset.Abs().Round(time.Second))
	}
	return nil
}

// watchClock transfers leadership while this node's clock is too far off.
func (l *leadership) watchClock() {
	for wait(l.ctx, untilTick(time.Second)) {
		if l.g.clockError() == nil {
			continue
		}
		l.g.node.log.Error("the clock is off, transferring leadership", "offset", l.g.clockOffset())
		if err := l.g.transferLeadership(l.ctx, ""); err != nil {
			l.g.node.log.Warn("leadership transfer failed", "err", err)
		}
	}
}

// timestamp returns the time for a log entry in Unix ms. If the clock is off, it returns the last applied time and an error.
func (g *group) timestamp() (int64, error) {
	if err := g.clockError(); err != nil {
		return g.replica.Time(), err
	}
	return max(g.node.cfg.Now().UnixMilli(), g.replica.Time()), nil
}

// Now returns the time of the cluster, which one wrong clock does not affect. A node without a cluster returns its own clock. Now
// may be called concurrently.
func (n *Node) Now() time.Time {
	if g := n.group(); g != nil {
		return time.UnixMilli(max(g.now(), g.replica.Time()))
	}
	return n.cfg.Now()
}
