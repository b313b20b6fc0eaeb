package raftguard

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft stops reading from a pipeline when an answer names a newer term. Its next send then blocks forever. Its heartbeats
// continue in the old term, and Shutdown waits for them. A pipeline that blocks for an election timeout is closed. A long message
// may take longer on a slow link, so then the pipeline is closed only if an answer waits that Raft does not read.
//
// Tests: TestReadsAcrossElections_Race_Slow, TestSlowFollowerCatchesUp_Slow.

// longMessage is the size in bytes above which a message may wait for a slow link.
const longMessage = 2 << 10

// AppendEntriesPipeline implements raft.Transport.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	t.cfg.CaughtUp(string(id)) // until then Raft sends one message at a time
	bounded, pace := newBoundedPipeline(p, t.cfg.ElectionTimeout), t.paceOf(id)
	return pacedPipeline{&cutPipeline{boundedPipeline: bounded, t: t, id: id, pace: pace}, pace, t.start}, nil
}

type boundedPipeline struct {
	raft.AppendPipeline
	timeout time.Duration
	stuck   *time.Timer // runs during a send
	sending atomic.Bool
	long    atomic.Bool // that send may wait for a long message
	last    int         // bytes of the previous message, whose answer a send waits for
}

func newBoundedPipeline(inner raft.AppendPipeline, timeout time.Duration) *boundedPipeline {
	p := &boundedPipeline{AppendPipeline: inner, timeout: timeout}
	p.stuck = time.AfterFunc(math.MaxInt64, p.onTimeout)
	p.stuck.Stop()
	return p
}

// send sends a message with size bytes of entries.
func (p *boundedPipeline) send(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, size int) (raft.AppendFuture, error) {
	p.long.Store(max(size, p.last) > longMessage)
	p.last = size
	p.sending.Store(true)
	defer p.sending.Store(false)
	p.stuck.Reset(p.timeout)
	defer p.stuck.Stop()
	return p.AppendPipeline.AppendEntries(req, resp)
}

// onTimeout closes a pipeline whose send is stuck. A long message gets more time, unless an answer waits unread.
func (p *boundedPipeline) onTimeout() {
	if !p.sending.Load() {
		return
	}
	if p.long.Load() {
		select {
		case <-p.Consumer(): // Raft is not waiting for this answer
		default:
			p.stuck.Reset(p.timeout)
			return
		}
	}
	_ = p.Close()
}
