package server

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/diskmeter"
	"todod/server/events"
	"todod/server/peer"
)

// peerHealth tracks the liveness, applied index and clock offset of the other members.
type peerHealth struct {
	g         *group
	clock     atomic.Pointer[clockState] // nil before the first comparison
	suspicion atomic.Pointer[suspicion]  // nil unless the leader is suspected

	mu           sync.Mutex
	nodes        map[string]*peerState
	progress     map[string]progress
	known        map[string]bool // the members at the last update; nil before the first
	sawLeader    bool
	lastElection time.Time // when this node last started an election because there was no leader
}

// progress is the highest index that a member reported as applied, with the boot ID of its last report.
type progress struct {
	boot    string
	applied uint64
}

// peerState is another node of the cluster. peerHealth.mu guards the fields after the blank line.
type peerState struct {
	id     string
	client *peer.Client
	wake   chan struct{} // holds a token when the node should be pinged at once
	cancel context.CancelFunc

	lastHeard    time.Time // when the last answer came
	last         pong
	roundTrip    time.Duration // of that ping
	slowTrip     time.Duration // the slowest round trip, fading with each ping
	clock        time.Time     // the node's clock at that time
	down         bool
	boot         string // boot ID of the process that answered last
	exitedBoot   string // boot ID of the process known to have exited
	replacedBoot string // boot ID of the last exit that onPeerExit handled
}

// pong is a node's answer to a ping.
type pong struct {
	Now       int64            `json:"now"` // its clock, Unix microseconds
	Term      uint64           `json:"term"`
	LastTerm  uint64           `json:"last_term"` // of the last entry of its log
	LastIndex uint64           `json:"last_index"`
	Applied   uint64           `json:"applied"`
	Leader    string           `json:"leader"` // as this node sees it
	Leads     bool             `json:"leads"`
	Version   string           `json:"version"`
	Reads     uint64           `json:"reads"` // the highest version of a cluster that it supports
	Disk      diskmeter.Health `json:"disk"`
	Upkeep    Upkeep           `json:"upkeep,omitzero"`
	Report    Report           `json:"report,omitzero"`
	Alerted   bool             `json:"alerted,omitempty"` // it has told admins that there is no leader
	// RareProbes says that the node does not rely on frequent disk probes by its peers until it reports a hanging write.
	RareProbes bool          `json:"rare,omitempty"`
	Holds      bool          `json:"holds,omitempty"`
	Stuck      time.Duration `json:"stuck,omitempty"`
	// Standby is the shared address that the node's machine can hold, if any.
	Standby string `json:"shares,omitempty"`
	// Addrs are the addresses of the nodes that the ping asked for, by ID.
	Addrs map[string]string `json:"addrs,omitempty"`
}

func newPeerHealth(g *group) *peerHealth {
	return &peerHealth{g: g, nodes: map[string]*peerState{}, progress: map[string]progress{}}
}

// pong answers a ping. The request names the members that the other node does not reach, if any.
func (g *group) pong(ping []byte) pong {
	p := pong{Now: g.node.cfg.Now().UnixMicro(), Term: g.raft.CurrentTerm(), Leader: g.leaderID(),
		Leads: g.raft.State() == raft.Leader, Version: g.node.cfg.Version, Reads: g.node.maxVersion(), Disk: g.disk.Health(), RareProbes: true}
	p.Standby, p.Report = g.node.standsBy(), g.report()
	p.Upkeep, p.Alerted = g.node.upkeep(), g.node.noLeaderAlert.Load() != 0
	p.LastIndex, p.LastTerm = g.lastLog()
	p.Applied, _ = g.replica.Applied()
	p.Holds, p.Stuck = g.node.cfg.HoldVersion, g.applier.stuck()
	var lost []string
	if len(ping) > 0 && json.Unmarshal(ping, &lost) == nil {
		p.Addrs = map[string]string{}
		for _, id := range lost {
			if _, alive := g.peers.state(id); alive { // else the address may be old
				p.Addrs[id] = g.node.port.Address(id)
			}
		}
	}
	return p
}

// run keeps one goroutine for each other member.
func (h *peerHealth) run() {
	for {
		change := h.g.leaderChanged()
		pause := untilTick(pingEvery)
		if !h.g.learnAddresses(h.g.configuration()) {
			pause = promoteEvery
		}
		h.updateMembers()
		h.measureClock()
		if !waitOr(h.g.ctx, pause, change) {
			return
		}
	}
}

// updateMembers starts watching new members and forgets removed ones.
func (h *peerHealth) updateMembers() {
	g := h.g
	conf := g.configuration()
	members := map[string]bool{}
	for _, s := range conf.Servers {
		id := string(s.ID)
		members[id] = true
		if id != g.node.id {
			h.watch(id)
		}
	}
	if len(members) == 0 { // joined, but the leader's log has not come yet
		return
	}
	h.mu.Lock()
	known := h.known
	h.known = members
	if g.leaderID() != "" {
		h.sawLeader = true
	}
	for id, p := range h.nodes {
		if !members[id] {
			p.cancel()
			delete(h.nodes, id)
			delete(h.progress, id)
		}
	}
	h.mu.Unlock()
	for _, id := range g.node.port.Connected() { // a node may have joined and left since the last update
		if m, known, err := g.replica.Member(id); !members[id] && known && m.Status == fsm.Removed && err == nil {
			g.node.port.Forget(id)
		}
	}
	if known == nil {
		return
	}
	for id := range members {
		if !known[id] {
			g.node.event(events.MemberAdded, id, g.raft.CurrentTerm())
		}
	}
	for id := range known {
		if !members[id] {
			g.node.event(events.MemberRemoved, id, g.raft.CurrentTerm())
		}
	}
}

func (h *peerHealth) watch(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes[id] != nil {
		return
	}
	ctx, cancel := context.WithCancel(h.g.ctx)
	p := &peerState{id: id, client: h.g.node.port.Client(id), wake: make(chan struct{}, 1), cancel: cancel, lastHeard: time.Now()}
	h.nodes[id] = p
	h.g.tasks.Go(func() { h.pingLoop(ctx, p) })
}

// pingLoop pings a node until it is no longer a member.
func (h *peerHealth) pingLoop(ctx context.Context, p *peerState) {
	again := pingAgain
	for ctx.Err() == nil {
		var pause time.Duration
		// An exiting process closes its streams before its listener. A connection made in between breaks, and only the
		// next one is refused.
		if err := h.ping(ctx, p); err == nil || errors.Is(err, syscall.ECONNREFUSED) {
			pause, again = untilTick(pingEvery), pingAgain
		} else {
			pause = min(again, pingEvery)
			again = 2 * pause
		}
		waitOr(ctx, pause, p.wake)
	}
}

// pingNow makes pingLoop ping a node at once.
func (h *peerHealth) pingNow(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p := h.nodes[id]; p != nil {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// onStreamClosed checks whether a peer's process has exited when its stream closes.
func (n *Node) onStreamClosed(p peer.Identity) {
	if g := n.group(); g != nil {
		g.peers.pingNow(p.Node)
	}
}

func (h *peerHealth) ping(ctx context.Context, p *peerState) error {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	began := time.Now()
	body, err := p.client.Call(ctx, callPing, h.lost())
	var got pong
	if err == nil {
		err = json.Unmarshal(body, &got)
	}
	if err != nil {
		h.onSilence(p, err)
		return err
	}
	for id, addr := range got.Addrs {
		h.g.node.port.Learn(id, peer.Heard, addr)
	}
	who, _ := p.client.Peer()
	h.onPong(p, got, who.Boot, time.Since(began))
	return nil
}

// lost encodes the IDs of the unreachable members for a ping. It returns nil if there are none.
func (h *peerHealth) lost() []byte {
	h.mu.Lock()
	defer h.mu.Unlock()
	var ids []string
	for id, p := range h.nodes {
		if !p.alive() {
			ids = append(ids, id)
		}
	}
	if ids == nil {
		return nil
	}
	return mustJSON(ids)
}

func (h *peerHealth) onPong(p *peerState, got pong, boot string, took time.Duration) {
	h.mu.Lock()
	before := p.boot
	restarted := before != "" && before != boot
	h.progress[p.id] = progress{boot, max(h.progress[p.id].applied, got.Applied)}
	if restarted {
		p.exitedBoot = p.boot
	}
	was := p.last.Disk.State
	if before == boot && time.Since(p.lastHeard) < pingEvery+electionTimeout { // else it measured a start or an outage
		p.slowTrip = max(took, p.slowTrip-p.slowTrip/slowTripPings)
	}
	p.lastHeard, p.last, p.boot = time.Now(), got, boot
	p.roundTrip, p.clock = took, time.UnixMicro(got.Now).Add(took/2)
	up := p.down
	p.down = false
	h.mu.Unlock()
	if before != boot {
		// Disconnect other processes with this ID, such as a copy of the folder. Keep the previous process's streams to drain
		// them.
		h.g.node.port.Only(p.id, boot, before)
	}
	if up || h.g.node.removals.Unasked(p.id) {
		h.g.tasks.Go(func() { h.g.node.askRemovals(h.g.node.port.Address(p.id)) })
	}
	if up {
		h.g.node.event(events.NodeUp, p.id, h.g.raft.CurrentTerm())
	}
	if disk := got.Disk.State; disk != was && disk != "" && (was != "" || disk != diskmeter.OK) {
		h.g.node.event(events.Disk(disk), p.id, h.g.raft.CurrentTerm())
	}
	if restarted && !got.Leads {
		h.onPeerExit(p)
	}
	h.measureClock()
	h.electFirstLeader()
}

// onSilence handles an unanswered ping. A node has exited if its address refuses connections or another node answers
// there. In any other case it may just be slow.
func (h *peerHealth) onSilence(p *peerState, err error) {
	var other *peer.Refused
	refused := errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &other) && other.Reason == peer.Node
	h.mu.Lock()
	if refused {
		p.exitedBoot = p.boot
	}
	down := !p.down && (refused || time.Since(p.lastHeard) > downAfter)
	if down {
		p.down = true
	}
	h.mu.Unlock()
	if down && h.g.ctx.Err() == nil {
		h.g.node.event(events.NodeDown, p.id, h.g.raft.CurrentTerm(), "addr", h.g.node.port.Address(p.id), "err", err)
	}
	if refused {
		h.onPeerExit(p)
	}
}

// describe fills in a member's health.
func (h *peerHealth) describe(to *Member) {
	alive := true
	to.Alive = &alive
	if to.ID == h.g.node.id {
		to.Applied, _ = h.g.replica.Applied()
		to.Version, to.Reads = h.g.node.cfg.Version, h.g.node.maxVersion()
		to.Holds, to.Stuck, to.Report = h.g.node.cfg.HoldVersion, h.g.applier.stuck(), h.g.report()
		disk := h.g.disk.Health()
		to.Disk, to.Free, to.Upkeep = disk.State, disk.Free, h.g.node.upkeep()
		return
	}
	p, _ := h.state(to.ID)
	if p.boot == "" {
		alive, to.Contact = false, -1
		return
	}
	alive = !p.down
	to.Contact, to.Applied, to.Version = time.Since(p.lastHeard), p.last.Applied, p.last.Version
	to.Reads, to.RoundTrip, to.Upkeep = p.last.Reads, p.roundTrip, p.last.Upkeep
	if alive {
		to.Disk, to.Free = p.last.Disk.State, p.last.Disk.Free
		to.Holds, to.Stuck, to.Report = p.last.Holds, p.last.Stuck, p.last.Report
	}
}

// state returns what is known about another member, and whether it has answered within downAfter. The zero value stands
// for a member that was never watched.
func (h *peerHealth) state(id string) (p peerState, alive bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.nodes[id]; known != nil {
		p = *known
	}
	return p, p.alive()
}

// any reports whether a condition holds for a peer that is alive.
func (h *peerHealth) any(holds func(*peerState) bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.nodes {
		if p.alive() && holds(p) {
			return true
		}
	}
	return false
}

func (p *peerState) alive() bool {
	return p.boot != "" && !p.down && time.Since(p.lastHeard) < downAfter
}

// countAnswering pings nodes and returns how many answer, this node included.
func (h *peerHealth) countAnswering(ctx context.Context, nodes []raft.Server) int {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	var answered atomic.Int64
	var all sync.WaitGroup
	for _, s := range nodes {
		all.Go(func() {
			if string(s.ID) != h.g.node.id {
				b, err := h.g.node.port.Client(string(s.ID)).Call(ctx, callPing, nil)
				if err != nil || len(b) == 0 { // empty: it belongs to no cluster yet
					return
				}
			}
			answered.Add(1)
		})
	}
	all.Wait()
	return int(answered.Load())
}
