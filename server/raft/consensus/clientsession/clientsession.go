// Package clientsession numbers the commands of a node's client session.
package clientsession

import (
	"context"
	"sync"
	"time"

	"todod/server/nodeerr"
)

// pause is the time between two attempts to open a session.
const pause = 5 * time.Millisecond

// Numbers assigns sequence numbers to the commands that this process sends to leaders, within a client session (the thesis,
// section 6.3). It tracks the lowest number whose caller still waits. The state machine keeps the results from that number on, so
// a command that is sent twice is applied once.
type Numbers struct {
	mu         sync.Mutex
	session    uint64 // 0: not open
	nextNumber uint64
	lowestOpen uint64
	open       map[uint64]struct{}
}

// Start starts a session, beginning with number 1.
func (n *Numbers) Start(session uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.session != session {
		n.session, n.nextNumber, n.lowestOpen, n.open = session, 1, 1, map[uint64]struct{}{}
	}
}

// End forgets a session that the cluster closed.
func (n *Numbers) End(session uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.session == session {
		n.session = 0
	}
}

// Next returns the next number. The caller must call Done with it. ok is false without a session.
func (n *Numbers) Next() (session, number uint64, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.session == 0 {
		return 0, 0, false
	}
	number = n.nextNumber
	n.nextNumber++
	n.open[number] = struct{}{}
	return n.session, number, true
}

// Done marks a sequence number as answered, even if the outcome is unknown, and advances the lowest open number.
// Numbers of an earlier session are ignored.
func (n *Numbers) Done(session, number uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if session != n.session {
		return
	}
	delete(n.open, number)
	for n.lowestOpen < n.nextNumber {
		if _, open := n.open[n.lowestOpen]; open {
			return
		}
		n.lowestOpen++
	}
}

// Lowest returns the lowest open number.
func (n *Numbers) Lowest() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lowestOpen
}

// Await returns the next number, and opens a session with open if there is none. It pauses between attempts, since a
// session may be gone again at once.
func (n *Numbers) Await(ctx context.Context, open func(context.Context) error) (session, number uint64, err error) {
	for first := true; ; first = false {
		if session, number, ok := n.Next(); ok {
			return session, number, nil
		}
		if !first {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return 0, 0, nodeerr.Refuse(nodeerr.Timeout, "the write did not start in time: try again")
			}
		}
		if err := open(ctx); err != nil {
			return 0, 0, err
		}
	}
}
