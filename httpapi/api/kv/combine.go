package kv

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"todod/httpapi/api"
)

const (
	// maxCalls limits the calls of one request. A node counts a batch of more than 100 commands as a large write.
	maxCalls = 100
	// maxWait limits how long a call waits for an earlier request. So a slow link or a stuck request delays others little.
	maxWait = 20 * time.Millisecond
)

// A combiner sends concurrent calls in one request. A call that finds it idle goes alone and at once.
// The calls that arrive meanwhile form a group, which leaves when the earlier requests have ended, when it is full, or after maxWait.
//
// A call joins only a group that has not left, and returns only after the answer. So each call takes effect while it runs.
type combiner[T any] struct {
	sendAll  func(ctx context.Context, items []T) error // may store an answer in each item
	maxBytes int

	mu      sync.Mutex
	running int       // requests under way
	next    *group[T] // nil if no call waits
}

// A group is the calls of one request.
type group[T any] struct {
	items    []T
	gone     []int // the indexes of the items whose callers left before the request
	bytes    int
	deadline time.Time // the latest of its calls
	timer    *time.Timer

	callers int                // that still wait
	cancel  context.CancelFunc // nil until the request begins
	done    chan struct{}
	err     error // valid once done is closed
}

// do performs a call of size bytes, either in a group or by calling alone. ctx must have a deadline. If it ends while the
// group's request is under way, do also returns a channel that is closed when that request has ended.
func (c *combiner[T]) do(ctx context.Context, item T, size int, alone func() error) (unsettled <-chan struct{}, err error) {
	g, index := c.join(ctx, item, size)
	if g == nil {
		defer c.finish()
		return nil, alone()
	}

	select {
	case <-g.done:
	case <-ctx.Done():
		return c.leave(ctx, g, index)
	}
	if isRefusal(g.err) { // the cause may be another call, so each gets its own answer
		return nil, alone()
	}
	return nil, g.err
}

// join adds a call to the next group. It returns nil if the call must go alone, and then call finish.
func (c *combiner[T]) join(ctx context.Context, item T, size int) (g *group[T], index int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == 0 || ctx.Err() != nil {
		c.running++
		return nil, 0
	}

	if c.next != nil && c.next.bytes+size > c.maxBytes {
		c.start()
	}
	if c.next == nil {
		c.next = c.newGroup()
	}
	g = c.next
	g.items = append(g.items, item)
	g.bytes += size
	g.callers++

	if deadline, _ := ctx.Deadline(); deadline.After(g.deadline) {
		g.deadline = deadline
	}
	index = len(g.items) - 1
	if len(g.items) == maxCalls {
		c.start()
	}
	return g, index
}

func (c *combiner[T]) newGroup() *group[T] {
	g := &group[T]{done: make(chan struct{})}
	g.timer = time.AfterFunc(maxWait, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.next == g {
			c.start()
		}
	})
	return g
}

// start sends the next group. The caller holds c.mu.
func (c *combiner[T]) start() {
	g := c.next
	c.next = nil
	g.timer.Stop()
	if g.callers == 0 {
		return
	}
	slices.Sort(g.gone)
	for _, index := range slices.Backward(g.gone) {
		g.items = slices.Delete(g.items, index, index+1)
	}

	ctx, cancel := context.WithDeadline(context.Background(), g.deadline)
	g.cancel = cancel
	c.running++
	go func() {
		g.err = c.sendAll(ctx, g.items)
		cancel()
		close(g.done)
		runtime.Gosched() // the callers that were just woken can still join the next group
		c.finish()
	}()
}

// finish records the end of a request.
func (c *combiner[T]) finish() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running--
	if c.next != nil && c.running == 0 {
		c.start()
	}
}

// leave takes a call whose context has ended out of its group. The last call to leave cancels the request.
func (c *combiner[T]) leave(ctx context.Context, g *group[T], index int) (unsettled <-chan struct{}, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g.callers--
	if g.cancel == nil {
		g.gone = append(g.gone, index)
		return nil, endedError(ctx, api.NotApplied)
	}
	if g.callers == 0 {
		g.cancel()
	}
	return g.done, endedError(ctx, api.Unknown)
}

// isRefusal reports whether a request was refused for what it asked, and was certainly not applied.
func isRefusal(err error) bool {
	e := api.AsError(err)
	return e != nil && e.Outcome == api.NotApplied && e.Status >= 400 && !e.Retryable()
}
