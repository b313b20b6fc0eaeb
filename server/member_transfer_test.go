package server

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/nodeerr"
)

// slowStep is longer than a leader pauses its writes for a transfer.
const slowStep = electionTimeout + 200*time.Millisecond

// observe calls do in Raft's main goroutine with each observation of a node.
func (s *sim) observe(id string, do func(data any)) {
	s.groupOf(id).raft().RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		do(o.Data)
		return false
	}))
}

// onCandidacy calls do when a node next becomes a candidate.
func (s *sim) onCandidacy(id string, do func()) {
	var once sync.Once
	s.observe(id, func(data any) {
		if data == raft.Candidate {
			once.Do(do)
		}
	})
}

// isolateOnCandidacy cuts off a node when it next becomes a candidate, and then closes the channel.
func (s *sim) isolateOnCandidacy(id string) <-chan struct{} {
	lost := make(chan struct{})
	s.onCandidacy(id, func() {
		s.isolate(id)
		close(lost)
	})
	return lost
}

// isolateOnVoteRequest makes the next election fail after it has ended the leader's term. When the leader gets a vote
// request, the candidate is cut off. Every node holds back its vote until then, so no vote reaches the candidate.
func (s *sim) isolateOnVoteRequest() {
	leader := s.resolve("leader")
	isolated := make(chan struct{})
	var once sync.Once

	for _, id := range s.running() {
		s.observe(id, func(data any) {
			request, isRequest := data.(raft.RequestVoteRequest)
			if !isRequest {
				return
			}

			if id == leader {
				once.Do(func() {
					candidate := string(request.ID)
					s.isolate(candidate)
					close(isolated)
				})
			}
			<-isolated // observers run in Raft's main goroutine, so this delays the node's vote
		})
	}
}

// An election stores terms and votes, so it takes long on slow disks. The transfer has still succeeded.
func TestSlowElectionEndsTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		s.onCandidacy(next, func() { time.Sleep(slowStep) })

		if err := s.node(leader).Transfer(t.Context(), next); err != nil {
			t.Errorf("the transfer to %s failed: %v", next, err)
		}
		if got := s.groupOf(leader).LeaderID(); got != next {
			t.Errorf("after the transfer, %s knows the leader %q, want %s", leader, got, next)
		}
	})
}

// A leader transfers leadership before it is removed, and the removal goes on after a slow election.
func TestSlowElectionEndsRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, asked := s.startForTransfer()
		for _, id := range s.followers() {
			s.onCandidacy(id, func() { time.Sleep(slowStep) })
		}

		if err := s.node(asked).RemoveMember(t.Context(), leader); err != nil {
			t.Fatalf("the removal of the leader failed: %v", err)
		}
		s.await("two members", func() bool { return len(s.groupOf(asked).configuration().Servers) == 2 })
	})
}

// If the chosen node is cut off as its election begins, the transfer fails. Writes do not wait for that answer.
func TestLostCandidateFailsTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		lost := s.isolateOnCandidacy(next)

		answer := make(chan error, 1)
		go func() { answer <- s.node(leader).Transfer(t.Context(), next) }()
		<-lost

		began := time.Now()
		if _, err := s.add(leader, "bob", WriteOptions{}); err != nil {
			t.Errorf("a write during the transfer failed: %v", err)
		}
		if took := time.Since(began); took > slowStep {
			t.Errorf("a write during the transfer took %s, want at most %s", took, slowStep)
		}

		err := <-answer
		if err == nil || nodeerr.As(err).Kind != nodeerr.Conflict || nodeerr.As(err).Outcome != nodeerr.Unknown {
			t.Errorf("the transfer to a lost node returned %v, want a conflict with an unknown outcome", err)
		}
	})
}

// If a third node wins while the chosen node is cut off, the transfer has failed.
func TestOtherWinnerFailsTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		other := s.runningExcept(leader, next)
		lost := s.isolateOnCandidacy(next)

		answer := make(chan error, 1)
		go func() { answer <- s.node(leader).Transfer(t.Context(), next) }()
		<-lost
		s.mustAddEntries(leader, 1) // returns once the leader has resumed its writes

		// Raft's TimeoutNow message makes the third node start an election, while the transfer still waits.
		stand := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
		transport := s.groupOf(leader).transport()
		err := transport.TimeoutNow(raft.ServerID(other), raft.ServerAddress(other), stand, &raft.TimeoutNowResponse{})
		if err != nil {
			t.Fatalf("%s was not told to start an election: %v", other, err)
		}

		if err := <-answer; err == nil {
			t.Errorf("the transfer to %s succeeded, although %s has won", next, other)
		}
		s.await(other+" to lead", func() bool { return s.groupOf(leader).LeaderID() == other })
	})
}

// If the chosen node is cut off after it has ended the leader's term, the transfer has failed too.
func TestCandidateLostDuringVoteFailsTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		s.isolateOnVoteRequest()

		err := s.node(leader).Transfer(t.Context(), next)
		if err == nil || !strings.Contains(err.Error(), next+" did not win") {
			t.Errorf("the transfer returned %v, want that %s did not win", err, next)
		}
	})
}

// A refusal names the node that is down, because other voters may be alive.
func TestTransferNamesDeadVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		s.crash(next)
		s.await(next+" to be down", func() bool { return !s.groupOf(leader).Alive(next) })

		err := s.node(leader).Transfer(t.Context(), next)
		if err == nil || !strings.Contains(err.Error(), next+" is not alive") {
			t.Errorf("the transfer returned %v, want that %s is not alive", err, next)
		}
	})
}

// The chosen node dies before it answers the request to stand. The refusal quotes no error of the transport.
func TestTransferToDyingVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		leader, next := s.startForTransfer()
		s.onCandidacy(next, func() { s.net.kill(next + ":70") })

		err := s.node(leader).Transfer(t.Context(), next)
		if err == nil || !strings.HasSuffix(err.Error(), next+" does not answer") {
			t.Errorf("the transfer returned %v, want that %s does not answer", err, next)
		}
	})
}
