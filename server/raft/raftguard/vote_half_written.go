package raftguard

import "github.com/hashicorp/raft"

// Raft stores a vote in two writes, the term first (persistVote, hashicorp/raft#661). A crash between them pairs the new term
// with the candidate of an earlier vote. Raft takes a request of that candidate for a repeated one, and grants it without
// comparing logs. A node that lacks committed entries can then become leader and erase them (the thesis, 3.6.1).
//
// raftlog.Log.Set therefore stores the candidate first. But an older release may have left a half-written vote, which looks like
// a whole one and so must not be erased. refuseRepeat compares the logs that Raft does not. If the candidate's log is up to date,
// the vote is safe either way: no other candidate got one in that term.
//
// The comparison needs no lock on the log. This node reached the request's term before it stored the vote, so it has accepted
// nothing from a leader of an older term since.
//
// Tests: TestHalfWrittenVote_Race_Slow, TestRepeatedVoteRequest.

// refuseRepeat refuses a request in the term of the stored vote if the candidate's log is behind. It returns false for any other.
func (t *Transport) refuseRepeat(rpc raft.RPC, req *raft.RequestVoteRequest) bool {
	if !t.cfg.Log.VotedIn(req.Term) || t.upToDate(req) {
		return false
	}
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	rpc.Respond(&raft.RequestVoteResponse{RPCHeader: header, Term: t.cfg.Log.Term.Load()}, nil)
	return true
}

// upToDate reports whether a candidate's last entry is at least as new as the last ones of the log and the replica. The log is
// empty after a snapshot install. Raft is not asked, because requests arrive before Attach.
func (t *Transport) upToDate(req *raft.RequestVoteRequest) bool {
	covers := func(index, term uint64) bool {
		return req.LastLogTerm > term || req.LastLogTerm == term && req.LastLogIndex >= index
	}
	var last raft.Log
	index, err := t.cfg.Log.LastIndex()
	if err == nil && index != 0 {
		err = t.cfg.Log.GetLog(index, &last)
	}
	return err == nil && covers(last.Index, last.Term) && covers(t.cfg.Replica.LastEntry())
}
