package raftguard

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft bounds a message by its number of entries, whatever their size. A follower stores nothing until all of it has arrived, and
// after a failure Raft sends the same entries again. So a message is cut to what the link carried in about messageTime. It keeps at
// least one entry. The stream's time limit follows the progress of a long one (package peer).
//
// The request itself is cut, never a copy. Raft reads from it which entries the follower has, and commits them.
//
// Tests: TestSlowFollowerCatchesUp_Slow, TestOnlyReceivedEntriesCommit.

const (
	messageTime = 2 * time.Second
	// The bounds of the bytes in a message. The first one to a follower has the lower bound, and so has the one after a failure.
	minMessage, maxMessage = 128 << 10, 8 << 20
)

// cut removes the entries that the follower's link would take too long for. It returns the bytes that remain.
func (p *pace) cut(req *raft.AppendEntriesRequest) (size int, shortened bool) {
	budget := max(int(p.budget.Load()), minMessage)
	for i, entry := range req.Entries {
		if i > 0 && size+len(entry.Data) > budget {
			req.Entries = req.Entries[:i]
			return size, true
		}
		size += len(entry.Data)
	}
	return size, false
}

// onSent fits the budget to the time that a message of size bytes took.
func (p *pace) onSent(size int, shortened bool, took time.Duration, err error) {
	budget := max(p.budget.Load(), minMessage)
	switch {
	case err != nil:
		p.budget.Store(0)
	case took > messageTime:
		p.budget.Store(min(budget, int64(size)*int64(messageTime)/int64(took)))
	case shortened && took < messageTime/2:
		p.budget.Store(min(2*budget, maxMessage))
	}
}

// replicate sends entries outside a pipeline. It cuts the request to what the follower's link carries in time, and
// adapts that limit. After a failure it waits while the follower is down, so that Raft does not retry in vain.
func (t *Transport) replicate(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	if err := t.checkOutgoing(req); err != nil {
		return err
	}
	p, began := t.paceOf(id), time.Now()
	size, shortened := p.cut(req)
	err := t.NetworkTransport.AppendEntries(id, to, req, resp)
	p.onSent(size, shortened, time.Since(began), err)
	if err != nil {
		t.awaitFollower(id, req.Term)
	} else if resp.Success && len(req.Entries) > 0 {
		t.cfg.Behind(string(id)) // delays log truncation: until Raft starts a pipeline, the follower is catching up
	}
	return err
}

// cutPipeline cuts the messages of a pipeline. A send returns when the message before it is answered, so its time is the link's.
type cutPipeline struct {
	*boundedPipeline
	t      *Transport
	id     raft.ServerID
	pace   *pace
	behind bool // the last message was full
}

// AppendEntries cuts a request to what the follower's link carries in time, sends it, and adapts that limit. A full
// message shows that the follower is still behind. The callbacks Behind and CaughtUp delay log truncation for that
// time.
func (p *cutPipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.t.checkOutgoing(req); err != nil {
		return nil, err
	}
	size, shortened := p.pace.cut(req)
	// Raft starts a pipeline before a distant follower has caught up.
	atEntryLimit := len(req.Entries) > 0 && len(req.Entries) == p.t.cfg.MaxEntries
	full := shortened || atEntryLimit
	if full {
		p.t.cfg.Behind(string(p.id))
	} else if p.behind {
		p.t.cfg.CaughtUp(string(p.id))
	}
	p.behind = full
	began := time.Now()
	future, err := p.send(req, resp, size)
	p.pace.onSent(size, shortened, time.Since(began), err)
	return future, err
}
