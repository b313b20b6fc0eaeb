package raftguard

import (
	"reflect"

	"github.com/hashicorp/raft"
)

// A candidate stores its term and its vote before it asks most voters, so an election waits for two disks in a row. The
// requests are therefore sent while the candidate's own write runs. Their answers are kept until Raft asks to send the
// same requests, which it does only after that write. So the candidate counts no vote before its term is on disk.
//
// A candidate that crashes meanwhile has collected votes that nobody counts. server/DESIGN.md says why it may stand in
// that term again.
//
// In format 1 of the log the candidate's write takes six syncs. Voters with faster disks would give up on it meanwhile, so
// it sends no early requests.
//
// Tests: TestFailoverSyncs, TestCandidateCrashesBeforeItsVote, TestEarlyVoteCountsForItsOwnRequest.

// earlyVote is a request for a vote that was sent before Raft asked for it. resp and err are set once done is closed.
type earlyVote struct {
	req  raft.RequestVoteRequest
	done chan struct{}
	resp raft.RequestVoteResponse
	err  error
}

// askAhead sends the other voters the request that Raft will send once this node has stored its vote in a new term.
func (t *Transport) askAhead(term uint64, servers []raft.Server) {
	isTransfer := t.toldToStand.Swap(false)
	var last raft.Log
	if !t.cfg.Log.HasWholeVotes() || t.store.GetLog(t.raft.Load().LastIndex(), &last) != nil {
		return
	}
	self := []byte(t.LocalAddr())
	req := raft.RequestVoteRequest{
		RPCHeader:          raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self},
		Term:               term,
		LastLogIndex:       last.Index,
		LastLogTerm:        last.Term,
		LeadershipTransfer: isTransfer,
	}
	//lint:ignore SA1019 Raft sets this field too, and the two requests must be equal.
	req.Candidate = self

	for _, voter := range servers {
		if voter.Suffrage != raft.Voter || voter.Address == t.LocalAddr() {
			continue
		}
		early := &earlyVote{req: req, done: make(chan struct{})}
		t.paceOf(voter.ID).vote.Store(early)
		t.done.Go(func() {
			defer close(early.done)
			early.err = t.requestVote(voter.ID, voter.Address, &early.req, &early.resp)
		})
	}
}

// noteTimeoutNow records that Raft is told to stand. Voters must answer its next request even if they know a leader.
// If Raft does not obey, the next early request differs from Raft's own, which only costs a round trip.
func (t *Transport) noteTimeoutNow(command any) {
	if _, ok := command.(*raft.TimeoutNowRequest); ok {
		t.toldToStand.Store(true)
	}
}

// RequestVote implements raft.Transport. It returns the answer to an early request, if that was the same as this one.
func (t *Transport) RequestVote(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse,
) error {
	early := t.paceOf(id).vote.Swap(nil)
	if early == nil || !reflect.DeepEqual(&early.req, req) {
		return t.requestVote(id, to, req, resp)
	}
	<-early.done
	*resp = early.resp
	return early.err
}
