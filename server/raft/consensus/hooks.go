package consensus

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
	"todod/server/raft/pipeline"
	"todod/server/raft/raftguard"
	"todod/server/raft/raftlog"
)

// This file has all that the simulator of package server needs beyond the product's interface.

// Simulation replaces parts of a group. The zero value replaces none.
type Simulation struct {
	NoSync    bool                                    // skip fsync
	Disk      datadir.Disk                            // replaces the disk below the folder
	Machine   func(raft.BatchingFSM) raft.BatchingFSM // wraps the state machine
	Logs      func(raft.LogStore) raft.LogStore       // wraps the log
	Inbox     raftguard.Inbox                         // wraps the messages that arrive
	Step      func(at string)                         // called wherever a node may crash
	Delay     func(syncs int)                         // called inside each write of entries, a term or a vote
	Unguarded bool                                    // turns off some workarounds of package raftguard
}

func (g *Group) crashPoint(at string) {
	if step := g.cfg.Simulation.Step; step != nil {
		step(at)
	}
}

// Hooks let the simulator inject faults into a running group, and check its invariants. The product does not use them.
type Hooks struct {
	Raft      *raft.Raft
	Log       *raftlog.Log
	Transport *raftguard.Transport
	g         *Group
}

// HooksOf returns the hooks of a group that was started.
func HooksOf(g *Group) Hooks { return Hooks{g.raft, g.logs, g.transport, g} }

// Crash stops the group without flushing anything.
func (h Hooks) Crash() {
	g := h.g
	g.cancel()
	time.Sleep(time.Millisecond) // Raft would not answer callers that wait for entries which the state machine has not reached
	_ = g.raft.Shutdown().Error()
	<-g.leadershipDone
	g.tasks.Close()
	_ = errors.Join(g.replica.Abandon(), g.logs.Close(), g.disk.Close())
}

// StartElection starts an election at once.
func (h Hooks) StartElection(why string) { h.g.startElection(why) }

// IgnoreSilence keeps this node from suspecting a silent leader.
func (h Hooks) IgnoreSilence() { h.g.peers.suspicion.Store(&suspicion{}) }

// Leading returns the list processes of this node's leadership, or nil, and whether it is changing the members.
func (h Hooks) Leading() (processes *pipeline.Registry, changing bool) {
	if l := h.g.leadership.Load(); l != nil {
		return l.registry, len(l.changing) > 0
	}
	return nil, false
}

// Agreed returns the last mark at which this node agreed with a majority.
func (h Hooks) Agreed() uint64 { return h.g.divergence.lastAgreedIndex.Load() }

// SnapshotsSent returns the times of the recent snapshots for a node.
func (h Hooks) SnapshotsSent(to string) []time.Time {
	s := &h.g.snapshotsSent
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.recent(to))
}

// Duplicate lets a test deliver one command several times. It gives the command the next number of this follower's
// client session. Each call of forward sends a copy to the leader, and done marks the number as finished.
func (h Hooks) Duplicate(ctx context.Context, cmd machine.Command, list string) (forward func() (fsm.Result, error), done func(), err error) {
	g := h.g
	if cmd.Session, cmd.Number, err = g.session.await(ctx, g.openSession); err != nil {
		return nil, nil, err
	}
	cmd.Low = g.session.lowest()
	body := encodeForward([]*pipeline.Request{{Cmd: cmd, List: list}})

	forward = func() (fsm.Result, error) {
		leader, ok := g.leader()
		if !ok || leader.local != nil {
			return fsm.Result{}, nodeerr.Refuse(nodeerr.NoLeader, "not a follower")
		}
		reply, err := g.port.Client(leader.id).Call(ctx, calls.Forward, body)
		if err != nil {
			return fsm.Result{}, err
		}
		answers, err := decodeAnswers(reply, 1)
		if err != nil {
			return fsm.Result{}, err
		}
		return withSessionError(answers[0].res, answers[0].err)
	}
	done = func() { g.session.done(cmd.Session, cmd.Number) }
	return forward, done, nil
}
