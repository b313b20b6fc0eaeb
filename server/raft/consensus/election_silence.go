package consensus

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"todod/server/internal/tick"
	"todod/server/raft/peer/calls"
)

// A leader that loses power or is paused closes no connections. A follower whose request gets no answer suspects it: it probes the
// leader, and asks the other voters to do the same. If a majority hears nothing, the voter with the best log starts an election.
//
// Unlike an exit, silence may end. So the poll follows the rules of pre-vote (the thesis, section 9.6), which Raft skips in such an
// election: a voter agrees only in the same term and while it hears no leader, and the candidate must be able to win.

// suspicion is one probe of the leader of a term, and the poll after it. A node has one at a time.
type suspicion struct {
	silenceQuery
	began      time.Time
	unanswered atomic.Bool // the wait for the probe is over
	answered   atomic.Bool // an answer came, perhaps late
}

// silenceQuery asks a voter whether it finds the leader of a term silent. The answer is an exitReply. A node that does not know
// this call sends an empty one, which counts as no.
type silenceQuery struct {
	Leader string `json:"leader"`
	Term   uint64 `json:"term"`
}

// callLeader makes a call for which a client waits, and suspects the leader if it falls silent meanwhile. The caller must cancel
// ctx afterwards.
func (g *Group) callLeader(ctx context.Context, leader string, kind uint8, body []byte) ([]byte, error) {
	late := time.AfterFunc(suspectAfter, func() { g.tasks.Go(func() { g.peers.watchLeader(ctx, leader) }) })
	defer late.Stop()
	return g.port.Client(leader).Call(ctx, kind, body)
}

// watchLeader raises a suspicion at all voters whenever the leader was not heard for suspectAfter, until ctx ends.
func (h *peerHealth) watchLeader(ctx context.Context, leader string) {
	g := h.g
	for ctx.Err() == nil {
		if quiet := g.transport.LastContact(); quiet < suspectAfter {
			tick.Wait(ctx, suspectAfter-quiet)
			continue
		}
		q := silenceQuery{leader, g.raft.CurrentTerm()}
		if h.suspect(q) {
			h.shareSuspicion(ctx, leader, q)
		}
		tick.Wait(ctx, suspectAfter)
	}
}

// shareSuspicion makes the other voters probe the leader at the same time as this node. The poll collects their results.
func (h *peerHealth) shareSuspicion(ctx context.Context, leader string, q silenceQuery) {
	g := h.g
	for _, v := range voters(g.configuration()) {
		id := string(v.ID)
		if id != leader && id != g.id {
			g.tasks.Go(func() { _, _ = g.port.Client(id).Call(ctx, calls.Silent, calls.JSON(q)) })
		}
	}
}

// suspect probes a leader that seems silent, in the background, and tries to replace it if no answer comes. It returns
// false if a probe is already running, or if this node does not follow that leader in that term.
func (h *peerHealth) suspect(query silenceQuery) bool {
	g := h.g
	s := &suspicion{silenceQuery: query, began: time.Now()}
	if g.LeaderID() != query.Leader || g.raft.CurrentTerm() != query.Term {
		return false
	}
	if !h.suspicion.CompareAndSwap(nil, s) {
		return false
	}
	return g.tasks.Go(func() {
		defer h.suspicion.Store(nil)
		ctx, cancel := context.WithCancel(g.ctx)
		defer cancel()
		g.tasks.Go(func() { // a send to a silent node may block
			_, err := g.port.Client(query.Leader).Call(ctx, calls.Term, nil)
			s.answered.Store(err == nil)
		})
		h.replaceIfSilent(s)
	})
}

// replaceIfSilent waits for the probe and polls the voters. It returns when the suspicion is refuted or expires.
func (h *peerHealth) replaceIfSilent(s *suspicion) {
	leader, _ := h.state(s.Leader)
	if !h.staysSilent(s, max(minProbeWait, probeRoundTrips*leader.slowTrip)) {
		return
	}
	s.unanswered.Store(true)
	rank, agreed := h.pollVoters(s.Leader, calls.Silent, s.silenceQuery)
	if agreed && rank == 0 && h.silent(s) && h.mayReplaceLeader(s.Leader, s.Term) {
		h.g.startElection("the leader " + s.Leader + " is silent")
	}
	h.staysSilent(s, pollTimeout) // a voter with a better log may still be polling
}

// staysSilent reports whether the leader stays silent for d. It counts ticks, so that a pause of this process counts as one tick.
func (h *peerHealth) staysSilent(s *suspicion, d time.Duration) bool {
	for ; d > 0; d -= silenceTick {
		if !tick.Wait(h.g.ctx, silenceTick) || !h.silent(s) {
			return false
		}
	}
	return true
}

// silent reports whether the term is the same, and nothing came from the leader since the suspicion began.
func (h *peerHealth) silent(s *suspicion) bool {
	return !s.answered.Load() && h.g.raft.CurrentTerm() == s.Term && time.Since(s.began) <= h.g.transport.LastContact()
}

// handleSilenceQuery answers from this node's own probe, and starts one if there is none.
func (h *peerHealth) handleSilenceQuery(body []byte) (reply exitReply) {
	var query silenceQuery
	if json.Unmarshal(body, &query) != nil {
		return reply
	}
	h.suspect(query)
	if s := h.suspicion.Load(); s != nil && s.silenceQuery == query && s.unanswered.Load() && h.silent(s) {
		reply.Exited = true
		reply.LastIndex, reply.LastTerm = h.g.lastLog()
	}
	return reply
}
