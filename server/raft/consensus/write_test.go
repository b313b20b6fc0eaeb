package consensus

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
	"todod/server/raft/pipeline"
)

// These tests produce the errors that need a state inside a group. withCluster compares each outcome with the stored data.
// TestErrorOutcomesMatchStoredData of package server has all others.

// wantError checks the kind and the outcome of an error, and that its detail contains says.
func (s *sim) wantError(err error, kind nodeerr.Kind, outcome nodeerr.Outcome, says string) {
	s.t.Helper()
	e, ok := errors.AsType[*nodeerr.Error](err)
	if !ok || e.Kind != kind || e.Outcome != outcome || !strings.Contains(e.Detail, says) {
		s.t.Errorf("got %+v, want kind %d, %s: %q", e, kind, outcome, says)
	}
}

// wantWriteError adds a to-do at a node, and checks the error as wantError does.
func (s *sim) wantWriteError(id string, kind nodeerr.Kind, outcome nodeerr.Outcome, says string) {
	s.t.Helper()
	s.wantError(s.add(s.t.Context(), id), kind, outcome, says)
}

// withField sets a field of a node, which a lock protects, to a value that causes an error, and restores it.
func withField[T any](mu sync.Locker, field *T, to T, do func()) {
	swap := func(to T) (was T) {
		mu.Lock()
		defer mu.Unlock()
		was, *field = *field, to
		return was
	}
	was := swap(to)
	do()
	swap(was)
}

// Each way in which a write fails at the leader has its own error, which says whether the write may have been applied.
func TestLeaderErrors(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader()
		id, leadership := g.id, g.Leadership()
		s.mustAdd(id, 1) // opens the node's client session

		// One large request fills the queue of the paused proposer.
		resume, err := leadership.proposer.Pause(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		leadership.proposer.Submit(&pipeline.Request{
			Cmd:     machine.Command{Payload: make([]byte, pipeline.MaxWaitingBytes)},
			Expires: time.Now().Add(-time.Second), // so it is never proposed
			Done:    func(fsm.Result, error) {},
		})
		s.wantWriteError(id, nodeerr.Overloaded, nodeerr.NotApplied, "is overloaded")
		resume()

		// The leader knows the clock of none of the three voters, so it cannot timestamp an entry.
		comparedClocks := g.peers.clock.Load()
		const voters = 3
		var noOffsets []time.Duration
		g.peers.clock.Store(compareClocks(nil, time.Now(), noOffsets, voters, comparedClocks.logged))
		_, clockErr := leadership.timestamp()
		s.wantError(clockErr, nodeerr.Clock, nodeerr.NotApplied, "has not compared its clock")
		g.peers.clock.Store(comparedClocks)

		// A request has expired before it is proposed.
		results := make(chan error, 1)
		cmd := addCommand("bob", "late")
		done := func(_ fsm.Result, err error) { results <- err }
		leadership.proposer.Submit(&pipeline.Request{Cmd: fsmCommand(&cmd), Expires: time.Now().Add(-time.Second), Done: done})
		s.wantError(<-results, nodeerr.Timeout, nodeerr.NotApplied, "the deadline passed")

		// The proposer is closed, as at the end of a leadership.
		closed := pipeline.NewProposer(g.raft, leadership.term, leadership.timestamp, g.metrics.pipeline)
		closed.Close()
		closed.Submit(&pipeline.Request{Done: done})
		s.wantError(<-results, nodeerr.NoLeader, nodeerr.NotApplied, "no longer the leader")

		// The caller stops waiting for a command that is submitted, and may still be applied.
		cancelled, cancel := context.WithCancel(context.Background())
		cancel()
		_, err = leadership.propose(cancelled, fsm.TypeSweep, fsm.Sweep{}.Encode())
		s.wantError(err, nodeerr.Timeout, nodeerr.Unknown, "finish in time")
	})
}

// Each way in which a follower fails to forward a write has its own error, which says whether the write may have been
// applied. withField sets a field of the forwarder while its function runs.
func TestFollowerErrors(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.followers()[0]
		g := s.node(id)
		s.mustAdd(id, 3) // opens the node's client session

		// The queue of writes for the leader is full.
		withField(&g.forwarder.mu, &g.forwarder.queuedBytes, pipeline.MaxWaitingBytes, func() {
			s.wantWriteError(id, nodeerr.Overloaded, nodeerr.NotApplied, "too many writes are waiting")
		})

		// All goroutines that drain the queue seem busy, so a write times out in the queue.
		synctest.Wait() // until the last drain has ended
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
		defer cancel()
		withField(&g.forwarder.mu, &g.forwarder.drains, maxForwards, func() { // nothing is sent
			s.wantError(s.add(ctx, id), nodeerr.Timeout, nodeerr.NotApplied, "did not start in time")
		})
		s.mustAdd(id, 1) // also drains the abandoned writes, which are not sent

		// Restart the session's numbering, so that the next write reuses a number that the cluster has closed.
		// The node cannot know whether the first command with that number was applied.
		session, number, _ := g.session.next()
		g.session.done(session, number)
		g.session.end(session)
		g.session.start(session)
		s.wantWriteError(id, nodeerr.Timeout, nodeerr.Unknown, "session was closed")
	})
}

// A command that may have reached the leader or the log fails with an unknown outcome. Each check names the kind of the
// error, its outcome, and a part of its text.
func TestErrorsOfCommandsInFlight(t *testing.T) {
	s := &sim{t: t} // only for wantError; no cluster runs

	// The leader's reply to one forwarded command announces nine bytes, and then ends.
	truncatedReply := []byte{9}
	_, err := decodeAnswers(truncatedReply, 1)
	s.wantError(err, nodeerr.Timeout, nodeerr.Unknown, "could not be read")

	// A retry is refused, but the first try may have arrived.
	retried := write{mayHaveArrived: true}
	refusal := nodeerr.Refuse(nodeerr.Overloaded, "the second try")
	s.wantError(retried.withOutcome(refusal), nodeerr.Timeout, nodeerr.Unknown, "before the outcome was known")

	// configError translates Raft's errors for a change of members. It is not applied only if Raft never queued it.
	for _, err := range []error{raft.ErrNotLeader, raft.ErrLeadershipLost} {
		s.wantError(configError(err), nodeerr.NoLeader, nodeerr.Unknown, "during the change")
	}
	s.wantError(configError(raft.ErrEnqueueTimeout), nodeerr.Timeout, nodeerr.NotApplied, "are already being changed")
	s.wantError(configError(errors.New("another")), nodeerr.Timeout, nodeerr.Unknown, "could not be changed")
}

// The first write of a node opens its session. If that fails, the write itself is never sent, and the error says so.
func TestFirstWriteWithoutAMajority(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.leader().id
		s.isolate(id)
		s.wantWriteError(id, nodeerr.NoLeader, nodeerr.NotApplied, "was not sent")
	})
}
