package raftguard

import (
	"slices"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// Raft stores a new term, and then its vote in that term, and waits for the disk each time. In the paper both change in
// one step (figure 2). So the vote is stored with the term in the two cases where it follows at once. A candidate votes for
// itself. A voter votes for the candidate whose request raises its term, if that candidate's log is up to date.
//
// Nothing is stored later than Raft asks for it, so Raft never uses a term or a vote that is not on disk.
//
// Tests: TestFailoverSyncs, TestRefusedCandidateGetsNoStoredVote.

// stableStore is the hard state as Raft sees it.
type stableStore struct {
	*raftlog.Log
	t *Transport
}

// StableStore returns the hard state as Raft must see it.
func (t *Transport) StableStore() raft.StableStore { return stableStore{t.cfg.Log, t} }

// SetUint64 implements raft.StableStore. Only Raft's main goroutine raises the term, so the log cannot grow meanwhile.
func (s stableStore) SetUint64(key []byte, term uint64) error {
	r := s.t.raft.Load()
	if string(key) != "CurrentTerm" || term <= s.Term.Load() || r == nil {
		return s.Log.SetUint64(key, term)
	}

	request := s.t.voteRequest.Swap(nil)
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(s.t.LocalAddr()), Address: s.t.LocalAddr()}
	servers := r.GetConfiguration().Configuration().Servers
	switch {
	case r.State() == raft.Candidate && slices.Contains(servers, self): // in all other cases Raft becomes a follower first
		s.t.askAhead(term, servers)
		return s.SetTermAndVote(term, []byte(self.Address))
	case request != nil && request.Term == term && s.t.upToDate(request):
		return s.SetTermAndVote(term, request.Addr)
	}
	return s.SetTerm(term)
}

// noteVoteRequest records the request that Raft is about to judge, unless Raft will ignore it because it knows a leader.
// It is the filter of an observer, so it runs in Raft's main goroutine.
func (t *Transport) noteVoteRequest(o *raft.Observation) bool {
	if req, ok := o.Data.(raft.RequestVoteRequest); ok {
		if leader, _ := o.Raft.LeaderWithID(); leader == "" || req.LeadershipTransfer {
			t.voteRequest.Store(&req)
		}
	}
	return false
}
