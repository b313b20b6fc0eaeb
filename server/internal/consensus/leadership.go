package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/attempts"
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

// leadership is this node's leadership in one term of Raft. It starts when the election is won. It is closed, with all
// its goroutines, before the next one starts.
type leadership struct {
	g        *group
	term     uint64
	registry *pipeline.Registry
	proposer *pipeline.Proposer
	signIns  attempts.Table // sign-in attempts on all nodes; a new leader starts from zero
	stamps   atomic.Bool    // log entries carry the time; see timestamp

	changing chan struct{} // held during a cluster change
	// membersIndex is a log index that is not below the newest member row. changing guards it.
	membersIndex uint64

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// manageLeadership starts and ends this node's leaderships until the group stops.
func (g *group) manageLeadership() {
	var l *leadership
	defer func() { g.endLeadership(l) }()
	for {
		select {
		case leads := <-g.raft.LeaderCh():
			// Two wins in a row mean that a loss between them was missed.
			g.endLeadership(l)
			if l = nil; leads {
				l = g.startLeadership()
			}
		case <-g.ctx.Done():
			return
		}
	}
}

func (g *group) startLeadership() *leadership {
	n := g.node
	l := &leadership{g: g, term: g.raft.CurrentTerm(), changing: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancel(g.ctx)
	l.proposer = pipeline.NewProposer(g.raft, l.term, l.timestamp, n.metrics.pipeline)
	l.registry = pipeline.NewRegistry(l.proposer.Submit, n.cfg.Expiry, n.log, n.metrics.pipeline)
	n.log.Info("became leader", "term", l.term)
	l.done.Go(l.run)
	return l
}

func (g *group) endLeadership(l *leadership) {
	if l == nil {
		return
	}
	l.cancel()
	g.leadership.CompareAndSwap(l, nil)
	l.registry.Close()
	l.proposer.Close()
	l.done.Wait()
	g.leadership.CompareAndSwap(l, nil) // run may have stored it since
	g.node.metrics.pipeline.Processes.Set(0)
	g.node.log.Info("lost leadership", "term", l.term)
	g.notifyLeaderChange()
}

// run commits the term's first command, publishes the leadership and starts the leader's background tasks. Unlike Raft's no-op,
// that command reaches every state machine, so reads can wait for the commit index to be applied.
func (l *leadership) run() {
	g := l.g
	for tries := 0; tries < 100 && !g.clock().Known; tries++ {
		if !wait(l.ctx, 10*time.Millisecond) { // wait for the first pongs
			return
		}
	}
	g.awaitFirstSearch(l.ctx)
	for l.ctx.Err() == nil {
		_, err := l.propose(l.ctx, fsm.TypeTerm, fsm.Term{Node: g.node.id, Epoch: fsm.NewEpoch()}.Encode())
		if err == nil {
			break
		}
		if !wait(l.ctx, 10*time.Millisecond) {
			return
		}
	}
	if l.ctx.Err() != nil {
		return
	}
	l.membersIndex, _ = g.replica.Applied()
	l.raiseFirstVersion()
	l.stamps.Store(true)
	l.logTime()
	g.leadership.Store(l)
	g.notifyLeaderChange()
	l.done.Go(l.sweep)
	l.done.Go(l.purge)
	l.done.Go(l.sendBeats)
	l.done.Go(l.remind)
	l.done.Go(l.promoteMembers)
	l.done.Go(l.removeDeadMembers)
	l.done.Go(l.watchClock)
	l.done.Go(l.proposeMarks)
	l.done.Go(l.upgrade)
}

// awaitLeadership waits until this node, which was elected, can accept writes. It fails if the node does not lead.
func (g *group) awaitLeadership(ctx context.Context) (*leadership, error) {
	for {
		change := g.leaderChanged()
		if l := g.leadership.Load(); l != nil {
			return l, nil
		}
		if g.raft.State() != raft.Leader || ctx.Err() != nil {
			return nil, nodeerr.Refuse(nodeerr.NoLeader, "the node that was asked is not the leader")
		}
		select {
		case <-change:
		case <-ctx.Done():
		}
	}
}

// propose proposes a command of the leader itself and waits for the result.
func (l *leadership) propose(ctx context.Context, typ fsm.Type, payload []byte) (fsm.Result, error) {
	return l.proposeCommand(ctx, fsm.Command{Type: typ, Version: 1, Payload: payload})
}

func (l *leadership) proposeCommand(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	type outcome struct {
		res fsm.Result
		err error
	}
	if err := l.g.checkVersion(&cmd); err != nil {
		return fsm.Result{}, err
	}
	ch := make(chan outcome, 1)
	l.proposer.Submit(&pipeline.Request{
		Cmd:  cmd,
		Done: func(res fsm.Result, err error) { ch <- outcome{res, err} },
	})
	select {
	case o := <-ch:
		return o.res, o.err
	case <-ctx.Done():
		return fsm.Result{}, nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the change did not finish in time")
	}
}

// sweep deletes the rows of deleted lists and counts stored ones, a bounded number at a time.
func (l *leadership) sweep() {
	for {
		pause := untilTick(time.Second)
		if l.g.replica.NeedsSweep() {
			pause = 20 * time.Millisecond
			_, _ = l.propose(l.ctx, fsm.TypeSweep, fsm.Sweep{Rows: sweepRows}.Encode()) // the loop retries
		}
		if !wait(l.ctx, pause) {
			return
		}
	}
}

// purge deletes expired trash and history, a bounded number of rows at a time. The leader only triggers this: each node
// decides by the time in the log. Nothing is purged while the clocks disagree.
func (l *leadership) purge() {
	for {
		pause := purgeEvery
		if l.g.clock().agreed && l.g.replica.HasExpired(l.g.now()) {
			pause = 20 * time.Millisecond
			_, _ = l.propose(l.ctx, fsm.TypePurge, fsm.Purge{Rows: sweepRows}.Encode()) // the loop retries
		}
		if !wait(l.ctx, pause) {
			return
		}
	}
}

// proposeMarks makes the nodes compare their hashes at regular intervals, also across leader changes.
func (l *leadership) proposeMarks() {
	due := func() time.Duration { return time.Until(l.g.divergence.lastMark().Add(l.g.node.cfg.MarkInterval)) }
	for wait(l.ctx, max(due(), time.Second)) {
		if due() <= 0 { // lastMark lags a moment behind a proposal
			_, _ = l.propose(l.ctx, fsm.TypeMark, nil) // the loop retries
		}
	}
}
