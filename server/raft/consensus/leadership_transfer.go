package consensus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
)

// timeUntilDeadline returns the time until the deadline of ctx, as a timeout for Raft. It is never 0, which would mean none.
func timeUntilDeadline(ctx context.Context) time.Duration {
	if end, ok := ctx.Deadline(); ok {
		return max(time.Until(end), time.Millisecond)
	}
	return ElectionTimeout
}

// transferAndConfirm transfers leadership, and succeeds only if the chosen node wins. An election stores terms and votes,
// so on slow disks it may end after transferTo has resumed the proposals.
func (l *Leadership) transferAndConfirm(ctx context.Context, to string) error {
	g := l.g
	if to == g.id {
		return nil
	}

	transferErr := g.transferLeadership(ctx, to)
	if transferErr != nil && nodeerr.As(transferErr).Outcome != nodeerr.Unknown { // no election has begun
		return transferErr
	}

	ctx, cancel := context.WithTimeout(ctx, lateElection)
	defer cancel()
	winner, err := g.awaitLeader(ctx, route{local: l, id: g.id}) // any leader but this one
	isChosen := to == "" || winner.id == to
	if err == nil && winner.id != g.id && isChosen {
		return nil
	}
	return cmp.Or(transferErr, lostElection(cmp.Or(to, "the chosen node")))
}

func lostElection(candidate string) error {
	return nodeerr.New(nodeerr.Conflict, nodeerr.Unknown,
		"leadership could not be transferred: %s did not win the election", candidate)
}

// transferLeadership transfers leadership to a voter, and waits until this node knows the new leader. An empty to means
// the best voter: one with a healthy disk and the longest log.
func (g *Group) transferLeadership(ctx context.Context, to string) error {
	conf := g.configuration()
	var best raft.Server
	var bestApplied uint64
	bestDiskOK := false
	for _, voter := range voters(conf) {
		id := string(voter.ID)
		p, alive := g.peers.state(id) // never alive for this node
		wanted := to == "" || id == to
		if !alive || !wanted {
			continue
		}
		diskOK := p.lastPong.Disk.MayLead()
		betterDisk := diskOK && !bestDiskOK
		furtherAhead := diskOK == bestDiskOK && p.lastPong.Applied > bestApplied
		if best.ID == "" || betterDisk || furtherAhead {
			best = voter
			bestApplied = p.lastPong.Applied
			bestDiskOK = diskOK
		}
	}

	if best.ID == "" {
		return noSuccessor(conf, to)
	}

	l := g.leadership.Load()
	if l == nil {
		return nodeerr.Refuse(nodeerr.NoLeader, "this node is not the leader: try again")
	}
	return l.transferTo(ctx, best)
}

// noSuccessor returns why no node can take over. An empty to means any voter.
func noSuccessor(conf raft.Configuration, to string) error {
	if to == "" {
		return nodeerr.Refuse(nodeerr.Conflict, "no other voter is alive: start one first")
	}

	if server, in := findServer(conf, to); !in || server.Suffrage != raft.Voter {
		return nodeerr.Refuse(nodeerr.NotFound, "the cluster has no voter %s", to)
	}
	return nodeerr.Refuse(nodeerr.Conflict, "%s is not alive: start it first, or choose another voter", to)
}

// transferTo pauses proposals, waits for a voter to catch up, and makes that voter start an election. Raft's own
// transfer is not used, because after one failure it may never finish the next (raftguard/transfer.go).
func (l *Leadership) transferTo(ctx context.Context, voter raft.Server) error {
	g := l.g
	select {
	case g.transferring <- struct{}{}:
		defer func() { <-g.transferring }()
	default:
		return nodeerr.Refuse(nodeerr.NoLeader, "leadership is already being transferred: try again")
	}
	g.crashPoint("transfer: started")

	successor, _ := g.peers.state(string(voter.ID))
	ctx, cancel := context.WithTimeout(ctx, ElectionTimeout+g.electionTimeWith(successor))
	defer cancel()
	whileLeading, stop := context.WithCancel(ctx)
	stopWatching := context.AfterFunc(l.ctx, stop)
	defer stopWatching()
	defer stop()

	resume, err := l.proposer.Pause(whileLeading)
	if err != nil {
		return nodeerr.Refuse(nodeerr.Conflict, "leadership could not be transferred: some writes are still undecided; try again")
	}
	defer resume()
	if err := l.awaitCaughtUp(whileLeading, voter); err != nil {
		return nodeerr.Refuse(nodeerr.Conflict, "leadership could not be transferred: %v", err)
	}

	failure := lostElection(string(voter.ID))
	if err := g.transport.TimeoutNow(voter.ID, voter.Address, g.timeoutNow(), &raft.TimeoutNowResponse{}); err != nil {
		g.log.Debug("the request to start an election failed", "peer", voter.ID, "err", err)
		failure = nodeerr.New(nodeerr.Conflict, nodeerr.Unknown, // the message may have arrived
			"leadership could not be transferred: %s does not answer", voter.ID)
		// A new connection to a distant voter takes long. A write would make that voter lose, so the pause goes on.
		if mayStillArrive := errors.Is(err, context.DeadlineExceeded); !mayStillArrive {
			return failure
		}
	}
	g.crashPoint("transfer: done")

	// Wait for the result of the election.
	leadershipEnded := l.ctx.Done()
	for {
		change := g.leaderChanged()
		if id := g.LeaderID(); id != "" && id != g.id {
			return nil
		}
		select {
		case <-change:
		case <-leadershipEnded:
			resume() // commands that wait here go to the new leader
			leadershipEnded = nil
		case <-ctx.Done():
			if l.ctx.Err() != nil {
				return nil // transferred, though this node does not know the new leader yet
			}
			return failure
		}
	}
}

// awaitCaughtUp waits until a voter has all of this node's log.
func (l *Leadership) awaitCaughtUp(ctx context.Context, voter raft.Server) error {
	client := l.g.port.Client(string(voter.ID))
	for {
		body, err := client.Call(ctx, calls.Ping, nil)
		if err != nil {
			return fmt.Errorf("%s does not answer", voter.ID)
		}
		var status pong
		if err := json.Unmarshal(body, &status); err != nil {
			return fmt.Errorf("read the answer of %s: %w", voter.ID, err)
		}
		if status.LastIndex >= l.g.raft.LastIndex() {
			return nil
		}
		if !tick.Wait(ctx, time.Millisecond) {
			return fmt.Errorf("%s does not have the whole log yet", voter.ID)
		}
	}
}

// HandOver prepares a leader to stop. It tells the followers its commit index, and transfers leadership if another node can
// lead. At any other node it does nothing.
func (g *Group) HandOver(ctx context.Context) {
	l := g.leadership.Load()
	if l == nil {
		return
	}
	g.announceCommit(ctx, l)
	if g.isSoleVoter() {
		return
	}
	if err := g.transferLeadership(ctx, ""); err != nil {
		g.log.Info("stopping as leader: the others will elect one", "err", err) // normal if they have stopped already
	}
}
