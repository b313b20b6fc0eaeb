package server

import (
	"context"

	"todod/server/nodeerr"
)

// A machine that was cloned from a card has the ID, the key and the cluster of its original. If both are clusters of one, nothing
// connects them until one tries to join the other.

// IsCopy reports whether this node runs on a copy of a data folder from the cluster at target, an HTTP address or a token.
// Then it cannot join that cluster with its present key.
func (n *Node) IsCopy(ctx context.Context, target string) bool {
	g, self := n.group(), n.identity()
	if g == nil {
		return false
	}
	who, err := n.identify(ctx, target)
	if err != nil || who.Group != self.Group || who.Boot == self.Boot {
		return false
	}
	members := g.MemberIDs()
	return who.Node == n.id || len(members) == 1 && members[0] != who.Node
}

// checkJoinable is checkUnused, and tells a used copy what it is.
func (n *Node) checkJoinable(ctx context.Context, g *group, target string) error {
	err := g.checkUnused()
	if err != nil && n.IsCopy(ctx, target) {
		return nodeerr.Refuse(nodeerr.Conflict, "this node is a copy of node %s, as from a cloned card, and has been used: save what you need with 'todod backup', stop it, run 'todod reset', and join again", n.id)
	}
	return err
}
