package raftguard

import (
	"errors"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// Raft compares the previous entry of an AppendEntries request with its own log. There are two cases in which that entry was
// truncated, or came in a snapshot, and Raft refuses every message of the leader from then on.
//
// In the first case, the entry is the last one that the replica holds. Raft knows its term while the log is empty. If the log
// holds entries of a deposed leader instead, it does not. logStore returns the term then, in a placeholder. A leader gets that
// placeholder too, if its log is truncated while it reads the entries of a message. checkOutgoing refuses that message.
//
// In the second case, the entry is older, because the leader does not know this node's progress. fitEntries moves the comparison
// to the replica's last entry. Applied entries are committed, so the leader has the same ones.
//
// Tests: TestFitEntries, TestLogTruncatedUpToDivergentEntry, TestCrashAfterSnapshotDiscardsOldLog,
// TestTruncationDuringSendKeepsWrite.

// placeholder marks the entry that logStore makes up. No real entry has this extension.
const placeholder = "placeholder"

type logStore struct {
	*raftlog.Log
	replica Replica
}

// GetLog implements raft.LogStore. If the log lacks the replica's last entry, it returns a no-op with that index and
// term, for Raft's consistency check. A follower that lacks the entry gets a snapshot, because the earlier entries are
// gone too.
func (s *logStore) GetLog(index uint64, log *raft.Log) error {
	err := s.Log.GetLog(index, log)
	if errors.Is(err, raft.ErrLogNotFound) {
		if at, term := s.replica.LastEntry(); at == index && at != 0 {
			*log = raft.Log{Index: index, Term: term, Type: raft.LogNoop, Extensions: []byte(placeholder)}
			return nil
		}
	}
	return err
}

// isPlaceholder reports whether logStore has made up an entry.
func isPlaceholder(entry *raft.Log) bool { return string(entry.Extensions) == placeholder }

// fitEntries returns a copy of an AppendEntries request that Raft can process. If the log is truncated beyond the
// request's previous entry, the copy starts after the replica's last entry instead. Its commit index is always bounded
// by its last entry.
func (t *Transport) fitEntries(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	fitted := *req
	defer boundCommit(&fitted) // later entries in this node's log may come from a deposed leader
	appliedIndex, appliedTerm := t.cfg.Replica.LastEntry()
	if len(req.Entries) == 0 || req.PrevLogEntry >= appliedIndex {
		return &fitted
	}
	first, err := t.cfg.Log.FirstIndex()
	logReachesBack := first != 0 && first <= max(req.PrevLogEntry, 1) // Raft does not look up entry 0
	if err != nil || logReachesBack {
		return &fitted
	}
	// Applied entries are committed, so the leader has the same ones, and they need no comparison.
	alreadyApplied := min(appliedIndex-req.PrevLogEntry, uint64(len(req.Entries)))
	fitted.PrevLogEntry, fitted.PrevLogTerm = appliedIndex, appliedTerm
	fitted.Entries = req.Entries[alreadyApplied:]
	return &fitted
}
