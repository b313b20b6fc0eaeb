package consensus

import (
	"context"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
)

// The cluster has a version. A command above it is refused before it is proposed, so that no member meets a log entry
// that it cannot apply. See fsm/version.go.

const raisedVersion = "raised the cluster version, so older versions of todod can no longer join"

// wholeVotesSince is the cluster version from which no node can go back to a program that reads only format 1 of the log.
const wholeVotesSince = 11

// raiseLogFormat raises the format of this node's log once the cluster's version allows it.
func (g *Group) raiseLogFormat() {
	if g.replica.WaitVersion(g.ctx, wholeVotesSince) == nil {
		_ = g.logs.RaiseFormat() // the log reports a disk error itself
	}
}

// checkVersion refuses a command that some member could not apply, and stamps any other with the cluster's version.
func (g *Group) checkVersion(c *machine.Command) error {
	g.replica.Stamp(c)
	if err := g.replica.CanPropose(c); err != nil {
		return nodeerr.Refuse(nodeerr.Version, "%v: run a newer todod on every node of the cluster first, without --hold-version", err)
	}
	return nil
}

// upgrade raises the cluster's version once every member supports a higher one.
func (l *Leadership) upgrade() {
	for {
		l.raiseVersion()
		if !tick.Wait(l.ctx, tick.Until(upgradeEvery)) {
			return
		}
	}
}

// raiseFirstVersion raises the version before the leader accepts writes. In a cluster without data it first waits briefly for
// every member to answer, so that a new cluster has the newest rules from its first write on.
func (l *Leadership) raiseFirstVersion() {
	g := l.g
	if _, rev := g.replica.Applied(); rev == 0 && !g.replica.HasAccounts() && g.replica.ClusterVersion() < g.cfg.MaxVersion {
		ctx, cancel := context.WithTimeout(l.ctx, raiseTimeout)
		defer cancel()
		for g.sharedVersion() == 0 {
			if !tick.Wait(ctx, 10*time.Millisecond) {
				break
			}
		}
	}
	l.raiseVersion()
}

// raiseVersion raises the cluster version to the highest that all members support. It blocks other cluster changes, so
// no older node can join meanwhile.
func (l *Leadership) raiseVersion() {
	if !l.g.VersionWillRise() {
		return
	}
	l.tryChange(func() {
		version := l.g.sharedVersion() // again, because a node may have joined
		if version <= l.g.replica.ClusterVersion() {
			return
		}
		ctx, cancel := context.WithTimeout(l.ctx, ElectionTimeout+l.g.electionTime())
		defer cancel()
		if _, err := l.propose(ctx, fsm.TypeVersion, fsm.Version{ClusterVersion: version}.Encode()); err != nil {
			l.g.log.Warn("could not raise the cluster version yet", "to", version, "err", err)
			return
		}
		l.g.log.Info(raisedVersion, "version", version)
	})
}

// VersionWillRise reports whether all members support a higher version than the cluster has, as in a new cluster.
func (g *Group) VersionWillRise() bool { return g.sharedVersion() > g.replica.ClusterVersion() }

// sharedVersion returns the highest version that every member supports, non-voters included. It is 0 if some member is
// not alive or its process has exited: it may return with another program. A member that holds the version allows no rise.
func (g *Group) sharedVersion() uint64 {
	if g.cfg.HoldVersion {
		return g.replica.ClusterVersion()
	}
	least := g.cfg.MaxVersion
	for _, s := range g.configuration().Servers {
		if id := string(s.ID); id != g.id {
			p, alive := g.peers.state(id)
			if !alive || p.bootID == p.exitedBoot {
				return 0
			}
			if p.lastPong.Holds { // it runs with --hold-version
				return g.replica.ClusterVersion()
			}
			least = min(least, p.lastPong.MaxVersion)
		}
	}
	return least
}

// checkMemberVersion refuses a node that does not support the cluster's version.
func (l *Leadership) checkMemberVersion(req joining.Request) error {
	clusterVersion, maxVersion := l.g.replica.ClusterVersion(), max(req.MaxVersion, 1)
	if maxVersion >= clusterVersion {
		return nil
	}
	return nodeerr.Refuse(nodeerr.Conflict,
		"the cluster is at version %d and the todod of node %s reads up to %d: start the node with a newer todod",
		clusterVersion, req.ID, maxVersion)
}
