package server

import (
	"context"
	"strings"

	"todod/server/events"
	"todod/server/raft/consensus"
)

// These types are defined in the packages below this one.
type (
	// LogDescription is a node's Raft state with a part of its log.
	LogDescription = consensus.LogDescription
	// LogEntry describes a log entry, without the content of its commands.
	LogEntry = consensus.LogEntry
	// TakenSnapshot is the result of Node.TakeSnapshot.
	TakenSnapshot = consensus.TakenSnapshot
	// MemberBehind is a member that cannot catch up from a node's log.
	MemberBehind = consensus.MemberBehind
)

// DescribeLog describes up to limit entries of this node's log that begin at the index from, or the last ones if from is 0.
// It stops after 4 MiB of entries, and needs no leader. The error is an *nodeerr.Error if the node has no cluster.
func (n *Node) DescribeLog(from uint64, limit int) (LogDescription, error) {
	g, err := n.requireGroup()
	if err != nil {
		return LogDescription{}, err
	}
	return g.DescribeLog(from, limit), nil
}

// TakeSnapshot takes a snapshot at this node, and cuts its log to one entry, apart from those that it has not applied. The
// error is an *nodeerr.Error. Its kind is Conflict while a member catches up from this log.
func (n *Node) TakeSnapshot(ctx context.Context) (TakenSnapshot, error) {
	g, err := n.requireGroup()
	if err != nil {
		return TakenSnapshot{}, err
	}
	return g.TakeSnapshot(ctx)
}

// OpenSession opens this node's client session, which takes a log entry. Without this call, the node's first write does that.
// The error is an *nodeerr.Error.
func (n *Node) OpenSession(ctx context.Context) error {
	g, err := n.requireGroup()
	if err != nil {
		return err
	}
	return g.OpenSession(ctx)
}

// raftEvent records and logs a step of this node's Raft.
func (n *Node) raftEvent(e events.Event) {
	e.Node, e.Time = n.id, n.cfg.Now()
	n.events.Append(e)

	details := []any{"term", e.Term}
	if e.Peer != "" {
		details = append(details, "peer", e.Peer)
	}
	if e.First != 0 {
		details = append(details, "first_index", e.First)
	}
	if e.Last != 0 {
		details = append(details, "last_index", e.Last, "entry_term", e.EntryTerm)
	}
	n.log.Info(strings.ReplaceAll(e.Type, "_", " "), details...)
}
