package consensus

import (
	"context"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// openSession opens the client session of this process, and waits for the result until ctx ends.
//
// One attempt runs at a time, in a goroutine with a deadline of its own. Callers take turns, oldest first, so after an
// outage each caller's own deadline would leave too little time for a commit.
func (g *Group) openSession(ctx context.Context) error {
	hadLeader := g.LeaderID() != ""
	select {
	case g.openingSession <- struct{}{}:
	case <-ctx.Done():
		return g.sessionTimedOut(hadLeader)
	}

	opened := make(chan error, 1)
	started := g.tasks.Go(func() {
		defer func() { <-g.openingSession }()
		opened <- g.requestSession()
	})
	if !started {
		<-g.openingSession
		return nodeerr.NodeStopping()
	}

	select {
	case err := <-opened:
		return err
	case <-ctx.Done():
		return g.sessionTimedOut(hadLeader)
	}
}

// sessionTimedOut returns the error of a write whose time ended before the session was open.
func (g *Group) sessionTimedOut(hadLeader bool) error {
	if !hadLeader && g.LeaderID() == "" {
		return nodeerr.Refuse(nodeerr.NoLeader, "the cluster has no leader: try again")
	}
	return leaderDidNotAnswer()
}

// requestSession asks the leader to open this process's client session, under which its writes are numbered.
// Asking twice returns the same session.
func (g *Group) requestSession() error {
	if session, number, ok := g.session.next(); ok { // another caller opened it meanwhile
		g.session.done(session, number)
		return nil
	}

	ctx, cancel := g.withRequestTimeout(g.ctx)
	defer cancel()
	w := write{g: g, cmd: machine.Command{Type: fsm.TypeSession, Version: 1,
		Payload: fsm.Session{Node: g.id, Boot: g.boot}.Encode()}}
	res, err := w.try(ctx)
	if g.ctx.Err() != nil {
		return nodeerr.NodeStopping()
	}
	if err != nil {
		return neverSent(err)
	}
	if res.Code == fsm.MemberKnown { // the cluster knows this node as removed
		return nodeerr.Refuse(nodeerr.Stopping, "node %s was removed from its cluster: ask another node", g.id)
	}
	g.session.start(res.Value)
	return nil
}

// neverSent returns the error of a write whose session could not be opened. Whatever became of that attempt, the write itself was
// not applied.
func neverSent(err error) error {
	if failed := nodeerr.As(err); failed.Outcome == nodeerr.NotApplied {
		return failed
	}
	return leaderDidNotAnswer()
}

func leaderDidNotAnswer() error {
	return nodeerr.Refuse(nodeerr.NoLeader, "no leader with a majority answered in time, so the write was not sent: try again")
}

// withSessionError turns the refusal of a session into an error.
func withSessionError(res fsm.Result, err error) (fsm.Result, error) {
	if err == nil && (res.Code == machine.SessionClosed || res.Code == machine.NumberClosed) {
		return res, &sessionError{res.Code}
	}
	return res, err
}

// sessionError is the refusal of a command whose session or number is closed.
type sessionError struct{ code todo.Code }

func (e *sessionError) Error() string { return "the node's session is closed" }
