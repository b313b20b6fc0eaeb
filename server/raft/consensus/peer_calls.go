package consensus

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"maps"
	"slices"

	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// ReplyLater replies to a call from a goroutine, or sends an empty reply if the group is stopping.
func (g *Group) ReplyLater(reply func([]byte), answer func() []byte) {
	if !g.tasks.Go(func() { reply(answer()) }) {
		reply(nil)
	}
}

// MajorityAgrees calls all other voters concurrently. It returns true as soon as a majority, counting this node, has sent a reply
// for which fits returns true.
func (g *Group) MajorityAgrees(ctx context.Context, kind uint8, body []byte, fits func([]byte) bool) bool {
	allVoters := voters(g.configuration())
	votes := make(chan bool, len(allVoters))
	for _, v := range allVoters {
		client := g.port.Client(string(v.ID))
		if string(v.ID) == g.id {
			votes <- true
			continue
		}
		started := g.tasks.Go(func() {
			reply, err := client.Call(ctx, kind, body)
			votes <- err == nil && fits(reply)
		})
		if !started {
			votes <- false
		}
	}

	agreeing := 0
	for range allVoters {
		if <-votes {
			agreeing++
		}
		if agreeing > len(allVoters)/2 {
			return true
		}
	}
	return false
}

// AskLeader calls Config.AnswerAsLeader at the leader, which may be this node. The request and the answer travel as JSON.
func (g *Group) AskLeader(ctx context.Context, kind uint8, req, into any) error {
	ctx, cancel := g.withRequestTimeout(ctx)
	defer cancel()
	leader, err := g.awaitLeader(ctx)
	if err != nil {
		return err
	}
	if leader.local == nil {
		return calls.Do(ctx, g.port.Client(leader.id), kind, req, into)
	}
	value, err := g.handleForLeader(kind, calls.JSON(req))
	if err != nil {
		return err
	}
	return json.Unmarshal(calls.JSON(value), into)
}

// HandleCall answers a call of a peer. It does not block. A call that it does not know gets an empty reply.
func (g *Group) HandleCall(from string, kind uint8, body []byte, reply func([]byte)) {
	switch kind {
	case calls.Forward:
		g.handleForward(body, reply)
	case calls.Term:
		reply(binary.BigEndian.AppendUint64(nil, g.raft.CurrentTerm()))
	case calls.ReadIndex:
		if len(body) == 8 { // the index of an entry, from commitPoll
			g.holdReadIndex(from, binary.BigEndian.Uint64(body), reply)
		} else {
			g.handleReadIndex(from, reply)
		}
	case calls.Commit:
		g.ReplyLater(reply, func() []byte { return g.handleCommit(from, body) })
	case calls.Ping:
		reply(calls.JSON(g.pong(body)))
	case calls.Exited:
		reply(calls.JSON(g.handleExitQuery(body)))
	case calls.Silent:
		reply(calls.JSON(g.peers.handleSilenceQuery(body)))
	case calls.Mark:
		reply(g.divergence.handle(from, body))
	case calls.EntryHash:
		g.ReplyLater(reply, func() []byte { return g.handleEntryHash(body) })
	case calls.Admin, calls.Registry, calls.SignIn:
		g.ReplyLater(reply, func() []byte { return calls.Reply(g.handleForLeader(kind, body)) })
	default:
		reply(nil)
	}
}

// handleForLeader answers a call that only the leader can answer, and may block. calls.Admin changes the cluster.
// The application answers all other kinds.
func (g *Group) handleForLeader(kind uint8, body []byte) (any, error) {
	ctx, cancel := g.withRequestTimeout(g.ctx)
	defer cancel()
	l, err := g.AwaitLeadership(ctx)
	if err != nil {
		return nil, err
	}
	if kind != calls.Admin {
		return g.cfg.AnswerAsLeader(l, kind, body)
	}
	var change clusterChange
	if json.Unmarshal(body, &change) != nil {
		return nil, calls.ErrMalformed
	}
	return nil, l.changeCluster(ctx, change)
}

// PeersByProgress pings nodes, and returns those that answer: the leader first, then those that have applied most. It needs no group.
func PeersByProgress(ctx context.Context, port *peer.Port, ids []string) []string {
	pongs := map[string]pong{}
	for _, id := range ids {
		ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
		body, err := port.Client(id).Call(ctx, calls.Ping, nil)
		cancel()
		var p pong
		if err == nil && json.Unmarshal(body, &p) == nil && len(body) > 0 {
			pongs[id] = p
		}
	}
	return slices.SortedFunc(maps.Keys(pongs), func(a, b string) int {
		pa, pb := pongs[a], pongs[b]
		onlyALeads := pa.Leads && !pb.Leads
		aIsAhead := pa.Leads == pb.Leads && pa.Applied > pb.Applied
		if onlyALeads || aIsAhead {
			return -1
		}
		return 1
	})
}
