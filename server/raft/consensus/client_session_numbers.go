package consensus

import (
	"context"
	"sync"
	"time"

	"todod/server/nodeerr"
)

// sessionPause is the time between two attempts to open a session.
const sessionPause = 5 * time.Millisecond

// sessionNumbers assigns sequence numbers to the commands that this process sends to leaders, within a client session
// (the thesis, section 6.3). It tracks the lowest number whose caller still waits. The state machine keeps the results
// from that number on, so a command that is sent twice is applied once.
type sessionNumbers struct {
	mu         sync.Mutex
	session    uint64 // 0: not open
	nextNumber uint64
	lowestOpen uint64
	open       map[uint64]struct{}
}

// start starts a session, beginning with number 1.
func (n *sessionNumbers) start(session uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.session != session {
		n.session, n.nextNumber, n.lowestOpen, n.open = session, 1, 1, map[uint64]struct{}{}
	}
}

// end forgets a session that the cluster closed.
func (n *sessionNumbers) end(session uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.session == session {
		n.session = 0
	}
}

// next returns the next number. The caller must call done with it. ok is false without a session.
func (n *sessionNumbers) next() (session, number uint64, ok bool) {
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

// done marks a sequence number as answered, even if the outcome is unknown, and advances the lowest open number.
// Numbers of an earlier session are ignored.
func (n *sessionNumbers) done(session, number uint64) {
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

// lowest returns the lowest open number.
func (n *sessionNumbers) lowest() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lowestOpen
}

// await returns the next number, and opens a session with open if there is none. It pauses between attempts, since a
// session may be gone again at once.
func (n *sessionNumbers) await(ctx context.Context, open func(context.Context) error) (session, number uint64, err error) {
	for first := true; ; first = false {
		if session, number, ok := n.next(); ok {
			return session, number, nil
		}
		if !first {
			select {
			case <-time.After(sessionPause):
			case <-ctx.Done():
				return 0, 0, nodeerr.Refuse(nodeerr.Timeout, "the write did not start in time: try again")
			}
		}
		if err := open(ctx); err != nil {
			return 0, 0, err
		}
	}
}
