package raftguard

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft stops reading from a pipeline when an answer names a newer term. Its next send then blocks forever. Its heartbeats
// continue in the old term, and Shutdown waits for them. A pipeline that blocks for an election timeout is closed.
//
// Test: TestReadsAcrossElections.

// AppendEntriesPipeline implements raft.Transport.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	t.cfg.CaughtUp(string(id)) // until then Raft sends one message at a time
	return pacedPipeline{boundedPipeline{p, t.cfg.ElectionTimeout}, t.paceOf(id), t.start}, nil
}

type boundedPipeline struct {
	raft.AppendPipeline
	timeout time.Duration
}

func (p boundedPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	stuck := time.AfterFunc(p.timeout, func() { _ = p.Close() })
	defer stuck.Stop()
	return p.AppendPipeline.AppendEntries(req, resp)
}
