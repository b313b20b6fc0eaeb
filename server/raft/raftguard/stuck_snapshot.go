package raftguard

import (
	"strconv"

	"github.com/hashicorp/raft"
)

// Installing a snapshot makes the log obsolete, but Raft keeps the index and term of its last entry in memory
// (hashicorp/raft#697). That entry may be above the snapshot, or at its end in another term, if this node was an isolated leader.
// Every later AppendEntries then fails the consistency check, and the leader resends the snapshot forever. The files are correct,
// so restarting Raft clears the stale state.
//
// Tests: TestSnapshotReplacesDivergentLog, TestSnapshotLoopIsReported.

// installSnapshot passes a snapshot to Raft, unless this node does not need it. If the replaced log reached the
// snapshot's index, Raft keeps a stale last entry in memory (hashicorp/raft#697), and is restarted. The result is false
// if this Raft must get no more messages.
func (t *Transport) installSnapshot(rpc raft.RPC, req *raft.InstallSnapshotRequest) bool {
	t.receiving.Store(rpc.Reader.(*boundedStream)) // for reports of the progress
	defer t.receiving.Store(nil)
	if !t.followSender(req) {
		return false
	}
	if t.answerOld(rpc, req) {
		return true
	}

	cachesStaleEntry := t.lastInMemory() >= req.LastLogIndex
	// Intercept Raft's response, to learn whether the snapshot was installed.
	toLeader := rpc.RespChan
	fromRaft := make(chan raft.RPCResponse, 1)
	rpc.RespChan = fromRaft
	if !t.passToRaft(rpc) {
		return false
	}

	var result raft.RPCResponse
	select {
	case result = <-fromRaft:
	case <-t.closed:
		return false
	}

	if result.Error != nil {
		t.failures.Add(1)
	} else {
		t.ForgetFailedSnapshots()
	}
	resp, ok := result.Response.(*raft.InstallSnapshotResponse)
	installed := ok && result.Error == nil && resp.Success
	if installed {
		t.cfg.SnapshotArrived(req, string(t.LocalAddr()))
	}
	toLeader <- result // the channel is buffered

	if !cachesStaleEntry || !installed || t.cfg.Unguarded { // only tests set Unguarded
		return true
	}
	t.cfg.Logger.Info("restarting Raft: a snapshot replaced a log that had diverged", "index", req.LastLogIndex)
	t.cfg.Restart()
	return false
}

// lastInMemory returns Raft's cached last log index.
func (t *Transport) lastInMemory() uint64 {
	last, err := strconv.ParseUint(t.raft.Load().Stats()["last_log_index"], 10, 64)
	if err != nil {
		panic(err) // Raft has just formatted this number
	}
	return last
}
