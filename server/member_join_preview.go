package server

import (
	"context"
	"encoding/json"

	"todod/fsm"
	"todod/server/internal/calls"
	"todod/server/joining"
	"todod/server/jointoken"
	"todod/server/nodeerr"
	"todod/server/peer"
)

// PreviewJoin asks the cluster of a token for its address, and whether another member has this node's ID. It fails if this node
// may not join. An older cluster, or one that refuses the token, yields zero values.
func (n *Node) PreviewJoin(ctx context.Context, token string) (address ClusterAddress, idTaken bool, err error) {
	t, err := jointoken.Parse(token)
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

	a := n.askPreview(ctx, t)
	if json.Unmarshal(a.Address, &address) != nil {
		return ClusterAddress{}, false, nil
	}
	return address, a.IDTaken, nil
}

// IsReplacedBy reports whether a valid token replaces the member that has this node's ID. Members before 0.9.0 do not say so.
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

// addPreview adds the answer to PreviewJoin, for a node that has proved that it knows a token.
func (n *Node) addPreview(a *joining.Answer, from peer.Identity, token string) {
	g := n.group()
	if g == nil {
		return
	}
	now := g.now()
	_ = g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		t, _ := v.JoinToken(token)
		m, known := v.Member(from.Node)
		a.Address = calls.JSON(addressIn(v))
		if t.Nodes == 0 || t.End < now {
			return // the join will be refused, and the next token may let the node keep its ID
		}

		a.Replaces = known && t.Replace == m.ID
		a.IDTaken = known && !a.Replaces // also if the keys are equal: the asking node is then an image of that member
	})
}
