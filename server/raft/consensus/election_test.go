package consensus

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/raft/peer/calls"
)

// A follower that sees the leader's process exit starts an election early. Just before, mayReplaceLeader checks again
// that it still follows that leader in the same term. It also starts only one election for each process that exits.
func TestFailoverGuards(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, followers := s.leader().id, s.followers()
		health := s.node(followers[0]).peers
		term := health.g.raft.CurrentTerm()
		cases := []struct {
			name   string
			health *peerHealth
			leader string // the node that has exited
			term   uint64
			want   bool
		}{
			{"follower of the dead leader", health, leader, term, true},
			{"another leads", health, followers[1], term, false},
			{"the term moved on", health, leader, term - 1, false},
			{"this node leads", s.node(leader).peers, leader, term, false},
		}
		for _, c := range cases {
			if got := c.health.mayReplaceLeader(c.leader, c.term); got != c.want {
				t.Errorf("%s: mayReplaceLeader = %v, want %v", c.name, got, c.want)
			}
		}

		// There is one attempt for each process of a peer, which its boot ID names. Mark that attempt as made, and
		// report the exit again.
		health.mu.Lock()
		leaderState := health.nodes[leader]
		leaderState.exitedBoot, leaderState.replacedBoot = leaderState.bootID, leaderState.bootID
		health.mu.Unlock()
		other := s.node(followers[1]).peers // this voter has seen the exit too, so it would agree
		other.mu.Lock()
		other.nodes[leader].exitedBoot = other.nodes[leader].bootID
		other.mu.Unlock()

		health.onPeerExit(leaderState)
		time.Sleep(time.Second)
		if health.g.raft.CurrentTerm() != term {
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

// A candidate asks a voter whether the leader is silent. The voter agrees only after its own probe of the leader got no
// answer, only for the current term, and only for a short time.
func TestSuspicionHoldsForOneTerm(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, g := s.leader().id, s.node(s.followers()[0])
		term := g.raft.CurrentTerm()
		agrees := func(term uint64) bool {
			return g.peers.handleSilenceQuery(calls.JSON(silenceQuery{leader, term})).Exited
		}

		// The first question starts the probe, which cannot reach the leader.
		s.isolate(g.id)
		if agrees(term) {
			t.Error("the voter agreed before its own probe")
		}

		time.Sleep(minProbeWait + silenceTick)
		before, same, after := agrees(term-1), agrees(term), agrees(term+1)
		if before || !same || after {
			t.Errorf("agreed for the term before: %v, this term: %v, the next: %v", before, same, after)
		}

		time.Sleep(2 * pollTimeout)
		if agrees(term) {
			t.Error("the suspicion did not expire")
		}
	})
}
