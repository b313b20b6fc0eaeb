package server

import (
	"context"
	"encoding/binary"
	"encoding/json"

	"todod/server/attempts"
	"todod/server/nodeerr"
	"todod/server/peer"
)

// The kinds of call between peers. Nodes send these numbers to each other: never change one.
const (
	callForward   = 1 // writes of a follower's clients
	callTerm      = 2 // returns the peer's term
	callReadIndex = 3 // returns the leader's commit index
	callPing      = 4
	callExited    = 5 // asks whether the peer sees that another node's process exited
	callAdmin     = 6 // a clusterChange for the leader
	callRegistry  = 7
	callRemoved   = 8  // tells a node that it was removed
	callMark      = 9  // exchanges hashes at a mark
	callStage     = 10 // makes the peer download a backup from this node
	callChunk     = 11 // returns a part of a staged backup
	callHasBackup = 12 // asks whether the peer has a backup and will keep it
	callRestore   = 13 // restores a backup; for the leader
	// A node that lost its replica asks for a copy of the peer's, and then for its parts.
	callReplica     = 14
	callReplicaPart = 15
	callMember      = 16 // returns what the peer knows about a member
	callSignIn      = 17 // counts a sign-in with a password; for the leader
	callSilent      = 18 // asks whether the peer finds the leader silent
)

// callReply is the reply to calls that return JSON: an error or a value.
type callReply struct {
	Failure *nodeerr.Error  `json:"failure,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
}

func newCallReply(value any, err error) []byte {
	if err != nil {
		return mustJSON(callReply{Failure: nodeerr.As(err)})
	}
	return mustJSON(callReply{Value: mustJSON(value)})
}

// replyLater replies from a goroutine, or sends an empty reply if the group is stopping.
func (g *group) replyLater(reply func([]byte), answer func() []byte) {
	if !g.tasks.Go(func() { reply(answer()) }) {
		reply(nil)
	}
}

// majorityAgrees calls all other voters concurrently. It returns true as soon as a majority, counting this node, has sent a reply
// for which fits returns true.
func (g *group) majorityAgrees(ctx context.Context, kind uint8, body []byte, fits func([]byte) bool) bool {
	all := voters(g.configuration())
	says := make(chan bool, len(all))
	for _, v := range all {
		client := g.node.port.Client(string(v.ID))
		if string(v.ID) == g.node.id {
			says <- true
		} else if !g.tasks.Go(func() {
			b, err := client.Call(ctx, kind, body)
			says <- err == nil && fits(b)
		}) {
			says <- false
		}
	}
	agree := 0
	for range all {
		if <-says {
			agree++
		}
		if agree > len(all)/2 {
			return true
		}
	}
	return false
}

// call makes a call and decodes its callReply.
func (g *group) call(ctx context.Context, to route, kind uint8, req, into any) error {
	body, err := g.node.port.Client(to.id).Call(ctx, kind, mustJSON(req))
	if err != nil {
		return callError(err)
	}
	if len(body) == 0 {
		return nodeerr.New(nodeerr.NoLeader, nodeerr.Unknown, "the leader is stopping: try again")
	}
	var s callReply
	if err := json.Unmarshal(body, &s); err != nil {
		return nodeerr.New(nodeerr.Internal, nodeerr.Unknown, "the leader's answer could not be read")
	}
	switch {
	case s.Failure != nil:
		return s.Failure
	case into != nil:
		return json.Unmarshal(s.Value, into)
	}
	return nil
}

// askLeader calls the leader, which may be this node.
func (n *Node) askLeader(ctx context.Context, kind uint8, req, into any) error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	ctx, cancel := n.deadline(ctx)
	defer cancel()
	to, err := g.awaitLeader(ctx)
	if err != nil {
		return err
	}
	if to.own == nil {
		return g.call(ctx, to, kind, req, into)
	}
	value, err := g.handleForLeader(kind, mustJSON(req))
	if err != nil {
		return err
	}
	return json.Unmarshal(mustJSON(value), into)
}

func (n *Node) handleCall(from peer.Identity, kind uint8, body []byte, reply func([]byte)) {
	g := n.group()
	if g == nil || n.exit.Load() != nil { // not in a cluster, or about to stop
		reply(nil)
		return
	}
	switch kind {
	case callForward:
		g.handleForward(body, reply)
	case callTerm:
		reply(binary.BigEndian.AppendUint64(nil, g.raft.CurrentTerm()))
	case callReadIndex:
		g.handleReadIndex(from.Node, reply)
	case callPing:
		reply(mustJSON(g.pong(body)))
	case callExited:
		reply(mustJSON(g.handleExitQuery(body)))
	case callSilent:
		reply(mustJSON(g.peers.handleSilenceQuery(body)))
	case callMark:
		reply(g.divergence.handle(from.Node, body))
	case callReplica, callReplicaPart:
		g.replyLater(reply, func() []byte { return g.copies.handle(from.Node, kind, body) })
	case callMember:
		m, _, _ := n.lookUpMember(string(body))
		reply(mustJSON(m))
	case callRemoved:
		n.onRemovalReport(from.Node)
		for _, id := range n.otherVoters() { // their refusals confirm the removal
			g.peers.pingNow(id)
		}
		reply(nil)
	case callAdmin, callRegistry, callSignIn:
		g.replyLater(reply, func() []byte { return newCallReply(g.handleForLeader(kind, body)) })
	case callChunk:
		g.replyLater(reply, func() []byte { return g.staging.chunk(body) })
	case callHasBackup:
		g.replyLater(reply, func() []byte { return g.staging.handleQuery(body) })
	case callStage:
		g.replyLater(reply, func() []byte { return newCallReply(nil, g.staging.handleStage(body)) })
	case callRestore:
		g.replyLater(reply, func() []byte { return newCallReply(g.handleRestore(body)) })
	default:
		reply(nil)
	}
}

// handleForLeader handles calls for the leader that may take time.
func (g *group) handleForLeader(kind uint8, body []byte) (any, error) {
	ctx, cancel := g.node.deadline(g.ctx)
	defer cancel()
	l, err := g.awaitLeadership(ctx)
	if err != nil {
		return nil, err
	}
	var change clusterChange
	var signIn attempts.Attempt
	switch {
	case kind == callRegistry:
		return Registry{Leader: g.node.id, Processes: l.registry.Processes()}, nil
	case kind == callSignIn && json.Unmarshal(body, &signIn) == nil:
		return l.signIns.Count(g.node.cfg.Now(), signIn), nil
	case kind == callAdmin && json.Unmarshal(body, &change) == nil:
		return nil, l.changeCluster(ctx, change)
	}
	return nil, errMalformed
}
