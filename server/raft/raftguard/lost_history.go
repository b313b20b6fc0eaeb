package raftguard

import (
	"io"

	"github.com/hashicorp/raft"
)

// Raft trusts that every leader has all committed entries. If a disk forgets entries without a trace, a leader may lack some. Raft
// then lets it replace them at a follower that has applied them, and the follower's replica skips their replacements. So each
// message of a leader is compared with the replica's last entry. The log would not do, because it is stale right after a snapshot.
//
// Tests: TestContradictions, TestDeposedLeaderStopsNobody, TestLostHistory.

// Position identifies an entry of a log.
type Position struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// conflictsWith reports whether no log can hold both entries. The terms in a log never fall.
func (p Position) conflictsWith(other Position) bool {
	switch {
	case p.Index < other.Index:
		return p.Term > other.Term
	case p.Index > other.Index:
		return p.Term < other.Term
	}
	return p.Term != other.Term
}

// Contradiction proves that a leader lacks an entry that this node has applied.
type Contradiction struct {
	Leader     string   `json:"leader"`
	LeaderTerm uint64   `json:"leader_term"`
	Entry      Position `json:"leader_entry"` // in the leader's log
	Applied    Position `json:"applied"`      // the last entry of this node's replica
}

// Agrees reports whether one log could hold both a leader's entries and this node's last applied entry. If not, the
// leader is deposed or has lost committed entries. A loss is reported once to Config.Contradicted, which stops the
// node, and all later calls return false. Agrees may be called concurrently.
func (t *Transport) Agrees(leader string, term uint64, entries ...Position) bool {
	var applied Position
	applied.Index, applied.Term = t.cfg.Replica.LastEntry()
	for _, entry := range entries {
		if !entry.conflictsWith(applied) {
			continue
		}
		// A leader of an older term may rightly lack entries that were committed later. This node stores a term before
		// it applies what was committed in that term, so the term is read after the replica.
		deposed := term < max(t.cfg.Log.Term.Load(), applied.Term)
		if !deposed && t.contradicted.CompareAndSwap(false, true) {
			t.cfg.Contradicted(Contradiction{Leader: leader, LeaderTerm: term, Entry: entry, Applied: applied})
		}
		return false
	}
	return !t.contradicted.Load()
}

// refuseContradiction rejects a leader's message whose entries conflict with the last entry that this node has applied.
// It reports whether it has answered the message, which Raft must then not get.
func (t *Transport) refuseContradiction(rpc raft.RPC) bool {
	switch req := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		entries := append(make([]Position, 0, 1+len(req.Entries)), Position{req.PrevLogEntry, req.PrevLogTerm})
		for _, e := range req.Entries {
			entries = append(entries, Position{e.Index, e.Term})
		}
		if t.Agrees(string(req.ID), req.Term, entries...) {
			return false
		}
		applied, _ := t.cfg.Replica.LastEntry()
		rpc.Respond(&raft.AppendEntriesResponse{Term: t.newestTerm(), LastLog: applied}, nil)
		return true
	case *raft.InstallSnapshotRequest:
		if t.Agrees(string(req.ID), req.Term, Position{req.LastLogIndex, req.LastLogTerm}) {
			return false
		}
		_, _ = io.Copy(io.Discard, t.boundStream(req, rpc.Reader)) // else the stream could not be used again
		rpc.Respond(&raft.InstallSnapshotResponse{Term: t.newestTerm()}, nil)
		return true
	}
	return false
}

// newestTerm returns the highest term that this node knows. A deposed leader steps down when it gets that.
func (t *Transport) newestTerm() uint64 {
	_, term := t.cfg.Replica.LastEntry()
	return max(t.cfg.Log.Term.Load(), term)
}
