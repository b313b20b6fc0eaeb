package sendahead

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

const (
	leaderTerm = 3
	// linkEntries is the number of entries to which a link shortens a message.
	linkEntries = 2
)

// link is a pipeline to a follower that answers each message at once.
type link struct {
	sent    []string // each message, as its previous index and the indexes of its entries
	answers chan raft.AppendFuture
}

func (l *link) AppendEntries(req *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	req.Entries = req.Entries[:min(len(req.Entries), linkEntries)]
	var indexes []uint64
	for _, entry := range req.Entries {
		indexes = append(indexes, entry.Index)
	}
	l.sent = append(l.sent, fmt.Sprint(req.PrevLogEntry, indexes))
	l.answers <- answer{req: req}
	return nil, nil
}

func (l *link) Consumer() <-chan raft.AppendFuture { return l.answers }
func (l *link) Close() error                       { return nil }

type answer struct {
	raft.AppendFuture
	req *raft.AppendEntriesRequest
}

func (a answer) Request() *raft.AppendEntriesRequest { return a.req }

// leader plays Raft's part at a pipeline.
type leader struct {
	t        *testing.T
	pipeline *pipeline
	link     *link
}

// withLeader runs a test with a leader that has sent entry 10, and has read the answer.
// synctest fails the test if a goroutine outlives Close.
func withLeader(t *testing.T, test func(leader)) {
	synctest.Test(t, func(t *testing.T) {
		l := leader{t: t, link: &link{answers: make(chan raft.AppendFuture, 8)}}
		l.pipeline = newPipeline(l.link)
		defer l.pipeline.Close()

		l.send(messageAfter(9, 10))
		<-l.pipeline.Consumer()
		l.link.sent = nil
		test(l)
	})
}

// messageAfter returns a message of Raft with the entries that follow the index previous.
func messageAfter(previous uint64, indexes ...uint64) *raft.AppendEntriesRequest {
	req := &raft.AppendEntriesRequest{Term: leaderTerm, PrevLogEntry: previous, PrevLogTerm: leaderTerm}
	for _, index := range indexes {
		req.Entries = append(req.Entries, &raft.Log{Index: index, Term: leaderTerm})
	}
	return req
}

func (l leader) send(req *raft.AppendEntriesRequest) {
	l.t.Helper()
	if _, err := l.pipeline.AppendEntries(req, nil); err != nil {
		l.t.Fatal(err)
	}
}

// offer hands the pipeline an entry that the leader is still syncing, so that it can be sent ahead.
func (l leader) offer(index, term uint64) {
	l.pipeline.offer(raft.Log{Index: index, Term: term}, index-1)
	synctest.Wait()
}

// takeAnswer reads the next answer, and reports whether one was waiting.
func (l leader) takeAnswer() bool {
	synctest.Wait()
	select {
	case <-l.pipeline.Consumer():
		return true
	default:
		return false
	}
}

func (l leader) wantSent(want ...string) {
	l.t.Helper()
	if !slices.Equal(l.link.sent, want) {
		l.t.Errorf("the follower got %q, want %q", l.link.sent, want)
	}
}

// The leader sends entry 11 ahead, while it still syncs the entry to its own disk. The entry travels once, and Raft
// gets the follower's answer only after it has stored the entry and asks to send it.
func TestAnswerWaitsForLeadersSync(t *testing.T) {
	withLeader(t, func(l leader) {
		l.offer(11, leaderTerm)
		l.send(messageAfter(10)) // Raft repeats its commit index during the sync
		l.wantSent("10 [11]")    // one message: entry 11 after entry 10
		if l.takeAnswer() {
			l.t.Fatal("Raft got an answer during its sync")
		}

		l.send(messageAfter(10, 11))
		l.wantSent("10 [11]")
		if !l.takeAnswer() {
			l.t.Error("Raft got no answer after its sync")
		}
	})
}

func TestOnlyTheNextEntryIsSentAhead(t *testing.T) {
	withLeader(t, func(l leader) {
		l.offer(10, leaderTerm)   // Raft has sent it already
		l.offer(12, leaderTerm)   // the follower is behind
		l.offer(11, leaderTerm+1) // the pipeline is of an earlier leadership
		l.wantSent()

		l.offer(11, leaderTerm)
		l.offer(12, leaderTerm) // Raft has not asked for 11 yet
		l.wantSent("10 [11]")
	})
}

// Raft's message has further entries, and the link cuts off the last. Raft must learn what was really sent.
func TestLaterEntriesFollowTheEarlyOne(t *testing.T) {
	withLeader(t, func(l leader) {
		l.offer(11, leaderTerm)
		req := messageAfter(10, 11, 12, 13, 14)
		l.send(req)

		l.wantSent("10 [11]", "11 [12 13]")
		if last := req.Entries[len(req.Entries)-1].Index; last != 13 {
			l.t.Errorf("Raft takes the entries up to %d as sent, want 13", last)
		}
	})
}

// The leader's append has failed, and its log now has a newer leader's entry at that index.
// The follower's answer says nothing about this entry.
func TestAnswerDoesNotCountForAnotherEntry(t *testing.T) {
	withLeader(t, func(l leader) {
		l.offer(11, leaderTerm)
		req := messageAfter(10, 11)
		req.Entries[0].Term++

		if _, err := l.pipeline.AppendEntries(req, nil); !errors.Is(err, errReplaced) {
			l.t.Errorf("the send gave %v, want errReplaced", err)
		}
		if l.takeAnswer() {
			l.t.Error("Raft got the answer for the lost entry")
		}
	})
}
