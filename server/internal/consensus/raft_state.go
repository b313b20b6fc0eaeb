package server

import (
	"fmt"
	"strconv"

	"github.com/hashicorp/raft"
)

// configuration returns the newest configuration in the log, committed or not. Raft does not return its index, so a change cannot
// name the configuration it is based on. leadership.changing serializes changes instead.
func (g *group) configuration() raft.Configuration {
	return g.raft.GetConfiguration().Configuration()
}

func voters(c raft.Configuration) (v []raft.Server) {
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			v = append(v, s)
		}
	}
	return v
}

func find(c raft.Configuration, id string) (raft.Server, bool) {
	for _, s := range c.Servers {
		if string(s.ID) == id {
			return s, true
		}
	}
	return raft.Server{}, false
}

// lastLog returns the index and term of the last log entry. Right after a snapshot install they come from the replica.
func (g *group) lastLog() (index, term uint64) {
	index = g.raft.LastIndex()
	if term, err := g.termOf(index); err == nil {
		return index, term
	}
	if at, term, err := g.replica.Durable(); err == nil && at == index {
		return index, term
	}
	return 0, 0
}

// lastSnapshot returns the index of the last snapshot. Raft only has it in its statistics.
func (g *group) lastSnapshot() uint64 {
	index, err := strconv.ParseUint(g.raft.Stats()["last_snapshot_index"], 10, 64)
	if err != nil {
		return 0
	}
	return index
}

// termOf returns the term of an entry of this node's log.
func (g *group) termOf(index uint64) (uint64, error) {
	var l raft.Log
	if err := g.cache.GetLog(index, &l); err != nil {
		return 0, fmt.Errorf("term of log entry %d: %w", index, err)
	}
	return l.Term, nil
}

// soleVoter reports whether this node is the only voter of its cluster.
func (g *group) soleVoter() bool {
	conf := g.configuration()
	v := voters(conf)
	return len(v) == 1 && string(v[0].ID) == g.node.id
}
