package raftguard

import (
	"io"

	"github.com/hashicorp/raft"
)

// Raft installs any snapshot that a leader sends, even one below this node's applied index. That would drop acknowledged entries.
// A leader whose streams were blocked does not know a follower's progress, and may send one. Such a snapshot is answered without
// installing it.
//
// Test: TestOlderSnapshotKeepsLog.

// skipSnapshot answers a snapshot that need not be installed, and returns false for any other.
func (t *Transport) skipSnapshot(rpc raft.RPC, req *raft.InstallSnapshotRequest) bool {
	resp := t.answerOld(req)
	if resp == nil {
		return false
	}
	_, _ = io.Copy(io.Discard, rpc.Reader) // else the stream could not be used again
	rpc.Respond(resp, nil)
	return true
}

// answerOld returns the response to a snapshot from the current leader that this follower does not need, or else nil.
//
// Success means that the leader can continue after the snapshot: the log still holds its last entry. If the log begins
// above it, the leader would have found an entry in common, so the message is an old one. But if nothing in the log was
// ever applied, there may be no such entry.
func (t *Transport) answerOld(req *raft.InstallSnapshotRequest) *raft.InstallSnapshotResponse {
	r := t.raft.Load()
	if req.Term != r.CurrentTerm() || r.State() != raft.Follower { // Raft itself must handle a change of term or role
		return nil
	}
	var entry raft.Log
	if err := t.store.GetLog(req.LastLogIndex, &entry); err == nil && entry.Term == req.LastLogTerm {
		// The thesis, 5.1: a log that has the snapshot's last entry is kept. Later entries may be acknowledged, even if this node
		// does not know yet that it is committed.
		return &raft.InstallSnapshotResponse{Term: req.Term, Success: true}
	}
	applied, _ := t.cfg.Replica.Applied()
	first, err1 := t.cfg.Log.FirstIndex()
	last, err2 := t.cfg.Log.LastIndex()
	if err1 != nil || err2 != nil || applied < req.LastLogIndex { // a snapshot that is ahead of the replica is needed
		return nil
	}

	// The replica has all that the snapshot has, so installing it could only drop acknowledged entries.
	logEmpty := last == 0
	inLog := first <= req.LastLogIndex && req.LastLogIndex <= last
	endsAtSnapshot := logEmpty && applied == req.LastLogIndex
	canContinue := inLog || endsAtSnapshot
	if canContinue || logEmpty || applied >= first { // applied >= first: the log has an entry in common with the leader
		t.cfg.Logger.Info("ignored a snapshot that is older than the replica", "index", req.LastLogIndex, "applied", applied)
		return &raft.InstallSnapshotResponse{Term: req.Term, Success: canContinue}
	}
	return nil
}
