package server

import (
	"context"
	"encoding/json"
	"slices"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/raft/consensus"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// A peer may have joined while this node was away, and may be the leader by now. The members that this node knows confirm its key.

// memberAnswer is the answer to calls.Member. It is never stored.
type memberAnswer struct {
	fsm.Member
	// Promoted is set if the answering node has applied this key's row and the promotion after it.
	Promoted *consensus.Progress `json:",omitempty"`
	// Votes is set if the answering node's newest configuration lists the member as a voter.
	Votes bool `json:",omitempty"`
}

// confirmsMember reports whether the key of p belongs to a member, which may still be empty.
func (a memberAnswer) confirmsMember(p peer.Identity) bool {
	return a.Folder == p.Folder && (a.Status == fsm.Known || a.Status == fsm.NonVoter)
}

// confirmsVoter reports whether the key of p has got its vote, and p is no old copy of that voter's folder.
func (a memberAnswer) confirmsVoter(p peer.Identity) bool {
	return a.confirmsMember(p) && a.Promoted != nil && !a.Promoted.Exceeds(p)
}

// confirmMember reports whether a peer with an unknown ID is a member.
func (n *Node) confirmMember(ctx context.Context, p peer.Identity) bool {
	if g := n.group(); g != nil && slices.Contains(g.VoterIDs(), p.Node) { // its row is unapplied, and may have another key
		return n.confirmReplacement(ctx, p)
	}
	return n.anyMemberConfirms(ctx, p, memberAnswer.confirmsMember)
}

// confirmReplacement reports whether the other members confirm that a peer has replaced the member with the same ID.
// The peer must have been promoted, because this node may count it as the old voter. A promoted peer has the old voter's
// removal in its log, and so votes for no node that lacks that entry.
func (n *Node) confirmReplacement(ctx context.Context, remote peer.Identity) bool {
	if remote.Node == n.id || !n.anyMemberConfirms(ctx, remote, memberAnswer.confirmsVoter) {
		return false
	}

	// The confirming member may be behind too, and another one may know that the new key was removed.
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	members := n.otherMembers()
	members[remote.Node] = datadir.Peer{Folder: remote.Folder} // so that the question covers the new key
	n.removals.Ask(ctx, n.port.Ask, n.ClusterID(), members, nil)
	if ctx.Err() != nil { // not all have answered, so ask on in the background; a late report disconnects the peer
		n.tasks.Go(func() { n.askRemovalsAmong(members, nil) })
	}
	return !n.removals.Removed(ctx, remote.Folder, n.isRemoved)
}

// anyMemberConfirms asks the other known members about a peer. One confirmation is enough, because any member could have let the peer join.
func (n *Node) anyMemberConfirms(ctx context.Context, remote peer.Identity, confirms func(memberAnswer, peer.Identity) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	members := n.otherMembers()
	delete(members, remote.Node)

	answers := make(chan bool, len(members))
	for id := range members {
		go func() {
			var answer memberAnswer
			body, err := n.port.Client(id).Call(ctx, calls.Member, []byte(remote.Node))
			answers <- err == nil && json.Unmarshal(body, &answer) == nil && confirms(answer, remote)
		}()
	}
	for range members {
		if <-answers {
			return true
		}
	}
	return false
}
