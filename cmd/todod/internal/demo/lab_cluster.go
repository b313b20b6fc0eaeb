package demo

import (
	"errors"
	"fmt"
	"slices"

	"todod/cmd/todod/internal/logtable"
	"todod/httpapi/api"
)

// cluster is the status of all nodes of the lab at one moment.
type cluster []nodeStatus

// statusOf returns the status of a node. It is empty for a node that had not joined.
func (c cluster) statusOf(id string) nodeStatus {
	if i := slices.IndexFunc(c, func(s nodeStatus) bool { return s.id == id }); i >= 0 {
		return c[i]
	}
	return nodeStatus{}
}

// names returns the nodes for which a condition holds.
func (c cluster) names(holds func(nodeStatus) bool) (ids []string) {
	for _, s := range c {
		if holds(s) {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// voters is how many nodes have a vote, whether they run or not.
func (c cluster) voters() int { return len(c.names(func(s nodeStatus) bool { return s.voter })) }

// majority is how many voters Raft needs.
func (c cluster) majority() int { return c.voters()/2 + 1 }

func (c cluster) hasMajority() bool {
	return len(c.names(func(s nodeStatus) bool { return s.voter && s.connected() })) >= c.majority()
}

// bestInformed returns the answering node with the highest commit index.
func (c cluster) bestInformed() (best nodeStatus, found bool) {
	for _, s := range c {
		if s.awake() && s.answers && s.log.Commit >= best.log.Commit {
			best, found = s, true
		}
	}
	return best, found
}

// leader returns the connected node that reports to lead in the highest term.
func (c cluster) leader() (leader nodeStatus, found bool) {
	for _, s := range c {
		if s.connected() && s.answers && s.log.Role == "leader" && s.log.Term > leader.log.Term {
			leader, found = s, true
		}
	}
	return leader, found
}

// commit returns the highest commit index that a node has reported.
func (c cluster) commit() (index uint64) {
	for _, s := range c {
		index = max(index, s.log.Commit)
	}
	return index
}

// holders returns the nodes whose logs have an entry.
func (c cluster) holders(id entryID) []string {
	return c.names(func(s nodeStatus) bool {
		return slices.ContainsFunc(s.log.Entries, func(e api.RaftEntry) bool { return idOf(e) == id })
	})
}

// committedAt returns the entry at an index that some node reports as committed.
func (c cluster) committedAt(index uint64) (entry api.RaftEntry, found bool) {
	for _, column := range c.columns() {
		if state, entry := column.Cell(index); state == logtable.Committed {
			return entry, true
		}
	}
	return api.RaftEntry{}, false
}

// leaderLastEntry returns the leader's last entry, once the leader has begun its work with an entry after its no-op.
func (c cluster) leaderLastEntry() (end entryID, ok bool) {
	leader, found := c.leader()
	if !found || len(leader.log.Entries) == 0 {
		return entryID{}, false
	}
	last := leader.log.Entries[len(leader.log.Entries)-1]
	return idOf(last), last.Term == leader.log.Term && last.Kind != "noop"
}

// pendingWork returns what Raft is still doing, or nil. goal is the leader's entry that all connected nodes must have applied.
func (c cluster) pendingWork(goal entryID) error {
	leader, hasLeader := c.leader()
	for _, s := range c {
		switch {
		case !s.awake() || s.removed: // nothing is expected of this node
		case !s.answers:
			return fmt.Errorf("%s does not answer", s.id)
		case s.cut || !c.hasMajority(): // the node must notice that it has no leader
			if s.log.Leader != "" {
				return fmt.Errorf("%s still takes %s for the leader", s.id, s.log.Leader)
			}
		case !hasLeader || leader.log.Term != goal.term:
			return errors.New("no leader is ready")
		case s.log.Leader != leader.id || s.log.Term != goal.term:
			return fmt.Errorf("%s does not follow %s", s.id, leader.id)
		case s.log.Applied < goal.index:
			return fmt.Errorf("%s has not applied entry %d", s.id, goal.index)
		}
	}
	return nil
}

// columns returns the logs for a table. A killed node keeps the log that it last reported, and a frozen one also its role.
func (c cluster) columns() []logtable.Column {
	columns := make([]logtable.Column, len(c))
	for i, s := range c {
		columns[i] = logtable.Column{Name: s.id, Note: s.note()}
		if s.log.ID != "" {
			columns[i].Log = &s.log
		}
		if !s.running {
			s.log.Role = "none"
		}
	}
	return columns
}

// note says why other nodes cannot reach the node, or is "".
func (s nodeStatus) note() string {
	switch {
	case s.removed:
		return "removed"
	case !s.running && s.cut:
		return "killed, cut off"
	case !s.running:
		return "killed"
	case s.frozen && s.cut:
		return "frozen, cut off"
	case s.frozen:
		return "frozen"
	case s.cut:
		return "cut off"
	case !s.answers:
		return "no answer"
	}
	return ""
}
