package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/datadir/diskmeter"
	"todod/server/events"
	"todod/server/internal/report"
	"todod/server/internal/tick"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// peerHealth tracks the liveness, applied index and clock offset of the other members.
type peerHealth struct {
	g         *Group
	clock     atomic.Pointer[clockState] // nil before the first comparison
	suspicion atomic.Pointer[suspicion]  // nil unless the leader is suspected

	mu           sync.Mutex
	nodes        map[string]*peerState
	progress     map[string]Progress // by data folder
	lastMembers  map[string]bool     // the members at the last update; nil before the first
	sawLeader    bool
	lastElection time.Time // when this node last started an election because there was no leader
}

// peerState is another node of the cluster. peerHealth.mu guards the fields after the blank line.
type peerState struct {
	id     string
	client *peer.Client
	wake   chan struct{} // holds a token when the node should be pinged at once
	cancel context.CancelFunc

	lastHeard      time.Time // when the last answer came
	lastPong       pong
	roundTrip      time.Duration // of that ping
	usualTrip      time.Duration // the shorter of the last two round trips
	slowTrip       time.Duration // the slowest round trip, fading with each ping
	clock          time.Time     // the node's clock at that time
	sighting       sighting      // by other nodes, since the last answer
	down           bool
	bootID         string // boot ID of the process that answered last
	folder         string // data folder of that process
	exitedBoot     string // boot ID of the process known to have exited
	replacedBoot   string // boot ID of the last exit that onPeerExit handled
	repairProgress string // its progress while it downloads a replica
}

// pong is a node's answer to a ping.
type pong struct {
	Now        int64            `json:"now"` // its clock, Unix microseconds
	Term       uint64           `json:"term"`
	LastTerm   uint64           `json:"last_term"` // of the last entry of its log
	LastIndex  uint64           `json:"last_index"`
	Applied    uint64           `json:"applied"`
	Leader     string           `json:"leader"` // as this node sees it
	Leads      bool             `json:"leads"`
	Version    string           `json:"version"`
	MaxVersion uint64           `json:"reads"` // the highest version of a cluster that it supports
	Disk       diskmeter.Health `json:"disk"`
	report.Notes
	// RareProbes says that the node does not rely on frequent disk probes by its peers until it reports a hanging write.
	RareProbes bool          `json:"rare,omitempty"`
	Holds      bool          `json:"holds,omitempty"`
	Stuck      time.Duration `json:"stuck,omitempty"`
	SyncTime   time.Duration `json:"sync,omitempty"` // of its disk; 0 if unknown
	// Addrs are the addresses of the nodes that the ping asked for, by ID.
	Addrs map[string]string `json:"addrs,omitempty"`
}

func newPeerHealth(g *Group) *peerHealth {
	return &peerHealth{g: g, nodes: map[string]*peerState{}, progress: map[string]Progress{}}
}

// pong returns this node's state as the answer to a ping. The ping may name members that the sender does not reach,
// as a JSON array. The answer then has the addresses at which this node reaches them.
func (g *Group) pong(ping []byte) pong {
	reply := pong{
		Now:        g.cfg.Now().UnixMicro(),
		Term:       g.raft.CurrentTerm(),
		Leader:     g.LeaderID(),
		Leads:      g.raft.State() == raft.Leader,
		Version:    g.cfg.Version,
		MaxVersion: g.cfg.MaxVersion,
		Disk:       g.disk.Health(),
		RareProbes: true, // only 0.12.0 still reads it
	}
	reply.Notes = g.notes()
	reply.SyncTime = g.disk.SyncTime()
	reply.LastIndex, reply.LastTerm = g.lastLog()
	reply.Applied, _ = g.replica.Applied()
	g.endReplay() // this answer may make a new node a voter, which must be able to start elections
	reply.Holds = g.cfg.HoldVersion
	reply.Stuck = g.stuck(&reply.Notes)

	var unreachable []string
	if len(ping) > 0 && json.Unmarshal(ping, &unreachable) == nil {
		reply.Addrs = map[string]string{}
		for _, id := range unreachable {
			if _, alive := g.peers.state(id); alive { // else the address may be old
				reply.Addrs[id] = g.port.Address(id)
			}
		}
	}
	return reply
}

// notes returns the application's notes with this node's readiness and its cut links.
func (g *Group) notes() report.Notes {
	notes := g.cfg.Notes()
	r := &notes.Report
	r.Unreached = g.peers.unreached()
	if r.NotReady = g.readiness.lastingFailure(); r.NotReady == "" {
		r.Progress = ""
	} else if failed := g.transport.FailedSnapshots(); failed >= loopCount { // the progress of the next one would say to wait
		r.Progress = "fails to receive the data"
		r.NotReady = fmt.Sprintf("The leader's snapshot has failed %d times in a row, and begins at zero each time.", failed)
	} else if r.Progress = g.readiness.progress(); r.Progress != "" {
		r.NotReady = "It makes progress, and serves requests once it has caught up."
	}
	return notes
}

// stuck returns how long the state machine has made no progress. Downloading the backup of a restore is progress.
func (g *Group) stuck(notes *report.Notes) time.Duration {
	if notes.Report.Progress != "" {
		return 0
	}
	return g.applier.stuck()
}

// run keeps the members' addresses, their ping loops and the comparison of clocks current, until the group stops.
func (h *peerHealth) run() {
	for {
		h.g.endReplay() // lets a new node start elections once it has applied its own member record
		change := h.g.leaderChanged()
		pause := tick.Until(PingEvery)
		if !h.g.learnAddresses(h.g.configuration()) {
			pause = promoteEvery // some addresses are still missing, so look again soon
		}
		h.updateMembers()
		h.measureClock()
		if !tick.WaitOr(h.g.ctx, pause, change) {
			return
		}
	}
}

// updateMembers starts pinging new members, forgets removed ones, and emits an event for each such change.
func (h *peerHealth) updateMembers() {
	g := h.g
	conf := g.configuration()
	members := map[string]bool{}
	for _, s := range conf.Servers {
		id := string(s.ID)
		members[id] = true
		if id != g.id {
			h.watch(id)
		}
	}
	if len(members) == 0 { // joined, but the leader's log has not come yet
		return
	}

	h.mu.Lock()
	previous := h.lastMembers
	h.lastMembers = members
	if g.LeaderID() != "" {
		h.sawLeader = true
	}
	for id, p := range h.nodes {
		if !members[id] {
			p.cancel()
			delete(h.nodes, id)
		}
	}
	h.mu.Unlock()

	g.disconnectRemoved(members)
	if previous == nil { // the first update changes nothing
		return
	}

	for id := range members {
		if !previous[id] {
			g.cfg.Event(events.MemberAdded, id, g.raft.CurrentTerm())
		}
	}
	for id := range previous {
		if !members[id] {
			g.cfg.Event(events.MemberRemoved, id, g.raft.CurrentTerm())
		}
	}
}

// watch starts the ping loop of a member, unless it is running.
func (h *peerHealth) watch(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes[id] != nil {
		return
	}
	ctx, cancel := context.WithCancel(h.g.ctx)
	p := &peerState{id: id, client: h.g.port.Client(id), wake: make(chan struct{}, 1), cancel: cancel, lastHeard: time.Now()}
	h.nodes[id] = p
	h.g.tasks.Go(func() { h.pingLoop(ctx, p) })
}

// pingLoop pings a node every PingEvery until it is no longer a member. After an error other than a refused
// connection it retries sooner, with exponential backoff.
func (h *peerHealth) pingLoop(ctx context.Context, p *peerState) {
	backoff := pingAgain
	for ctx.Err() == nil {
		var pause time.Duration
		// Only a refused connection proves an exit. An exiting process closes its streams before its listener, so a
		// connection made in between just breaks. A quick retry then gets the refusal.
		if err := h.ping(ctx, p); err == nil || errors.Is(err, syscall.ECONNREFUSED) {
			pause = tick.Until(PingEvery)
			backoff = pingAgain
		} else {
			pause = min(backoff, PingEvery)
			backoff = 2 * pause
		}
		tick.WaitOr(ctx, pause, p.wake)
	}
}

// PingNow pings a member at once, as after its stream has closed. It does not wait for the answer.
func (g *Group) PingNow(id string) { g.peers.pingNow(id) }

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

// ping pings a peer once, and records its answer or its silence. The ping names the members that this node cannot
// reach, and the answer has the addresses at which the peer reaches them.
func (h *peerHealth) ping(ctx context.Context, p *peerState) error {
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	began := time.Now()
	body, err := p.client.Call(ctx, calls.Ping, h.encodeUnreachable())
	emptyPong := err == nil && len(body) == 0 // the peer runs without Raft, as while it repairs its replica
	h.askRepair(p, emptyPong)                 // fetches the progress of such a repair for the status

	var reply pong
	if err == nil {
		err = json.Unmarshal(body, &reply)
	}
	if err != nil {
		h.onSilence(p, err)
		return err
	}
	for id, addr := range reply.Addrs {
		h.g.port.Learn(id, peer.Heard, addr)
		h.noteReachedByOthers(id) // tells a cut link from a member that is down
	}
	identity, _ := p.client.Peer()
	h.onPong(p, reply, identity, time.Since(began))
	return nil
}

// encodeUnreachable encodes the IDs of the unreachable members for a ping. It returns nil if there are none.
func (h *peerHealth) encodeUnreachable() []byte {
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
	return calls.JSON(ids)
}

// onPong records a peer's answer to a ping, and reacts to what has changed: a restart, which shows as a new boot ID,
// a return after an outage, or a new state of the disk.
func (h *peerHealth) onPong(p *peerState, reply pong, identity peer.Identity, roundTrip time.Duration) {
	h.mu.Lock()
	previousBoot := p.bootID
	boot := identity.Boot
	restarted := previousBoot != "" && previousBoot != boot
	h.recordProgress(identity.Folder, boot, reply.Applied)
	if restarted {
		p.exitedBoot = p.bootID
	}

	previousDisk := p.lastPong.Disk.State
	if previousBoot == boot && time.Since(p.lastHeard) < PingEvery+ElectionTimeout { // else it measured a start or an outage
		p.slowTrip = max(roundTrip, p.slowTrip-p.slowTrip/slowTripPings) // a maximum that decays
	}
	p.lastHeard = time.Now()
	p.lastPong = reply
	p.bootID = boot
	p.folder = identity.Folder
	p.sighting = sighting{}                   // ends any period in which only other nodes reached the peer
	p.usualTrip = min(roundTrip, p.roundTrip) // of the last two, so that one slow answer does not count
	p.roundTrip = roundTrip
	p.clock = time.UnixMicro(reply.Now).Add(roundTrip / 2) // the answer is half a round trip old
	wasDown := p.down
	p.down = false
	h.mu.Unlock()

	if previousBoot != boot {
		// Disconnect other processes with this ID, such as a copy of the folder. Keep the previous process's streams to drain
		// them.
		h.g.port.Only(p.id, boot, previousBoot)
	}

	hasConnected := previousBoot != boot || wasDown
	if hasConnected && !h.g.cfg.NoMarkAtConnect {
		h.g.divergence.requestMark()
	}

	h.g.cfg.Heard(p.id, wasDown)
	if wasDown {
		h.g.cfg.Event(events.NodeUp, p.id, h.g.raft.CurrentTerm())
	}
	disk := reply.Disk.State
	healthyAtFirstSight := previousDisk == "" && disk == diskmeter.OK
	if disk != previousDisk && disk != "" && !healthyAtFirstSight {
		h.g.cfg.Event(events.Disk(disk), p.id, h.g.raft.CurrentTerm())
	}

	if restarted && !reply.Leads { // the old process may have been the leader
		h.onPeerExit(p)
	}
	// Each answer brings news of the peer's clock, delays and log, on which these three depend.
	h.measureClock()
	h.g.fitElectionTimeout()
	h.electFirstLeader()
}

// onSilence handles an unanswered ping. A node has exited if its address refuses connections or another node answers
// there. In any other case it may just be slow.
func (h *peerHealth) onSilence(p *peerState, err error) {
	refusal, isRefusal := errors.AsType[*peer.Refused](err)
	otherNodeAnswers := isRefusal && refusal.Reason == peer.Node
	exited := errors.Is(err, syscall.ECONNREFUSED) || otherNodeAnswers

	h.mu.Lock()
	if exited {
		p.exitedBoot = p.bootID
	}
	wentDown := !p.down && (exited || time.Since(p.lastHeard) > DownAfter)
	if wentDown {
		p.down = true
	}
	h.mu.Unlock()
	if wentDown && h.g.ctx.Err() == nil {
		h.g.cfg.Event(events.NodeDown, p.id, h.g.raft.CurrentTerm(), "addr", h.g.port.Address(p.id), "err", err)
	}
	if exited {
		h.onPeerExit(p)
	}
}

// state returns what is known about another member, and whether it has answered within DownAfter. The zero value stands
// for a member that was never watched.
func (h *peerHealth) state(id string) (p peerState, alive bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.nodes[id]; known != nil {
		p = *known
	}
	return p, p.alive()
}

// anyAlive reports whether a condition holds for a peer that is alive.
func (h *peerHealth) anyAlive(holds func(*peerState) bool) bool {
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
	return p.bootID != "" && !p.down && time.Since(p.lastHeard) < DownAfter
}

// countAnswering pings nodes and returns how many answer, this node included.
func (h *peerHealth) countAnswering(ctx context.Context, nodes []raft.Server) int {
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	var answered atomic.Int64
	var wg sync.WaitGroup
	for _, s := range nodes {
		wg.Go(func() {
			if string(s.ID) != h.g.id {
				b, err := h.g.port.Client(string(s.ID)).Call(ctx, calls.Ping, nil)
				if err != nil || len(b) == 0 { // empty: it belongs to no cluster yet
					return
				}
			}
			answered.Add(1)
		})
	}
	wg.Wait()
	return int(answered.Load())
}
