package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
)

// TakenSnapshot is the result of TakeSnapshot.
type TakenSnapshot struct {
	Index   uint64 // of the last entry in the snapshot
	Deleted uint64 // how many entries left the log
	First   uint64 // the index at which the log begins now
	Behind  []MemberBehind
}

// MemberBehind is a member that cannot catch up from this node's log.
type MemberBehind struct {
	ID      string
	Last    uint64 // the last index of its log as it last reported it, 0 if it never did
	Answers bool   // it has reported that just now
}

// TakeSnapshot takes a snapshot, and cuts the log to its last entry. Entries that are not applied yet stay too.
// It fails with nodeerr.Conflict while the log is held for a member that catches up.
func (g *Group) TakeSnapshot(ctx context.Context) (TakenSnapshot, error) {
	if err := g.disk.checkStalled(); err != nil {
		return TakenSnapshot{}, err
	}
	if g.logHold.ActiveFor(g.replicatesTo) {
		return TakenSnapshot{}, nodeerr.Refuse(nodeerr.Conflict,
			"a member is catching up from this node's log: try again when it has finished")
	}

	oldFirst, _ := g.logBounds()
	if err := g.snapshot(ctx, 1); err != nil { // keeps one entry
		return TakenSnapshot{}, snapshotRefusal(ctx, err)
	}
	taken := TakenSnapshot{Index: g.lastSnapshot()}
	taken.First, _ = g.logBounds()
	taken.Deleted = taken.First - min(oldFirst, taken.First)
	g.log.Info("took a snapshot on request", "last_index", taken.Index, "deleted", taken.Deleted)

	// Report the members that will need the snapshot. To append to a follower's log, Raft must find the term of that
	// log's last entry, either in this log or at the end of the snapshot.
	taken.Behind = g.membersBelow(ctx, min(taken.First, taken.Index))
	return taken, nil
}

// replicatesTo reports whether this node leads, and the member answers. A transfer to any other member has stopped.
func (g *Group) replicatesTo(id string) bool { return g.raft.State() == raft.Leader && g.Alive(id) }

func snapshotRefusal(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, raft.ErrNothingNewToSnapshot):
		return nodeerr.Refuse(nodeerr.Conflict, "this node has applied no entry since it started: try again after the next write")
	case errors.Is(err, raft.ErrRaftShutdown):
		return nodeerr.NodeStopping()
	case ctx.Err() != nil:
		return nodeerr.Refuse(nodeerr.Timeout, "another snapshot is still being taken: try again")
	}
	return nodeerr.Refuse(nodeerr.Conflict, "no snapshot can be taken now: try again (%v)", err)
}

// membersBelow returns the other members whose logs end before an index, sorted by ID. It pings them, because their last
// pongs may be half a second old.
func (g *Group) membersBelow(ctx context.Context, index uint64) []MemberBehind {
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	others := slices.DeleteFunc(g.MemberIDs(), func(id string) bool { return id == g.id })
	slices.Sort(others)

	members := make([]MemberBehind, len(others))
	var wg sync.WaitGroup
	for i, id := range others {
		wg.Go(func() {
			reply, answers := g.askForPong(ctx, id)
			members[i] = MemberBehind{ID: id, Last: reply.LastIndex, Answers: answers}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(members, func(m MemberBehind) bool { return m.Last >= index })
}

// askForPong pings a member. Without an answer it returns the member's last pong.
func (g *Group) askForPong(ctx context.Context, id string) (got pong, answers bool) {
	body, err := g.port.Client(id).Call(ctx, calls.Ping, nil)
	if err == nil && json.Unmarshal(body, &got) == nil {
		return got, true
	}
	known, _ := g.peers.state(id)
	return known.lastPong, false
}
