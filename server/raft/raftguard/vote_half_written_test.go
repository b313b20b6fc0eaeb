package raftguard

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// Raft repeats a stored vote without comparing the logs, and a crash may have left that vote half written. So a request
// in the term of the stored vote reaches Raft only if the candidate's log is up to date. It must be as new as the last
// entries of both the voter's log and its replica. Each fakeReplica below is an index and a term.
func TestRepeatedVoteRequest(t *testing.T) {
	const voted = 9 // the term of the stored vote
	for _, c := range []struct {
		name      string
		logged    uint64      // the log's only entry, of term 3; 0 for none
		replica   fakeReplica // the index and term of the voter's last applied entry
		term      uint64      // of the request
		candidate fakeReplica // its last entry
		refused   bool
	}{
		{"the same log", 7, fakeReplica{6, 3}, voted, fakeReplica{7, 3}, false},
		{"a shorter log", 7, fakeReplica{6, 3}, voted, fakeReplica{6, 3}, true},
		{"a shorter log of a newer term", 7, fakeReplica{2, 3}, voted, fakeReplica{5, 4}, false},
		{"a longer log of an older term", 7, fakeReplica{6, 3}, voted, fakeReplica{20, 2}, true},
		{"behind a snapshot", 0, fakeReplica{6, 3}, voted, fakeReplica{5, 3}, true},
		{"level with a snapshot", 0, fakeReplica{6, 3}, voted, fakeReplica{6, 3}, false},
		{"behind a snapshot that replaces the log", 7, fakeReplica{12, 4}, voted, fakeReplica{11, 4}, true},
		{"a new term, which Raft must see", 7, fakeReplica{6, 3}, voted + 1, fakeReplica{1, 1}, false},
	} {
		// The voter has voted for n2. Errors of this setup are checked at the end.
		log, err := raftlog.Open(t.TempDir(), raftlog.Options{NoSync: true})
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(claimNewLog(log), log.SetTerm(voted),
			log.SetUint64([]byte("LastVoteTerm"), voted), log.Set([]byte("LastVoteCand"), []byte("n2")))
		if c.logged != 0 {
			err = errors.Join(err, log.StoreLog(&raft.Log{Index: c.logged, Term: 3}))
		}

		// The transport answers a refused request itself, and leaves any other to Raft.
		answer := make(chan raft.RPCResponse, 1)
		trans := &Transport{cfg: Config{Log: log, Replica: c.replica}}
		req := &raft.RequestVoteRequest{Term: c.term, LastLogIndex: c.candidate.index, LastLogTerm: c.candidate.term}
		refused := trans.refuseRepeat(raft.RPC{Command: req, RespChan: answer}, req)
		if refused != c.refused || refused != (len(answer) == 1) {
			t.Errorf("%s: refused %v, with %d answers", c.name, refused, len(answer))
		} else if refused {
			if resp := (<-answer).Response.(*raft.RequestVoteResponse); resp.Granted || resp.Term != voted {
				t.Errorf("%s: the answer is %+v, want no vote in term %d", c.name, resp, voted)
			}
		}

		if !log.VotedIn(voted) {
			t.Errorf("%s: the vote is gone", c.name)
		}
		if err := errors.Join(err, log.Close()); err != nil {
			t.Fatal(err)
		}
	}
}
