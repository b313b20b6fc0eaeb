package pipeline

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
)

// Applier is the part of *raft.Raft that a Proposer needs.
type Applier interface {
	Apply(cmd []byte, timeout time.Duration) raft.ApplyFuture
}

// Proposer puts all waiting commands into one log entry and proposes it, a few entries at a time. Batching pays off because a
// commit has a fixed cost. Small and large commands get entries in turns, so a small one waits for at most maxProposals large
// entries.
type Proposer struct {
	raft  Applier
	term  uint64                // the state machine refuses these commands if they are logged in another term
	stamp func() (int64, error) // the leader's time in Unix ms, or why it may not stamp commands

	mu           sync.Mutex
	small, large queue
	tookSmall    bool // the last batch came from small
	bytes        int  // of both queues
	closed       bool
	wake         chan struct{} // holds a token when there may be work
	slots        chan struct{} // a token for each proposal that waits for its commit
	done         sync.WaitGroup
	metrics      Metrics
}

// NewProposer starts a proposer for one term of this node's leadership.
func NewProposer(r Applier, term uint64, stamp func() (int64, error), metrics Metrics) *Proposer {
	p := &Proposer{raft: r, term: term, stamp: stamp, metrics: metrics,
		wake: make(chan struct{}, 1), slots: make(chan struct{}, maxProposals)}
	p.done.Go(p.run)
	return p
}

// Submit queues a command. It does not block.
func (p *Proposer) Submit(req *Request) {
	p.mu.Lock()
	closed := p.closed
	if !closed {
		waiting := &p.small
		if req.IsLarge() {
			waiting = &p.large
		}
		waiting.requests = append(waiting.requests, req)
		p.bytes += req.Cmd.Size()
	}
	p.mu.Unlock()
	if closed {
		req.Fail(notLeader())
		return
	}
	p.signal()
}

func (p *Proposer) signal() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Full reports whether too many commands wait.
func (p *Proposer) Full() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.small.requests)+len(p.large.requests) >= MaxWaiting || p.bytes >= MaxWaitingBytes
}

// Close fails the waiting commands and returns once every proposal is answered.
func (p *Proposer) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.signal()
	p.done.Wait()
}

// Pause waits until all proposals are answered, and stops new ones until resume is called. It does so by taking every
// proposal slot. Only one caller may pause at a time.
func (p *Proposer) Pause(ctx context.Context) (resume func(), err error) {
	for taken := range cap(p.slots) {
		select {
		case p.slots <- struct{}{}:
		case <-ctx.Done():
			for range taken { // give back the slots taken so far
				<-p.slots
			}
			return nil, ctx.Err()
		}
	}
	return sync.OnceFunc(func() {
		for range cap(p.slots) {
			<-p.slots
		}
	}), nil
}

// run proposes the waiting commands whenever a slot is free, until the proposer is closed.
func (p *Proposer) run() {
	for range p.wake {
		for {
			p.slots <- struct{}{}
			batch, from, closed := p.takeBatch() // after the wait for a slot, so that the batch is as large as possible
			if len(batch) == 0 {
				<-p.slots
				if closed {
					return
				}
				break
			}
			if closed {
				for _, c := range batch {
					c.Fail(notLeader())
				}
				<-p.slots
				continue
			}
			p.propose(batch, from) // releases the slot
		}
	}
}

// takeBatch removes the commands of the next log entry from the queue whose turn it is.
func (p *Proposer) takeBatch() (batch []*Request, from *queue, closed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	from = &p.small
	largeMayGo := p.tookSmall || len(p.small.requests) == 0
	if largeMayGo && len(p.large.requests) > 0 {
		from = &p.large
	}
	p.tookSmall = from == &p.small

	batch = from.takeBatch()
	for _, req := range batch {
		p.bytes -= req.Cmd.Size()
	}
	return batch, from, p.closed
}

// propose proposes a batch as one log entry. Another goroutine waits for the outcome, and answers the requests.
// The caller has taken a slot, which is released once the batch is answered.
func (p *Proposer) propose(batch []*Request, from *queue) {
	now := time.Now()
	stamp, stampErr := p.stamp()
	live := claimLive(batch, now, stampErr)
	if len(live) == 0 {
		<-p.slots
		return
	}

	cmds := make([]*machine.Command, len(live))
	for i, req := range live {
		cmds[i] = &req.Cmd
	}
	p.metrics.Entries.Inc()
	p.metrics.Commands.Add(float64(len(live)))

	began := time.Now()
	entry := machine.EncodeLogEntry(machine.EntryHeader{Term: p.term, Time: stamp}, cmds)
	size := float64(len(entry))
	future := p.raft.Apply(entry, proposeTimeout)
	p.done.Go(func() {
		answer(live, future)
		seconds := time.Since(began).Seconds()
		p.metrics.Commits.Observe(seconds)
		p.mu.Lock()
		from.commitsFast = size >= seconds*fastCommit
		p.mu.Unlock()
		<-p.slots
	})
}

// claimLive claims the commands of a batch, and returns those that can be proposed. It fails those whose deadline has passed. If
// the cluster's time is unknown, it fails commands on lists with stampErr.
func claimLive(batch []*Request, now time.Time, stampErr error) []*Request {
	live := batch[:0]
	for _, req := range batch {
		switch {
		case !req.Claim():
			// the caller gave up
		case !req.Expires.IsZero() && now.After(req.Expires):
			req.Fail(nodeerr.Refuse(nodeerr.Timeout, "the deadline passed before the command was proposed"))
		case stampErr != nil && req.Cmd.Type == fsm.TypeTodo:
			req.Fail(stampErr)
		default:
			live = append(live, req)
		}
	}
	return live
}

// answer waits for the outcome of a proposal and answers its commands.
func answer(batch []*Request, future raft.ApplyFuture) {
	err := future.Error()
	if err == nil {
		if results, ok := future.Response().([]fsm.Result); ok && len(results) == len(batch) {
			for i, req := range batch {
				if results[i].Code == machine.StaleTerm { // logged in another term, and so not applied
					req.Fail(notLeader())
				} else {
					req.Done(results[i], nil)
				}
			}
			return
		}
		err = errors.New("the state machine has stopped")
	}
	failed := proposalError(err)
	for _, req := range batch {
		req.Fail(failed)
	}
}

// proposalError maps a Raft error to an outcome. Only two errors guarantee that nothing was appended to the log.
func proposalError(err error) *nodeerr.Error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return nodeerr.Refuse(nodeerr.NoLeader, "this node is no longer the leader")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return nodeerr.Refuse(nodeerr.Overloaded, "the leader is overloaded: try again")
	}
	return nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the leader was lost before the outcome was known: %v", err)
}
