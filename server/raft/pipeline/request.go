// Package pipeline takes commands from the leader's callers to the Raft log: a process for each list keeps its commands
// in order, and the proposer puts many commands into one log entry.
package pipeline

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"todod/fsm"
	"todod/fsm/machine"
)

// Request is a command on its way to the log.
type Request struct {
	Cmd     machine.Command
	List    string    // the list whose process it passes; "" for several operations, or for no list
	Ops     int       // number of operations, each answered with an entry
	Expires time.Time // it is not proposed after this; optional
	// Done is called exactly once, from any goroutine, and must not block.
	Done func(fsm.Result, error)

	retried bool        // a list process died before it passed the request on
	settled atomic.Bool // see Claim
}

// Claim settles the race between sending and abandoning the request. Only the first call returns true. A sender must claim the
// request first. A caller that gives up claims it too, and on success knows that the command was never sent.
func (r *Request) Claim() bool { return r.settled.CompareAndSwap(false, true) }

// IsLarge reports whether the command waits apart from the small ones, so that they need not wait for it on a slow link.
// Writes that are under way together have no promised order.
func (r *Request) IsLarge() bool { return r.Cmd.Size() > largeCommand }

// Fail answers the request with an error.
func (r *Request) Fail(err error) { r.Done(fsm.Result{}, err) }

// Metrics holds a pipeline's metrics.
type Metrics struct {
	Processes         prometheus.Gauge // live list processes
	Commands, Entries prometheus.Counter
	Commits           prometheus.Observer // seconds from a proposal to its outcome
}
