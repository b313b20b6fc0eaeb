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
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

// These tests produce the errors that need a state inside a group. withCluster compares each outcome with the stored data.
// TestErrorOutcomesMatchStoredData of package server has all others.

func (s *sim) wantError(err error, kind nodeerr.Kind, outcome nodeerr.Outcome, says string) {
	s.t.Helper()
	if e, ok := errors.AsType[*nodeerr.Error](err); !ok || e.Kind != kind || e.Outcome != outcome || !strings.Contains(e.Detail, says) {
		s.t.Errorf("got %+v, want kind %d, %s: %q", e, kind, outcome, says)
	}
}

func (s *sim) write(id string, kind nodeerr.Kind, outcome nodeerr.Outcome, says string) {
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

func TestLeaderErrors(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader()
		id, term := g.id, g.Leadership()
		s.mustAdd(id, 1) // it has a session
		resume, err := term.proposer.Pause(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		term.proposer.Submit(&pipeline.Request{Cmd: fsm.Command{Payload: make([]byte, pipeline.MaxWaitingBytes)}, Expires: time.Now().Add(-time.Second), // never proposed
			Done: func(fsm.Result, error) {}})
		s.write(id, nodeerr.Overloaded, nodeerr.NotApplied, "is overloaded")
		resume()

		good := g.peers.clock.Load()
		g.peers.clock.Store(compareClocks(nil, time.Now(), nil, 3, good.logged))
		_, unknown := term.timestamp()
		s.wantError(unknown, nodeerr.Clock, nodeerr.NotApplied, "has not compared its clock")
		g.peers.clock.Store(good)

		late := make(chan error, 1)
		cmd := addCommand("bob", "late")
		term.proposer.Submit(&pipeline.Request{Cmd: fsmCommand(&cmd), Expires: time.Now().Add(-time.Second), Done: func(_ fsm.Result, err error) { late <- err }})
		s.wantError(<-late, nodeerr.Timeout, nodeerr.NotApplied, "the deadline passed")
		closed := pipeline.NewProposer(g.raft, term.term, term.timestamp, g.metrics.pipeline)
		closed.Close()
		closed.Submit(&pipeline.Request{Done: func(_ fsm.Result, err error) { late <- err }})
		s.wantError(<-late, nodeerr.NoLeader, nodeerr.NotApplied, "no longer the leader")
		gone, cancel := context.WithCancel(context.Background())
		cancel()
		_, err = term.propose(gone, fsm.TypeSweep, fsm.Sweep{}.Encode())
		s.wantError(err, nodeerr.Timeout, nodeerr.Unknown, "finish in time")
	})
}

func TestFollowerErrors(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.followers()[0]
		g := s.node(id)
		s.mustAdd(id, 3) // it has a session
		withField(&g.forwarder.mu, &g.forwarder.queuedBytes, pipeline.MaxWaitingBytes, func() { s.write(id, nodeerr.Overloaded, nodeerr.NotApplied, "too many writes are waiting") })
		synctest.Wait() // until the last drain has ended
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
		defer cancel()
		withField(&g.forwarder.mu, &g.forwarder.drains, maxForwards, func() { // nothing is sent
			s.wantError(s.add(ctx, id), nodeerr.Timeout, nodeerr.NotApplied, "did not start in time")
		})
		s.mustAdd(id, 1) // also drains the abandoned writes, which are not sent

		// The cluster has closed this number, so this node does not know whether the first copy was applied.
		session, number, _ := g.session.Next()
		g.session.Done(session, number)
		g.session.End(session)
		g.session.Start(session)
		s.write(id, nodeerr.Timeout, nodeerr.Unknown, "session was closed")
	})
}

func TestErrorsOfCommandsInFlight(t *testing.T) {
	s := &sim{t: t}
	_, err := decodeAnswers([]byte{9}, 1)
	s.wantError(err, nodeerr.Timeout, nodeerr.Unknown, "could not be read")
	once := write{mayHaveArrived: true}
	s.wantError(once.withOutcome(nodeerr.Refuse(nodeerr.Overloaded, "the second try")), nodeerr.Timeout, nodeerr.Unknown, "before the outcome was known")
	for err, outcome := range map[error]nodeerr.Outcome{raft.ErrNotLeader: nodeerr.Unknown, raft.ErrLeadershipLost: nodeerr.Unknown} {
		s.wantError(configError(err), nodeerr.NoLeader, outcome, "during the change")
	}
	s.wantError(configError(raft.ErrEnqueueTimeout), nodeerr.Timeout, nodeerr.NotApplied, "are already being changed")
	s.wantError(configError(errors.New("another")), nodeerr.Timeout, nodeerr.Unknown, "could not be changed")
}

// The first write of a node opens its session. If that fails, the write itself is never sent, and the error says so.
func TestFirstWriteWithoutAMajority(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.leader().id
		s.isolate(id)
		s.write(id, nodeerr.NoLeader, nodeerr.NotApplied, "was not sent")
	})
}
