package consensus

import (
	"cmp"
	"context"
	"errors"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/pipeline"
)

// maxTries is how often a write may reach a leader. After a broken connection it is sent once more with the same
// number, so that it is never applied twice. Attempts that were certainly not applied do not count.
const maxTries = 2

// Write makes the cluster apply a command once, and returns the result when a majority has it on disk. A follower forwards it.
// The commands of one list pass that list's process in order; list is "" for none. ops is the number of operations, which bounds
// a forwarded batch. The error has an accurate Outcome.
func (g *Group) Write(ctx context.Context, cmd machine.Command, list string, ops int) (fsm.Result, error) {
	ctx, cancel := g.withRequestTimeout(ctx)
	defer cancel()
	if err := cmp.Or(g.disk.checkStalled(), g.cfg.RefuseWrites()); err != nil {
		return fsm.Result{}, err
	}
	w := write{g: g, list: list, ops: ops, cmd: cmd}
	res, err := w.run(ctx)
	if err != nil {
		return fsm.Result{}, nodeerr.As(err).WithLeader(g.LeaderID())
	}
	return res, nil
}

// write is a write of this node's client.
type write struct {
	g              *Group
	list           string
	ops            int
	cmd            machine.Command
	mayHaveArrived bool // an earlier attempt may have arrived
}

// run gives the command the next number of this node's session, and sends it. If the session was closed and the command was
// certainly not applied, it starts again in a new session.
func (w *write) run(ctx context.Context) (fsm.Result, error) {
	for {
		session, number, err := w.g.session.await(ctx, w.g.openSession)
		if err != nil {
			return fsm.Result{}, w.withOutcome(err)
		}
		w.cmd.Session, w.cmd.Number = session, number

		res, err := withSessionError(w.try(ctx))
		w.g.session.done(session, number)
		closed, isSessionError := errors.AsType[*sessionError](err)
		if !isSessionError {
			return res, w.withOutcome(err)
		}

		if closed.code == machine.SessionClosed {
			w.g.session.end(session)
		}
		// A new session would not recognize a duplicate. A closed number may have been applied, and its result
		// forgotten.
		mayBeApplied := w.mayHaveArrived || closed.code == machine.NumberClosed
		if mayBeApplied || !tick.Wait(ctx, roundPause) {
			return fsm.Result{}, nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the node's session was closed before the outcome was known")
		}
	}
}

// withOutcome changes an error's outcome to Unknown if an earlier attempt may have reached the leader.
func (w *write) withOutcome(err error) error {
	if err == nil {
		return nil
	}
	failed := nodeerr.As(err)
	if w.mayHaveArrived && failed.Outcome == nodeerr.NotApplied {
		return nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the leader was lost before the outcome was known")
	}
	return failed
}

// try sends the command to the leader, and retries after a retryable error. It gives up when ctx ends, or after
// maxTries attempts that may have arrived.
func (w *write) try(ctx context.Context) (res fsm.Result, err error) {
	tries := 0 // attempts that may have arrived
	for {
		leader, waitErr := w.g.awaitLeader(ctx)
		if waitErr != nil {
			if err == nil { // the error of an earlier attempt would say more
				err = waitErr
			}
			return res, err
		}

		w.cmd.Low = w.g.session.lowest() // lets the replicas forget the results of lower numbers
		res, err = leader.send(ctx, w)
		if err == nil {
			return res, nil
		}

		failure := nodeerr.As(err)
		if failure.Outcome == nodeerr.Unknown {
			w.mayHaveArrived = true
			tries++
		}
		if tries == maxTries || ctx.Err() != nil || !failure.Retryable() {
			return res, failure
		}

		w.g.metrics.retries.Inc()
		changed := w.awaitOtherLeader(ctx, leader)
		if !changed && failure.Kind == nodeerr.Clock {
			return res, failure // the leader does not know the time, and no other node has taken over
		}
	}
}

// awaitOtherLeader waits up to an election timeout for a leader other than old, and reports whether there is one.
func (w *write) awaitOtherLeader(ctx context.Context, old route) bool {
	ctx, cancel := context.WithTimeout(ctx, ElectionTimeout)
	defer cancel()
	_, err := w.g.awaitLeader(ctx, old)
	return err == nil
}

// Accept passes a command to its list process, or straight to the proposer if it is for several lists or none.
// It does not block. c.Done gets the result.
func (l *Leadership) Accept(c *pipeline.Request) {
	if err := l.admit(&c.Cmd); err != nil {
		c.Fail(err)
		return
	}
	if c.List == "" {
		l.proposer.Submit(c)
		return
	}
	if err := l.registry.Send(c); err != nil {
		c.Fail(err)
	}
}
