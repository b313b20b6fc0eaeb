package server

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/nodeerr"
)

// withCluster runs a test on a cluster of voters in virtual time. Afterwards it heals the network, and checks that no
// acknowledged add was lost.
func withCluster(t *testing.T, size int, f func(t *testing.T, s *sim)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(size)
		time.Sleep(2 * pingEvery) // until all nodes have pinged each other
		f(t, s)
		s.net.heal()
		s.checkAckedWrites()
	})
}

// followers returns the running nodes that do not lead.
func (s *sim) followers() (ids []string) {
	s.t.Helper()
	leader := s.resolve("leader")
	for _, id := range s.running() {
		if id != leader {
			ids = append(ids, id)
		}
	}
	return ids
}

// runningExcept returns the first running node that is not in but.
func (s *sim) runningExcept(but ...string) string {
	for _, id := range s.running() {
		if !slices.Contains(but, id) {
			return id
		}
	}
	s.t.Fatal("no other node")
	return ""
}

// allBut returns all nodes except one, including the stopped nodes.
func (s *sim) allBut(id string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.ids), func(other string) bool { return other == id })
}

// makeLeader makes a voter the leader.
func (s *sim) makeLeader(id string) {
	s.t.Helper()
	s.retryAtLeader("transfer to "+id, func(l *Node) error {
		if l.id == id {
			return nil
		}
		return l.Transfer(context.Background(), id)
	})
}

// retryAtLeader repeats an operator's request until it succeeds.
func (s *sim) retryAtLeader(what string, request func(*Node) error) {
	s.t.Helper()
	var err error
	for range 20 {
		err = request(s.node(s.resolve("leader")))
		if err == nil {
			return
		}
		time.Sleep(pingEvery)
	}
	s.t.Fatalf("%s failed 20 times at the leader, last with %v\n%s", what, err, s.describe())
}

// awaitReady waits until a node reports that it is ready for clients.
func (s *sim) awaitReady(id string) {
	s.t.Helper()
	s.await(id+" to be ready", func() bool { return s.node(id).Ready() == nil })
}

// startForTransfer starts three nodes. It returns the leader and a follower once both followers count as alive.
func (s *sim) startForTransfer() (leader, next string) {
	s.startCluster(3)
	leader = s.resolve("leader")

	for _, id := range s.followers() {
		s.await(id+" to be alive", func() bool { return s.groupOf(leader).Alive(id) })
	}
	return leader, s.resolve("follower")
}

// awaitFolderRefused waits until a node has exited because its folder is refused.
func (s *sim) awaitFolderRefused(n *Node, within time.Duration) {
	s.t.Helper()
	began := time.Now()
	select {
	case <-n.Done():
	case <-time.After(time.Minute):
		s.t.Fatal("the node did not exit")
	}
	if took := time.Since(began); n.Err().Code != nodeerr.ExitFolderRefused || took > within {
		s.t.Errorf("the node ended after %s with %+v, want ExitFolderRefused within %s", took, n.Err(), within)
	}
}

// appliedIndex returns the index of the last log entry that a node has applied.
func (s *sim) appliedIndex(id string) uint64 {
	index, _ := s.node(id).group().replica.Applied()
	return index
}

// awaitAgreement waits until a node has agreed with a majority at a mark after a log entry.
func (s *sim) awaitAgreement(id string, index uint64) {
	s.t.Helper()
	s.await(id+" to agree with a majority", func() bool { return s.node(id).group().hooks().Agreed() > index })
}

// wantNoElection checks that a disturbance does not cost the leader its office. It calls disturb with the leader's ID
// while four writers run. Four election timeouts later, the same node must lead the same term, and no node may have
// campaigned.
func (s *sim) wantNoElection(disturb func(leader string)) {
	s.t.Helper()
	stop := s.startWriters(4)
	defer stop()
	leader := s.leader()
	term, electionsBefore := leader.group().raft().CurrentTerm(), s.electionCount()

	disturb(leader.id)
	time.Sleep(4 * electionTimeout)

	now := s.leader()
	if now != leader || now.group().raft().CurrentTerm() != term {
		s.t.Errorf("%s led in term %d; now %s in term %d",
			leader.id, term, s.resolve("leader"), s.leader().group().raft().CurrentTerm())
	}
	if n := s.electionCount() - electionsBefore; n != 0 {
		s.t.Errorf("got %v unexpected elections", n)
	}
}
