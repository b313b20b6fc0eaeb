package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/events"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
)

// Divergence describes nodes whose data differ at the same log entry.
type Divergence struct {
	Index uint64 `json:"index"` // the log entry, a mark
	// Agreed is the last mark at which this node agreed with a majority, or 0 if there was none since it started.
	Agreed uint64                  `json:"agreed"`
	Hashes map[string]machine.Hash `json:"hashes"` // the reported hashes by node ID
}

// divergence compares this node's hashes with those of the others at each mark in the log. If a majority of the voters has other
// hashes, this node fences itself. If no hashes have a majority, nobody knows which data are right: all nodes report it, and none
// sends its replica to another. A missing answer is ignored.
type divergence struct {
	g               *Group
	undecided       atomic.Pointer[Divergence] // nil unless the nodes differ and no majority decides
	lastAgreedIndex atomic.Uint64              // the last mark at which this node agreed with a majority
	memberConnected atomic.Bool                // the leader should propose a mark soon
	wake            chan struct{}              // holds a token when memberConnected was set

	mu         sync.Mutex
	reported   map[reportKey]machine.Hash // hashes of the others at the current mark or later ones
	lastMarkAt time.Time                  // when this node reached the last mark, or started
}

type reportKey struct {
	node  string
	index uint64
}

// watch compares the hashes at each mark until the group stops.
func (d *divergence) watch() {
	for after := uint64(0); ; {
		own, err := d.g.replica.NextHash(d.g.ctx, after)
		if err != nil {
			return
		}
		after = own.Index
		d.mu.Lock()
		d.lastMarkAt = time.Now()
		maps.DeleteFunc(d.reported, func(at reportKey, _ machine.Hash) bool { return at.index < own.Index })
		d.mu.Unlock()
		d.compare(own)
	}
}

// requestMark makes this node propose a mark as soon as it leads. A member that has just connected may have another history.
func (d *divergence) requestMark() {
	d.memberConnected.Store(true)
	select {
	case d.wake <- struct{}{}:
	default:
	}
}

// lastMark returns when this node reached the last mark.
func (d *divergence) lastMark() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lastMarkAt
}

// compare checks this node's hash of its data against the other members' hashes at the same log index. If a majority
// agrees on another hash, this node stops permanently. Otherwise it asks until all have answered, time runs out
// or the next mark comes.
func (d *divergence) compare(own machine.Hash) {
	deadline := time.Now().Add(min(markTimeout, d.g.cfg.MarkInterval))
	for {
		conf := d.g.configuration()
		d.ask(conf, own)
		hashes := d.reports(conf, own)
		agreedHash, decided := majorityHash(conf, hashes)
		if decided && agreedHash != own {
			d.fence(own, hashes)
			return
		}
		if len(hashes) == len(conf.Servers) || time.Now().After(deadline) || d.awaitNewerMark(own) {
			d.conclude(own, hashes, decided)
			return
		}
		if d.g.ctx.Err() != nil {
			return
		}
	}
}

// awaitNewerMark waits up to markPause, and reports whether this node has reached a later mark than that of own.
func (d *divergence) awaitNewerMark(own machine.Hash) bool {
	ctx, cancel := context.WithTimeout(d.g.ctx, markPause)
	defer cancel()
	_, err := d.g.replica.NextHash(ctx, own.Index)
	if err != nil {
		<-ctx.Done() // a halted replica fails at once
	}
	return err == nil
}

// ask sends this node's hash to each member whose hash at that log index is still unknown, and records the answers.
func (d *divergence) ask(conf raft.Configuration, own machine.Hash) {
	known := d.reports(conf, own)
	var wg sync.WaitGroup
	for _, server := range conf.Servers {
		id := string(server.ID)
		if _, ok := known[id]; ok {
			continue
		}
		client := d.g.port.Client(id)
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(d.g.ctx, calls.Timeout)
			defer cancel()
			body, err := client.Call(ctx, calls.Mark, calls.JSON(own))
			var hash machine.Hash
			if err == nil && json.Unmarshal(body, &hash) == nil {
				d.noteReport(id, hash)
			}
		})
	}
	wg.Wait()
}

// handle records the hashes of another node at a mark and returns this node's, or nothing if it has not reached the mark.
func (d *divergence) handle(from string, body []byte) []byte {
	var theirs machine.Hash
	if json.Unmarshal(body, &theirs) != nil {
		return nil
	}
	d.noteReport(from, theirs)
	own, ok := d.g.replica.HashAt(theirs.Index)
	if !ok {
		return nil
	}
	return calls.JSON(own)
}

func (d *divergence) noteReport(from string, h machine.Hash) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.reported) < maxReported {
		d.reported[reportKey{from, h.Index}] = h
	}
}

// reports returns the known hashes at a mark, including this node's.
func (d *divergence) reports(conf raft.Configuration, own machine.Hash) map[string]machine.Hash {
	d.mu.Lock()
	defer d.mu.Unlock()
	hashes := map[string]machine.Hash{d.g.id: own}
	for _, s := range conf.Servers {
		id := string(s.ID)
		if h, ok := d.reported[reportKey{id, own.Index}]; ok && id != d.g.id {
			hashes[id] = h
		}
	}
	return hashes
}

// majorityHash returns the hashes that a majority of all voters has.
func majorityHash(conf raft.Configuration, hashes map[string]machine.Hash) (hash machine.Hash, decided bool) {
	allVoters := voters(conf)
	votes := map[machine.Hash]int{}
	for _, v := range allVoters {
		if h, ok := hashes[string(v.ID)]; ok {
			votes[h]++
			if votes[h] > len(allVoters)/2 {
				return h, true
			}
		}
	}
	return machine.Hash{}, false
}

// conclude acts on a comparison of the nodes' hashes in which this node was not outvoted. If it is in the majority,
// it reports the nodes that differ. If the hashes differ and none has a majority, it quarantines its replica, which
// is then neither sent to other nodes nor backed up.
func (d *divergence) conclude(own machine.Hash, hashes map[string]machine.Hash, inMajority bool) {
	g := d.g
	term := g.raft.CurrentTerm()
	dissenters := differing(own, hashes)
	switch {
	case inMajority:
		d.lastAgreedIndex.Store(own.Index)
		d.g.replica.Quarantine(nil)       // lifts an earlier quarantine
		if d.undecided.Swap(nil) != nil { // an earlier disagreement has ended
			g.cfg.Event(events.Agreed, "", term)
		}
		for _, id := range dissenters {
			g.log.Error("the data of a node differs from that of a majority, so it will fence itself", "peer", id, "index", own.Index)
			g.cfg.Event(events.Diverged, id, term)
		}
	case len(dissenters) > 0:
		d.g.replica.Quarantine(errUndecided)
		g.log.Error("the nodes' data differ and no majority agrees: first bring back the nodes that 'todod status' shows as down; "+
			"if all are up, compare the data, remove the nodes that are wrong, and join them again as 'todod reset --help' says",
			"index", own.Index, "last_agreed", d.lastAgreedIndex.Load(), "peer", strings.Join(dissenters, ","))
		if d.undecided.Swap(&Divergence{Index: own.Index, Agreed: d.lastAgreedIndex.Load(), Hashes: hashes}) == nil {
			g.cfg.Event(events.Diverged, "", term) // only when the disagreement begins
		}
	}
}

// errUndecided is why this node neither sends its replica to others nor makes backups.
var errUndecided = errors.New("the nodes' data differ and no majority agrees")

// differing returns the nodes whose hashes differ from this node's, sorted.
func differing(own machine.Hash, hashes map[string]machine.Hash) (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(hashes)) {
		if hashes[id] != own {
			ids = append(ids, id)
		}
	}
	return ids
}

// fence stops this node permanently, because a majority has different data. It first writes a report.
func (d *divergence) fence(own machine.Hash, hashes map[string]machine.Hash) {
	g := d.g
	report := fenceReport{
		Node: g.id, ClusterID: g.cfg.ClusterID, Time: g.cfg.Now().UTC(),
		Divergence: Divergence{Index: own.Index, Agreed: d.lastAgreedIndex.Load(), Hashes: hashes},
	}
	for _, id := range differing(own, hashes) {
		report.History = report.History || hashes[id].Chain != own.Chain // Chain hashes all applied commands and results
		report.Rows = report.Rows || hashes[id].Set != own.Set           // Set hashes the stored rows
	}

	// A sole voter is a majority by itself, even on an old copy of its folder. If its history differs, this node may
	// hold writes that the voter has lost, so the operator gets other advice.
	report.LostWrites = report.History && len(g.VoterIDs()) == 1
	if report.LostWrites {
		g.fence(report, datadir.LostWrites(g.id))
		return
	}
	g.fence(report, datadir.Fenced(g.id))
}

// fence writes a report as datadir.FenceFile, which keeps this node from starting again, and stops the node.
func (g *Group) fence(report any, why *nodeerr.Exit) {
	g.replica.Quarantine(errFenced)
	b, err := json.MarshalIndent(report, "", "  ")
	if err == nil {
		err = g.cfg.Folder.WriteFile(datadir.FenceFile, append(b, '\n'))
	}
	if err != nil {
		g.log.Error("could not write the fence file", "err", err)
	}
	// From here on this node sends no vote, no answer and no Raft message, even if the process does not end at once.
	go func() { _ = g.port.Close() }()
	g.cfg.End(why)
}

var errFenced = errors.New("this node is fenced")

// fenceReport is the content of datadir.FenceFile.
type fenceReport struct {
	Node      string    `json:"node"`
	ClusterID string    `json:"group"`
	Time      time.Time `json:"time"`
	History   bool      `json:"history_differs"` // the applied commands or their results differ
	Rows      bool      `json:"rows_differ"`     // the stored rows differ
	// LostWrites is read by datadir.Folder.HoldsLostWrites.
	LostWrites bool `json:"lost_writes,omitempty"`
	Divergence
}

// scrub periodically reads the replica's file to detect damage early. The replica reports damage to Config.StorageFailed.
func (g *Group) scrub() {
	for tick.Wait(g.ctx, g.cfg.ScrubInterval) {
		if g.replica.Rescan(g.ctx) == nil {
			g.metrics.scrubs.Inc()
		}
	}
}
