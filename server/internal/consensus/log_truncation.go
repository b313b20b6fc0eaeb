package server

import "github.com/hashicorp/raft"

// truncateLog makes Raft take a snapshot and truncate the log when the log gets long. A snapshot costs a replica flush. Raft's
// own threshold is not used. It counts from zero after each restart, so a node that restarts often would never reach it.
func (g *group) truncateLog() {
	for tried := uint64(0); wait(g.ctx, untilTick(compactEvery)); {
		first, err1 := g.logs.FirstIndex()
		last, err2 := g.logs.LastIndex()
		if err1 != nil || err2 != nil {
			continue // reported by the log itself
		}
		if last-first < g.node.cfg.TrailingLogs+g.node.cfg.SnapshotEntries && g.logs.Fresh() < snapshotBytes || last == tried || g.holdsLog() {
			continue
		}
		tried = last
		conf := g.raft.ReloadableConfig()
		if conf.TrailingLogs = g.trailingEntries(first, last); conf.TrailingLogs == 0 {
			continue // reported by the log itself
		}
		if err := g.raft.ReloadConfig(conf); err != nil {
			g.node.log.Error("could not set how many log entries to keep", "err", err)
		}
		size := g.logs.Fresh()
		if err := g.raft.Snapshot().Error(); err != nil {
			g.node.log.Debug("no snapshot taken, trying again", "err", err)
			continue
		}
		g.logs.Snapshotted(size)
	}
}

// trailingEntries returns how many entries stay in the log after a snapshot, 0 if the log cannot be read.
func (g *group) trailingEntries(first, last uint64) (n uint64) {
	size := 0
	for i := last; i >= first && n < g.node.cfg.TrailingLogs && (size < trailingBytes || n < minTrailingLogs); i-- {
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
func (g *group) holdsLog() bool {
	return g.logs.Fresh() < maxHeldLog && !g.disk.Low() && g.logHold.Active()
}
