package server

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/peer"
)

// confirmTimeout is how long the members may take to say that they know a node.
const confirmTimeout = 500 * time.Millisecond

// admit decides whether a peer may connect: the cluster must know its ID with its key. came is set if the peer opened the
// connection.
func (n *Node) admit(ctx context.Context, p peer.Identity, came bool) *peer.Refused {
	reported := n.removals.Removed(ctx, p.Folder, n.removed)
	m, known, err := n.lookUpMember(p.Node)
	switch {
	case err != nil:
		return &peer.Refused{Reason: peer.Stopping, Detail: "node " + n.id + " is stopping"}
	case !known && !n.confirmMember(ctx, p):
		return &peer.Refused{Reason: peer.Stranger, Detail: fmt.Sprintf("no member that answers knows node %s with this key", p.Node)}
	case known && m.Folder != p.Folder:
		return &peer.Refused{Reason: peer.Folder,
			Detail: fmt.Sprintf("the cluster knows node %s with another data folder: start with an empty folder and a new --id", p.Node)}
	case known && n.removed(p.Folder):
		return &peer.Refused{Reason: peer.Removed, Detail: fmt.Sprintf("node %s was removed from the cluster", p.Node)}
	case reported: // which ends nobody: see hearRemoved
		return &peer.Refused{Reason: peer.Stranger, Detail: fmt.Sprintf("another member says that node %s was removed", p.Node)}
	}
	if g := n.group(); g != nil {
		return g.peers.admit(p, came)
	}
	return nil
}

// removed reports whether the node with a data folder was removed. One that is still in the configuration may be needed to finish
// its removal. The configuration changes after the removal was committed, so a removal in the log counts too.
func (n *Node) removed(folder string) bool {
	g := n.group()
	if g == nil {
		return false
	}
	id, removed := g.removals[folder]
	if !removed {
		_ = g.replica.Read(func(v *fsm.View) { id, removed = v.Removed(folder) }) // an error has already ended the node
	}
	_, in := find(g.configuration(), id)
	return removed && !in
}

// askRemovals asks the members at some addresses, or all, which others were removed, and closes the connections of those.
func (n *Node) askRemovals(addrs ...string) {
	ctx, cancel := context.WithTimeout(n.ctx, confirmTimeout)
	defer cancel()
	members := n.otherMembers()
	n.removals.Ask(ctx, n.port.Ask, n.clusterName(), members, addrs)
	for id, m := range members {
		if n.removals.Removed(ctx, m.Folder, n.removed) {
			n.port.Only(id) // another node may have that ID now, which Forget would forget
		}
	}
}

// lookUpMember returns what this node knows about a node of its cluster. The replica knows best. A node that has just
// joined, or lost its replica, knows the members that node.json names.
func (n *Node) lookUpMember(id string) (m fsm.Member, known bool, err error) {
	if g := n.group(); g != nil {
		if m, known, err = g.replica.Member(id); known || err != nil {
			return m, known, err
		}
		if m, known = g.logged[id]; known {
			return m, true, nil
		}
	}
	p, known := n.folder.KnownPeers()[id]
	return fsm.Member{ID: id, Folder: p.Folder, Raft: p.Raft, Status: fsm.Known}, known, nil
}

// confirmMember asks the members that this node knows whether they know another one. It may have joined while this node
// was away, and lead by now. One answer is enough, because any of them could have let it join.
func (n *Node) confirmMember(ctx context.Context, p peer.Identity) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	peers := n.otherMembers()
	answers := make(chan bool, len(peers))
	for id := range peers {
		go func() {
			var m fsm.Member
			body, err := n.port.Client(id).Call(ctx, callMember, []byte(p.Node))
			answers <- err == nil && json.Unmarshal(body, &m) == nil && m.Folder == p.Folder && m.Status == fsm.Known
		}()
	}
	for range peers {
		if <-answers {
			return true
		}
	}
	return false
}

// hearRemoved ends this node once a majority of the other voters say that it was removed. One of them could be wrong, and the
// end is permanent. One is enough if this node asked for its removal or has it in its own log.
func (n *Node) hearRemoved(by string) {
	if n.leaving.Load() {
		n.onRemoved(0)
		return
	}
	if !n.removals.OfThisNode(by, n.otherVoters()) && !n.removed(n.identity().Folder) {
		n.tasks.Go(func() { n.askRemovals(n.port.Address(by)) }) // the silent voters may have been removed, too
		return
	}
	if g := n.group(); g != nil && g.lastContact() >= 0 { // it was removed while it ran, which is no failure
		n.onRemoved(0)
		return
	}
	n.onRemoved(nodeerr.ExitFolderRefused)
}

// otherVoters returns the voters that no member reports as removed. Without any, it returns the other known members: this
// node's configuration is missing or too old.
func (n *Node) otherVoters() (ids []string) {
	members := n.otherMembers()
	maps.DeleteFunc(members, func(_ string, m datadir.Peer) bool { return n.removals.Removed(n.ctx, m.Folder, n.removed) })
	if g := n.group(); g != nil {
		for _, s := range voters(g.configuration()) {
			if _, ok := members[string(s.ID)]; ok {
				ids = append(ids, string(s.ID))
			}
		}
	}
	if len(ids) == 0 {
		return slices.Collect(maps.Keys(members))
	}
	return ids
}

// otherMembers returns the members that node.json names, and those that have joined since it was written.
func (n *Node) otherMembers() map[string]datadir.Peer {
	members := map[string]datadir.Peer{}
	maps.Copy(members, n.folder.KnownPeers())
	if g := n.group(); g != nil {
		for _, s := range g.configuration().Servers {
			if m, known, _ := n.lookUpMember(string(s.ID)); known && m.ID != n.id { // an error has already ended the node
				members[m.ID] = datadir.Peer{Raft: m.Raft, Folder: m.Folder}
			}
		}
	}
	return members
}

// onRefusedBy is called when a peer has refused this node. A node that was removed ends here, perhaps before the
// leader's call comes. A node on a copy of a folder that is in use, or
// on an old copy, ends before it can vote a second time.
func (n *Node) onRefusedBy(r *peer.Refused) {
	switch {
	case r.By.Group != n.clusterName():
	case r.Reason == peer.Removed:
		n.hearRemoved(r.By.Node)
	case r.Reason == peer.Older:
		n.end(nodeerr.Exitf(nodeerr.ExitFolderRefused, "the data folder of node %s is an old copy: remove the node, then start it again with an empty folder and a new --id", n.id))
	case r.Reason == peer.Twice && n.duplicate.Persists():
		n.end(nodeerr.Exitf(nodeerr.ExitFolderRefused, "node %s is already running on the original of this data folder: stop one of the two, or start this one with an empty folder and a new --id", n.id))
	}
}

// A copied data folder is one voter twice. A folder that was restored from a copy has forgotten votes and acknowledged
// entries. Neither shows in the folder itself, but the other nodes see it: two processes of one node, or a log that
// ends before what the node had applied. Applied entries are committed, so an intact log is never truncated there.

// admit compares a process of a member with those seen before. A process that connects by itself may not replace one
// that still answers at the node's known address.
func (h *peerHealth) admit(p peer.Identity, came bool) *peer.Refused {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.progress[p.Node]; r.boot != "" && r.boot != p.Boot && p.Last != 0 && p.Last < r.applied {
		return &peer.Refused{Reason: peer.Older,
			Detail: fmt.Sprintf("node %s had applied log entry %d, but its log ends at %d: its data folder is an old copy", p.Node, r.applied, p.Last)}
	}
	if w := h.nodes[p.Node]; came && w != nil && w.alive() && w.boot != p.Boot {
		select { // check whether it still is
		case w.wake <- struct{}{}:
		default:
		}
		return &peer.Refused{Reason: peer.Twice, Detail: fmt.Sprintf("node %s is already running in another process", p.Node)}
	}
	return nil
}
