package consensus

import (
	"context"
	"time"

	"todod/fsm"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
)

// callBackPause is the pause between two attempts to reach a new node.
const callBackPause = 100 * time.Millisecond

// NeedsToken returns the refusal of a node that asks to join without a token.
func NeedsToken(id string) error {
	return nodeerr.Refuse(nodeerr.Conflict,
		"node %s needs a token: run 'todod token' on a member, and then 'todod join TOKEN' on the machine of %s",
		id, id)
}

// admitByToken checks that a node's token is valid and that the node is reachable. It removes the member being replaced, if any.
func (l *Leadership) admitByToken(ctx context.Context, req joining.Request) error {
	var token fsm.JoinToken
	var recorded fsm.Member
	if err := l.g.replica.Read(func(v *fsm.View) {
		token, _ = v.JoinToken(req.Token)
		recorded, _ = v.Member(req.ID)
	}); err != nil {
		return nodeerr.NodeStopping()
	}

	if recorded.Folder == req.Folder { // a retry after a lost answer; the first request may have used up the token
		return nil
	}
	if token.Nodes == 0 || token.End < l.g.now() { // used up or expired
		return memberError(fsm.TokenInvalid, req.ID)
	}
	if recorded.Status == fsm.Removed && token.Replace != req.ID {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s was removed from this cluster: "+
			"unless 'todod status' on a member lists a new %[1]s by now, use a token from 'todod token --replace %[1]s'", req.ID)
	}

	err := l.checkReachable(ctx, req)
	if err == nil && token.Replace != "" {
		err = l.removeMember(ctx, token.Replace)
	}
	// If this leader is cut off, the fault may be its own. The new node must then ask again rather than give up.
	if err != nil && nodeerr.As(err).Final() && !l.reachesMajority(ctx) {
		return nodeerr.Refuse(nodeerr.NoLeader, "node %s lost contact with its cluster while node %s joined: try again", l.g.id, req.ID)
	}
	return err
}

// reachesMajority reports whether a majority of the voters answers now, and this node has led all along.
func (l *Leadership) reachesMajority(ctx context.Context) bool {
	all := voters(l.g.configuration())
	return l.g.peers.countAnswering(ctx, all) > len(all)/2 && l.ctx.Err() == nil
}

// checkReachable checks that a new node is reachable at its advertised address. It tries for DownAfter, because a refusal stops that node.
func (l *Leadership) checkReachable(ctx context.Context, req joining.Request) error {
	retryCtx, cancel := context.WithTimeout(ctx, DownAfter)
	defer cancel()

	for {
		// The request is empty, because the handshake alone shows who answers.
		remote, _, _, err := l.g.port.Ask(retryCtx, req.Raft, func([]byte) string { return "" })
		switch {
		case err == nil && remote.Folder == req.Folder:
			return nil
		case err == nil:
			return nodeerr.Refuse(nodeerr.Conflict,
				"node %s answers at %s, the address of node %s: correct --advertise-raft of node %s",
				remote.Node, req.Raft, req.ID, req.ID)
		case fsm.Exhausted(err): // this node lacks resources, such as file descriptors
			return nodeerr.Refuse(nodeerr.Overloaded, "node %s cannot open another connection: try again", l.g.id)
		case tick.Wait(retryCtx, callBackPause): // there is time for another attempt
			continue
		}

		kind := nodeerr.Conflict
		if ctx.Err() != nil { // the request ended before the node had its full time
			kind = nodeerr.Timeout
		}
		return nodeerr.Refuse(kind, "node %s does not answer at %s from node %s: open that port, or correct --advertise-raft of node %s",
			req.ID, req.Raft, l.g.id, req.ID)
	}
}
