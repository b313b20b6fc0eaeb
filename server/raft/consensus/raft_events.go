package consensus

import (
	"sort"

	"github.com/hashicorp/raft"

	"todod/server/events"
)

// Raft has no observer for votes, dropped entries or snapshots. So they are reported where it stores or sends them.

// voteReporter is the store of Raft's hard state. It reports each vote once that is on disk. A pre-vote is not stored, so a
// node that is cut off reports nothing.
type voteReporter struct {
	raft.StableStore
	g *Group
}

// Set stores a vote. Raft stores nothing else with it.
func (v voteReporter) Set(key, value []byte) error {
	if err := v.StableStore.Set(key, value); err != nil {
		return err
	}
	if v.g.started.Load() { // without a leader, the vote may be the only measurement of the disk
		v.g.fitElectionTimeout()
	}
	if term, candidate := v.g.logs.CurrentVote(); candidate != "" {
		v.g.cfg.RaftEvent(events.Event{Type: events.VoteGranted, Term: term, Peer: candidate})
	}
	return nil
}

// dropReporter is Raft's log. It reports the entries that a leader overwrites (the Raft paper, section 5.3).
type dropReporter struct {
	raft.LogStore
	g *Group
}

// DeleteRange deletes entries. A deletion after a snapshot begins at an entry that the replica holds, and is not reported.
func (d dropReporter) DeleteRange(first, last uint64) error {
	var dropped []events.Event
	if applied, _ := d.g.replica.LastEntry(); first > applied {
		dropped = d.describe(first, last)
	}
	if err := d.LogStore.DeleteRange(first, last); err != nil {
		return err
	}
	for _, e := range dropped {
		d.g.cfg.RaftEvent(e)
	}
	return nil
}

// describe returns one EntriesDropped event for each term among the log entries from first to last.
// Terms never fall along a log, so a binary search finds the end of each.
func (d dropReporter) describe(first, last uint64) (dropped []events.Event) {
	termAt := func(index uint64) uint64 {
		var entry raft.Log
		_ = d.GetLog(index, &entry) // the log itself reports an error
		return entry.Term
	}
	for first <= last {
		term := termAt(first)
		sameTermAfter := sort.Search(int(last-first), func(i int) bool { return termAt(first+1+uint64(i)) != term })
		end := first + uint64(sameTermAfter)
		dropped = append(dropped, events.Event{
			Type: events.EntriesDropped, Term: d.g.logs.Term.Load(), First: first, Last: end, EntryTerm: term,
		})
		first = end + 1
	}
	return dropped
}

// reportSnapshot reports a snapshot that this node has sent or installed.
func (g *Group) reportSnapshot(req *raft.InstallSnapshotRequest, to string) {
	e := events.Event{Type: events.SnapshotSent, Term: req.Term, Peer: to, Last: req.LastLogIndex, EntryTerm: req.LastLogTerm}
	if to == g.id {
		e.Type, e.Peer = events.SnapshotInstalled, string(req.ID)
	}
	g.cfg.RaftEvent(e)
}
