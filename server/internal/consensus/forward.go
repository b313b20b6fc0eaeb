package consensus

import (
	"context"
	"slices"
	"sync"
	"time"

	"todod/fsm"
	"todod/server/internal/calls"
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

// forwarder sends a follower's writes to the leader. It batches waiting writes and makes a few calls at a time. The leader never
// forwards, so a write takes one hop at most.
type forwarder struct {
	g     *Group
	mu    sync.Mutex
	queue []*pipeline.Request
	bytes int // of queue
	slots chan struct{}
}

// submit queues a command for the leader. It does not block.
func (f *forwarder) submit(c *pipeline.Request) {
	f.mu.Lock()
	if len(f.queue) >= maxForwardQueue || f.bytes >= pipeline.MaxWaitingBytes {
		f.mu.Unlock()
		c.Fail(nodeerr.Refuse(nodeerr.Overloaded, "too many writes are waiting at this node: try again"))
		return
	}
	f.queue = append(f.queue, c)
	f.bytes += c.Cmd.Size()
	f.mu.Unlock()
	select {
	case f.slots <- struct{}{}:
		if !f.g.tasks.Go(f.drain) {
			<-f.slots
			f.abandon()
		}
	default: // a running drain sends it with its next batch
	}
}

// abandon fails the waiting commands after the group has stopped.
func (f *forwarder) abandon() {
	f.mu.Lock()
	queue := f.queue
	f.queue, f.bytes = nil, 0
	f.mu.Unlock()
	for _, c := range queue {
		c.Fail(nodeerr.NodeStopping())
	}
}

// drain sends batches until the queue is empty.
func (f *forwarder) drain() {
	for {
		batch := f.take()
		if len(batch) == 0 {
			<-f.slots
			if !f.waiting() {
				return
			}
			select { // a command came between take and the release of the slot
			case f.slots <- struct{}{}:
				continue
			default:
				return
			}
		}
		f.send(batch)
	}
}

func (f *forwarder) waiting() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.queue) > 0
}

func (f *forwarder) take() []*pipeline.Request {
	f.mu.Lock()
	defer f.mu.Unlock()
	size, ops, n := 0, 0, 0
	for n < len(f.queue) {
		size += f.queue[n].Cmd.Size() + len(f.queue[n].List)
		ops += f.queue[n].Ops
		if (size > maxForwardBytes || ops > maxForwardOps) && n > 0 {
			break
		}
		f.bytes -= f.queue[n].Cmd.Size()
		n++
	}
	batch := f.queue[:n:n]
	f.queue = f.queue[n:]
	if len(f.queue) == 0 {
		f.queue = nil
	}
	return batch
}

// send sends a batch in one call and answers its commands.
func (f *forwarder) send(batch []*pipeline.Request) {
	g := f.g
	to, ok := g.leader()
	if !ok || to.own != nil {
		for _, c := range batch {
			c.Fail(nodeerr.Refuse(nodeerr.NoLeader, "the leader changed before the write was sent"))
		}
		return
	}

	batch = slices.DeleteFunc(batch, func(c *pipeline.Request) bool { return !c.Claim() })
	if len(batch) == 0 {
		return
	}

	answers, err := f.call(to, batch)
	for i, c := range batch {
		if err != nil {
			c.Fail(err)
		} else {
			c.Done(answers[i].res, answers[i].err)
		}
	}
}

// call takes a batch to the leader, and returns an answer for each command. It gives up when the leader changes.
func (f *forwarder) call(to route, batch []*pipeline.Request) ([]answer, error) {
	g := f.g
	body := encodeForward(batch)
	ctx, cancel := context.WithTimeout(g.ctx, g.cfg.RequestTimeout+transferTime(len(body)))
	defer cancel()
	stopWatching := g.afterLeader(to, cancel)
	defer stopWatching()

	g.metrics.forwards.Add(float64(len(batch)))
	reply, err := g.callLeader(ctx, to.id, calls.Forward, body)
	if err != nil {
		return nil, calls.Outcome(err)
	}
	return decodeAnswers(reply, len(batch))
}

// handleForward accepts a batch from a follower. It returns at once and replies when the last outcome is known.
func (g *Group) handleForward(body []byte, reply func([]byte)) {
	batch, err := decodeForward(body)
	if err != nil {
		g.log.Warn("received a malformed batch of writes")
		reply(nil)
		return
	}
	if l := g.leadership.Load(); l != nil {
		g.acceptBatch(l, nil, batch, reply)
		return
	}

	// This node was elected and its first commit is still pending.
	started := g.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(g.ctx, ElectionTimeout)
		defer cancel()
		l, err := g.AwaitLeadership(ctx)
		g.acceptBatch(l, err, batch, reply)
	})
	if !started {
		reply(nil)
	}
}

// acceptBatch passes a batch to the list processes and replies asynchronously. If err is not nil, every command fails with it.
func (g *Group) acceptBatch(l *Leadership, err error, batch []*pipeline.Request, reply func([]byte)) {
	expires := time.Now().Add(g.cfg.RequestTimeout)
	answers := make([]answer, len(batch))
	var left sync.WaitGroup
	left.Add(len(batch))
	for i, c := range batch {
		c.Expires = expires
		c.Done = func(res fsm.Result, err error) {
			answers[i] = answer{res, err}
			left.Done()
		}
		if err != nil {
			c.Fail(err)
		} else {
			l.Accept(c)
		}
	}
	g.ReplyLater(reply, func() []byte {
		left.Wait()
		return encodeAnswers(answers)
	})
}
