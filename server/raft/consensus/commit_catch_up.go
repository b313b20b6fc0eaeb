package consensus

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
	"todod/server/raft/peer/calls"
)

// commitCatchUp tells a follower's Raft of a commit index that a read has learnt from the leader.
type commitCatchUp struct {
	g       *Group
	news    chan struct{} // holds a token when target has changed
	mu      sync.Mutex
	target  commitPoint
	running bool
}

// advanceTo advances this follower's commit index to the leader's, without waiting up to commitTimeout for the next message.
func (c *commitCatchUp) advanceTo(target commitPoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if target.term > c.target.term || target.index > c.target.index {
		c.target = target
		select {
		case c.news <- struct{}{}:
		default:
		}
	}
	if !c.running {
		c.running = c.g.tasks.Go(c.run)
	}
}

// The pauses between attempts to advance the commit index: the entry may still be on its way.
const (
	minCatchUpPause = 250 * time.Microsecond
	maxCatchUpPause = 8 * time.Millisecond
)

// run tries to advance this follower's commit index to c.target, with backoff, because the entry may still
// be on its way. It returns when the index is reached, the term changes or the group stops.
func (c *commitCatchUp) run() {
	var lastTarget commitPoint
	for pause := minCatchUpPause; ; pause = min(2*pause, maxCatchUpPause) {
		c.mu.Lock()
		target := c.target
		// Stop once the entry is committed here, even if unapplied. advanceCommit imitates a message of the leader, so
		// further calls would hide a dead leader from Raft.
		if c.g.raft.CommitIndex() >= target.index || c.g.raft.CurrentTerm() != target.term {
			c.running = false
			c.mu.Unlock()
			return
		}
		c.mu.Unlock()
		c.g.advanceCommit(target)
		if target != lastTarget { // reset the backoff for each new target
			lastTarget = target
			pause = minCatchUpPause
		}
		if !tick.WaitOr(c.g.ctx, pause, c.news) {
			c.mu.Lock()
			c.running = false
			c.mu.Unlock()
			return
		}
	}
}

// advanceCommit gives this follower the message that its leader would send: an empty AppendEntries after the committed
// entry. A follower with another entry there refuses it. The previous entry is never 0, because Raft skips that check
// then and would commit a diverged tail.
func (g *Group) advanceCommit(at commitPoint) {
	if at.index == 0 || at.indexTerm == 0 || g.raft.LastIndex() < at.index ||
		g.raft.State() != raft.Follower || g.raft.CurrentTerm() != at.term || g.LeaderID() != at.leader {
		return
	}
	_, _ = g.transport.Deliver(&raft.AppendEntriesRequest{
		RPCHeader:    raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(at.leader), Addr: []byte(at.leader)},
		Term:         at.term,
		PrevLogEntry: at.index, PrevLogTerm: at.indexTerm, LeaderCommitIndex: at.index,
	})
}

// announceTimeout is how long a leader that stops waits for its followers to apply what is committed.
const announceTimeout = 250 * time.Millisecond

// announceCommit tells the followers that are up this leader's commit index, and waits briefly until they have applied it.
// If no majority remains to elect a leader, they could not learn it later, and their stale reads would lack the last writes.
func (g *Group) announceCommit(ctx context.Context, l *Leadership) {
	commit, err := g.localCommit(l)
	if err != nil {
		return
	}
	body := g.readIndexReply(commit, false)
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()

	var followers sync.WaitGroup
	for _, id := range g.MemberIDs() {
		if _, alive := g.peers.state(id); alive { // never true for this node
			followers.Go(func() { _, _ = g.port.Client(id).Call(ctx, calls.Commit, body) }) // the node stops in any case
		}
	}
	followers.Wait()
}

// handleCommit takes the commit index of a leader that stops, and returns its empty reply once that entry is applied.
func (g *Group) handleCommit(leader string, body []byte) []byte {
	if commit, err := g.readIndex.acceptReply(route{id: leader}, body); err == nil {
		ctx, cancel := context.WithTimeout(g.ctx, announceTimeout)
		defer cancel()
		_ = g.replica.WaitIndex(ctx, commit.index) // the leader waits no longer
	}
	return nil
}
