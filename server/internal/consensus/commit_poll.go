package consensus

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/internal/calls"
)

const (
	// minAskPause is the shortest pause before a follower asks for the commit index. A busy leader sends its next
	// entry first, and that carries the index.
	minAskPause = time.Millisecond
	// askBackoff divides the age of an entry to give the next pause. So the delay is in proportion to the commit time.
	askBackoff = 4
	// maxAskAge is the age of an entry at which polling ends. By then the leader's own messages are as frequent.
	maxAskAge = 500 * time.Millisecond
	// maxMarkBytes exceeds the size of a log entry that holds only a mark.
	maxMarkBytes = 128
)

// commitPoll asks the leader for its commit index while this follower has watchers and an uncommitted write. A quiet
// leader sends that index only after commitTimeout.
type commitPoll struct {
	g        *Group
	watchers atomic.Int64
	newest   atomic.Pointer[storedWrite] // nil before the first
	changed  chan struct{}               // holds a token when there may be a new reason to ask
}

// storedWrite is a log entry that can cause events.
type storedWrite struct {
	index uint64
	at    time.Time
}

// WatchCommits makes this node learn of commits without waiting for the leader's next message, until stop is called.
func (g *Group) WatchCommits() (stop func()) {
	p := g.commitPoll
	if p.watchers.Add(1) == 1 {
		p.wake() // an entry may have come while nobody watched
	}
	return func() { p.watchers.Add(-1) }
}

func (p *commitPoll) wake() {
	if p.watchers.Load() == 0 || p.g.leadership.Load() != nil {
		return
	}
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// run polls until the group ends.
func (p *commitPoll) run() {
	var due <-chan time.Time
	for {
		select {
		case <-p.changed:
		case <-due:
			if _, ok := p.pending(); ok {
				p.ask()
			}
		case <-p.g.ctx.Done():
			return
		}

		due = nil
		if age, ok := p.pending(); ok {
			due = time.After(max(minAskPause, age/askBackoff))
		}
	}
}

// pending returns the age of the newest write, and whether to ask for its commit.
func (p *commitPoll) pending() (age time.Duration, ok bool) {
	w := p.newest.Load()
	if w == nil || p.watchers.Load() == 0 || p.g.raft.CommitIndex() >= w.index {
		return 0, false
	}
	age = time.Since(w.at)
	return age, age < maxAskAge
}

// ask makes one ReadIndex call. Unlike a read, it does not suspect a silent leader, so a watcher causes no election.
func (p *commitPoll) ask() {
	g := p.g
	to, ok := g.leader()
	if !ok || to.own != nil {
		return
	}
	ctx, cancel := context.WithTimeout(g.ctx, readTimeout)
	defer cancel()
	defer g.afterLeader(to, cancel)()

	if reply, err := g.port.Client(to.id).Call(ctx, calls.ReadIndex, nil); err == nil {
		_, _ = g.readIndex.acceptReply(to, reply) // run asks again
	}
}

// polledLog is Raft's log. It tells a commitPoll about new entries.
type polledLog struct {
	raft.LogStore
	poll *commitPoll
}

// StoreLogs appends entries.
func (l polledLog) StoreLogs(entries []*raft.Log) error {
	if err := l.LogStore.StoreLogs(entries); err != nil {
		return err
	}
	for _, entry := range slices.Backward(entries) {
		if entry.Type == raft.LogCommand && !isMark(entry.Data) {
			l.poll.newest.Store(&storedWrite{entry.Index, time.Now()})
			l.poll.wake()
			break
		}
	}
	return nil
}

// isMark reports whether a log entry holds only a mark. An idle cluster logs those, and they cause no events.
func isMark(data []byte) bool {
	if len(data) > maxMarkBytes {
		return false
	}
	_, cmds, err := fsm.DecodeLogEntry(data)
	return err == nil && len(cmds) == 1 && cmds[0].Type == fsm.TypeMark
}
