package raftguard

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft waits for the answer to a heartbeat, and then pauses for up to 100 ms. With a long round trip, the two together come close
// to the election timeout. So the next heartbeat to a distant follower is sent as soon as the last one is answered, and Raft gets its
// answer. That answer may be older than Raft's call, but no read relies on it.
//
// Test: TestLongRoundTripKeepsLeader.

// distantTrip is the round trip above which a follower counts as distant.
const distantTrip = 150 * time.Millisecond

// earlyHeartbeat is a heartbeat that was sent before Raft asked for it. The fields after done are set once that is closed.
type earlyHeartbeat struct {
	req  raft.AppendEntriesRequest
	sent time.Time
	done chan struct{}
	resp raft.AppendEntriesResponse
	trip time.Duration
	err  error
}

// sendHeartbeat sends a heartbeat, or waits for the one that was sent early. A distant follower is sent its next
// heartbeat at once, because Raft's own pause plus a long round trip would come close to the election timeout.
func (t *Transport) sendHeartbeat(
	follower *pace,
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) (err error) {
	var roundTrip time.Duration
	// An early heartbeat stands in for this one only if it is recent and of the same term.
	if early := follower.early.Swap(nil); early != nil && early.req.Term == req.Term && time.Since(early.sent) < t.cfg.ElectionTimeout {
		<-early.done
		*resp, roundTrip, err = early.resp, early.trip, early.err
	} else {
		began := time.Now()
		err = t.NetworkTransport.AppendEntries(id, to, req, resp)
		roundTrip = time.Since(began)
	}

	isDistant := err == nil && resp.Success && roundTrip > distantTrip
	if r := t.raft.Load(); isDistant && r != nil && r.State() == raft.Leader {
		early := &earlyHeartbeat{req: *req, sent: time.Now(), done: make(chan struct{})}
		follower.early.Store(early)
		t.done.Go(func() {
			defer close(early.done)
			early.err = t.NetworkTransport.AppendEntries(id, to, &early.req, &early.resp)
			early.trip = time.Since(early.sent)
		})
	}
	return err
}
