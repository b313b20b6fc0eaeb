package server

import (
	"time"

	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/peer"
)

// A member that has lost its data folder creates an empty cluster at its old address. Its cluster keeps calling it there
// by its ID, and it then yields until it joins. It has no secret with which to check that caller. So only a node with
// little to lose believes it, and a restart ends a mistake.

const (
	// newClusterAge is how long a new cluster yields although it has data. A client may have been faster than the first call.
	newClusterAge = time.Minute
	// lastingCalls is how long the calls must go on for the node to keep yielding. A removed member gets a few last ones.
	lastingCalls = 4 * pingEvery
)

// memberCalls is a series of calls from the cluster that takes this node for its member.
type memberCalls struct {
	by          string
	first, last time.Time
}

func (c *memberCalls) count() bool {
	return c != nil && (c.last.Sub(c.first) >= lastingCalls || time.Since(c.last) < lastingCalls)
}

// onCallForMember handles a node of another cluster that has called this node by its own ID.
func (n *Node) onCallForMember(caller peer.Identity) {
	g := n.group()
	if g == nil || !n.hasNoPeers() || datadir.CheckID(caller.Node) != nil {
		return
	}

	created := n.createdAt.Load()
	isNew := created != nil && time.Since(*created) < newClusterAge
	if isNew || g.checkEmpty() == nil {
		calls := &memberCalls{by: caller.Node, first: time.Now(), last: time.Now()}
		if earlier := n.calledBy.Load(); earlier.count() {
			calls.first = earlier.first
		}
		if !n.calledBy.Swap(calls).count() {
			n.log.Error("this node refuses writes and default reads", "peer", caller.Node, "err", g.checkLostFolder())
		}
	} else if !n.warnedOfCall.Swap(true) {
		n.log.Warn("another cluster takes this node for its member, but this node has data of its own", "peer", caller.Node)
	}
}

// checkLostFolder returns an error while this node yields to the cluster that it seems to have belonged to.
func (g *group) checkLostFolder() error {
	calls := g.node.calledBy.Load()
	if !calls.count() {
		return nil
	}
	return nodeerr.Refuse(nodeerr.Joining, "node %[1]s is a member of the cluster of %[2]s, but has lost its data folder: "+
		"run 'todod token --replace %[1]s' on %[2]s, and then 'todod join TOKEN' on %[1]s", g.node.id, calls.by)
}
