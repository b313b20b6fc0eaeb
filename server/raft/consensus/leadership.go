package consensus

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/pipeline"
)

// Leadership is this node's leadership in one term of Raft. It starts when the election is won. It is closed, with all
// its goroutines, before the next one starts.
type Leadership struct {
	g          *Group
	term       uint64
	registry   *pipeline.Registry
	proposer   *pipeline.Proposer
	stampsTime atomic.Bool // log entries carry the time; see timestamp

	changing chan struct{} // held during a cluster change
	// membersIndex is a log index that is not below the newest member row. changing guards it.
	membersIndex uint64

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// manageLeadership starts and ends this node's leaderships until the group stops.
func (g *Group) manageLeadership() {
	var l *Leadership
	defer func() { g.endLeadership(l) }()
	for {
		select {
		case leads := <-g.raft.LeaderCh():
			// Two wins in a row mean that a loss between them was missed.
			g.endLeadership(l)
			l = nil
			if leads {
				l = g.startLeadership()
			}
		case <-g.ctx.Done():
			return
		}
	}
}

// startLeadership begins this node's leadership of the current term, with a new proposer and an empty registry.
func (g *Group) startLeadership() *Leadership {
	l := &Leadership{g: g, term: g.raft.CurrentTerm(), changing: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancel(g.ctx)
	l.proposer = pipeline.NewProposer(singleProposals{g}, l.term, l.timestamp, g.metrics.pipeline)
	l.registry = pipeline.NewRegistry(l.proposer.Submit, g.cfg.Expiry, g.log, g.metrics.pipeline)
	g.log.Info("became leader", "term", l.term)
	l.done.Go(l.run)
	return l
}

// endLeadership stops a leadership, and waits for its goroutines. l may be nil.
func (g *Group) endLeadership(l *Leadership) {
	if l == nil {
		return
	}
	l.cancel()
	g.leadership.CompareAndSwap(l, nil)
	l.registry.Close()
	l.proposer.Close()
	l.done.Wait()
	g.leadership.CompareAndSwap(l, nil) // run may have stored it since
	g.metrics.pipeline.Processes.Set(0)
	g.log.Info("lost leadership", "term", l.term)
	g.notifyLeaderChange()
}

// run commits the term's first command, publishes the leadership and starts the leader's background tasks. Unlike Raft's no-op,
// that command reaches every state machine, so reads can wait for the commit index to be applied.
func (l *Leadership) run() {
	g := l.g
	// Give up if the leadership ends during the wait for the peers' clocks, or if this node runs on an old copy of its
	// data.
	if !l.awaitClocks() || !g.mayTakeOffice(l.ctx) {
		return
	}
	g.cfg.BeforeLeading(l.ctx)
	isNewCluster, ok := l.commitFirstCommand()
	if !ok || !l.raiseToMinVersion() {
		return
	}

	l.membersIndex, _ = g.replica.Applied() // all changes of members by earlier leaders are applied now
	l.raiseFirstVersion()                   // so that a new cluster has the newest rules from its first write on
	if !isNewCluster && !l.skipRevs() {
		return
	}
	l.stampsTime.Store(true) // the replica now has the newest time, so log entries can carry one
	l.logTimeChange()

	g.disk.judgeRoom()    // else writes would pass until the next tick of the disk watch
	g.leadership.Store(l) // reads and writes can use it from here on
	g.notifyLeaderChange()
	l.startJobs()
}

// awaitClocks waits up to a second until the other nodes have answered a ping with their clocks. It returns false if
// the leadership ends meanwhile.
func (l *Leadership) awaitClocks() bool {
	for tries := 0; tries < 100 && !l.g.clock().known; tries++ {
		if !tick.Wait(l.ctx, 10*time.Millisecond) {
			return false
		}
	}
	return true
}

// commitFirstCommand proposes TypeTerm until it is applied, and reports whether it was the first of the cluster. ok is false if
// the leadership has ended.
func (l *Leadership) commitFirstCommand() (isNewCluster, ok bool) {
	term := fsm.Term{Node: l.g.id, Epoch: fsm.NewEpoch()}
	res, ok := l.commit(fsm.NewCommand(fsm.TypeTerm, term.Encode()))
	return res.Epoch == term.Epoch, ok
}

// skipRevs lets the rev jump if this node is the only voter, whose folder may be an old image or come from a recovery. It returns
// false if the leadership has ended.
func (l *Leadership) skipRevs() bool {
	skip := fsm.SkipRevs{Random: fsm.NewEpoch()}.Command()
	if !l.g.isSoleVoter() || l.g.replica.CanPropose(&skip) != nil { // the cluster may be held at an older version
		return true
	}
	_, ok := l.commit(skip)
	return ok
}

// commit proposes a command until it is applied. ok is false if the leadership has ended.
func (l *Leadership) commit(cmd machine.Command) (res fsm.Result, ok bool) {
	for l.ctx.Err() == nil {
		var err error
		if res, err = l.Propose(l.ctx, cmd); err == nil {
			break
		}
		tick.Wait(l.ctx, 10*time.Millisecond)
	}
	return res, l.ctx.Err() == nil
}

// startJobs starts the background tasks that end with the leadership.
func (l *Leadership) startJobs() {
	for _, job := range l.g.cfg.LeaderJobs {
		l.done.Go(func() { job(l) })
	}
	l.done.Go(l.promoteMembers)
	l.done.Go(l.removeDeadMembers)
	l.done.Go(l.watchClock)
	l.done.Go(l.proposeMarks)
	l.done.Go(l.upgrade)
}

// Leadership returns this node's leadership, or nil unless it leads and accepts writes.
func (g *Group) Leadership() *Leadership { return g.leadership.Load() }

// AwaitLeadership waits until this node, which was elected, can accept writes. It fails if the node does not lead.
func (g *Group) AwaitLeadership(ctx context.Context) (*Leadership, error) {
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

// Term returns the term of the leadership.
func (l *Leadership) Term() uint64 { return l.term }

// Context returns a context that ends with the leadership.
func (l *Leadership) Context() context.Context { return l.ctx }

// Processes returns the list processes, sorted by list.
func (l *Leadership) Processes() []pipeline.Process { return l.registry.Processes() }

// HasProcess reports whether the process of a list is alive.
func (l *Leadership) HasProcess(list string) bool { return l.registry.Alive(list) }

// propose is Propose for a command of version 1.
func (l *Leadership) propose(ctx context.Context, typ machine.Type, payload []byte) (fsm.Result, error) {
	return l.Propose(ctx, machine.Command{Type: typ, Version: 1, Payload: payload})
}

// Propose proposes a command of the leader itself and waits for the result. Unlike a client's write, the command goes
// straight to the proposer, and has no session that would detect a duplicate.
func (l *Leadership) Propose(ctx context.Context, cmd machine.Command) (fsm.Result, error) {
	if err := l.g.checkVersion(&cmd); err != nil { // every member must be able to apply the command
		return fsm.Result{}, err
	}
	answered := make(chan answer, 1)
	l.proposer.Submit(&pipeline.Request{
		Cmd:  cmd,
		Done: func(res fsm.Result, err error) { answered <- answer{res, err} },
	})
	select {
	case outcome := <-answered:
		return outcome.res, outcome.err
	case <-ctx.Done():
		return fsm.Result{}, nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the change did not finish in time")
	}
}

// proposeMarks makes the nodes compare their hashes at regular intervals, also across leader changes, and when a member connects.
func (l *Leadership) proposeMarks() {
	d := l.g.divergence
	due := func() time.Duration { return time.Until(d.lastMark().Add(l.g.cfg.MarkInterval)) }
	// The pause gathers the members that connect together. Also, lastMark lags a moment behind a proposal.
	for tick.WaitOr(l.ctx, due()-time.Second, d.wake) && tick.Wait(l.ctx, time.Second) {
		if !d.memberConnected.Swap(false) && due() > 0 {
			continue
		}
		if _, err := l.propose(l.ctx, machine.TypeMark, nil); err != nil {
			d.requestMark()
		}
	}
}
