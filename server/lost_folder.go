package server

import (
	"fmt"
	"sync/atomic"
	"time"

	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/peer"
)

// A member that has lost its data folder creates an empty cluster at its old address. Its cluster keeps calling it there
// by its ID, and it then yields until it joins. It has no secret with which to check that caller. So only a node with
// little to lose believes it, and nothing is stored: a restart ends a mistake. Any other node works on, and reports the calls.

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
	ignored   atomic.Pointer[memberCalls] // the calls to which this node has too much data to yield; likewise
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

// areCurrent reports whether the calls are recent, or have lasted. c may be nil.
func (c *memberCalls) areCurrent() bool {
	if c == nil {
		return false
	}
	return time.Since(c.last) < lastingCalls || c.last.Sub(c.first) >= lastingCalls
}

// explain returns what has happened to the node id, how it stays on its own, and how it returns to its cluster.
func (c *memberCalls) explain(id string) string {
	reason := fmt.Sprintf("node %s is a member of the cluster of %s, but has lost its data folder", id, c.caller)
	if c.hasData {
		reason += ", and has since taken writes that this cluster lacks"
	}
	reason += fmt.Sprintf(". If it was emptied on purpose, run 'todod remove %s' on %s, and then restart %[1]s. Otherwise: ", id, c.caller)

	getToken := fmt.Sprintf("Run 'todod token --replace %s' on %s. "+
		"If that cluster cannot elect a leader, see 'todod recover --help' instead", id, c.caller)
	if !c.hasData {
		return reason + advice.Steps{getToken, "Run 'todod join TOKEN' on " + id}.String()
	}
	return reason + advice.Steps{
		"Save the writes with 'todod backup FILE' on " + id,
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
	case earlier.areCurrent():
		calls.first = earlier.first
		lost.calls.CompareAndSwap(earlier, calls) // fails if another call or a join came between
	case calls.hasData && !lost.isNewCluster():
		if ignored := lost.ignored.Load(); ignored.areCurrent() {
			calls.first = ignored.first
		} else {
			n.log.Warn("another cluster takes this node for its member, but this node has data of its own", "peer", caller)
		}
		lost.ignored.Store(calls)
	case lost.calls.CompareAndSwap(earlier, calls):
		n.log.Error("this node refuses writes and default reads", "peer", caller, "err", calls.explain(n.id))
	}
}

// checkLostFolder returns an error while this node yields to the cluster that it seems to have belonged to. It does not block.
func (g *group) checkLostFolder() error {
	calls := g.node.lostFolder.calls.Load()
	if !calls.areCurrent() {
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

// secondClusterProblems returns the problem of a node that works on its own while another cluster takes it for its member, if
// this is such a node. Clients of that cluster may get other data here. It has no alert, because that cluster counts it as down.
func (n *Node) secondClusterProblems() []Problem {
	calls := n.lostFolder.ignored.Load()
	if !calls.areCurrent() {
		return nil
	}
	return []Problem{{Kind: "second_cluster", Node: n.id, Text: n.id + " has become a second cluster", Detail: calls.explain(n.id)}}
}

// CheckSecondCluster returns an error while another cluster calls this node as its member, although it works on its own.
// It is for health checks, so that a proxy sends that cluster's clients elsewhere. Ready ignores it, so that backups go on.
// The error ends with the calls, because the caller proves nothing, and may have removed this node.
func (n *Node) CheckSecondCluster() error {
	calls := n.lostFolder.ignored.Load()
	if calls == nil || time.Since(calls.last) >= lastingCalls {
		return nil
	}
	return nodeerr.Refuse(nodeerr.Joining, "this node has become a second cluster: %s", calls.explain(n.id))
}
