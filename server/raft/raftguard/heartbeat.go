package raftguard

import "github.com/hashicorp/raft"

// Raft handles heartbeats outside its main goroutine, so that they do not wait for the disk. But its handler is appendEntries,
// which may change the state and the term while the main goroutine still acts as leader of the old term (processHeartbeat). The
// next entry that the main goroutine appends then carries the new leader's term. Two entries with the same index and term count
// as equal, so this node would never get the new leader's entry.
//
// Only a heartbeat of the current term at a follower takes this fast path, because it cannot change anything. All others go
// through the main goroutine.
//
// That goroutine is busy for as long as a snapshot arrives. A candidate would answer no heartbeat meanwhile, and the leader could lose
// its majority. So a heartbeat precedes each snapshot, and makes this node a follower.
//
// Tests: TestHeartbeatOfANewerTerm, TestSnapshotOverSlowLink_Race_Slow.

// SetHeartbeatHandler implements raft.Transport.
func (t *Transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	if handle == nil {
		t.NetworkTransport.SetHeartbeatHandler(nil)
		return
	}
	t.handleHeartbeat = handle
	t.NetworkTransport.SetHeartbeatHandler(t.Heartbeat)
}

// Heartbeat handles a heartbeat of a peer.
func (t *Transport) Heartbeat(rpc raft.RPC) {
	t.noteLeader(rpc)
	if !t.handleInPlace(rpc) {
		t.passToRaft(rpc)
	}
}

// handleInPlace handles a heartbeat outside Raft's main goroutine, where it need not wait for the disk. That is safe
// only at a follower of the same term, whose role and term the heartbeat cannot change. Otherwise the result is false.
// The lock holds the term still, because Raft stores a new term in the log before it uses it.
func (t *Transport) handleInPlace(rpc raft.RPC) bool {
	r := t.raft.Load()
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || r == nil {
		return false
	}
	t.cfg.Log.Term.Lock()
	defer t.cfg.Log.Term.Unlock()
	storedTerm := t.cfg.Log.Term.Load()
	if req.Term != storedTerm || r.CurrentTerm() != storedTerm || r.State() != raft.Follower {
		return false
	}
	t.handleHeartbeat(rpc)
	return true
}

// followSender passes a heartbeat of a snapshot's sender to Raft, and waits for the answer. Raft has then finished all
// earlier messages, so the log no longer grows. The result is false if the transport is closed.
func (t *Transport) followSender(req *raft.InstallSnapshotRequest) bool {
	beat := &raft.AppendEntriesRequest{RPCHeader: req.RPCHeader, Term: req.Term}
	answer := make(chan raft.RPCResponse, 1)
	if !t.passToRaft(raft.RPC{Command: beat, RespChan: answer}) {
		return false
	}
	select {
	case <-answer:
		return true
	case <-t.closed:
		return false
	}
}
