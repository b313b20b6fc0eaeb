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

// sendHeartbeat sends a heartbeat, or waits for the one that was sent early.
func (t *Transport) sendHeartbeat(
	p *pace,
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) (err error) {
	var trip time.Duration
	if h := p.early.Swap(nil); h != nil && h.req.Term == req.Term && time.Since(h.sent) < t.cfg.ElectionTimeout {
		<-h.done
		*resp, trip, err = h.resp, h.trip, h.err
	} else {
		began := time.Now()
		err = t.NetworkTransport.AppendEntries(id, to, req, resp)
		trip = time.Since(began)
	}

	isDistant := err == nil && resp.Success && trip > distantTrip
	if r := t.raft.Load(); isDistant && r != nil && r.State() == raft.Leader {
		h := &earlyHeartbeat{req: *req, sent: time.Now(), done: make(chan struct{})}
		p.early.Store(h)
		t.done.Go(func() {
			defer close(h.done)
			h.err = t.NetworkTransport.AppendEntries(id, to, &h.req, &h.resp)
			h.trip = time.Since(h.sent)
		})
	}
	return err
}
