package server

import (
	"context"
	"encoding/json"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/joining/jointoken"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// PreviewJoin asks the cluster of a token for its address, and whether another member has this node's ID. It fails if this node
// may not join. A cluster that refuses the token yields zero values.
func (n *Node) PreviewJoin(ctx context.Context, token string) (address ClusterAddress, idTaken bool, err error) {
	parsed, err := jointoken.Parse(token)
	if err != nil {
		return address, false, nodeerr.Refuse(nodeerr.Invalid, "%v", err)
	}
	g, err := n.requireGroup()
	if err == nil {
		err = n.checkJoinable(ctx, g, token)
	}
	if err != nil {
		return address, false, err
	}

	answer := n.askPreview(ctx, parsed)
	if json.Unmarshal(answer.Address, &address) != nil {
		return ClusterAddress{}, false, nil
	}
	return address, answer.IDTaken, nil
}

// IsReplacedBy reports whether a valid token replaces the member that has this node's ID.
func (n *Node) IsReplacedBy(ctx context.Context, token string) bool {
	t, err := jointoken.Parse(token)
	return err == nil && n.askPreview(ctx, t).Replaces
}

// askPreview returns the first answer that has a preview, or an empty answer.
func (n *Node) askPreview(ctx context.Context, t jointoken.Token) joining.Answer {
	secret := joining.Secret{Token: t.ID, Hash: jointoken.Hash(t.Secret)}
	for _, addr := range t.Addrs {
		ctx, cancel := context.WithTimeout(ctx, downAfter)
		_, a, err := joining.Asker(n.port.Ask).Ask(ctx, addr, secret, nil)
		cancel()
		if err == nil && a.Address != nil {
			return a
		}
	}
	return joining.Answer{}
}

// addPreview tells a node that holds a join token what its join would meet: the cluster's address, and whether the
// node's ID is taken, or belongs to the member that the token replaces.
func (n *Node) addPreview(answer *joining.Answer, caller peer.Identity, tokenID string) {
	g := n.group()
	if g == nil {
		return
	}
	now := g.now()
	_ = g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		joinToken, _ := v.JoinToken(tokenID)
		member, known := v.Member(caller.Node)
		answer.Address = calls.JSON(addressIn(v))
		if joinToken.Nodes == 0 || joinToken.End < now { // used up or expired
			return // the join will be refused, and the next token may let the node keep its ID
		}

		answer.Replaces = known && joinToken.Replace == member.ID
		// The ID is taken even if the caller has the member's key, because the caller is then a disk image of that
		// member.
		answer.IDTaken = known && !answer.Replaces
	})
}
