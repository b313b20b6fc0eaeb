package server

import (
	"context"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// MaxTries is how many times WritePlanned builds a command. Each conflict means that another writer has made progress.
const MaxTries = 10

// ReadWriter is the part of *Node that WritePlanned needs.
type ReadWriter interface {
	Read(ctx context.Context, opt ReadOptions) (*Reading, error)
	Write(ctx context.Context, cmd todo.Command, opt WriteOptions) (fsm.Result, error)
}

// Planner builds a command that depends on the stored state.
type Planner struct {
	Level     Level                                              // of the first view that Work gets
	Principal string                                             // the reader of that view
	Work      func(*Reading) (todo.Command, WriteOptions, error) // builds the command; an empty command is not written
	Again     func(*fsm.Result) bool                             // reports whether a concurrent change caused a refusal
}

// WritePlanned builds a command from a view of the replica and writes it. If a concurrent change causes a refusal, it retries with a
// linearizable view, up to MaxTries attempts. The context should have a deadline that bounds all attempts.
//
// What Work builds from a stale view is a guess, which only Apply may refuse. If Work fails there or builds nothing, or if the
// replica does not know the principal, WritePlanned starts again with a linearizable view.
func WritePlanned(ctx context.Context, n ReadWriter, p Planner) (fsm.Result, error) {
	read := ReadOptions{Level: p.Level, Principal: p.Principal, Strict: true}
	for try := 1; ; try++ {
		cmd, opt, err := p.build(ctx, n, read)
		if err != nil || isEmpty(&cmd) {
			return fsm.Result{Code: todo.OK}, err
		}
		res, err := n.Write(ctx, cmd, opt)
		if err != nil || res.Code == todo.OK || try == MaxTries || !p.Again(&res) {
			return res, err
		}
		read.Level, read.MinRev = Linearizable, res.Rev
	}
}

// build reads the replica and calls p.Work, which gives the command for one attempt. A stale view may lack recent
// writes. So if it yields no command, or does not know the principal, build tries a linearizable view.
func (p *Planner) build(ctx context.Context, n ReadWriter, read ReadOptions) (todo.Command, WriteOptions, error) {
	if read.Level == Stale {
		view, err := n.Read(ctx, read)
		if err == nil {
			if cmd, opt, err := p.work(view); err == nil && !isEmpty(&cmd) {
				return cmd, opt, nil
			}
		} else if nodeerr.As(err).Kind != nodeerr.SignedOut || p.Principal == "" {
			return todo.Command{}, WriteOptions{}, err
		}
		read.Level = Linearizable
	}

	view, err := n.Read(ctx, read)
	for p.waitsForLeader(ctx, err) { // a read gives up on an election sooner than the write would
		view, err = n.Read(ctx, read)
	}
	if err != nil {
		return todo.Command{}, WriteOptions{}, err
	}
	return p.work(view)
}

// work calls Work and closes the view.
func (p *Planner) work(r *Reading) (todo.Command, WriteOptions, error) {
	defer r.Close()
	return p.Work(r)
}

// leaderPause is the pause between two reads that found no leader.
const leaderPause = 20 * time.Millisecond

// waitsForLeader pauses and reports true if a failed read is to be tried again. A read gives up on an election sooner than a
// write, and a planner that asked for no leader must wait as long as its write would.
func (p *Planner) waitsForLeader(ctx context.Context, err error) bool {
	if err == nil || p.Level != Stale || nodeerr.As(err).Kind != nodeerr.NoLeader {
		return false
	}
	_, bounded := ctx.Deadline()
	return bounded && tick.Wait(ctx, leaderPause)
}

func isEmpty(cmd *todo.Command) bool { return len(cmd.Ops) == 0 && cmd.Choice == "" }
