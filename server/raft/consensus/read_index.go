package consensus

import (
	"context"
	"encoding/binary"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
	"todod/server/raft/raftguard"
)

// Linearizable reads use ReadIndex (the thesis, section 6.4). Raft's VerifyLeader is not enough, since it counts
// answers to messages that were sent before the read began. A read takes the leader's commit index, and then a majority
// of the voters confirms that it knows no newer term. A voter stores a term before it votes in it, so any majority
// includes a node that knows a newer leader's term. Clocks play no part.

// commitPoint is the commit index of a confirmed leader.
type commitPoint struct {
	leader    string
	term      uint64
	index     uint64 // commit index
	indexTerm uint64 // term of that entry, 0 if unknown
}

// readIndex confirms the leader for many reads at once. A read joins the next round, never the current one, which may
// have begun before the read.
type readIndex struct {
	g       *Group
	mu      sync.Mutex
	next    *readRound
	running bool
}

// readRound is one confirmation of the leader. Its reads share one timer.
type readRound struct {
	ctx    context.Context // ends with the round, at the latest readTimeout after the first read joined
	cancel context.CancelFunc
	result atomic.Pointer[commitPoint] // nil unless a leader was confirmed
}

// join returns the next round.
func (r *readIndex) join() *readRound {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil || r.next.ctx.Err() != nil { // a round can expire while the previous one is stuck in a send
		r.next = &readRound{}
		r.next.ctx, r.next.cancel = context.WithTimeout(r.g.ctx, readTimeout)
	}
	if !r.running {
		r.running = r.g.tasks.Go(r.run)
	}
	return r.next
}

// run confirms the leader for one round of waiting reads after another, and returns when no read waits.
func (r *readIndex) run() {
	for {
		runtime.Gosched() // lets requests that have already arrived join this round
		r.mu.Lock()
		round := r.next
		r.next = nil
		r.running = round != nil
		r.mu.Unlock()
		if round == nil {
			return
		}
		round.result.Store(r.confirm(round.ctx))
		round.cancel()
	}
}

// confirm tries to confirm a leader. It returns nil if ctx ends first.
func (r *readIndex) confirm(ctx context.Context) *commitPoint {
	for {
		r.g.metrics.rounds.Inc()
		if at, err := r.attempt(ctx); err == nil {
			return &at
		}
		if !tick.Wait(ctx, roundPause) {
			return nil
		}
	}
}

// await joins the next round and returns its result. It returns nil if the round fails or ctx ends.
func (r *readIndex) await(ctx context.Context) *commitPoint {
	round := r.join()
	select {
	case <-round.ctx.Done():
	case <-ctx.Done():
	}
	return round.result.Load()
}

// attempt tries once to get the commit index of a leader that a majority confirms. It gives up when the leader changes.
func (r *readIndex) attempt(ctx context.Context) (commitPoint, error) {
	g := r.g
	leader, err := g.awaitLeader(ctx)
	if err != nil {
		return commitPoint{}, err
	}
	if leader.local != nil && g.isSoleVoter() { // a sole voter is a majority, so it asks nobody
		return g.localCommit(leader.local)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stopWatching := g.cancelOnLeaderChange(leader, cancel)
	defer stopWatching()
	if leader.local != nil {
		return g.confirmLeadership(ctx, leader.local)
	}
	return r.askLeader(ctx, leader)
}

// localCommit returns the commit index of this node as leader. The caller must confirm afterwards that it still leads.
func (g *Group) localCommit(l *Leadership) (commitPoint, error) {
	commit := commitPoint{leader: g.id, term: l.term, index: g.raft.CommitIndex()}
	if g.raft.State() != raft.Leader || g.raft.CurrentTerm() != l.term {
		return commitPoint{}, nodeerr.Refuse(nodeerr.NoLeader, "this node is no longer the leader")
	}
	return commit, nil
}

// confirmLeadership returns this leader's commit index once a majority of the voters confirms that it knows no newer
// term. It first asks only the nearest follower, which is enough among three voters.
func (g *Group) confirmLeadership(ctx context.Context, l *Leadership) (commitPoint, error) {
	commit, err := g.localCommit(l)
	if err != nil {
		return commit, err
	}

	sameTerm := func(reply []byte) bool { return len(reply) == 8 && binary.BigEndian.Uint64(reply) == l.term }
	if sameTerm(g.askNearest(ctx)) {
		return commit, nil
	}
	if g.MajorityAgrees(ctx, calls.Term, nil, sameTerm) {
		return commit, nil
	}
	return commitPoint{}, nodeerr.Refuse(nodeerr.NoLeader, "no majority of the nodes confirms the leader: try again")
}

// askNearest returns the term of the nearest follower, if that follower and this node are a majority of three voters. That
// saves a call in each round. It returns nil if no follower is near or the answer is late.
func (g *Group) askNearest(ctx context.Context) []byte {
	allVoters := voters(g.configuration())
	if _, isVoter := findServer(raft.Configuration{Servers: allVoters}, g.id); !isVoter || len(allVoters) != 3 {
		return nil
	}
	nearest := peerState{roundTrip: nearTimeout / 2} // a slower follower does not count as near
	for _, v := range allVoters {
		if p, alive := g.peers.state(string(v.ID)); alive && p.roundTrip < nearest.roundTrip {
			nearest = p
		}
	}
	if nearest.client == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, nearTimeout)
	defer cancel()
	term, _ := nearest.client.Call(ctx, calls.Term, nil) // after an error the caller asks all voters
	return term
}

// askLeader gets the commit index from the leader. In a cluster of two or three voters, the leader and this voter are a majority.
// Checking this node's term after the reply then replaces the leader's round.
func (r *readIndex) askLeader(ctx context.Context, to route) (commitPoint, error) {
	b, err := r.g.callLeader(ctx, to.id, calls.ReadIndex, nil)
	if err != nil {
		return commitPoint{}, calls.Outcome(err)
	}
	return r.acceptReply(to, b)
}

// acceptReply checks the leader's reply to a ReadIndex call, and advances this follower's commit index to it.
func (r *readIndex) acceptReply(leader route, reply []byte) (commitPoint, error) {
	g := r.g
	commit, confirmed, ok := decodeCommitPoint(reply)
	if !confirmed { // the leader has asked no other voter
		confirmed = g.raft.CurrentTerm() == commit.term // this voter completes the majority
	}
	if !ok || !confirmed {
		return commitPoint{}, nodeerr.Refuse(nodeerr.NoLeader, "the leader was not confirmed: try again")
	}

	commit.leader = leader.id
	// Refuse a leader whose committed entry contradicts what this node has applied. That entry has the leader's term,
	// because a leader answers reads only after it has committed an entry of its own.
	if !g.transport.Agrees(commit.leader, commit.term, raftguard.Position{Index: commit.index, Term: commit.term}) {
		return commitPoint{}, nodeerr.Refuse(nodeerr.NoLeader, "the leader's log does not fit this node's data: ask another node")
	}
	if g.raft.CommitIndex() < commit.index {
		g.catchUp.advanceTo(commit)
	}
	return commit, nil
}

// encodeCommitPoint encodes a confirmed flag, the term, the index and the entry's term. A non-leader sends an empty reply.
func encodeCommitPoint(at commitPoint, confirmed bool) []byte {
	b := []byte{0}
	if confirmed {
		b[0] = 1
	}
	for _, v := range []uint64{at.term, at.index, at.indexTerm} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return b
}

// decodeCommitPoint decodes the flag byte and the three big-endian uint64s that encodeCommitPoint writes.
func decodeCommitPoint(b []byte) (at commitPoint, confirmed, ok bool) {
	if len(b) != 25 {
		return at, false, false
	}
	at.term, at.index, at.indexTerm = binary.BigEndian.Uint64(b[1:]), binary.BigEndian.Uint64(b[9:]), binary.BigEndian.Uint64(b[17:])
	return at, b[0] == 1, true
}

// handleReadIndex sends this leader's commit index to a follower that serves a linearizable read. The reply is empty
// if this node does not lead, or cannot confirm that it does.
func (g *Group) handleReadIndex(from string, reply func([]byte)) {
	l := g.leadership.Load()
	if l == nil {
		reply(nil)
		return
	}

	commit, err := g.localCommit(l)
	if err != nil {
		reply(nil)
		return
	}

	conf := g.configuration()
	allVoters := voters(conf)
	caller, ok := findServer(conf, from)
	if ok && caller.Suffrage == raft.Voter && len(allVoters) <= 3 {
		// The leader and the caller are a majority. The reply is unconfirmed, and the caller checks its own term.
		reply(g.readIndexReply(commit, false))
		return
	}

	g.ReplyLater(reply, func() []byte {
		if commit := g.readIndex.await(g.ctx); commit != nil && commit.leader == g.id {
			return g.readIndexReply(*commit, true)
		}
		return nil
	})
}

func (g *Group) readIndexReply(at commitPoint, confirmed bool) []byte {
	at.indexTerm, _ = g.termOf(at.index) // with 0 the follower waits for the next heartbeat
	return encodeCommitPoint(at, confirmed)
}

// AwaitReadIndex waits until this node has applied all writes acknowledged before the call. After 1.4 s, or when ctx or the
// group ends, it returns a NoLeader error that says what it waited for.
func (g *Group) AwaitReadIndex(ctx context.Context) error {
	deadline := time.Now().Add(readTimeout)
	commit := g.readIndex.await(ctx) // the leader's commit index, or nil if no majority has confirmed a leader
	if applied, _ := g.replica.Applied(); commit != nil && applied >= commit.index {
		return nil
	}

	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for commit == nil { // reads share a confirmation, which may have ended at an older read's deadline
		if ctx.Err() != nil || g.ctx.Err() != nil {
			return g.refuseRead(g.whyUnconfirmed())
		}
		commit = g.readIndex.await(ctx)
	}
	if g.replica.WaitIndex(ctx, commit.index) != nil {
		return g.refuseRead("this node did not apply the latest writes in time")
	}
	return nil
}

// whyUnconfirmed says why a read got no commit index. A sole voter needs no other node for that, so only its own disk or
// processor can have delayed it.
func (g *Group) whyUnconfirmed() string {
	switch {
	case !g.isSoleVoter() || g.ctx.Err() != nil:
		return "no leader was confirmed in time"
	case g.leadership.Load() == nil:
		return "this node did not finish starting in time"
	}
	return "this node was too busy to begin the read in time"
}

// refuseRead returns the error of a linearizable read. It has the same kind for every cause, since clients retry by it.
func (g *Group) refuseRead(why string) error {
	return &nodeerr.Error{Kind: nodeerr.NoLeader, Leader: g.LeaderID(), Detail: why + ": try again"}
}
