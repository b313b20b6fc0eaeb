package raftguard

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// Raft asks each node once for its vote, over a pooled connection that may have died with the node's last process. An
// election is lost that way for no reason. A request that got no answer is sent again: the pool drops the connections
// that failed, and holds up to three.
//
// Test: TestFailoverLeaderRestarted_Slow.

// requestVote asks a node for its vote.
func (t *Transport) requestVote(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse,
) error {
	return retryStale(func() error { return t.NetworkTransport.RequestVote(id, to, req, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *Transport) RequestPreVote(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse,
) error {
	return retryStale(func() error { return t.NetworkTransport.RequestPreVote(id, to, req, resp) })
}

func retryStale(send func() error) error {
	err := send()
	for tries := 0; errors.Is(err, io.EOF) && tries < 3; tries++ { // only a stale connection ends at once
		err = send()
	}
	return err
}
