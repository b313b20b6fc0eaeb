package server

import (
	"context"
	"encoding/json"

	"todod/fsm"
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
		err = g.checkUnused()
	}
	if err != nil {
		return address, false, err
	}
	for _, addr := range t.Addrs {
		ctx, cancel := context.WithTimeout(ctx, downAfter)
		_, a, err := joining.Asker(n.port.Ask).Ask(ctx, addr, joining.Secret{Token: t.ID, Hash: jointoken.Hash(t.Secret)}, nil)
		cancel()
		if err == nil && json.Unmarshal(a.Address, &address) == nil {
			return address, a.IDTaken, nil
		}
	}
	return ClusterAddress{}, false, nil
}

// addPreview adds the answer to PreviewJoin, for a node that has proved that it knows a token.
func (n *Node) addPreview(a *joining.Answer, from peer.Identity, token string) {
	g := n.group()
	if g == nil {
		return
	}
	_ = g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		t, _ := v.JoinToken(token)
		m, known := v.Member(from.Node)
		a.Address, a.IDTaken = mustJSON(addressIn(v)), known && m.Folder != from.Folder && t.Replace != m.ID
	})
}

// Abandon makes an empty cluster of one refuse all further writes and members, so that its data folder can be deleted after Close.
// It fails for any other node.
func (n *Node) Abandon(ctx context.Context) error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	if !n.writeGate.Close(n.ctx) {
		return nodeerr.NodeStopping()
	}
	if _, err = g.alone(ctx); err != nil {
		n.writeGate.Open()
	}
	return err
}
