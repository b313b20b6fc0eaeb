package sendahead

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

var errReplaced = errors.New("another leader has replaced the entry that was sent ahead")

// pipeline is Raft's pipeline to one follower in one term. It is at most one entry ahead of Raft.
type pipeline struct {
	inner   raft.AppendPipeline
	offers  chan *earlyMessage
	answers chan raft.AppendFuture
	ahead   atomic.Pointer[earlyMessage] // nil unless a message was sent that Raft has not asked for yet

	sending chan struct{}             // held during a send; it guards next
	next    raft.AppendEntriesRequest // the message that follows the last one, without its entries

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// earlyMessage carries an entry that the leader has not stored yet.
type earlyMessage struct {
	entry       raft.Log
	commitIndex uint64
	req         raft.AppendEntriesRequest
	stored      chan struct{} // closed when Raft asks to send the entry, which it does only after its sync
}

func newPipeline(inner raft.AppendPipeline) *pipeline {
	p := &pipeline{
		inner:   inner,
		offers:  make(chan *earlyMessage, 1),
		answers: make(chan raft.AppendFuture),
		sending: make(chan struct{}, 1),
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.done.Go(p.sendOffers)
	p.done.Go(p.passAnswers)
	return p
}

// offer queues an entry for sendOffers.
func (p *pipeline) offer(entry raft.Log, commitIndex uint64) {
	select {
	case p.offers <- &earlyMessage{entry: entry, commitIndex: commitIndex, stored: make(chan struct{})}:
	default: // the follower is slow, so Raft sends the entry later
	}
}

// sendOffers sends the offered entries until the pipeline closes.
func (p *pipeline) sendOffers() {
	for {
		select {
		case early := <-p.offers:
			p.sendEarly(early)
		case <-p.ctx.Done():
			return
		}
	}
}

// sendEarly sends an entry if it directly follows all that Raft has sent in this term.
func (p *pipeline) sendEarly(early *earlyMessage) {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	isNext := early.entry.Term == p.next.Term && early.entry.Index == p.next.PrevLogEntry+1
	if !isNext || p.ahead.Load() != nil {
		return
	}

	early.req = p.next
	early.req.Entries = []*raft.Log{&early.entry}
	early.req.LeaderCommitIndex = early.commitIndex
	p.ahead.Store(early)
	if err := p.send(&early.req, new(raft.AppendEntriesResponse)); err != nil {
		p.ahead.Store(nil) // the connection is closed, so Raft's own send fails too
	}
}

// AppendEntries sends a message of Raft, without the entry that was sent ahead. It returns no future, because Raft
// takes futures only from Consumer.
func (p *pipeline) AppendEntries(
	req *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	p.sending <- struct{}{}
	defer func() { <-p.sending }()
	early := p.ahead.Load()
	switch {
	case early == nil:
		return nil, p.send(req, resp)
	case len(req.Entries) == 0: // the leader is still syncing, and the early message had its commit index
		return nil, nil
	case req.Entries[0].Term != early.entry.Term:
		return nil, errReplaced
	}

	p.ahead.Store(nil)
	close(early.stored)
	if len(req.Entries) == 1 {
		return nil, nil
	}

	rest := p.next
	rest.Entries = req.Entries[1:]
	rest.LeaderCommitIndex = req.LeaderCommitIndex
	err := p.send(&rest, resp)
	req.Entries = req.Entries[:1+len(rest.Entries)] // Raft reads from req where its next message begins
	return nil, err
}

// send sends a message, and records where it ends. The inner pipeline may shorten req.Entries for a slow link.
func (p *pipeline) send(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	_, err := p.inner.AppendEntries(req, resp)

	p.next = *req
	p.next.Entries = nil
	if len(req.Entries) > 0 {
		last := req.Entries[len(req.Entries)-1]
		p.next.PrevLogEntry, p.next.PrevLogTerm = last.Index, last.Term
	}
	return err
}

// passAnswers passes the follower's answers to Raft, in order, until the pipeline closes.
// The answer to an early message waits until the leader has stored the entry.
func (p *pipeline) passAnswers() {
	for {
		var answer raft.AppendFuture
		select {
		case answer = <-p.inner.Consumer():
		case <-p.ctx.Done():
			return
		}

		if early := p.ahead.Load(); early != nil && answer.Request() == &early.req {
			select {
			case <-early.stored:
			case <-p.ctx.Done():
				return
			}
		}

		select {
		case p.answers <- answer:
		case <-p.ctx.Done():
			return
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close closes the connection, and waits for the pipeline's goroutines.
func (p *pipeline) Close() error {
	p.cancel()
	err := p.inner.Close()
	p.done.Wait()
	return err
}
