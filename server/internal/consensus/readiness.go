package server

import (
	"cmp"
	"sync/atomic"
	"time"

	"todod/server/nodeerr"
)

const (
	// maxLag is how many log entries a ready node may be behind.
	maxLag = 2 * maxAppendEntries
	// notReadyAfter is how long a member may be not ready before that is a problem. Elections and restarts take less.
	notReadyAfter = downAfter
)

// readiness decides whether this node is ready, and times how long it has not been. It counts in ticks, so a pause adds nothing.
type readiness struct {
	g          *group
	standstill atomic.Pointer[standstill] // nil unless the leader had applied more at the last tick
	failing    atomic.Int64               // how long check has failed while the cluster had a leader, as a time.Duration
}

// standstill is how long the applied index has had one value, while the leader had applied more.
type standstill struct {
	applied uint64
	lasted  time.Duration
}

// Ready returns nil when this node can serve requests: it is in a cluster, its disk answers, it hears from a leader, and it
// is not far behind that leader. The error is an *nodeerr.Error.
func (n *Node) Ready() error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	return cmp.Or(g.checkSuccessor(), g.readiness.check())
}

func (r *readiness) check() error {
	g := r.g
	if err := g.disk.stalled(); err != nil {
		return err
	}
	if err := g.applier.check(); err != nil {
		return err
	}
	goal, err := r.goal()
	if err != nil {
		return err
	}
	applied, _ := g.replica.Applied()
	if goal = max(goal, g.raft.CommitIndex()); applied+maxLag < goal {
		return nodeerr.Refuse(nodeerr.Behind, "this node is catching up: it has applied %d of %d log entries", applied, goal)
	}
	if s := r.standstill.Load(); s != nil && s.applied == applied && s.lasted >= applyStall {
		return nodeerr.Refuse(nodeerr.Behind, "this node has received no new log entries for %v: ask another node", s.lasted.Round(time.Second))
	}
	return nil
}

// goal returns the applied index that the leader last reported. A follower's own commit index is no measure, because it ends
// with its own log (Raft dissertation, figure 3.1).
func (r *readiness) goal() (uint64, error) {
	g := r.g
	switch leader := g.leaderID(); {
	case leader == "":
		return 0, nodeerr.Refuse(nodeerr.NoLeader, "the cluster has no leader: try again")
	case leader != g.node.id:
		p, alive := g.peers.state(leader)
		if !alive {
			return 0, nodeerr.Refuse(nodeerr.NoLeader, "this node has no answer from the leader %s: try again", leader)
		}
		return p.last.Applied, nil
	case g.leadership.Load() == nil: // a new leader does not know the commit index yet
		return g.raft.LastIndex(), nil
	}
	return 0, nil
}

// watch times standstills and failures until the group stops.
func (r *readiness) watch() {
	g := r.g
	for wait(g.ctx, untilTick(pingEvery)) {
		goal, _ := r.goal() // 0 without a leader
		applied, _ := g.replica.Applied()
		switch was := r.standstill.Load(); {
		case applied >= goal:
			r.standstill.Store(nil)
		case was != nil && was.applied == applied:
			r.standstill.Store(&standstill{applied, was.lasted + pingEvery})
		default:
			r.standstill.Store(&standstill{applied: applied})
		}
		if r.check() != nil && (g.leaderID() != "" || g.peers.any(func(p *peerState) bool { return p.last.Leader != "" })) {
			r.failing.Add(int64(pingEvery))
		} else {
			r.failing.Store(0)
		}
	}
}

// lastingFailure returns why this node has not been ready for notReadyAfter, or "".
func (r *readiness) lastingFailure() string {
	if time.Duration(r.failing.Load()) <= notReadyAfter {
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
		return "It answers: " + shorten(err.Error()) + "."
	}
}

// readinessCheck finds the members that answer pings and still cannot serve.
func readinessCheck() check {
	return check{kind: "node_not_ready", needsLeader: true,
		alert: alertKind{0, 10 * time.Second, "node NODE is not ready",
			"If this lasts, check its disk and its network, also with large packets.", "node NODE is ready again"},
		find: func(_ *group, members []Member) (found []Problem) {
			for _, m := range members {
				if why := m.Report.NotReady; why != "" {
					found = append(found, Problem{Node: m.ID, Text: m.ID + " not ready", Detail: why, Unfit: true})
				}
			}
			return found
		},
	}
}
