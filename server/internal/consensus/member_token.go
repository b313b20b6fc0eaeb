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

// callBackPause is the pause between two attempts to reach a new node.
const callBackPause = 100 * time.Millisecond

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
	return NewToken{Token: token.String(), Nodes: nodes, Ends: n.Now().Add(tokenLifetime)}, nil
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
	if t.Nodes == 0 || t.End < l.g.now() {
		return memberError(fsm.TokenInvalid, req.ID)
	}
	if old.Status == fsm.Removed && t.Replace != req.ID {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s was removed from this cluster, so it needs a token from 'todod token --replace %s'", req.ID, req.ID)
	}
	err := l.callBack(ctx, req)
	if err == nil && t.Replace != "" {
		err = l.removeMember(ctx, t.Replace)
	}
	if err != nil && nodeerr.As(err).Final() && !l.reachesMajority(ctx) { // the fault may be this node's, so the new one asks again
		return nodeerr.Refuse(nodeerr.NoLeader, "node %s lost contact with its cluster while node %s joined: try again", l.g.node.id, req.ID)
	}
	return err
}

// reachesMajority reports whether a majority of the voters answers now, and this node has led all along.
func (l *leadership) reachesMajority(ctx context.Context) bool {
	all := voters(l.g.configuration())
	return l.g.peers.countAnswering(ctx, all) > len(all)/2 && l.ctx.Err() == nil
}

// callBack checks that a new node is reachable at its advertised address. It tries for downAfter, because a refusal stops that node.
func (l *leadership) callBack(ctx context.Context, req joining.Request) error {
	trying, cancel := context.WithTimeout(ctx, downAfter)
	defer cancel()
	for {
		who, _, _, err := l.g.node.port.Ask(trying, req.Raft, func([]byte) string { return "" })
		switch {
		case err == nil && who.Folder == req.Folder:
			return nil
		case err == nil:
			return nodeerr.Refuse(nodeerr.Conflict, "node %s answers at %s, the address of node %s: correct --advertise-raft of node %s", who.Node, req.Raft, req.ID, req.ID)
		case fsm.Exhausted(err):
			return nodeerr.Refuse(nodeerr.Overloaded, "node %s cannot open another connection: try again", l.g.node.id)
		case wait(trying, callBackPause):
			continue
		}
		kind := nodeerr.Conflict
		if ctx.Err() != nil { // the request ended before the node had its full time
			kind = nodeerr.Timeout
		}
		return nodeerr.Refuse(kind, "node %s does not answer at %s from node %s: open that port, or correct --advertise-raft of node %s", req.ID, req.Raft, l.g.node.id, req.ID)
	}
}
