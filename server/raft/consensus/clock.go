package consensus

import (
	"slices"
	"time"

	"todod/fsm"
)

// minJump is the shortest jump of the cluster's time that the log records.
const minJump = fsm.MinJump * time.Millisecond

// clockState is the result of one comparison of the voters' clocks. Its times are those at clockComparison.at.
type clockState struct {
	clockComparison
	agreeing       int   // voters whose clocks are near the median
	majorityAgrees bool  // they are a majority
	logged         int64 // the time in the log, Unix ms

	continuedLogTime time.Time // the time in the log, continued by the monotonic clock
	stampTime        time.Time // the time that this node would stamp as leader
}

// compareClocks compares the voters' clocks, and chooses the time that this node would stamp on log entries.
// wall is this node's clock, and offsets has each known voter's clock relative to wall. logTime is the newest time in
// the log in Unix ms, or 0. previous is the last result, or nil.
func compareClocks(previous *clockState, wall time.Time, offsets []time.Duration, voters int, logTime int64) *clockState {
	state := &clockState{clockComparison: *compareWithMedian(wall, offsets, voters), logged: logTime, continuedLogTime: time.UnixMilli(logTime)}
	for _, offset := range offsets {
		// state.offset is this node's clock minus the median, so the sum is that voter's distance from the median.
		if (offset + state.offset).Abs() <= maxClockOffset {
			state.agreeing++
		}
	}
	state.majorityAgrees = state.agreeing > voters/2

	// Continue the log's time by the monotonic clock, unless that time was set back.
	if previous != nil && previous.logged != 0 && previous.logged <= logTime {
		state.continuedLogTime = later(state.continuedLogTime, previous.continuedLogTime.Add(state.at.Sub(previous.at)))
	}

	switch {
	case state.majorityAgrees:
		state.stampTime = state.wall
		if state.offset.Abs() > maxClockOffset { // else this node's clock is more exact than the estimates
			state.stampTime = state.wall.Add(-state.offset)
		}
		if state.continuedLogTime.After(state.stampTime) { // it must not drift ahead of the majority
			state.continuedLogTime = later(state.stampTime, time.UnixMilli(logTime))
		}
	case state.known: // the clocks disagree, so only the earliest may move the time on
		state.stampTime = later(state.continuedLogTime, state.wall.Add(slices.Min(offsets)))
	case logTime == 0: // a new cluster has no other source of time
		state.stampTime = state.wall
	default: // too few clocks are known
		state.stampTime = state.continuedLogTime
	}
	return state
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// stamp returns the time for a log entry in Unix ms. It is before the time in the log if the clocks are behind.
// Only Apply may raise it to that time. If the leader did, an entry in flight would undo a step back.
func (c *clockState) stamp() int64 { return c.stampTime.Add(time.Since(c.at)).UnixMilli() }

// jumps reports whether the stamp is a jump from the time in the log.
func (c *clockState) jumps(logged int64) bool {
	return logged != 0 && c.stampTime.Sub(later(c.continuedLogTime, time.UnixMilli(logged))) > minJump
}

// confirmed reports whether a second voter vouches for the stamp.
func (c *clockState) confirmed() bool { return c.majorityAgrees && c.agreeing > 1 }

// behind returns how far a majority's clocks are behind the time in the log. It is 0 unless that is more than minJump.
func (c *clockState) behind(logged int64) time.Duration {
	if d := time.UnixMilli(logged).Sub(time.UnixMilli(c.stamp())); c.majorityAgrees && d > minJump {
		return d
	}
	return 0
}

// measureClock compares the clocks. The other voters' clocks are extrapolated from their last answers, which also
// reveals a jump of this node's own clock.
func (h *peerHealth) measureClock() *clockState {
	allVoters := voters(h.g.configuration())
	var offsets []time.Duration
	h.mu.Lock()
	defer h.mu.Unlock()
	wall := h.g.cfg.Now().Round(0)
	for _, voter := range allVoters {
		if string(voter.ID) == h.g.id {
			offsets = append(offsets, 0)
		} else if peerClock, known := h.nodes[string(voter.ID)].wallClock(); known {
			offsets = append(offsets, peerClock.Sub(wall))
		}
	}
	state := compareClocks(h.clock.Load(), wall, offsets, len(allVoters), h.g.replica.Time())
	h.clock.Store(state)
	return state
}

// wallClock returns the present reading of a peer's clock, if it has answered recently. p may be nil.
func (p *peerState) wallClock() (now time.Time, known bool) {
	if p == nil || p.bootID == "" || time.Since(p.lastHeard) >= maxClockOffset {
		return now, false
	}
	return p.clock.Add(time.Since(p.lastHeard)), true
}

// clock returns the last comparison. It makes a new one if this node's clock was set since, or the cluster's time went back.
func (g *Group) clock() *clockState {
	c := g.peers.clock.Load()
	if c == nil || c.step(g.cfg.Now()).Abs() > maxClockOffset || g.replica.Time() < c.logged {
		return g.peers.measureClock()
	}
	return c
}

// now returns the time of the cluster in Unix ms. An unconfirmed jump counts only once the log has it, and so holds it.
func (g *Group) now() int64 {
	c, logged := g.clock(), g.replica.Time()
	if c.jumps(logged) && !c.confirmed() {
		return max(c.continuedLogTime.Add(time.Since(c.at)).UnixMilli(), logged)
	}
	return max(c.stamp(), logged)
}

// Now returns the time of the cluster, which one wrong clock does not affect. It is the time on which a majority of the voters
// agree, or else the time in the log, continued. It is never before the time in the log, but that can go back.
func (g *Group) Now() time.Time { return time.UnixMilli(g.now()) }

// ClockError returns how far a member's clock is ahead of the majority's, or of the cluster's time if no majority agrees. It is 0
// if that is unknown or within ten seconds.
func (g *Group) ClockError(id string) time.Duration {
	comparison := g.clock()
	memberClock := g.cfg.Now().Round(0) // without the monotonic reading
	known := true
	if id != g.id {
		p, _ := g.peers.state(id)
		memberClock, known = p.wallClock()
	}

	reference := time.UnixMilli(g.now())
	if comparison.majorityAgrees {
		reference = comparison.now()
	}
	if offset := memberClock.Sub(reference); known && comparison.known && offset.Abs() > maxClockOffset {
		return offset
	}
	return 0
}

// ClusterTime is the time of the cluster as a node sees it.
type ClusterTime struct {
	Now      time.Time     // see Group.Now
	Agreed   time.Time     // the time on which a majority's clocks agree; zero if there is none
	Disagree bool          // a majority's clocks are known, but no majority agrees
	Ahead    time.Duration // how far Now is ahead of Agreed; 0 unless that is more than five minutes
	Held     time.Duration // the total of the jumps that do not count for deletion by age yet
}

// ClusterTime returns the time of the cluster, and how it compares with the clocks.
func (g *Group) ClusterTime() ClusterTime {
	c, now := g.clock(), g.now()
	t := ClusterTime{Now: time.UnixMilli(now), Disagree: c.known && !c.majorityAgrees, Ahead: c.behind(g.replica.Time()),
		Held: time.Duration(g.replica.HeldTime(now)) * time.Millisecond}
	if c.majorityAgrees {
		t.Agreed = time.UnixMilli(c.stamp())
	}
	return t
}
