package server

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/peer"
)

// A member that has lost its data folder creates an empty cluster at its old address. Its cluster keeps calling it there
// by its ID, and it then yields until it joins. It has no secret with which to check that caller. So only a node with
// little to lose believes it, and nothing is stored: a restart ends a mistake.

const (
	// newClusterAge is how long a new cluster yields although it has data. A client may have been faster than the first call.
	newClusterAge = time.Minute
	// lastingCalls is how long the calls must go on for the node to keep yielding. A removed member gets a few last ones.
	lastingCalls = 4 * pingEvery
)

// lostFolder holds the signs that this node has lost its data folder.
type lostFolder struct {
	createdAt atomic.Pointer[time.Time]   // when this process created its cluster; nil if it has not, or after a restore
	calls     atomic.Pointer[memberCalls] // nil before the first call, and after a join
	warnOnce  sync.Once
}

// isNewCluster reports whether this process has created its cluster within newClusterAge.
func (l *lostFolder) isNewCluster() bool {
	createdAt := l.createdAt.Load()
	return createdAt != nil && time.Since(*createdAt) < newClusterAge
}

// memberCalls is a series of calls from the cluster that takes this node for its member.
type memberCalls struct {
	caller      string // the ID of the last one
	first, last time.Time
	hasData     bool // this node had data at the last call, so it cannot join without a reset
}

// demandYielding reports whether the calls are recent, or have lasted. c may be nil.
func (c *memberCalls) demandYielding() bool {
	if c == nil {
		return false
	}
	return time.Since(c.last) < lastingCalls || c.last.Sub(c.first) >= lastingCalls
}

// explain returns why the node id yields, and how it returns to its cluster.
func (c *memberCalls) explain(id string) string {
	reason := fmt.Sprintf("node %s is a member of the cluster of %s, but has lost its data folder", id, c.caller)
	getToken := fmt.Sprintf("Run 'todod token --replace %s' on %s. "+
		"If that cluster cannot elect a leader, see 'todod recover --help' instead", id, c.caller)
	if !c.hasData {
		return reason + ": " + advice.Steps{getToken, "Run 'todod join TOKEN' on " + id}.String()
	}
	return reason + ", and has since taken writes that this cluster lacks: " + advice.Steps{
		"Save them with 'todod backup FILE' on " + id,
		getToken,
		"Stop " + id + ", and run 'todod reset --join TOKEN' on its machine",
		"Start " + id,
	}.String()
}

// onStranger handles a node of another cluster that has asked for the node wanted at this address.
func (n *Node) onStranger(caller peer.Identity, wanted string) {
	isSuccessor := n.meetStranger(caller)
	if !isSuccessor && wanted == n.id {
		n.onCallForMember(caller.Node)
	}
}

// onCallForMember handles a node of another cluster that has called this node by its own ID.
func (n *Node) onCallForMember(caller string) {
	g := n.group()
	if g == nil || !n.hasNoPeers() || datadir.CheckID(caller) != nil {
		return
	}

	lost := &n.lostFolder
	earlier := lost.calls.Load()
	now := time.Now()
	calls := &memberCalls{caller: caller, first: now, last: now, hasData: g.checkEmpty() != nil}
	switch {
	case earlier.demandYielding():
		calls.first = earlier.first
		lost.calls.CompareAndSwap(earlier, calls) // fails if another call or a join came between
	case calls.hasData && !lost.isNewCluster():
		lost.warnOnce.Do(func() {
			n.log.Warn("another cluster takes this node for its member, but this node has data of its own", "peer", caller)
		})
	case lost.calls.CompareAndSwap(earlier, calls):
		n.log.Error("this node refuses writes and default reads", "peer", caller, "err", calls.explain(n.id))
	}
}

// checkLostFolder returns an error while this node yields to the cluster that it seems to have belonged to. It does not block.
func (g *group) checkLostFolder() error {
	calls := g.node.lostFolder.calls.Load()
	if !calls.demandYielding() {
		return nil
	}
	return nodeerr.Refuse(nodeerr.Joining, "%s", calls.explain(g.node.id))
}

// lostFolderProblem is the status of a node that checkLostFolder refuses. It has no alert, because its cluster counts it as down.
func lostFolderProblem(id string, refusal error) Problem {
	return Problem{
		Kind:        problemOldCopy,
		Node:        id,
		Text:        id + " has lost its data folder",
		Detail:      refusal.Error(),
		Unfit:       true,
		StopsWrites: true,
	}
}
