package consensus

import (
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
)

// A new node replays the log from before it joined. If it replaces a member, those entries list its ID as a voter, and a founder's
// ID even as the only one. So it starts no election until it has its own row, which follows the removal of the old voter.

// noElection is a timeout that never ends. Raft has no other way to keep a voter from starting an election.
const noElection = 50 * 365 * 24 * time.Hour

// Replaying reports whether this node has joined, and lacks its own row so far. The members in its log and replica are then
// older than those in node.json.
func (g *Group) Replaying() bool { return g.replaying.Load() }

// beginReplay finds out whether this node is replaying. A row in the log is enough, because the others may need this node's vote
// before it can apply the row.
func (g *Group) beginReplay() {
	if len(g.cfg.Folder.JoinTargets()) == 0 || g.hasOwnRow() {
		return
	}
	_, added := g.UnappliedMembers()
	g.replaying.Store(added[g.id].Folder != g.cfg.Folder.State.Folder)
}

// endReplay allows elections once this node has applied its own row.
func (g *Group) endReplay() {
	if !g.Replaying() || !g.hasOwnRow() {
		return
	}
	g.reloadRaftConfig(func(c *raft.ReloadableConfig) {
		c.HeartbeatTimeout, c.ElectionTimeout = ElectionTimeout, ElectionTimeout
	})
	g.replaying.Store(false)
	g.notifyLeaderChange()
}

func (g *Group) hasOwnRow() bool {
	m, _, _ := g.replica.Member(g.id) // an error has already stopped the node
	return m.Folder == g.cfg.Folder.State.Folder
}

// replayLostLeader reports whether the leader of a replaying node is silent. Raft would notice that only at its timeout.
func (g *Group) replayLostLeader() bool {
	if !g.Replaying() {
		return false
	}
	last := g.raft.LastContact()
	return !last.IsZero() && time.Since(last) > 2*ElectionTimeout
}

// UnappliedMembers returns the member rows in the log entries that the replica lacks, oldest first. The state machine may refuse
// some of them. added has, by ID, the rows whose nodes then entered the configuration, which proves that they were accepted.
// Call it before Start.
func (g *Group) UnappliedMembers() (all []fsm.Member, added map[string]fsm.Member) {
	var conf raft.Configuration
	_ = g.replica.Read(func(v *fsm.View) { conf = v.Configuration() }) // an error has already stopped the node
	added = map[string]fsm.Member{}

	index, term := g.replica.LastEntry()
	_ = g.logs.Tail(index, term, func(entry *raft.Log) error { // Raft reports damage
		switch entry.Type {
		case raft.LogCommand:
			members, err := fsm.LoggedMembers(entry.Data)
			all = append(all, members...)
			return err
		case raft.LogConfiguration:
			before := conf
			conf = raft.DecodeConfiguration(entry.Data)
			for _, m := range all {
				_, wasMember := findServer(before, m.ID)
				if _, isMember := findServer(conf, m.ID); isMember && !wasMember {
					added[m.ID] = m
				}
			}
		}
		return nil
	})
	return all, added
}
