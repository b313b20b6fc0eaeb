package consensus

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/events"
	"todod/server/internal/tick"
)

// memberSilence is a member as deadMember sees it.
type memberSilence struct {
	id     string
	voter  bool
	silent time.Duration // how long it has been silent; 0 if it is alive
}

// deadMember implements --remove-dead-after. It returns the member that has been silent longest, and at least for
// threshold, or "". The leader must have led for that long, and a majority of the voters must be alive. It never picks
// one of two voters, because the other cannot tell a dead node from a partition.
func deadMember(members []memberSilence, ledFor, threshold time.Duration) (id string) {
	voters, alive := 0, 0
	for _, m := range members {
		if m.voter {
			voters++
			if m.silent == 0 {
				alive++
			}
		}
	}
	if threshold <= 0 || ledFor < threshold || alive <= voters/2 {
		return ""
	}

	var longest time.Duration
	for _, m := range members {
		removable := !m.voter || voters > 2
		if removable && m.silent >= threshold && m.silent > longest {
			id, longest = m.id, m.silent
		}
	}
	return id
}

// removeDeadMembers removes members that were down for RemoveDeadAfter, one at a time. It counts ticks, so that a pause of the
// leader does not count as silence of the members.
func (l *Leadership) removeDeadMembers() {
	g := l.g
	threshold := g.cfg.RemoveDeadAfter
	silentFor := map[string]time.Duration{}
	var ledFor time.Duration
	for threshold > 0 && tick.Wait(l.ctx, cleanEvery) {
		ledFor += cleanEvery
		var members []memberSilence
		stillSilent := map[string]time.Duration{}
		for _, s := range l.g.configuration().Servers {
			id := string(s.ID)
			// A member that downloads a new replica runs without Raft and so counts as down, but it will return.
			if p, alive := l.g.peers.state(id); !alive && !p.downloads() && id != l.g.id {
				stillSilent[id] = silentFor[id] + cleanEvery
			}
			members = append(members, memberSilence{id: id, voter: s.Suffrage == raft.Voter, silent: stillSilent[id]})
		}
		silentFor = stillSilent

		// While the application refuses writes, a person must decide on removals.
		if id := deadMember(members, ledFor, threshold); id != "" && g.cfg.RefuseWrites() == nil {
			l.tryChange(func() { l.removeDead(id, silentFor[id]) })
		}
	}
}

// removeDead removes a dead member, unless it has just returned.
func (l *Leadership) removeDead(id string, silent time.Duration) {
	g := l.g
	ctx, cancel := context.WithTimeout(l.ctx, closeTimeout)
	defer cancel()
	server, in := findServer(l.g.configuration(), id)
	if !in || l.g.peers.countAnswering(ctx, []raft.Server{server}) > 0 {
		return
	}
	g.log.Warn("removing a dead member", "peer", id, "silent", silent, "remove_dead_after", g.cfg.RemoveDeadAfter)
	g.cfg.Event(events.NodeDead, id, l.term)
	if err := l.removeMember(ctx, id); err != nil {
		g.log.Warn("could not remove a dead member, trying again", "peer", id, "err", err)
	}
}
