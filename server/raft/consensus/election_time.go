package consensus

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Raft discards the votes that arrive after a candidate's timeout. If an election takes longer than that timeout, no
// election succeeds (the thesis, section 3.9). The candidate's timeout therefore follows the measured disks and links.
// The heartbeat timeout and the lease stay fixed, because heartbeats need no disk.

const (
	// syncsPerVote is the six syncs in which format 1 of the log stores a term and a vote, and two to spare.
	syncsPerVote = 8
	// tripsPerCall is the number of round trips of a call over a new connection.
	tripsPerCall = 4
	// maxDoublings is how often failed elections double the timeout.
	maxDoublings = 2
	// maxElectionTime bounds the harm of a wrong measurement.
	maxElectionTime = 20 * time.Second
	// warnAfterFailures is the number of failed elections after which the log gives the measurements.
	warnAfterFailures = 3
)

// electionTimeWith estimates an election between this node and one voter, which store their votes one after the other.
func (g *Group) electionTimeWith(voter peerState) time.Duration {
	onDisks := syncsPerVote * (g.disk.SyncTime() + voter.lastPong.SyncTime)
	onLink := tripsPerCall * voter.usualTrip
	return min(onDisks+onLink, maxElectionTime)
}

// electionTime estimates how long this node needs for the votes of the fastest majority without the leader.
func (g *Group) electionTime() time.Duration {
	ownVote := g.electionTimeWith(peerState{})
	times := []time.Duration{ownVote}
	for _, voter := range g.liveVoters() {
		if !voter.lastPong.Leads {
			times = append(times, g.electionTimeWith(voter))
		}
	}

	slices.Sort(times)
	majority := len(voters(g.configuration()))/2 + 1
	return times[min(majority, len(times))-1]
}

// liveVoters returns the other voters that answer pings.
func (g *Group) liveVoters() (live []peerState) {
	for _, server := range voters(g.configuration()) {
		if voter, alive := g.peers.state(string(server.ID)); alive {
			live = append(live, voter)
		}
	}
	return live
}

// failedElections counts the terms since the newest log entry of any live voter, because each winner appends an entry.
// The current term does not count, since its election may still succeed.
func (g *Group) failedElections() uint64 {
	_, lastWonTerm := g.lastLog()
	for _, voter := range g.liveVoters() {
		lastWonTerm = max(lastWonTerm, voter.lastPong.LastTerm)
	}

	term := g.raft.CurrentTerm()
	if term <= lastWonTerm || g.LeaderID() != "" {
		return 0
	}
	return term - lastWonTerm - 1
}

// fitElectionTimeout sets the timeout of this node's next candidacy. Disks vary, so
// failed elections double the estimate.
func (g *Group) fitElectionTimeout() {
	failed := g.failedElections()
	g.warnOfFailedElections(failed)

	timeout := max(ElectionTimeout, g.electionTime())
	timeout <<= min(failed, maxDoublings)
	timeout = min(timeout, maxElectionTime)
	g.reloadRaftConfig(func(c *raft.ReloadableConfig) {
		c.ElectionTimeout = max(timeout, c.HeartbeatTimeout) // the heartbeat timeout of a replaying node never ends
	})

	if hasFallen := g.timeoutPeak.record(timeout); hasFallen {
		g.restartCandidateTimer()
	}
}

// warnOfFailedElections logs the measured delays, once in each series of failed elections.
func (g *Group) warnOfFailedElections(failed uint64) {
	isSeries := failed >= warnAfterFailures
	warnedBefore := g.warnedOfElections.Swap(isSeries)
	if !isSeries || warnedBefore {
		return
	}

	var slowestSync, slowestTrip time.Duration
	for _, id := range g.VoterIDs() {
		voter, _ := g.peers.state(id)
		slowestSync = max(slowestSync, voter.lastPong.SyncTime)
		slowestTrip = max(slowestTrip, voter.usualTrip)
	}
	g.log.Warn("elections fail: check the disks and the network of the voters",
		"failed", failed,
		"sync", g.disk.SyncTime().Round(time.Millisecond),
		"peer_sync", slowestSync.Round(time.Millisecond),
		"round_trip", slowestTrip.Round(time.Millisecond))
}
