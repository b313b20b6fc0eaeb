package consensus

import (
	"context"
	"slices"
	"sync"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
	"todod/server/raft/pipeline"
)

// forwarder sends a follower's writes to the leader. It batches waiting writes and makes a few calls at a time. The leader never
// forwards, so a write takes one hop at most.
type forwarder struct {
	g           *Group
	mu          sync.Mutex
	queue       []*pipeline.Request
	queuedBytes int // of queue
	drains      int // running calls of drain
}

// submit queues a command for the leader, and starts a goroutine that drains the queue unless too many are running.
// It does not block.
func (f *forwarder) submit(req *pipeline.Request) {
	f.mu.Lock()
	if len(f.queue) >= maxForwardQueue || f.queuedBytes >= pipeline.MaxWaitingBytes {
		f.mu.Unlock()
		req.Fail(nodeerr.Refuse(nodeerr.Overloaded, "too many writes are waiting at this node: try again"))
		return
	}
	f.queue = append(f.queue, req)
	f.queuedBytes += req.Cmd.Size()
	mayCall := f.drains < maxForwards || f.mayCallMore()
	if mayCall { // else a running drain sends the command with its next batch
		f.drains++
	}
	f.mu.Unlock()

	if mayCall && !f.g.tasks.Go(f.drain) { // the group is stopping
		f.abandon()
	}
}

// mayCallMore reports whether a slow disk allows a call beyond maxForwards. The caller holds mu.
func (f *forwarder) mayCallMore() bool {
	return f.drains < maxSlowForwards && f.queuedBytes <= maxSlowForwardBytes && f.g.syncsDominate()
}

// abandon takes the place of drain after the group has stopped, and fails the waiting commands.
func (f *forwarder) abandon() {
	f.mu.Lock()
	queue := f.queue
	f.queue, f.queuedBytes = nil, 0
	f.drains--
	f.mu.Unlock()
	for _, c := range queue {
		c.Fail(nodeerr.NodeStopping())
	}
}

// drain sends batches to the leader until the queue is empty.
func (f *forwarder) drain() {
	for {
		batch := f.takeBatch()
		if len(batch) == 0 {
			return
		}
		f.send(batch)
	}
}

// takeBatch removes as many commands from the queue as fit in one call. The first command is taken whatever its size.
// If it returns none, the calling drain counts as ended.
func (f *forwarder) takeBatch() []*pipeline.Request {
	f.mu.Lock()
	defer f.mu.Unlock()
	leftToOthers := f.drains > maxForwards && f.queuedBytes > maxSlowForwardBytes
	if len(f.queue) == 0 || leftToOthers {
		f.drains--
		return nil
	}

	size, ops, count := 0, 0, 0
	for count < len(f.queue) {
		size += f.queue[count].Cmd.Size() + len(f.queue[count].List)
		ops += f.queue[count].Ops
		full := size > maxForwardBytes || ops > maxForwardOps
		if full && count > 0 {
			break
		}
		f.queuedBytes -= f.queue[count].Cmd.Size()
		count++
	}
	batch := f.queue[:count:count]
	f.queue = f.queue[count:]
	if len(f.queue) == 0 {
		f.queue = nil // frees the array that batch is part of
	}
	return batch
}

// send forwards a batch to the leader in one call, and answers its commands.
func (f *forwarder) send(batch []*pipeline.Request) {
	g := f.g
	leader, ok := g.leader()
	if !ok || leader.local != nil { // there is no leader, or this node leads by now; the callers retry
		for _, req := range batch {
			req.Fail(nodeerr.Refuse(nodeerr.NoLeader, "the leader changed before the write was sent"))
		}
		return
	}

	// Claim fails for a request whose caller has given up.
	batch = slices.DeleteFunc(batch, func(req *pipeline.Request) bool { return !req.Claim() })
	if len(batch) == 0 {
		return
	}

	answers, err := f.call(leader, batch)
	for i, req := range batch {
		if err != nil {
			req.Fail(err)
		} else {
			req.Done(answers[i].res, answers[i].err)
		}
	}
}

// call takes a batch to the leader, and returns an answer for each command. It gives up when the leader changes.
func (f *forwarder) call(leader route, batch []*pipeline.Request) ([]answer, error) {
	g := f.g
	body := encodeForward(batch)
	ctx, cancel := context.WithTimeout(g.ctx, g.cfg.RequestTimeout+transferTime(len(body)))
	defer cancel()
	stopWatching := g.cancelOnLeaderChange(leader, cancel)
	defer stopWatching()

	g.metrics.forwards.Add(float64(len(batch)))
	reply, err := g.callLeader(ctx, leader.id, calls.Forward, body)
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
		ctx, cancel := context.WithTimeout(g.ctx, ElectionTimeout+g.electionTime())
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
	var unanswered sync.WaitGroup
	unanswered.Add(len(batch))
	for i, req := range batch {
		req.Expires = expires
		req.Done = func(res fsm.Result, err error) {
			answers[i] = answer{res, err}
			unanswered.Done()
		}
		if err != nil {
			req.Fail(err)
		} else {
			l.Accept(req)
		}
	}
	g.ReplyLater(reply, func() []byte {
		unanswered.Wait()
		return encodeAnswers(answers)
	})
}
