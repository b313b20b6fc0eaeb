package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

const (
	// slowSync is the sync time from which a leader sends entries ahead.
	slowSync = 5 * time.Millisecond
	// maxSingleBytes is the size up to which an entry delays the next proposal. Larger entries keep the link busy.
	maxSingleBytes = 16 << 10
)

// nearVoters returns the live voters whose round trip is shorter than a sync of this node's slow disk, and none on a
// fast disk. Non-voters never count, because a sole voter takes a longer log as proof of its own rollback.
func (g *Group) nearVoters() (near []raft.ServerID) {
	syncTime := g.disk.SyncTime()
	if syncTime < slowSync {
		return nil
	}
	for _, voter := range g.liveVoters() {
		if voter.usualTrip < syncTime {
			near = append(near, raft.ServerID(voter.id))
		}
	}
	return near
}

// syncsDominate reports whether a commit waits longer for this node's disk than for the network.
func (g *Group) syncsDominate() bool {
	near := len(g.nearVoters())
	return near > 0 && near >= len(g.VoterIDs())/2 // a majority, with this node
}

// aheadLog is Raft's log. A leader with a slow disk sends a new command to the near voters before it stores it.
type aheadLog struct {
	raft.LogStore
	g *Group
}

// StoreLogs appends entries. A change of members is never sent ahead, because it takes effect before its commit.
func (l aheadLog) StoreLogs(entries []*raft.Log) error {
	g := l.g
	isOneCommand := len(entries) == 1 && entries[0].Type == raft.LogCommand
	if isOneCommand && g.leadership.Load() != nil {
		for _, voter := range g.nearVoters() {
			g.ahead.Send(voter, *entries[0], g.raft.CommitIndex())
		}
	}
	return l.LogStore.StoreLogs(entries)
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
