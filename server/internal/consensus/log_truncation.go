package consensus

import (
	"slices"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
)

// truncateLog makes Raft take a snapshot and truncate the log when the log gets long. A snapshot costs a replica flush. Raft's
// own threshold is not used. It counts from zero after each restart, so a node that restarts often would never reach it.
func (g *Group) truncateLog() {
	for tried := uint64(0); tick.Wait(g.ctx, tick.Until(compactEvery)); {
		first, err1 := g.logs.FirstIndex()
		last, err2 := g.logs.LastIndex()
		if err1 != nil || err2 != nil {
			continue // reported by the log itself
		}
		if last-first < g.cfg.TrailingLogs+g.cfg.SnapshotEntries && g.logs.Fresh() < snapshotBytes || last == tried || g.holdsLog() {
			continue
		}
		tried = last
		conf := g.raft.ReloadableConfig()
		if conf.TrailingLogs = g.trailingEntries(first, last); conf.TrailingLogs == 0 {
			continue // reported by the log itself
		}
		if err := g.raft.ReloadConfig(conf); err != nil {
			g.log.Error("could not set how many log entries to keep", "err", err)
		}
		size := g.logs.Fresh()
		if err := g.raft.Snapshot().Error(); err != nil {
			g.log.Debug("no snapshot taken, trying again", "err", err)
			continue
		}
		g.logs.Snapshotted(size)
	}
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

// Compacted reports whether a log entry has left this node's log, and every other member has reported that it applied it.
func (g *Group) Compacted(index uint64) bool {
	first, err := g.logs.FirstIndex()
	return err == nil && first > index && !slices.ContainsFunc(g.MemberIDs(), func(id string) bool {
		p, _ := g.peers.state(id)
		return id != g.id && p.last.Applied < index
	})
}
