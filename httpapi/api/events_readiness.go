package api

import (
	"context"
	"net/http"
	"time"
)

// A node that is cut off keeps its streams open, but gets no more changes. So a watch also asks whether its node is ready.

const (
	// readyEvery is the time between two such questions.
	readyEvery = 5 * time.Second
	// maxUnready is how many refusals in a row make a watch look for another node. An election ends sooner.
	maxUnready = 3
)

// streamWhileReady is stream, but also ends if the node stays unready while another is ready.
// It returns the index of the node to try next.
func (c *Client) streamWhileReady(
	ctx context.Context, current int, sub subscription, lastID string, onFrame func(frame) bool,
) (next int, err error) {
	node := c.nodes[current]
	next = (current + 1) % len(c.nodes)
	answerMatters := len(c.nodes) > 1 || c.opt.NoneReady != nil
	if !sub.clusterWideIDs || !answerMatters { // an unready node still has its own events
		return next, c.stream(ctx, node, sub, lastID, onFrame)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found := make(chan int, 1)
	go func() {
		found <- c.awaitBetterNode(ctx, node)
		cancel()
	}()

	err = c.stream(ctx, node, sub, lastID, onFrame)
	cancel()
	better := <-found
	if better < 0 || err == errStopped {
		return next, err
	}
	return better, &Error{Addr: node, Problem: Problem{
		Status: http.StatusServiceUnavailable,
		Code:   string(CodeBehind),
		Detail: "the node at " + node + " is not ready",
	}}
}

// awaitBetterNode waits until a node has stayed unready and another is ready, and returns the index of the ready node.
// It returns -1 if ctx ends first.
func (c *Client) awaitBetterNode(ctx context.Context, node string) int {
	refusals := 0
	for sleep(ctx, readyEvery) {
		err := c.askReady(ctx, node)
		if err == nil {
			refusals = 0
		}
		if err == nil || err.Status != http.StatusServiceUnavailable { // a proxy may hide the route
			continue
		}
		refusals++
		if refusals < maxUnready {
			continue
		}

		for i, other := range c.nodes {
			if other != node && c.askReady(ctx, other) == nil {
				return i
			}
		}
		if refusals == maxUnready && c.opt.NoneReady != nil && ctx.Err() == nil {
			c.opt.NoneReady()
		}
	}

	<-ctx.Done() // sleep gives up early before a deadline
	return -1
}

// askReady asks one node once, and returns nil if the node is ready.
func (c *Client) askReady(ctx context.Context, node string) *Error {
	ctx, cancel := context.WithTimeout(ctx, readyEvery)
	defer cancel()
	_, err := c.tryNode(ctx, node, call{method: http.MethodGet, path: "/readyz"}, nil, new(probeAnswer))
	return err
}
