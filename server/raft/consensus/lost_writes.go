package consensus

import (
	"time"

	"todod/server/datadir"
	"todod/server/raft/raftguard"
)

// lostWritesReport is the content of datadir.FenceFile in a folder that has writes which its cluster has lost.
type lostWritesReport struct {
	Node       string                  `json:"node"`
	ClusterID  string                  `json:"group"`
	Time       time.Time               `json:"time"`
	LostWrites raftguard.Contradiction `json:"lost_writes"`
}

// onContradiction stops this node permanently, because a leader lacks an entry that it has applied.
func (g *Group) onContradiction(c raftguard.Contradiction) {
	g.log.Error("the leader lacks log entries that this node has applied",
		"peer", c.Leader, "term", c.LeaderTerm, "applied", c.Applied.Index)
	lost := lostWritesReport{Node: g.id, ClusterID: g.cfg.ClusterID, Time: g.cfg.Now().UTC(), LostWrites: c}
	g.fence(lost, datadir.LostWrites(g.id))
}
