package raftguard

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// An idle leader sends each follower 13 heartbeats a second, and repeats its commit index 9 times a second. Raft ties the first to
// the election timeout, and the second to how soon followers apply a write.
//
// Once a follower was sent nothing new for idleAfter, it gets fewer of both. A late or failed heartbeat restores the full rate, so
// a slow or lossy link keeps all its chances to stay in contact. No answer is made up.
//
// Tests: TestIdleClusterIsQuiet, TestIdleFollowerRestarts.

const (
	idleAfter = time.Second
	// idleHeartbeat is the time between heartbeats to an idle follower. Raft's own is up to 100 ms.
	idleHeartbeat = 125 * time.Millisecond
	// lateHeartbeat is the time between answers above which a follower gets the full rate.
	lateHeartbeat = 200 * time.Millisecond
	// idleRepeat is the time between repeats of the commit index. A longer one only makes the kernels send keepalive probes.
	idleRepeat = 800 * time.Millisecond
)

// pace tracks the messages to one follower. Times are counted from the start of the transport.
type pace struct {
	budget atomic.Int64                   // bytes for a message; see long_message.go
	down   atomic.Bool                    // the last heartbeat failed; see down_follower.go
	beat   chan struct{}                  // holds a token after a heartbeat to a follower that was down
	early  atomic.Pointer[earlyHeartbeat] // see distant_follower.go
	vote   atomic.Pointer[earlyVote]      // see vote_ahead.go

	mu          sync.Mutex
	last        position      // of the last message in the pipeline
	sentAt      time.Duration // when that was sent
	busyAt      time.Duration // when there was last a reason for the full rate
	heartbeatAt time.Duration // when the last heartbeat was sent
	answeredAt  time.Duration // when the last one was answered
}

// position is all that an AppendEntries without entries tells a follower.
type position struct{ term, index, commit uint64 }

func (t *Transport) paceOf(id raft.ServerID) *pace {
	p, ok := t.paces.Load(id)
	if !ok {
		p, _ = t.paces.LoadOrStore(id, &pace{beat: make(chan struct{}, 1)})
	}
	return p.(*pace)
}

// idle reports whether the follower may get fewer messages. The caller holds mu.
func (p *pace) idle(now time.Duration) bool {
	if now-p.answeredAt > lateHeartbeat {
		p.busyAt = now
	}
	return now-p.busyAt > idleAfter
}

// skip reports whether a message for the pipeline is a needless repeat.
func (p *pace) skip(req *raft.AppendEntriesRequest, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := (position{req.Term, req.PrevLogEntry, req.LeaderCommitIndex}); at != p.last || len(req.Entries) > 0 {
		p.last, p.busyAt = at, now
	}
	if p.idle(now) && now-p.sentAt < idleRepeat {
		return true
	}
	p.sentAt = now
	return false
}

// delayHeartbeat returns how long a heartbeat waits. Those to all followers are due at the same moments, which saves wake-ups.
func (p *pace) delayHeartbeat(now time.Duration) (delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle(now) {
		delay = max(0, p.heartbeatAt.Truncate(idleHeartbeat)+idleHeartbeat-now)
	}
	p.heartbeatAt = now + delay
	return delay
}

func (p *pace) updateIdleTime(ok bool, now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !ok || now-p.answeredAt > lateHeartbeat {
		p.busyAt = now
	}
	p.answeredAt = now
}

// AppendEntries implements raft.Transport. It delays heartbeats to an idle follower, and records each heartbeat's
// result, which shows whether the follower is down or still counts as idle.
func (t *Transport) AppendEntries(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	if req.PrevLogEntry != 0 || len(req.Entries) > 0 { // not a heartbeat
		return t.replicate(id, to, req, resp)
	}
	follower := t.paceOf(id)
	if delay := follower.delayHeartbeat(time.Since(t.start)); delay > 0 {
		select {
		case <-time.After(delay):
		case <-t.cfg.Context.Done():
		}
	}
	err := t.sendHeartbeat(follower, id, to, req, resp)
	follower.noteReachable(err == nil)
	follower.updateIdleTime(err == nil && resp.Success, time.Since(t.start))
	return err
}

// pacedPipeline drops most of the empty AppendEntries requests that Raft keeps sending to an idle follower. They repeat the
// term, the last index and the commit index of the request before.
type pacedPipeline struct {
	raft.AppendPipeline
	pace  *pace
	start time.Time
}

func (p pacedPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.pace.skip(req, time.Since(p.start)) {
		return nil, nil // Raft takes futures only from Consumer
	}
	return p.AppendPipeline.AppendEntries(req, resp)
}
