package server

import (
	"context"

	"todod/fsm"
	"todod/server/joining"
	"todod/server/nodeerr"
)

// nonVoterVersion is the cluster version from which a member's row can say that it stays without a vote.
const nonVoterVersion = 2

// JoinAsNonVoter is like JoinGroup, but the node gets no vote until fsm.Promote. It has a full copy and forwards writes, and no
// majority counts it.
func (n *Node) JoinAsNonVoter(ctx context.Context, target string) error {
	return n.joinGroup(ctx, target, true)
}

// checkNonVoters refuses a cluster that would ignore the role and give this node a vote. A cluster's version never falls.
func (n *Node) checkNonVoters(ctx context.Context, target string) error {
	for _, addr := range joining.Addrs(target) {
		ctx, cancel := context.WithTimeout(ctx, pingTimeout)
		_, a, err := joining.Asker(n.port.Ask).Ask(ctx, addr, joining.Secret{}, nil)
		cancel()
		switch {
		case err != nil:
		case a.Version < nonVoterVersion:
			return nodeerr.Refuse(nodeerr.Conflict, "a non-voter needs version %d of the cluster: upgrade todod on all its nodes first", nonVoterVersion)
		default:
			return nil
		}
	}
	return nodeerr.Refuse(nodeerr.NoLeader, "no member of the cluster answers: try again")
}

// staysNonVoter reports whether a member's row keeps it without a vote.
func (l *leadership) staysNonVoter(id string) bool {
	m, _, err := l.knownMember(id)
	return err != nil || m.Status == fsm.NonVoter
}
