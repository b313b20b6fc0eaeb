package raftguard

import "github.com/hashicorp/raft"

// A node that waits for another node's slow disk times out, and asks for pre-votes. Raft grants a pre-vote just after
// it has stored a vote, even if it is about to win. The next term then ends the election that took so long. So a
// pre-vote is refused if it arrives while a term or a vote is being stored. That is as safe as losing the request.
//
// Test: TestElectionOnSlowDisks.

// refuseWhileVoting refuses a pre-vote while this node stores a term or a vote. It returns false at any other time.
func (t *Transport) refuseWhileVoting(rpc raft.RPC) bool {
	if !t.cfg.Log.Voting() {
		return false
	}
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: header, Term: t.cfg.Log.Term.Load()}, nil)
	return true
}
