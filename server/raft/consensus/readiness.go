package consensus

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"todod/server/datadir/diskmeter"
	"todod/server/internal/report"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
)

const (
	// maxLag is how many log entries a ready node may be behind.
	maxLag = 2 * maxAppendEntries
	// notReadyAfter is how long a member may be not ready before that is a problem. Elections and restarts take less.
	notReadyAfter = DownAfter
)

// readiness decides whether this node is ready, and times how long it has not been. It counts in ticks, so a pause adds nothing.
type readiness struct {
	g            *Group
	standstill   atomic.Pointer[standstill] // how long this node has been stuck behind the leader; nil if it is not behind
	overdueIndex atomic.Uint64              // the index that the leader had applied applyStall ago
	failingFor   atomic.Int64               // how long check has failed while the cluster had a leader, as a time.Duration
}

// standstill is how long the applied index has had one value, while the leader had applied more.
type standstill struct {
	applied uint64
	lasted  time.Duration
}

// Ready returns nil when this node can serve requests: its disk answers, it hears from a leader, and it is not far behind.
func (g *Group) Ready() error { return g.readiness.check() }

func (r *readiness) check() error {
	g := r.g
	if err := g.disk.checkStalled(); err != nil {
		return err
	}
	err := cmp.Or(g.applier.check(), r.checkLog())
	if err != nil {
		if transfer := r.transferProgress(); transfer != "" {
			return nodeerr.Refuse(nodeerr.Behind, "this node %s", transfer)
		}
	}
	return err
}

// checkLog returns nil if this node hears from a leader, and is not far behind it.
func (r *readiness) checkLog() error {
	g := r.g
	target, err := r.targetIndex()
	if err != nil {
		return err
	}
	applied, _ := g.replica.Applied()
	target = max(target, g.raft.CommitIndex())
	farBehind := applied+maxLag < target
	if lasted := r.stalledFor(applied); lasted > 0 && !farBehind {
		return nodeerr.Refuse(nodeerr.Behind, "this node has received no new log entries for %v: ask another node",
			lasted.Round(time.Second))
	}
	// overdueIndex is what the leader had applied applyStall ago. It finds a node that lacks only a few long entries,
	// which may take minutes on a slow link.
	if farBehind || applied < r.overdueIndex.Load() {
		return nodeerr.Refuse(nodeerr.Behind, "this node is catching up: it has applied %d of %d log entries", applied, target)
	}
	return nil
}

// stalledFor returns how long the applied index has stood still behind the leader's, or 0 if that is less than applyStall.
func (r *readiness) stalledFor(applied uint64) time.Duration {
	if s := r.standstill.Load(); s != nil && s.applied == applied && s.lasted >= applyStall {
		return s.lasted
	}
	return 0
}

// transferProgress says how much of a snapshot or of the backup of a restore has arrived. It returns "" if neither is arriving.
func (r *readiness) transferProgress() string {
	if read, size := r.g.transport.Receiving(); size > 0 {
		return report.Receiving("the data", read, size)
	}
	return r.g.cfg.Notes().Report.Progress
}

// progress says how far this node is with a transfer or with the log. It returns "" if neither advances.
func (r *readiness) progress() string {
	g := r.g
	if transfer := r.transferProgress(); transfer != "" {
		return transfer
	}
	target, _ := r.targetIndex() // 0 without a leader
	applied, _ := g.replica.Applied()
	catchingUp := applied < target && r.stalledFor(applied) == 0
	if catchingUp && cmp.Or(g.disk.checkStalled(), g.applier.check()) == nil {
		return fmt.Sprintf("is catching up: %d of %d log entries", applied, target)
	}
	return ""
}

// targetIndex returns the log index that this node must apply to be up to date. On a follower that is the applied index
// that the leader last reported. Its own commit index is no measure, because that ends with its own log (Raft
// dissertation, figure 3.1). On an established leader the result is 0.
func (r *readiness) targetIndex() (uint64, error) {
	g := r.g
	switch leader := g.LeaderID(); {
	case leader == "":
		return 0, nodeerr.Refuse(nodeerr.NoLeader, "the cluster has no leader: try again")
	case leader != g.id:
		p, alive := g.peers.state(leader)
		if p.id == "" { // only members are pinged
			return 0, nodeerr.Refuse(nodeerr.Behind, "this node is catching up: it does not know all members yet")
		} else if !alive {
			return 0, nodeerr.Refuse(nodeerr.NoLeader, "this node has no answer from the leader %s: try again", leader)
		}
		return p.lastPong.Applied, nil
	case g.leadership.Load() == nil: // a new leader does not know the commit index yet
		return g.raft.LastIndex(), nil
	}
	return 0, nil
}

// watch updates three measures of readiness at each tick, until the group stops: the index that this node should have
// applied by now, how long its applied index has stood still, and how long it has not been ready.
func (r *readiness) watch() {
	g := r.g
	var recentTargets [applyStall / PingEvery]uint64 // a ring, whose element i is applyStall old
	for i := 0; tick.Wait(g.ctx, tick.Until(PingEvery)); i = (i + 1) % len(recentTargets) {
		target, _ := r.targetIndex() // 0 without a leader
		r.overdueIndex.Store(min(recentTargets[i], target))
		recentTargets[i] = target

		applied, _ := g.replica.Applied()
		switch previous := r.standstill.Load(); {
		case applied >= target:
			r.standstill.Store(nil)
		case previous != nil && previous.applied == applied:
			r.standstill.Store(&standstill{applied, previous.lasted + PingEvery})
		default:
			r.standstill.Store(&standstill{applied: applied})
		}

		err := r.check()
		if err == nil { // this node has caught up, perhaps from another leader's log, so failed snapshots no longer matter
			g.transport.ForgetFailedSnapshots()
		}
		if err != nil && g.AnyKnowsLeader() { // time without any leader is not this node's failure
			r.failingFor.Add(int64(PingEvery))
		} else {
			r.failingFor.Store(0)
		}
	}
}

// lastingFailure returns why this node has not been ready for notReadyAfter, or "".
func (r *readiness) lastingFailure() string {
	if time.Duration(r.failingFor.Load()) <= notReadyAfter {
		return ""
	}
	switch err := r.check(); {
	case err == nil:
		return ""
	case nodeerr.As(err).Kind == nodeerr.NoLeader:
		return "It has no contact with the leader."
	case nodeerr.As(err).Kind == nodeerr.Behind:
		return "It has not applied the leader's log entries."
	default:
		return "It answers: " + report.Shorten(err.Error()) + "."
	}
}

// ReachesReadyMember reports whether another member knows a leader and has a working disk. It pings them, because their
// last pongs would still name a leader that was just lost.
func (g *Group) ReachesReadyMember(ctx context.Context) bool {
	var ready atomic.Bool
	var wg sync.WaitGroup
	for _, s := range g.configuration().Servers {
		if p, alive := g.peers.state(string(s.ID)); alive {
			wg.Go(func() {
				var reply pong
				body, err := p.client.Call(ctx, calls.Ping, nil)
				if err == nil && json.Unmarshal(body, &reply) == nil && reply.Leader != "" && reply.Disk.State != diskmeter.Stalled {
					ready.Store(true)
				}
			})
		}
	}
	wg.Wait()
	return ready.Load()
}
