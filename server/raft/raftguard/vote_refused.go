package raftguard

import (
	"slices"

	"github.com/hashicorp/raft"
)

// Raft refuses its vote in two cases where it should judge a candidate by its log alone.
//
// First, the candidate is not a voter in this node's configuration. But the log of this node may lack the entry that promoted it.
// If the leader dies at that moment, the two nodes left of three could never elect a leader. A majority of votes is safe whatever
// configuration the voters know, and a candidate that was itself left behind has the shorter log.
//
// Second, this node still knows a leader. Heartbeats are handled outside the main goroutine, so a heartbeat can set the leader
// just as this node becomes a candidate. The node would then refuse all other candidates until it wins.
//
// Tests: TestVoteDependsOnLogOnly, TestLeaderCrashesDuringPromotion_Slow.

// rewriteVote rewrites a request for a vote or pre-vote, so that Raft judges it by the candidate's log alone. Raft
// would refuse if its own outdated configuration lacks the candidate, or if it is a candidate that still remembers a
// leader.
func (t *Transport) rewriteVote(command any) any {
	r := t.raft.Load()
	if r == nil { // Raft has not started yet
		return command
	}

	servers := r.GetConfiguration().Configuration().Servers
	isVoter := func(s raft.Server) bool { return s.Suffrage == raft.Voter }
	isNotVoter := func(id []byte) bool {
		return !slices.ContainsFunc(servers, func(s raft.Server) bool { return isVoter(s) && string(s.ID) == string(id) })
	}
	leader, _ := r.LeaderWithID()
	hasStaleLeader := leader != "" && r.State() == raft.Candidate

	switch req := command.(type) {
	case *raft.RequestVoteRequest:
		fitted := *req
		if isNotVoter(req.ID) {
			fitted.ID = nil // without an ID, Raft skips its check of the configuration, and votes for the address
		}
		// With this flag, Raft ignores that it knows a leader.
		fitted.LeadershipTransfer = req.LeadershipTransfer || hasStaleLeader
		return &fitted
	case *raft.RequestPreVoteRequest:
		fitted := *req
		if i := slices.IndexFunc(servers, isVoter); i >= 0 && isNotVoter(req.ID) {
			fitted.ID = []byte(servers[i].ID) // any voter's ID passes Raft's check, and a pre-vote is not stored
		}
		if hasStaleLeader {
			fitted.Addr = []byte(leader) // Raft refuses all candidates but the leader that it remembers
		}
		return &fitted
	}
	return command
}
