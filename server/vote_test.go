package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// The leader crashes when it has just given a node its vote, and one of the two remaining nodes does not know that yet. They
// still elect a leader.
func TestLeaderCrashesDuringPromotion(t *testing.T) {
	for round := range 20 {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.startCluster(3)
			leader := s.node("n1").group()
			index := leader.raft.GetConfiguration().Index()
			s.await("the third vote is committed", func() bool { return leader.raft.CommitIndex() >= index })
			time.Sleep(time.Duration(round%4) * time.Millisecond)
			s.crash("n1")
			if took := s.awaitWrite("n2"); took > 5*time.Second {
				t.Errorf("a write took %s", took)
			}
			s.mustStart("n1", nil)
			s.check()
		})
	}
}

// A vote depends on the candidate's log alone, not on the configuration.
func TestVoteDependsOnLogOnly(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		for at, id := range s.followers() {
			g := s.node(id).group()
			index, term := g.lastLog()
			for _, candidate := range []string{"n1", "n2", "n3", "n9"} {
				for _, behind := range []uint64{1, 0} {
					name := fmt.Sprintf("%s votes on %s, which is %d behind", id, candidate, behind)
					next := g.raft.CurrentTerm() + uint64(at) + 1
					req := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax,
						ID: []byte(candidate), Addr: []byte(candidate + ":70")}, Term: next, LastLogTerm: term,
						LastLogIndex: index - behind, LeadershipTransfer: true}
					var resp raft.RequestVoteResponse
					if err := s.leader().group().trans.RequestVote(raft.ServerID(id), raft.ServerAddress(id), req, &resp); err != nil {
						t.Fatal(name, err)
					}
					if resp.Granted != (behind == 0) {
						t.Errorf("%s: granted %v", name, resp.Granted)
					}
				}
			}
		}
	})
}
