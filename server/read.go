package server

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/nodeerr"
)

// Read opens a view of this node's replica at a consistency level. Close it soon: an open view keeps the file from
// reusing pages. Errors are *nodeerr.Error. It may be called concurrently.
func (n *Node) Read(ctx context.Context, opt ReadOptions) (*Reading, error) {
	g, err := n.requireGroup()
	if err != nil {
		return nil, err
	}
	level := opt.Level
	if level == Linearizable || level == Auto {
		switch err := g.awaitReadIndex(ctx); {
		case err == nil:
			level = Linearizable
		case level == Auto && ctx.Err() == nil:
			level = Stale
		default:
			return nil, &nodeerr.Error{Kind: nodeerr.NoLeader, Leader: g.leaderID(), Detail: "no leader was confirmed in time: try again"}
		}
	}
	if err := g.awaitRev(ctx, opt.MinRev); err != nil {
		return nil, err
	}
	view, err := g.replica.View()
	if err != nil {
		return nil, nodeerr.NodeStopping()
	}
	if !view.As(opt.Principal, g.now()) {
		view.Close()
		return nil, errSignedOut
	}
	n.metrics.reads.WithLabelValues(string(level)).Inc()
	return &Reading{View: view, Level: level, LastContact: g.lastContact()}, nil
}

func (g *group) awaitRev(ctx context.Context, rev uint64) error {
	_, now := g.replica.Applied()
	if rev <= now {
		return nil
	}
	// A follower learns from the leader's next heartbeat that an entry is committed. A round of readIndex tells it at once.
	g.readIndex.join()
	ctx, cancel := g.node.deadline(ctx)
	defer cancel()
	if err := g.replica.WaitRev(ctx, rev); err != nil {
		_, now = g.replica.Applied()
		return nodeerr.Refuse(nodeerr.Behind, "this node has applied rev %d, not yet %d: try again, or ask another node", now, rev).WithLeader(g.leaderID())
	}
	return nil
}

// lastContact returns the time since this node heard from a leader: 0 on the leader, -1 for never.
func (g *group) lastContact() time.Duration {
	if g.raft.State() == raft.Leader {
		return 0
	}
	return g.trans.LastContact()
}

// Window returns the window of changes that this node has applied. It blocks while the window equals from. The error is the
// context's, or an *nodeerr.Error if the node stops or joins another cluster. It may be called concurrently.
func (n *Node) Window(ctx context.Context, from fsm.Window) (fsm.Window, error) {
	g, err := n.requireGroup()
	if err != nil {
		return fsm.Window{}, err
	}
	for {
		w, next := g.replica.Window()
		if w != from {
			return w, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return w, ctx.Err()
		case <-g.ctx.Done():
			return w, nodeerr.NodeStopping()
		}
	}
}

// Changes returns the changes after a rev that this node has applied, like fsm's View.Changes, and their window. There
// are none if the window does not reach back that far. Any node may be asked, since applied entries are committed. The
// error is an *nodeerr.Error. It may be called concurrently.
func (n *Node) Changes(list string, since uint64, limit, size int) (changes []fsm.Change, upto uint64, w fsm.Window, err error) {
	g, err := n.requireGroup()
	if err != nil {
		return nil, since, w, err
	}
	if err := g.replica.Read(func(v *fsm.View) {
		changes, upto, _ = v.Changes(list, since, limit, size)
		w = v.Window()
	}); err != nil {
		return nil, since, w, nodeerr.NodeStopping()
	}
	return changes, upto, w, nil
}
