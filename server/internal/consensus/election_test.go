package consensus

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/calls"
)

// The conditions are checked again just before an election starts.
func TestFailoverGuards(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, ids := s.leader().id, s.followers()
		h := s.node(ids[0]).peers
		term := h.g.raft.CurrentTerm()
		cases := []struct {
			name   string
			h      *peerHealth
			leader string
			term   uint64
			want   bool
		}{
			{"follower of the dead leader", h, leader, term, true},
			{"another leads", h, ids[1], term, false},
			{"the term moved on", h, leader, term - 1, false},
			{"this node leads", s.node(leader).peers, leader, term, false},
		}
		for _, c := range cases {
			if got := c.h.mayReplaceLeader(c.leader, c.term); got != c.want {
				t.Errorf("%s: mayReplaceLeader = %v, want %v", c.name, got, c.want)
			}
		}
		// There is one attempt for each process of a peer.
		h.mu.Lock()
		p := h.nodes[leader]
		p.exitedBoot, p.replacedBoot = p.bootID, p.bootID
		h.mu.Unlock()
		other := s.node(ids[1]).peers // it would agree
		other.mu.Lock()
		other.nodes[leader].exitedBoot = other.nodes[leader].bootID
		other.mu.Unlock()
		h.onPeerExit(p)
		time.Sleep(time.Second)
		if h.g.raft.CurrentTerm() != term {
			t.Error("a second election started for the same boot ID")
		}
	})
}

// A member without a vote does not stand for election.
func TestNonvoterDoesNotReplaceLeader(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, g := s.leader(), s.node(s.followers()[0])
		release, err := leader.Leadership().HoldMembers(t.Context()) // or the leader would promote it again
		if err != nil {
			t.Fatal(err)
		}
		defer release()
		if err := leader.raft.DemoteVoter(raft.ServerID(g.id), 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		s.await("no vote", func() bool { return !slices.Contains(g.VoterIDs(), g.id) })
		if g.peers.mayReplaceLeader(leader.id, g.raft.CurrentTerm()) {
			t.Error("a member without a vote may stand for election")
		}
	})
}

func TestSuspicionHoldsForOneTerm(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, g := s.leader().id, s.node(s.followers()[0])
		term := g.raft.CurrentTerm()
		agrees := func(term uint64) bool {
			return g.peers.handleSilenceQuery(calls.JSON(silenceQuery{leader, term})).Exited
		}
		s.isolate(g.id)
		if agrees(term) {
			t.Error("the voter agreed before its own probe")
		}
		time.Sleep(minProbeWait + silenceTick)
		if before, same, after := agrees(term-1), agrees(term), agrees(term+1); before || !same || after {
			t.Errorf("agreed for the term before: %v, this term: %v, the next: %v", before, same, after)
		}
		time.Sleep(2 * pollTimeout)
		if agrees(term) {
			t.Error("the suspicion did not expire")
		}
	})
}
