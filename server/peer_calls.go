package server

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"todod/server/attempts"
	"todod/server/raft/consensus"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// handleCall passes a peer's call to the part that answers it. Package calls lists them.
func (n *Node) handleCall(from peer.Identity, kind uint8, body []byte, reply func([]byte)) {
	if kind == calls.Repair { // a node under repair has no group
		reply([]byte(n.repairState()))
		return
	}

	g := n.group()
	if g == nil || n.exit.Load() != nil { // not in a cluster, or about to stop
		reply(nil)
		return
	}

	switch kind {
	case calls.Replica, calls.ReplicaPart:
		g.ReplyLater(reply, func() []byte { return g.copies.handle(from.Node, kind, body) })
	case calls.Chunk, calls.HasBackup, calls.Stage, calls.Restore:
		g.ReplyLater(reply, func() []byte { return g.staging.Answer(kind, body) })
	case calls.Member: // the peer asks what this node knows about the member named in body
		m, _, _ := n.lookUpMember(string(body))
		reply(calls.JSON(memberAnswer{Member: m, Promoted: g.Promoted(m), Votes: slices.Contains(g.VoterIDs(), m.ID)}))
	case calls.OldCopy: // the peer stops, because it runs on an old copy of its data folder
		g.oldCopies.note(from)
		reply(nil)
	case calls.Removed: // the peer says that this node was removed
		n.onRemovalReport(from.Node)
		for _, id := range n.otherVoters() { // their refusals confirm the removal
			g.PingNow(id)
		}
		reply(nil)
	default:
		g.HandleCall(from.Node, kind, body, reply)
	}
}

// askLeader calls answerAsLeader at the leader, which may be this node.
func (n *Node) askLeader(ctx context.Context, kind uint8, req, into any) error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	return g.AskLeader(ctx, kind, req, into)
}

func (g *group) answerAsLeader(l *consensus.Leadership, kind uint8, body []byte) (any, error) {
	var signIn attempts.Attempt
	switch {
	case kind == calls.Registry:
		return Registry{Leader: g.node.id, Processes: l.Processes()}, nil
	case kind == calls.SignIn && json.Unmarshal(body, &signIn) == nil:
		return g.signIns.Load().Count(time.Now(), signIn), nil // monotonic, so that a corrected clock locks nobody out
	}
	return nil, calls.ErrMalformed
}

// onStreamClosed checks whether a peer's process has exited when its stream closes.
func (n *Node) onStreamClosed(p peer.Identity) {
	if g := n.group(); g != nil {
		g.PingNow(p.Node)
	}
}
