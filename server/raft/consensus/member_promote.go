package consensus

import (
	"context"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/internal/tick"
)

// promoteMembers promotes new members that have caught up, and finishes removals that an earlier leader began.
func (l *Leadership) promoteMembers() {
	for {
		change := l.g.leaderChanged()
		pause := tick.Until(PingEvery)
		removed := l.removedMembers()
		for _, s := range l.g.configuration().Servers {
			switch {
			case removed[string(s.ID)]:
				l.tryChange(func() { l.finishRemoval(string(s.ID)) })
			case s.Suffrage == raft.Nonvoter && !l.staysNonVoter(string(s.ID)):
				pause = promoteEvery // check more often while a member waits for its vote
				l.g.peers.pingNow(string(s.ID))
				l.tryChange(func() { l.promote(s.ID) })
			}
		}
		if !tick.WaitOr(l.ctx, pause, change) {
			return
		}
	}
}

// tryChange calls do unless another change of the cluster is in progress.
func (l *Leadership) tryChange(do func()) {
	select {
	case l.changing <- struct{}{}:
		defer func() { <-l.changing }()
		do()
	default:
	}
}

// removedMembers returns the nodes that are recorded as removed.
func (l *Leadership) removedMembers() map[string]bool {
	ids := map[string]bool{}
	_ = l.g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		for _, m := range v.Members() {
			if m.Status == fsm.Removed {
				ids[m.ID] = true
			}
		}
	})
	return ids
}

// finishRemoval removes a node that is recorded as removed and still in the configuration.
func (l *Leadership) finishRemoval(id string) {
	if l.removedMembers()[id] {
		ctx, cancel := context.WithTimeout(l.ctx, closeTimeout)
		defer cancel()
		l.g.log.Info("finishing a removal", "peer", id)
		if err := l.removeMember(ctx, id); err != nil {
			l.g.log.Warn("could not finish a removal, trying again", "peer", id, "err", err)
		}
	}
}

// promote makes a member a voter if it has caught up and answers. Promoting a dead node could cost the cluster its
// majority. So could a node that has not applied the record of another voter, because it would refuse that voter's key
// once the leader is gone.
func (l *Leadership) promote(id raft.ServerID) {
	g := l.g
	p, alive := g.peers.state(string(id))
	knowsAllMembers := p.lastPong.Applied >= l.membersIndex
	isCaughtUp := p.lastPong.Applied+maxLag >= g.raft.CommitIndex()
	if !alive || !knowsAllMembers || !isCaughtUp {
		return
	}

	// The member may have been removed or promoted since the caller looked.
	server, inConfig := findServer(g.configuration(), string(id))
	member, known, err := l.knownMember(string(id))
	isRemoved := known && member.Status == fsm.Removed
	if err != nil || !inConfig || server.Suffrage != raft.Nonvoter || isRemoved {
		return
	}
	if g.peers.countAnswering(l.ctx, []raft.Server{server}) == 0 { // a node that has just died still counts as alive
		return
	}

	ctx, cancel := g.withRequestTimeout(l.ctx)
	defer cancel()
	if g.checkOwnLog(ctx, string(server.ID)) != nil { // this node may run on an old copy of its folder
		return
	}
	g.soleStart.Store(nil) // ends those checks of the log, which hold only while this node is the sole voter

	g.log.Info("adding voter", "peer", server.ID)
	g.crashPoint("promote: started")
	if err := g.raft.AddVoter(server.ID, server.Address, 0, ElectionTimeout).Error(); err != nil {
		g.log.Debug("could not add voter, trying again", "peer", server.ID, "err", err)
	}
	g.crashPoint("promote: done")
}

// staysNonVoter reports whether a member's row keeps it without a vote.
func (l *Leadership) staysNonVoter(id string) bool {
	m, _, err := l.knownMember(id)
	return err != nil || m.Status == fsm.NonVoter
}
