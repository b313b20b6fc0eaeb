package server

import (
	"context"

	"todod/fsm"
	"todod/fsm/todo"
)

// MaxTries is how many times Propose builds a command. Each conflict means that another writer has made progress.
const MaxTries = 10

// ReadWriter is the part of *Node that Propose needs.
type ReadWriter interface {
	Read(ctx context.Context, opt ReadOptions) (*Reading, error)
	Write(ctx context.Context, cmd todo.Command, opt WriteOptions) (fsm.Result, error)
}

// Proposal is a command that depends on the stored state.
type Proposal struct {
	Level     Level                                              // of the view that Work gets
	Principal string                                             // the reader of that view
	Work      func(*Reading) (todo.Command, WriteOptions, error) // builds the command; an empty command is not written
	Again     func(*fsm.Result) bool                             // reports whether a concurrent change caused a refusal
}

// Propose builds a command from a view of the replica and writes it. If a concurrent change causes a refusal, it retries with a
// view that includes that change, up to MaxTries attempts. The context should have a deadline that bounds all attempts.
func Propose(ctx context.Context, n ReadWriter, p Proposal) (fsm.Result, error) {
	seen := uint64(0)
	for try := 1; ; try++ {
		r, err := n.Read(ctx, ReadOptions{Level: p.Level, MinRev: seen, Principal: p.Principal})
		if err != nil {
			return fsm.Result{}, err
		}
		cmd, opt, err := p.Work(r)
		r.Close()
		if err != nil || len(cmd.Ops) == 0 && cmd.Choice == "" {
			return fsm.Result{Code: todo.OK}, err
		}
		res, err := n.Write(ctx, cmd, opt)
		if err != nil || res.Code == todo.OK || try == MaxTries || !p.Again(&res) {
			return res, err
		}
		seen = res.Rev
	}
}
