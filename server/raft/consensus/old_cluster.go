package consensus

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/peer/calls"
)

// This file has all that a running node knows of clusters below fsm.MinVersion. Such a node serves no client, and runs Raft
// only with members that support that version. To Raft this is a partition, so nothing is lost. The first leader among those
// members raises the version, without waiting for the others. An older program stops at that entry.

// hasMinVersion reports whether the replica has reached the lowest version at which this node serves.
func (g *Group) hasMinVersion() bool { return g.replica.ClusterVersion() >= g.cfg.MinVersion }

// findOldCluster finds out whether the folder belongs to a cluster below the lowest version. It refuses --hold-version for
// such a folder, because this program would end the way back. Call it after beginReplay.
//
// The replica alone cannot tell. It is also below that version while it is rebuilt from the log, or received by a new member.
func (g *Group) findOldCluster() error {
	isMember := g.cfg.Folder.CurrentPhase() == datadir.Member
	if g.hasMinVersion() || !isMember || g.Replaying() {
		return nil
	}

	version := g.replica.ClusterVersion()
	index, term := g.replica.LastEntry()
	err := g.logs.Tail(index, term, func(entry *raft.Log) error {
		if entry.Type != raft.LogCommand {
			return nil
		}
		logged, err := fsm.LoggedVersion(entry.Data)
		version = max(version, logged)
		return err
	})
	if err != nil || version >= g.cfg.MinVersion { // Raft reports damage
		return nil
	}

	g.beganInOldCluster = true
	if g.cfg.HoldVersion {
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "the cluster is still at version %d, which this todod cannot hold: "+
			"make a backup with the old todod, and start this one without --hold-version. "+
			"If nodes of %s still hold that version, finish that upgrade first", version, fsm.MinRelease)
	}
	return nil
}

// CheckMinVersion returns why this node serves no client yet, or nil. Clients retry such an error, at this node or another.
func (g *Group) CheckMinVersion() error {
	if g.hasMinVersion() {
		return nil
	}
	if err := g.CheckUpgrade(); err != nil {
		return err
	}
	return nodeerr.Refuse(nodeerr.Joining, "this node has not applied the cluster's log yet: try again, or ask another node")
}

// CheckUpgrade returns an error with the operator's next step while this node waits for the upgrade of others, or else nil.
func (g *Group) CheckUpgrade() error {
	if !g.beganInOldCluster || g.hasMinVersion() {
		return nil
	}

	var holders []string
	for _, id := range g.MemberIDs() {
		p, alive := g.peers.state(id)
		if alive && p.lastPong.Holds && p.lastPong.MaxVersion >= g.cfg.MinVersion {
			holders = append(holders, id)
		}
	}
	slices.Sort(holders)

	step := "upgrade the next node now. This one serves once a majority is upgraded and one of them leads"
	if len(holders) > 0 {
		step = "finish that upgrade first, by restarting " + strings.Join(holders, ", ") + " without --hold-version"
	}
	return nodeerr.Refuse(nodeerr.Joining, "the cluster is at version %d, and this todod serves from version %d: %s",
		g.replica.ClusterVersion(), g.cfg.MinVersion, step)
}

// logWaitForUpgrade logs each new reason for which this node waits, until it serves.
func (g *Group) logWaitForUpgrade() {
	logged := ""
	for g.CheckUpgrade() != nil && tick.Wait(g.ctx, PingEvery) {
		if err := g.CheckUpgrade(); err != nil && err.Error() != logged {
			logged = err.Error()
			g.log.Warn("this node waits for the upgrade of other nodes", "err", err)
		}
	}
}

// CheckPeerVersion returns why this node must not run Raft with a member, or nil.
func (g *Group) CheckPeerVersion(ctx context.Context, id string) error {
	if g.hasMinVersion() {
		return nil
	}
	var reply pong
	body, err := g.port.Client(id).Call(ctx, calls.Ping, nil)
	if err != nil || json.Unmarshal(body, &reply) != nil {
		return fmt.Errorf("node %s cannot ask node %s for its version yet", g.id, id)
	}
	if reply.MaxVersion < g.cfg.MinVersion {
		return fmt.Errorf("the todod of node %s is too old to run beside that of node %s: upgrade it", id, g.id)
	}
	return nil
}

// raiseToMinVersion raises the cluster to the lowest version at which this node serves. The voters that elected this leader
// support it. The result is false if the leadership has ended.
func (l *Leadership) raiseToMinVersion() bool {
	rise := fsm.Version{ClusterVersion: l.g.cfg.MinVersion}
	for !l.g.hasMinVersion() && l.ctx.Err() == nil {
		if _, err := l.propose(l.ctx, fsm.TypeVersion, rise.Encode()); err != nil {
			tick.Wait(l.ctx, 10*time.Millisecond)
		} else if l.g.beganInOldCluster {
			l.g.log.Info(raisedVersion, "version", rise.ClusterVersion)
		}
	}
	return l.ctx.Err() == nil
}

// AwaitMinVersion lets a sole voter raise the version before the first client arrives.
func (g *Group) AwaitMinVersion() {
	ctx, cancel := g.withRequestTimeout(g.ctx)
	defer cancel()
	for g.isSoleVoter() && !g.hasMinVersion() {
		if !tick.Wait(ctx, time.Millisecond) {
			return
		}
	}
}
