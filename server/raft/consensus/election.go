package consensus

import (
	"context"
	"encoding/json"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// Fast failover replaces a dead leader as soon as its connections close and new ones are refused. Once a majority of the voters
// observes this, the voter with the most up-to-date log starts an election without waiting for a heartbeat timeout. Raft is safe
// with any election timing, so a false alarm only costs one short election.

// exitQuery asks a node whether it also sees that a process of another node has exited.
type exitQuery struct {
	Node string `json:"node"`
	Boot string `json:"boot"`
}

// exitReply answers an exitQuery or a silenceQuery, and identifies the node's last log entry.
type exitReply struct {
	Exited    bool   `json:"gone"`
	LastTerm  uint64 `json:"last_term"`
	LastIndex uint64 `json:"last_index"`
}

// onPeerExit starts an election if the peer's process that exited was the leader. A boot ID identifies the process,
// so that each exit starts at most one attempt.
func (h *peerHealth) onPeerExit(p *peerState) {
	h.mu.Lock()
	boot := p.exitedBoot
	newExit := boot != "" && p.replacedBoot != boot
	h.mu.Unlock()

	term := h.g.raft.CurrentTerm()
	if !newExit || !h.mayReplaceLeader(p.id, term) {
		return
	}

	h.mu.Lock()
	p.replacedBoot = boot
	h.mu.Unlock()
	h.g.tasks.Go(func() { h.replaceLeader(p.id, boot, term) })
}

// mayReplaceLeader reports whether this node may start an election in place of a dead leader.
func (h *peerHealth) mayReplaceLeader(leader string, term uint64) bool {
	g := h.g
	conf := g.configuration()
	self, ok := findServer(conf, g.id)
	return ok && self.Suffrage == raft.Voter && g.raft.State() == raft.Follower &&
		g.LeaderID() == leader && g.raft.CurrentTerm() == term && g.ctx.Err() == nil
}

// replaceLeader starts an election if a majority confirms that the leader's process has exited. It first gives each
// voter with a better log the time to win.
func (h *peerHealth) replaceLeader(leader, boot string, term uint64) {
	h.awaitStreams(boot)
	rank, agreed := h.pollVoters(leader, calls.Exited, exitQuery{leader, boot})
	if !agreed {
		return
	}
	pausePerRank := rankPause + h.g.electionTime()
	if rank > 0 && !tick.Wait(h.g.ctx, time.Duration(rank)*pausePerRank) {
		return
	}
	if h.mayReplaceLeader(leader, term) {
		h.g.startElection("the leader " + leader + " is dead")
	}
}

// awaitStreams waits until this node's log holds everything that a dead leader sent. Before that, two survivors could
// each see the other's log as the better one, and both would hold back.
func (h *peerHealth) awaitStreams(boot string) {
	end := time.Now().Add(pollTimeout + h.g.electionTime())
	for h.g.port.RaftStreams(boot) > 0 && time.Now().Before(end) {
		if !tick.Wait(h.g.ctx, time.Millisecond) {
			return
		}
	}
}

// pollVoters asks the other voters whether they also find the leader gone. rank counts those that agree and have a
// better log than this node. agreed reports whether a majority of all voters agrees.
func (h *peerHealth) pollVoters(leader string, kind uint8, query any) (rank int, agreed bool) {
	g := h.g
	allVoters := voters(g.configuration())
	majority := len(allVoters)/2 + 1
	ctx, cancel := context.WithTimeout(g.ctx, pollTimeout+g.electionTime())
	defer cancel()

	index, term := g.lastLog()
	own := exitReply{Exited: true, LastTerm: term, LastIndex: index}
	agreements := make(chan bool, len(allVoters)) // one value from each voter that agrees: has it a better log?
	asked := 0
	for _, v := range allVoters {
		id := string(v.ID)
		if id == g.id || id == leader {
			continue
		}
		asked++
		client := g.port.Client(id)
		g.tasks.Go(func() {
			if reply, ok := awaitAgreement(ctx, client, kind, query); ok {
				agreements <- hasBetterLog(reply, id, own, g.id)
			}
		})
	}

	agreeing := 1 // this node
	for range asked {
		select {
		case better := <-agreements:
			agreeing++
			if better {
				rank++
			}
		case <-ctx.Done():
			return rank, agreeing >= majority
		}
		if agreeing >= majority { // slower voters get a little more time
			time.AfterFunc(pollGrace, cancel)
		}
	}
	return rank, agreeing >= majority
}

// awaitAgreement asks a voter until it agrees that the leader is gone. It returns false if ctx ends first.
func awaitAgreement(ctx context.Context, voter *peer.Client, kind uint8, query any) (exitReply, bool) {
	for pause := pollFirst; ctx.Err() == nil; pause = min(2*pause, pollEvery) {
		body, err := voter.Call(ctx, kind, calls.JSON(query))
		var reply exitReply
		if err == nil && json.Unmarshal(body, &reply) == nil && reply.Exited {
			return reply, true
		}
		tick.Wait(ctx, pause)
	}
	return exitReply{}, false
}

// hasBetterLog orders candidates by the last entry of their logs, as Raft's voters do, then by ID.
func hasBetterLog(a exitReply, idA string, b exitReply, idB string) bool {
	switch {
	case a.LastTerm != b.LastTerm:
		return a.LastTerm > b.LastTerm
	case a.LastIndex != b.LastIndex:
		return a.LastIndex > b.LastIndex
	}
	return idA < idB
}

// handleExitQuery tells another voter whether this node also saw a peer's process exit, and if so, where its own log
// ends. An empty reply means no. If this node has not noticed the exit, it pings the peer at once.
func (g *Group) handleExitQuery(body []byte) any {
	var query exitQuery
	if json.Unmarshal(body, &query) != nil {
		return exitReply{}
	}
	h := g.peers
	h.mu.Lock()
	p := h.nodes[query.Node]
	exited := p != nil && p.exitedBoot != "" && p.exitedBoot == query.Boot
	h.mu.Unlock()
	if !exited {
		h.pingNow(query.Node)
	}
	// While a stream of that process is open, this node's log may still grow.
	if !exited || g.port.RaftStreams(query.Boot) > 0 {
		return exitReply{}
	}
	reply := exitReply{Exited: true}
	reply.LastIndex, reply.LastTerm = g.lastLog()
	return reply
}

// electFirstLeader starts an election when a cluster starts up: a majority of the voters is up, none of them has known
// a leader, and this node has the best log. A term that is newer than the log means that another node has begun an
// election. The election saves the wait for Raft's timeout.
func (h *peerHealth) electFirstLeader() {
	g := h.g
	index, term := g.lastLog()
	if g.LeaderID() != "" || g.raft.State() != raft.Follower || g.raft.CurrentTerm() != term {
		return
	}
	conf := g.configuration()
	allVoters := voters(conf)
	if self, ok := findServer(conf, g.id); !ok || self.Suffrage != raft.Voter {
		return
	}

	self := exitReply{LastTerm: term, LastIndex: index} // only the end of the log, for hasBetterLog
	h.mu.Lock()
	votersUp := 1 // this node
	shouldStand := true
	for _, v := range allVoters {
		p := h.nodes[string(v.ID)]
		if p == nil || p.bootID == "" || p.down || time.Since(p.lastHeard) > 2*PingEvery {
			continue // it has not answered lately
		}
		if p.lastPong.Leader != "" {
			shouldStand = false
			break
		}
		votersUp++
		theirs := exitReply{LastTerm: p.lastPong.LastTerm, LastIndex: p.lastPong.LastIndex}
		if hasBetterLog(theirs, p.id, self, g.id) {
			shouldStand = false
		}
	}

	begin := shouldStand && votersUp > len(allVoters)/2 && !h.sawLeader && time.Since(h.lastElection) > ElectionTimeout
	if begin {
		h.lastElection = time.Now()
	}
	h.mu.Unlock()

	if begin {
		g.startElection("a majority is up and none knows a leader")
	}
}

// ElectIfAlone starts an election if this node is the only voter, so that it need not wait for a timeout.
func (g *Group) ElectIfAlone() {
	if g.isSoleVoter() {
		g.startElection("it is the only voter")
	}
}

// shortcut is an election that this node began without waiting for a timeout.
type shortcut struct {
	term uint64 // for which the node stood
	why  string
}

// startElection starts an election at once, without waiting for a timeout. why must fit after "because", as the lab prints it.
func (g *Group) startElection(why string) {
	if g.Replaying() {
		return
	}
	term := g.raft.CurrentTerm()
	g.log.Info("starting an election", "reason", why, "term", term)
	g.metrics.elections.Inc()
	g.shortcut.Store(&shortcut{term: term + 1, why: why})
	if _, err := g.transport.Deliver(g.timeoutNow()); err != nil {
		g.shortcut.Store(nil)
		g.log.Debug("the election did not start", "err", err)
	}
}

// shortcutTo returns why startElection began the election of a term, or "" if it did not.
func (g *Group) shortcutTo(term uint64) string {
	if s := g.shortcut.Load(); s != nil && s.term == term {
		return s.why
	}
	return ""
}

// timeoutNow is the message with which a leader asks a node to start an election.
func (g *Group) timeoutNow() *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(g.id), Addr: []byte(g.id)}}
}
