package consensus

import (
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// setTimeTimeout is how long fsm.SetTime may wait for Raft to accept it.
const setTimeTimeout = time.Second

// timestamp returns the time for the next log entry in Unix ms. If the cluster's time must jump or step back, it first
// commits that change. Only the proposer calls timestamp, just before it proposes the entry. So the change is in the
// log before the first write that has the new time.
//
// The first entries of a term get the time 0. Until they are applied, the replica may lack the newest time and jumps.
func (l *Leadership) timestamp() (int64, error) {
	if !l.stampsTime.Load() {
		return 0, nil
	}
	g := l.g
	clock := g.clock()
	if !clock.known {
		return 0, nodeerr.Refuse(nodeerr.Clock, "the leader %s has not compared its clock with the other nodes yet: try again", g.id)
	}
	stamp := clock.stamp()
	if reason := g.timeChange(clock, stamp); reason != 0 {
		if err := l.setTime(fsm.SetTime{Why: reason, To: stamp}); err != nil {
			return 0, nodeerr.Refuse(nodeerr.NoLeader, "the leader could not set the time of the cluster: try again")
		}
	}
	return stamp, nil
}

// timeChange returns why the time of the cluster must be set before a log entry with this stamp, or 0. The reason is
// that a majority's clocks undo an earlier jump, or that the time jumps forward, with or without a second voter's
// confirmation. An unconfirmed jump is held: it does not count for deletion by age, so that one wrong clock signs
// nobody out.
func (g *Group) timeChange(clock *clockState, stamp int64) fsm.TimeReason {
	logged := g.replica.Time()
	switch {
	case clock.majorityAgrees && stamp < logged && g.replica.UndoesJump(stamp):
		return fsm.TimeCorrected
	case clock.confirmed() && clock.jumps(logged):
		return fsm.TimeConfirmed
	case clock.confirmed() && stamp >= logged && g.replica.HeldTime(stamp) > 0: // an earlier jump awaits confirmation
		return fsm.TimeConfirmed
	case clock.jumps(logged):
		return fsm.TimeJumped
	}
	return 0
}

// setTime commits a change of the cluster's time, and logs a step back or a jump. It calls Raft directly, because it
// runs inside the proposer, which would otherwise wait for itself.
func (l *Leadership) setTime(change fsm.SetTime) error {
	g := l.g
	cmd := change.Command("")
	before := g.replica.Time()
	entry := machine.EncodeLogEntry(machine.EntryHeader{Term: l.term}, []*machine.Command{&cmd})
	if err := g.raft.Apply(entry, setTimeTimeout).Error(); err != nil {
		return err
	}

	from := time.UnixMilli(before).UTC()
	to := time.UnixMilli(g.replica.Time()).UTC()
	switch {
	case to.Before(from):
		g.log.Warn("set the time of the cluster back", "was", from, "now", to)
	case to.Sub(from) > minJump:
		// A jump that only one voter's clock shows is held: it does not count yet for deletion by age.
		g.log.Info("the time of the cluster jumped", "was", from, "now", to, "held", change.Why == fsm.TimeJumped)
	}
	return nil
}

// logTimeChange puts a jump or a step back into the log without waiting for a write. Any entry does that, and a mark changes no data.
func (l *Leadership) logTimeChange() {
	g := l.g
	if c := g.clock(); c.jumps(g.replica.Time()) || g.timeChange(c, c.stamp()) != 0 {
		_, _ = l.propose(l.ctx, machine.TypeMark, nil) // watchClock retries
	}
}

// watchClock keeps the time in the log current. It transfers leadership if a majority agrees that this node's clock is wrong,
// because the leader's machine checks the certificates of reminder targets by that clock.
func (l *Leadership) watchClock() {
	g := l.g
	for tick.Wait(l.ctx, tick.Until(time.Second)) {
		l.logTimeChange()
		clock := g.clock()
		ownClockWrong := clock.majorityAgrees && clock.offset.Abs() > maxClockOffset
		if !ownClockWrong || clock.behind(g.replica.Time()) > 0 { // a majority far behind the log may itself be wrong
			continue
		}
		if successor := g.voterWithRightClock(); successor != "" {
			g.log.Error("the clock is off, transferring leadership", "offset", clock.offset, "peer", successor)
			if err := g.transferLeadership(l.ctx, successor); err != nil {
				g.log.Warn("leadership transfer failed", "err", err)
			}
		}
	}
}

// voterWithRightClock returns another voter that can lead and has the majority's time, or "".
func (g *Group) voterWithRightClock() string {
	for _, v := range voters(g.configuration()) {
		if p, alive := g.peers.state(string(v.ID)); alive && p.lastPong.Disk.MayLead() && g.ClockError(p.id) == 0 {
			return p.id
		}
	}
	return ""
}
