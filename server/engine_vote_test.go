package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
)

// The leader crashes when it has just given a node its vote, and one of the two remaining nodes does not know that yet. They
// still elect a leader.
func TestLeaderCrashesDuringPromotion_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for round := range 20 {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.startCluster(3)                                     // returns as soon as the last promotion is committed
			time.Sleep(time.Duration(round%4) * time.Millisecond) // vary how far that news has spread
			s.crash("n1")
			if took := s.awaitWrite("n2"); took > 5*time.Second {
				t.Errorf("a write took %s, want at most 5s", took)
			}
			s.mustStart("n1", nil)
			s.checkAckedWrites()
		})
	}
}

// A node gets its vote only once it has the log, which holds the TLS keys of the members. n2 joins before n3, but
// pauses until n3 is a voter. It then answers pings before the leader sends it the log again. As a voter without the
// log it would not know the key of n3, and the two could not elect a leader.
func TestNewVoterKnowsAllMembers_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, extraPause := range []time.Duration{0, 30 * time.Millisecond, 300 * time.Millisecond, 3 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s, accepted, resume := newSim(t), make(chan struct{}), make(chan struct{})
			s.mustStart("n1", nil)
			s.mustStart("n2", func(c *Config) {
				c.Join = []string{"n1:80"}
				c.step = func(_ context.Context, at string) {
					if at == "join: accepted" {
						close(accepted)
						<-resume
					}
				}
			})
			<-accepted

			s.mustStart("n3", func(c *Config) { c.Join = []string{"n1:80"} })
			s.awaitVoters(2) // n1 and n3
			time.Sleep(extraPause)
			close(resume)
			s.awaitVoters(3)

			// As soon as n2 is a voter, it must be able to elect a leader with n3.
			s.crash("n1")
			s.awaitWrite("n2")
		})
	}
}

// A vote depends on the candidate's log alone, not on the configuration. Even n9, which is no member, gets the vote
// with a complete log. No candidate gets it with a log that is one entry behind.
func TestVoteDependsOnLogOnly(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		for i, id := range s.followers() {
			g := s.node(id).group()
			index, term := g.lastLog()
			for _, candidate := range []string{"n1", "n2", "n3", "n9"} {
				for _, behind := range []uint64{1, 0} {
					name := fmt.Sprintf("%s votes on %s, which is %d behind", id, candidate, behind)
					newTerm := g.raft().CurrentTerm() + uint64(i) + 1 // the follower has not voted in it
					req := &raft.RequestVoteRequest{
						RPCHeader: raft.RPCHeader{
							ProtocolVersion: raft.ProtocolVersionMax,
							ID:              []byte(candidate),
							Addr:            []byte(candidate + ":70"),
						},
						Term:               newTerm,
						LastLogTerm:        term,
						LastLogIndex:       index - behind,
						LeadershipTransfer: true, // or a follower that has a leader would refuse
					}
					var resp raft.RequestVoteResponse
					transport := s.leader().group().transport()
					if err := transport.RequestVote(raft.ServerID(id), raft.ServerAddress(id), req, &resp); err != nil {
						t.Fatalf("%s: the request for a vote failed: %v", name, err)
					}
					if want := behind == 0; resp.Granted != want {
						t.Errorf("%s: granted %v, want %v", name, resp.Granted, want)
					}
				}
			}
		}
	})
}
