package raftguard

import (
	"errors"

	"github.com/hashicorp/raft"

	"todod/server/raftlog"
)

// Raft compares the previous entry of an AppendEntries request with its own log. There are two cases in which that entry was
// truncated, or came in a snapshot, and Raft refuses every message of the leader from then on.
//
// In the first case, the entry is the last one that the replica holds. Raft knows its term while the log is empty. If the log
// holds entries of a deposed leader instead, it does not. logStore returns the term then.
//
// In the second case, the entry is older, because the leader does not know this node's progress. fitEntries moves the comparison
// to the replica's last entry. Applied entries are committed, so the leader has the same ones.
//
// Tests: TestFitEntries, TestLogTruncatedUpToDivergentEntry, TestCrashAfterSnapshotDiscardsOldLog.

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
			*log = raft.Log{Index: index, Term: term, Type: raft.LogNoop}
			return nil
		}
	}
	return err
}

// fitEntries rewrites an AppendEntries request so that Raft can process it.
func (t *Transport) fitEntries(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	fitted := *req
	defer boundCommit(&fitted)
	at, term := t.cfg.Replica.LastEntry()
	if len(req.Entries) == 0 || req.PrevLogEntry >= at {
		return &fitted
	}
	first, err := t.cfg.Log.FirstIndex()
	logReachesBack := first != 0 && first <= req.PrevLogEntry+1
	if err != nil || logReachesBack {
		return &fitted
	}
	known := min(at-req.PrevLogEntry, uint64(len(req.Entries)))
	fitted.PrevLogEntry, fitted.PrevLogTerm = at, term
	fitted.Entries = req.Entries[known:]
	return &fitted
}
