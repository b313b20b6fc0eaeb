package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

const (
	// slowSync is the sync time from which a disk counts as slow. A voter with a shorter round trip is near on any disk.
	slowSync = 5 * time.Millisecond
	// maxSingleBytes is the size up to which an entry delays the next proposal. Larger entries keep the link busy.
	maxSingleBytes = 16 << 10
)

// nearVoters returns the live voters whose round trip is below slowSync, or shorter than a sync of this node's disk.
// Non-voters never count, because a sole voter takes a longer log as proof of its own rollback.
func (g *Group) nearVoters() (near []raft.ServerID) {
	nearTime := max(g.disk.SyncTime(), slowSync)
	for _, voter := range g.liveVoters() {
		if voter.usualTrip < nearTime {
			near = append(near, raft.ServerID(voter.id))
		}
	}
	return near
}

// syncsDominate reports whether this node's disk is slow, and a commit waits longer for it than for the network.
func (g *Group) syncsDominate() bool {
	if g.disk.SyncTime() < slowSync {
		return false
	}
	near := len(g.nearVoters())
	return near > 0 && near >= len(g.VoterIDs())/2 // a majority, with this node
}

// aheadLog is Raft's log. A leader sends a new entry to the near voters before it stores it.
type aheadLog struct {
	raft.LogStore
	g *Group
}

// StoreLogs appends entries.
func (l aheadLog) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 1 {
		l.g.sendAhead(*entries[0])
	}
	return l.LogStore.StoreLogs(entries)
}

// sendAhead sends the near voters an entry that this node is about to store, if it leads. A change of members is never
// sent ahead, because it takes effect before its commit.
func (g *Group) sendAhead(entry raft.Log) {
	leads := g.started.Load() && g.raft.State() == raft.Leader
	if !leads || g.cfg.NoSendAhead || entry.Type == raft.LogConfiguration {
		return
	}

	if g.leadership.Load() != nil {
		if entry.Type == raft.LogCommand {
			for _, voter := range g.nearVoters() {
				g.ahead.Send(voter, entry, g.raft.CommitIndex())
			}
		}
		return
	}

	// This is one of the first entries of the term, for which Raft has no pipelines yet.
	previousTerm, err := g.termOf(entry.Index - 1)
	if err != nil { // with a wrong term, the voters would take this log for a lost history
		return
	}
	for _, voter := range g.nearVoters() {
		g.tasks.Go(func() { g.ahead.SendCopy(voter, entry, previousTerm) })
	}
}

// singleProposals is Raft as the proposer sees it. Raft commits no entry while it syncs the next one. So on a slow disk
// the next proposal waits for this commit, and then takes all waiting commands.
type singleProposals struct{ g *Group }

// Apply proposes an entry. It waits for two syncs at most, because a later commit is delayed by a link or a follower.
func (p singleProposals) Apply(entry []byte, timeout time.Duration) raft.ApplyFuture {
	future := p.g.raft.Apply(entry, timeout)
	if len(entry) > maxSingleBytes || !p.g.syncsDominate() {
		return future
	}

	decided := make(chan struct{})
	go func() {
		_ = future.Error() // the proposer asks again
		close(decided)
	}()
	select {
	case <-decided:
	case <-time.After(2 * p.g.disk.SyncTime()):
	}
	return awaitedFuture{future, decided}
}

// awaitedFuture is a future for which a goroutine already waits. Raft allows only one caller of Error at a time.
type awaitedFuture struct {
	raft.ApplyFuture
	decided <-chan struct{}
}

func (f awaitedFuture) Error() error {
	<-f.decided
	return f.ApplyFuture.Error()
}
