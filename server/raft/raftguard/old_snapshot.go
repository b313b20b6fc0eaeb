package raftguard

import (
	"io"

	"github.com/hashicorp/raft"
)

// Raft installs any snapshot that a leader sends, and then deletes its whole log. If the snapshot was delayed, or the leader does not
// know this node's progress, that drops acknowledged entries.
//
// So a node never installs a snapshot whose entries its log or its replica already holds (the thesis, 5.1). Its role does not
// matter, because a candidate that has skipped the pre-vote acknowledges entries too.
//
// Tests: TestOlderSnapshotKeepsLog, TestSnapshotDuringAppendKeepsLog, TestOlderSnapshotKeepsLogOfCandidate,
// TestOlderSnapshotKeepsUnappliedLog.

// answerOld answers a snapshot whose entries this node already holds, and returns false for any other. The answer is success, so
// the leader continues after the snapshot. followSender must come first, because an earlier message may still add entries.
func (t *Transport) answerOld(rpc raft.RPC, req *raft.InstallSnapshotRequest) bool {
	if req.Term < t.raft.Load().CurrentTerm() { // Raft refuses it, and tells the sender the newer term
		return false
	}
	if !t.holds(Position{req.LastLogIndex, req.LastLogTerm}) {
		return false
	}

	t.cfg.Logger.Info("ignored a snapshot whose entries this node already holds", "index", req.LastLogIndex)
	_, _ = io.Copy(io.Discard, rpc.Reader) // else the stream could not be used again
	rpc.Respond(&raft.InstallSnapshotResponse{Term: req.Term, Success: true}, nil)
	return true
}

// holds reports whether the log or the replica has a committed entry, and with it all earlier ones. The log is read first, because
// a truncation removes only entries that the replica has by then.
func (t *Transport) holds(committed Position) bool {
	var entry raft.Log
	err := t.cfg.Log.GetLog(committed.Index, &entry)
	if err == nil && entry.Term == committed.Term {
		return true
	}
	applied, _ := t.cfg.Replica.LastEntry()
	return applied >= committed.Index
}
