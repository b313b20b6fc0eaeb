package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
)

// truncateLog makes Raft take a snapshot and truncate the log when the log gets long, or has old entries. A snapshot costs
// a replica flush. Raft's own threshold is not used. It counts from zero after each restart, so a node that restarts often
// would never reach it.
func (g *Group) truncateLog() {
	for tried := uint64(0); tick.Wait(g.ctx, tick.Until(compactEvery)); {
		first, err1 := g.logs.FirstIndex()
		last, err2 := g.logs.LastIndex()
		if err1 != nil || err2 != nil {
			continue // reported by the log itself
		}
		long, keep := last-first >= g.cfg.TrailingLogs+g.cfg.SnapshotEntries || g.logs.Fresh() >= snapshotBytes, g.expired()
		if !long && keep == 0 || last == tried || g.holdsLog() {
			continue
		}
		tried = last
		trailing := g.trailingEntries(first, last)
		if trailing == 0 {
			continue // reported by the log itself
		}
		if keep != 0 {
			trailing = min(trailing, max(last, keep)-keep+1)
		}
		if err := g.snapshot(g.ctx, trailing); err != nil {
			g.log.Debug("no snapshot taken, trying again", "err", err)
		}
	}
}

// snapshot makes Raft take a snapshot, and delete the entries in it, except the last trailing ones of the log.
func (g *Group) snapshot(ctx context.Context, trailing uint64) error {
	select {
	case g.snapshotting <- struct{}{}:
		defer func() { <-g.snapshotting }()
	case <-ctx.Done():
		return ctx.Err()
	}

	g.reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = trailing })
	size := g.logs.Fresh()
	if err := g.raft.Snapshot().Error(); err != nil {
		return err
	}
	g.logs.Snapshotted(size)
	return nil
}

// expired returns the index before which the log is deleted for its age, or 0. So it does not keep what was deleted permanently.
// Nothing expires while a member lacks some of it. That member would need a snapshot, for which its disk or its link may be too small.
func (g *Group) expired() uint64 {
	keep := g.logs.Expired()
	if applied, _ := g.replica.Applied(); keep == 0 || applied < keep {
		return 0
	}
	if some, _ := g.Lagging(keep); some {
		return 0
	}
	return keep
}

// trailingEntries returns how many entries stay in the log after a snapshot, 0 if the log cannot be read.
func (g *Group) trailingEntries(first, last uint64) (n uint64) {
	size := 0
	for i := last; i >= first && n < g.cfg.TrailingLogs && (size < trailingBytes || n < minTrailingLogs); i-- {
		var entry raft.Log
		if err := g.logs.GetLog(i, &entry); err != nil {
			return 0
		}
		size += len(entry.Data)
		n++
	}
	return n
}

// holdsLog reports whether the log must not be truncated now. A log that takes too much room is truncated in any case.
func (g *Group) holdsLog() bool {
	return g.logs.Fresh() < maxHeldLog && !g.disk.Low() && g.logHold.Active()
}

// Compacted reports whether a log entry has left this node's log.
func (g *Group) Compacted(index uint64) bool {
	first, err := g.logs.FirstIndex()
	return err == nil && first > index
}

// Lagging reports whether some other member has not reported that it applied a log entry, and whether such a member has answered
// within DownAfter.
func (g *Group) Lagging(index uint64) (some, heard bool) {
	for _, id := range g.MemberIDs() {
		if p, _ := g.peers.state(id); id != g.id && p.last.Applied < index {
			some, heard = true, heard || time.Since(p.lastHeard) < DownAfter
		}
	}
	return some, heard
}
