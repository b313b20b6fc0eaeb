package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
)

// MaxLogEntries is the highest limit of Client.RaftLog.
const MaxLogEntries = 1000

// RaftLog is the Raft state of one node, with a part of its log.
type RaftLog struct {
	ID         string      `json:"id"`
	Role       string      `json:"role"` // leader, follower or candidate
	Term       uint64      `json:"term"`
	Vote       string      `json:"vote"`        // the candidate that got the node's vote in Term, or ""
	Leader     string      `json:"leader"`      // "" if it knows none
	FirstIndex uint64      `json:"first_index"` // LastIndex+1 if a snapshot has replaced all entries
	LastIndex  uint64      `json:"last_index"`
	Commit     uint64      `json:"commit"` // the highest index that it knows to be committed
	Applied    uint64      `json:"applied"`
	Entries    []RaftEntry `json:"entries"` // by ascending index, without gaps
}

// RaftEntry describes an entry of the Raft log. It has nothing of the content of commands.
type RaftEntry struct {
	Index  uint64   `json:"index"`
	Term   uint64   `json:"term"`
	Kind   string   `json:"kind"`             // commands, noop, configuration or other
	Voters []string `json:"voters,omitempty"` // of a configuration
	// Operations counts the operations on to-dos by name, such as put. Any other command counts as other.
	Operations map[string]int `json:"operations,omitempty"`
	// ClusterCommands counts the cluster's own commands by name, such as session. Operations counts them as other.
	ClusterCommands map[string]int `json:"cluster_commands,omitempty"`
}

// Snapshot is the result of a snapshot on request.
type Snapshot struct {
	ID         string         `json:"id"`
	Index      uint64         `json:"index"`       // of the last log entry in the snapshot
	Deleted    uint64         `json:"deleted"`     // how many entries left the log
	FirstIndex uint64         `json:"first_index"` // where the log begins now
	Behind     []MemberBehind `json:"behind"`      // the members that need the snapshot when this node leads
}

// MemberBehind is a member that cannot catch up from a node's log.
type MemberBehind struct {
	ID        string `json:"id"`
	LastIndex uint64 `json:"last_index"` // of its log as it last reported it, 0 if it never did
	Answers   bool   `json:"answers"`    // false if LastIndex is an old report
}

// RaftLog describes up to limit log entries that begin at the index from, or the last ones if from is 0. A limit of 0 means 20.
// Only admins may read it. Use it with a client of one node. It does not retry, and a release before 0.6 answers CodeNotFound.
func (c *Client) RaftLog(ctx context.Context, from uint64, limit int) (out RaftLog, err error) {
	query := url.Values{}
	if from != 0 {
		query.Set("from", strconv.FormatUint(from, 10))
	}
	setPaging(query, limit, "")
	err = c.askOnce(ctx, call{method: http.MethodGet, path: "/v1/cluster/log", query: query}, &out)
	return out, err
}

// TakeSnapshot makes a node take a snapshot and cut its log to one entry. Only admins may do that. Use it with a client of one
// node. It does not retry, and fails with CodeConflict while a member catches up from that log.
func (c *Client) TakeSnapshot(ctx context.Context) (out Snapshot, err error) {
	err = c.askOnce(ctx, call{method: http.MethodPost, path: "/v1/cluster/snapshot"}, &out)
	return out, err
}

// askOnce sends a call without a body to one node. No other node could answer in its place.
func (c *Client) askOnce(ctx context.Context, r call, out any) error {
	ctx, cancel := c.withPatience(ctx)
	defer cancel()
	_, err := c.tryNode(ctx, c.nodes[c.preferredNode.Load()], r, nil, out)
	if err == nil {
		return nil
	}
	if r.method == http.MethodGet {
		err.Outcome = NotApplied // a read changes nothing
	}
	return err
}
