package server

import (
	"cmp"
	"context"
	"errors"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

// maxTries is how often a write may reach a leader. After a broken connection it is sent once more with the same
// number, so that it is never applied twice. Attempts that were certainly not applied do not count.
const maxTries = 2

// Write makes the cluster apply a command, and returns the result once a majority has it on disk. A refusal is in Result.Code.
// The error is a *todo.Invalid if the command itself is wrong, else an *nodeerr.Error with an accurate Outcome. It may be called
// concurrently.
func (n *Node) Write(ctx context.Context, cmd todo.Command, opt WriteOptions) (fsm.Result, error) {
	cmd.Accounts = n.hasAccounts()
	if !cmd.Accounts && opt.Principal != "" && cmd.NamesOwner() { // this node may not know the accounts yet
		v, err := n.Read(ctx, ReadOptions{Level: Linearizable, Principal: fsm.Root})
		if err != nil {
			return fsm.Result{}, err
		}
		cmd.Accounts = v.HasAccounts()
		v.Close()
	}
	if err := propose.Check(&cmd); err != nil {
		return fsm.Result{}, err
	}
	if mayBeLarge(&cmd) {
		var cancel context.CancelFunc
		ctx, cancel = n.deadline(ctx)
		defer cancel()
		if err := n.beginLargeWrite(ctx); err != nil {
			return fsm.Result{}, err
		}
		defer n.endLargeWrite()
	}
	if refusal, exceeds, err := n.checkBounds(ctx, &cmd, opt); exceeds || err != nil {
		return refusal, err
	}
	list := ""
	if len(cmd.Ops) == 1 {
		list = cmd.Ops[0].List
	}
	return n.write(ctx, func(g *group) write {
		w := write{n: n, g: g, list: g.process(list, opt.Principal), ops: len(cmd.Ops), cmd: fsm.TodoCommand(&cmd)}
		w.cmd.Principal, w.cmd.Key = opt.Principal, opt.Key
		return w
	})
}

// SetSettings changes settings of the cluster. Fields that are 0 stay as they are. Errors are those of Write.
func (n *Node) SetSettings(ctx context.Context, s fsm.Settings, principal string) error {
	if err := s.Check(); err != nil {
		return err
	}
	return adminError(n.write(ctx, func(g *group) write {
		return write{n: n, g: g, cmd: fsm.Command{Type: fsm.TypeSettings, Version: 1, Principal: principal, Payload: s.Encode()}}
	}))
}

// SetSecret changes a secret of the cluster. It reports whether the condition of the command held. Errors are those of Write.
func (n *Node) SetSecret(ctx context.Context, s fsm.SetSecret) (done bool, err error) {
	res, err := n.write(ctx, func(g *group) write { return write{n: n, g: g, cmd: s.Command()} })
	return err == nil && res.Code == todo.OK, err
}

// write makes the cluster apply a command of this node's client.
func (n *Node) write(ctx context.Context, of func(*group) write) (fsm.Result, error) {
	if !n.writeGate.Enter() {
		return fsm.Result{}, nodeerr.Refuse(nodeerr.Joining, "this node is joining a cluster: try again, or ask another node")
	}
	defer n.writeGate.Leave()
	g, err := n.requireGroup()
	if err != nil {
		return fsm.Result{}, err
	}
	ctx, cancel := n.deadline(ctx)
	defer cancel()
	if err := cmp.Or(g.disk.stalled(), g.checkSuccessor()); err != nil {
		return fsm.Result{}, err
	}
	w := of(g)
	res, err := w.run(ctx)
	if err != nil {
		return fsm.Result{}, nodeerr.As(err).WithLeader(w.g.leaderID())
	}
	return res, nil
}

// write is a write of this node's client.
type write struct {
	n    *Node
	g    *group
	list string
	ops  int
	cmd  fsm.Command
	sent bool // an earlier attempt may have arrived
}

func (w *write) run(ctx context.Context) (fsm.Result, error) {
	for {
		session, number, err := w.g.session.Await(ctx, w.g.openSession)
		if err != nil {
			return fsm.Result{}, w.withOutcome(err)
		}
		w.cmd.Session, w.cmd.Number = session, number
		res, err := asResult(w.try(ctx))
		w.g.session.Done(session, number)
		var closed *sessionError
		if !errors.As(err, &closed) {
			return res, w.withOutcome(err)
		}
		if closed.code == fsm.SessionClosed {
			w.g.session.End(session)
		}
		if w.sent || closed.code == fsm.NumberClosed || !wait(ctx, roundPause) {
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
	if w.sent && failed.Outcome == nodeerr.NotApplied {
		return nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the leader was lost before the outcome was known")
	}
	return failed
}

// try sends the command to the leader until there is an answer.
func (w *write) try(ctx context.Context) (res fsm.Result, err error) {
	for tries := 0; ; {
		to, waitErr := w.g.awaitLeader(ctx)
		if waitErr != nil {
			if err == nil {
				err = waitErr
			}
			return res, err
		}
		w.cmd.Low = w.g.session.Lowest()
		res, err = to.send(ctx, w)
		if err == nil {
			return res, nil
		}
		failed := nodeerr.As(err)
		if failed.Outcome == nodeerr.Unknown {
			w.sent = true
			tries++
		}
		if tries == maxTries || ctx.Err() != nil || !failed.Retryable() {
			return res, failed
		}
		w.n.metrics.retries.Inc()
		change, cancel := context.WithTimeout(ctx, electionTimeout)
		_, unchanged := w.g.awaitLeader(change, to)
		cancel()
		if unchanged != nil && failed.Kind == nodeerr.Clock {
			return res, failed // no other node can lead
		}
	}
}

// accept passes a command to its list process, or straight to the proposer if it changes several lists.
func (l *leadership) accept(c *pipeline.Request) {
	err := l.g.checkVersion(&c.Cmd)
	if err == nil {
		err = l.g.disk.checkWrite(c.Cmd.Type)
	}
	if err == nil && c.Cmd.Type != fsm.TypeDelivery { // an old cluster rings no reminders, but still sends its alerts
		err = l.g.checkSuccessor()
	}
	if err != nil {
		c.Fail(err)
		return
	}
	switch {
	case l.proposer.Full():
		c.Fail(nodeerr.Refuse(nodeerr.Overloaded, "the leader is overloaded: try again"))
	case c.List == "":
		l.proposer.Submit(c)
	default:
		if err := l.registry.Send(c); err != nil {
			c.Fail(err)
		}
	}
}
