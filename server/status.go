package server

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/attempts"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// Cluster returns the cluster as this node sees it.
func (n *Node) Cluster() Cluster {
	c := Cluster{ID: n.id, State: StateEmpty, Group: n.clusterName(), Version: n.cfg.Version, Reads: n.maxVersion(), Folder: n.identity().Folder}
	g := n.group()
	if g == nil {
		c.Expect = n.cfg.BootstrapExpect
		if sees := n.bootstrapSeen.Load(); sees != nil {
			c.Sees = *sees
		}
		switch n.folder.CurrentPhase() {
		case datadir.Joining:
			c.State = StateJoining
		case datadir.Member:
			c.State = StateRepairing
		}
		return c
	}
	c.State = StateMember
	c.Leader, c.Term, c.Commit = g.leaderID(), g.raft.CurrentTerm(), g.raft.CommitIndex()
	c.Applied, _ = g.replica.Applied()
	c.Snapshot, c.GroupVersion = g.lastSnapshot(), g.replica.GroupVersion()
	c.Members = g.members()
	c.Diverged = g.divergence.undecided.Load()
	return c
}

// members returns the members in the newest configuration, with what this node knows about them.
func (g *group) members() (all []Member) {
	conf := g.configuration()
	if err := g.replica.Read(func(view *fsm.View) {
		for _, s := range conf.Servers {
			m := Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter}
			if known, ok := view.Member(m.ID); ok {
				m.HTTP, m.Raft, m.NonVoter = known.HTTP, known.Raft, known.Status == fsm.NonVoter
			}
			if m.ID == g.node.id { // they may be newer than the log
				m.HTTP, m.Raft = g.node.cfg.AdvertiseHTTP, g.node.advertise
			}
			all = append(all, m)
		}
	}); err != nil {
		return nil
	}
	for i := range all {
		g.peers.describe(&all[i])
	}
	slices.SortFunc(all, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return all
}

// Registry returns the list processes, which only the leader has. Lists have the names that an admin sees.
func (n *Node) Registry(ctx context.Context) (reg Registry, err error) {
	if err := n.askLeader(ctx, callRegistry, nil, &reg); err != nil {
		return reg, err
	}
	v, err := n.Read(ctx, ReadOptions{Level: Auto, Principal: fsm.Root}) // a stale replica may lack the owner of a list
	if err != nil {
		return Registry{}, err
	}
	defer v.Close()
	for i, p := range reg.Processes {
		reg.Processes[i].List = v.DisplayName(p.List)
	}
	return reg, nil
}

// CountSignIn counts a password sign-in at the leader. Call it before checking the password, and again if the password was right.
// A non-zero pause refuses the sign-in for that long.
func (n *Node) CountSignIn(ctx context.Context, a attempts.Attempt) (pause time.Duration, err error) {
	err = n.askLeader(ctx, callSignIn, a, &pause)
	return pause, err
}

// Where returns the node that runs the process of a list, and whether the process is alive. alive is nil unless this
// node leads. It asks no other node.
func (n *Node) Where(list string) (node string, alive *bool) {
	g := n.group()
	if g == nil {
		return "", nil
	}
	if l := g.leadership.Load(); l != nil {
		lives := l.registry.Alive(g.process(list, fsm.Root))
		return n.id, &lives
	}
	return g.leaderID(), nil
}

// Ready returns nil when this node can serve requests: it is in a cluster, its disk answers, it knows a leader, and it
// is not far behind. The error is an *nodeerr.Error.
func (n *Node) Ready() error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	if err := g.disk.stalled(); err != nil {
		return err
	}
	if err := g.applier.check(); err != nil {
		return err
	}
	if g.leaderID() == "" {
		return nodeerr.Refuse(nodeerr.NoLeader, "the cluster has no leader: try again")
	}
	applied, _ := g.replica.Applied()
	if commit := g.raft.CommitIndex(); applied+maxLag < commit {
		return nodeerr.Refuse(nodeerr.Behind, "this node is catching up: it has applied %d of %d log entries", applied, commit)
	}
	return nil
}

// Hash returns the hashes of this node's replica.
func (n *Node) Hash() fsm.Hash {
	if g := n.group(); g != nil {
		return g.replica.Hash()
	}
	return fsm.Hash{}
}

const maxLag = 2 * maxAppendEntries
