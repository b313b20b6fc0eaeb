package bench

import (
	"context"
	"time"

	"todod/httpapi/api"
)

// chores are the titles of the demo's to-dos.
var chores = []string{
	"Buy milk", "Water the plants", "Call the plumber", "Pay the rent", "Walk the dog", "Book the train",
	"Return the books", "Clean the windows", "Mend the bicycle", "Bake bread", "Take out the bins",
}

// Writes is a load that adds to-dos to ten lists at a fixed rate, for the demo.
type Writes struct{ load *load }

// StartWrites adds rate to-dos a second through all nodes, over conns connections, until Stop. The names of the lists begin
// with prefix. With keys, each write has an idempotency key and is retried. Cancelling ctx ends any retries.
func StartWrites(ctx context.Context, nodes []string, prefix string, rate float64, conns int, keys bool) *Writes {
	l := &load{prefix: prefix, nodes: nodes, lists: 10, writePercent: 100, forDemo: true, rate: rate, idempotencyKeys: keys}
	l.start(ctx, conns)
	return &Writes{l}
}

// Stop ends the load, and waits for the requests in flight.
func (w *Writes) Stop() { w.load.stop() }

// Elapsed returns the time since the start.
func (w *Writes) Elapsed() time.Duration { return time.Since(w.load.begin) }

// Acknowledged returns how many writes were acknowledged so far.
func (w *Writes) Acknowledged() int { return w.load.acknowledged() }

// LongestPause returns the longest gap between acknowledged writes that ended after Elapsed was from.
func (w *Writes) LongestPause(from time.Duration) time.Duration {
	return w.load.longestPause(from, w.Elapsed())
}

// Count compares the acknowledged writes with the stored to-dos.
type Count struct {
	Acknowledged, Stored int
	Equal                bool   // nothing is lost, doubled or foreign
	Details              string // one line
}

// Count reads the to-dos of a stopped load from a node.
func (w *Writes) Count(ctx context.Context, c *api.Client, opt api.ReadOptions) (Count, error) {
	a, err := w.load.audit(ctx, c, opt)
	return Count{Acknowledged: a.Acknowledged, Stored: a.Stored, Equal: a.equal(), Details: a.String()}, err
}
