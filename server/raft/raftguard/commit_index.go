package raftguard

import "github.com/hashicorp/raft"

// Raft commits up to the leader's commit index as far as this node's log reaches, though only the entries up to the end of the
// message were compared with the leader's log. Later entries may come from a deposed leader. The thesis bounds the commit index
// by the last new entry (figure 3.1).
//
// Test: TestFitEntries.

func boundCommit(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, req.PrevLogEntry+uint64(len(req.Entries)))
}
