package server

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/raft/consensus"
)

// startAlone starts a node that may join another cluster, and returns when it is ready.
func (s *sim) startAlone(id string) *Node {
	s.t.Helper()
	n, err := s.start(id, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	s.await(id+" to lead itself", func() bool { return n.group() != nil && n.group().Leadership() != nil })
	return n
}

// These values name the arguments of createToken.
const (
	defaultNodeCount = 0 // one node for a replacement, or else enough to reach three members
	noReplacement    = ""
)

// createToken returns a join token from the node at. See Node.CreateToken for nodes and replace.
func (s *sim) createToken(at string, nodes int, replace string) string {
	s.t.Helper()
	t, err := s.node(at).CreateToken(context.Background(), nodes, replace)
	if err != nil {
		s.t.Fatal(err)
	}
	return t.Token
}

// joinToken returns a token from the node at that admits one new node.
func (s *sim) joinToken(at string) string {
	s.t.Helper()
	return s.createToken(at, 1, noReplacement)
}

// replacementToken returns a token from the node at that admits one node in the place of a member.
func (s *sim) replacementToken(at, member string) string {
	s.t.Helper()
	return s.createToken(at, 1, member)
}

// These values name the argument nonVoter of a join.
const (
	asVoter    = false
	asNonVoter = true
)

// joinByToken lets a new node join the cluster of n1.
func (s *sim) joinByToken(id string, nonVoter bool) {
	token := s.joinToken("n1")
	if err := s.startAlone(id).joinGroup(s.t.Context(), token, nonVoter); err != nil {
		s.t.Fatalf("the join of %s: %v", id, err)
	}
	s.awaitReady(id)
}

// joinAsNonVoter starts a new node, and lets it join the cluster of n1 without a vote.
func (s *sim) joinAsNonVoter(id string) error {
	s.mustStart(id, nil)
	s.await(id+" to lead itself", func() bool { return s.groupOf(id).Leadership() != nil })
	return s.node(id).JoinAsNonVoter(s.t.Context(), "n1:80")
}

// discardMachine destroys the machine of a node, and returns a token for its replacement.
func (s *sim) discardMachine(id string) string {
	s.t.Helper()
	s.crash(id)
	if err := os.RemoveAll(s.dataDir(id)); err != nil {
		s.t.Fatal(err)
	}
	var token NewToken
	s.retryAtLeader("a token for "+id, func(l *Node) (err error) {
		token, err = l.CreateToken(context.Background(), 1, id)
		return err
	})
	return token.Token
}

// replaceDead gives the ID of a member to a new machine, and waits for its vote.
func (s *sim) replaceDead(id string) {
	s.t.Helper()
	token := s.discardMachine(id)
	s.mustStart(id, func(c *Config) { c.Join = []string{token} })
	s.awaitVoter(id)
}

// joinUntil starts a new machine, which gets no more log entries once it has reached a step.
func (s *sim) joinUntil(id, token, step string) {
	s.t.Helper()
	reached, stop := context.WithCancel(context.Background())
	defer stop()
	s.mustStart(id, func(c *Config) {
		c.Join = []string{token}
		c.step = func(_ context.Context, at string) {
			if at == step && reached.Err() == nil {
				s.withholdLog(id)
				stop()
			}
		}
	})
	s.await(id+" to reach "+step, func() bool { return reached.Err() != nil && s.groupOf(id) != nil })
}

// awaitVoter waits until a replacement has its vote, as 'todod join' does.
func (s *sim) awaitVoter(id string) {
	s.t.Helper()
	s.await("the new "+id+" to have its vote", func() bool {
		if s.node(id).CheckData() != nil {
			return false
		}
		return slices.ContainsFunc(s.groupOf(id).Members(), func(m consensus.Member) bool { return m.ID == id && m.Voter })
	})
}

// checkNoCandidate watches a replacement that has no vote yet. The start of the log may list its ID as a voter.
func (s *sim) checkNoCandidate(id string) {
	s.t.Helper()
	for range 4 {
		time.Sleep(electionTimeout)
		if l := s.leader(); l != nil && l.id != id && slices.Contains(l.group().VoterIDs(), id) {
			return // a snapshot gave it all the data, so it was promoted before its first log entry
		}
		if state := s.groupOf(id).raft().State(); state != raft.Follower {
			s.t.Fatalf("the replacement of %s takes itself for the old voter, and is a %s", id, state)
		}
	}
}

// startWithoutN5 starts a cluster, and stops n5 once it has stored the members.
func startWithoutN5(t *testing.T, size int) *sim {
	s := newSim(t)
	s.startCluster(size)
	s.awaitEqualReplicas()
	time.Sleep(2 * time.Second)
	s.crash("n5")
	return s
}
