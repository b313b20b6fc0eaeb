// Package sendahead lets followers sync a log entry while their leader does (the Raft thesis, section 10.2.1).
//
// hashicorp/raft syncs an entry before it sends it, so a write waits for two syncs in a row. This package sends Raft's
// next message early, on Raft's own pipeline, and keeps the answer until Raft asks to send that message. So only the first
// entries of a term travel twice, followers get only ordinary messages, and an entry still commits only after the leader's own sync.
//
// A leader that fails during its sync lacks an entry that followers have, and a later leader may commit that entry.
// The failed leader never leads the same term again, so no other entry gets the same index and term.
package sendahead

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftguard"
)

// Transport is Raft's transport, with pipelines that can send an entry ahead.
type Transport struct {
	*raftguard.Transport
	pipelines sync.Map // raft.ServerID -> *pipeline
}

// AppendEntriesPipeline implements raft.Transport.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.Transport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}

	p := newPipeline(inner)
	t.pipelines.Store(id, p)
	context.AfterFunc(p.ctx, func() { t.pipelines.CompareAndDelete(id, p) })
	return p, nil
}

// Send sends a follower the entry that the leader is about to store, with the leader's commit index.
// It skips a follower that is down or behind, and never blocks.
func (t *Transport) Send(follower raft.ServerID, entry raft.Log, commitIndex uint64) {
	if p, ok := t.pipelines.Load(follower); ok {
		p.(*pipeline).offer(entry, commitIndex)
	}
}

// SendCopy sends a follower an entry that a new leader is about to store, before Raft's pipelines are ready. It blocks,
// and drops the answer. Raft sends the entry again after its own sync, and the follower then answers without a sync.
func (t *Transport) SendCopy(follower raft.ServerID, entry raft.Log, previousTerm uint64) {
	self := []byte(t.LocalAddr())
	req := &raft.AppendEntriesRequest{
		RPCHeader:    raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self},
		Term:         entry.Term,
		PrevLogEntry: entry.Index - 1,
		PrevLogTerm:  previousTerm,
		Entries:      []*raft.Log{&entry},
	}
	_ = t.NetworkTransport.AppendEntries(follower, raft.ServerAddress(follower), req, new(raft.AppendEntriesResponse))
}
