package server

import (
	"context"
	"time"

	"todod/fsm"
	"todod/server/joining"
	"todod/server/jointoken"
	"todod/server/nodeerr"
)

// tokenLifetime is how long a join token is valid.
const tokenLifetime = time.Hour

// NewToken is a newly created join token.
type NewToken struct {
	Token string // contains a secret
	Nodes int    // how many nodes it admits
	Ends  time.Time
}

// CreateToken creates a join token for the given number of nodes. 0 means enough to reach three members, and at least one. If
// replace is set, 0 means one, and the join removes that member. The new node may reuse its ID.
func (n *Node) CreateToken(ctx context.Context, nodes int, replace string) (t NewToken, err error) {
	g, err := n.requireGroup()
	if err != nil {
		return t, err
	}
	if _, known, err := n.lookUpMember(replace); replace != "" && (err != nil || !known) {
		return t, nodeerr.Refuse(nodeerr.NotFound, "the cluster has no node %s", replace)
	}
	conf := g.configuration()
	switch {
	case nodes == 0 && replace != "":
		nodes = 1
	case nodes == 0:
		nodes = max(1, 3-len(conf.Servers))
	}
	addrs := []string{n.advertise}
	for _, s := range conf.Servers {
		if id := string(s.ID); id != n.id && id != replace {
			if _, alive := g.peers.state(id); alive {
				addrs = append(addrs, n.port.Address(id))
			}
		}
	}
	token := jointoken.New(addrs)
	row := fsm.JoinToken{ID: token.ID, Hash: jointoken.Hash(token.Secret), End: tokenLifetime.Milliseconds(), Nodes: uint64(nodes), Replace: replace}
	if err := g.changeCluster(ctx, clusterChange{Token: &row}); err != nil {
		return t, err
	}
	return NewToken{Token: token.String(), Nodes: nodes, Ends: n.cfg.Now().Add(tokenLifetime)}, nil
}

// admitByToken checks that a node's token is valid and that the node is reachable. It removes the member being replaced, if any.
func (l *leadership) admitByToken(ctx context.Context, req joining.Request) error {
	var t fsm.JoinToken
	var old fsm.Member
	if err := l.g.replica.Read(func(v *fsm.View) {
		t, _ = v.JoinToken(req.Token)
		old, _ = v.Member(req.ID)
	}); err != nil {
		return nodeerr.NodeStopping()
	}
	if old.Folder == req.Folder { // a retry after a lost answer
		return nil
	}
	if t.Nodes == 0 || t.End < l.g.node.cfg.Now().UnixMilli() {
		return memberError(fsm.TokenInvalid, req.ID)
	}
	if err := l.callBack(ctx, req); err != nil {
		return err
	}
	if t.Replace == "" {
		return nil
	}
	return l.removeMember(ctx, t.Replace)
}

// callBack checks that a new node is reachable at its advertised address.
func (l *leadership) callBack(ctx context.Context, req joining.Request) error {
	ctx, cancel := context.WithTimeout(ctx, downAfter)
	defer cancel()
	who, _, _, err := l.g.node.port.Ask(ctx, req.Raft, func([]byte) string { return "" })
	switch {
	case err != nil:
		return nodeerr.Refuse(nodeerr.Conflict, "node %s does not answer at %s from node %s: open that port, or correct --advertise-raft of node %s", req.ID, req.Raft, l.g.node.id, req.ID)
	case who.Folder != req.Folder:
		return nodeerr.Refuse(nodeerr.Conflict, "node %s answers at %s, the address of node %s: correct --advertise-raft of node %s", who.Node, req.Raft, req.ID, req.ID)
	}
	return nil
}
