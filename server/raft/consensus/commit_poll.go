package consensus

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/server/raft/peer/calls"
)

const (
	// pausePerCommand and maxBatchPause give the shortest pause before a follower asks about an entry. Many commands
	// mean a busy leader, whose next entry will carry the commit index anyway.
	pausePerCommand = time.Millisecond
	maxBatchPause   = 20 * time.Millisecond
	// quietGap is the time without writes after which a follower expects no next entry, and so asks at once.
	quietGap = 5 * time.Millisecond
	// maxHold is the longest time that a leader holds such a question. The follower asks nothing else meanwhile.
	maxHold = 20 * time.Millisecond
	// askBackoff divides the age of an entry to give the next pause. So the delay is in proportion to the commit time.
	askBackoff = 4
	// maxAskAge is the age of an entry at which polling ends. By then the leader's own messages are as frequent.
	maxAskAge = 500 * time.Millisecond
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
	index    uint64
	at       time.Time
	minPause time.Duration
	eager    atomic.Bool // it came after quietGap, and the leader has not been asked about it yet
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

// run asks the leader for its commit index while a write in this follower's log is not known to be committed.
// It returns when the group stops.
func (p *commitPoll) run() {
	var nextPoll <-chan time.Time
	for {
		select {
		case <-p.changed: // a new write or the first watcher
			p.askEagerly()
		case <-nextPoll:
			if _, ok := p.pending(); ok {
				p.ask(nil)
			}
		case <-p.g.ctx.Done():
			return
		}

		nextPoll = nil
		if pause, ok := p.pending(); ok {
			nextPoll = time.After(pause)
		}
	}
}

// pending returns the pause before the next question about the newest write, and whether to ask at all.
func (p *commitPoll) pending() (pause time.Duration, ok bool) {
	w := p.newest.Load()
	if w == nil || p.watchers.Load() == 0 || p.g.raft.CommitIndex() >= w.index {
		return 0, false
	}
	age := time.Since(w.at)
	return max(w.minPause, age/askBackoff), age < maxAskAge
}

// askEagerly asks about the newest write without a pause, if it is the first after quietGap. The question names the
// entry, because it may reach the leader before the commit.
func (p *commitPoll) askEagerly() {
	if _, ok := p.pending(); !ok {
		return
	}

	w := p.newest.Load()
	if w.eager.Swap(false) {
		p.ask(binary.BigEndian.AppendUint64(nil, w.index))
	}
}

// ask makes one ReadIndex call. Unlike a read, it starts no election if the leader does not respond. body is nil, or
// the index of an entry that the leader should wait for. Releases up to 0.8 ignore it.
func (p *commitPoll) ask(body []byte) {
	g := p.g
	leader, ok := g.leader()
	if !ok || leader.local != nil {
		return
	}
	ctx, cancel := context.WithTimeout(g.ctx, readTimeout)
	defer cancel()
	defer g.cancelOnLeaderChange(leader, cancel)()

	if reply, err := g.port.Client(leader.id).Call(ctx, calls.ReadIndex, body); err == nil {
		_, _ = g.readIndex.acceptReply(leader, reply) // run asks again
	}
}

// holdReadIndex answers a ReadIndex call once the entry that it names is applied, or after maxHold. Leadership is
// checked after the wait, so a node that has stepped down meanwhile sends no commit index.
func (g *Group) holdReadIndex(from string, index uint64, reply func([]byte)) {
	started := g.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(g.ctx, maxHold)
		defer cancel()

		_ = g.replica.WaitIndex(ctx, index) // the follower asks again if the commit index is too low
		g.handleReadIndex(from, reply)
	})
	if !started {
		reply(nil)
	}
}

// noteWrite records a stored entry with count commands as the newest write.
func (p *commitPoll) noteWrite(index uint64, count int) {
	w := &storedWrite{index: index, at: time.Now(), minPause: min(time.Duration(count)*pausePerCommand, maxBatchPause)}
	before := p.newest.Load()
	w.eager.Store(before == nil || w.at.Sub(before.at) >= quietGap)

	p.newest.Store(w)
	p.wake()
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
		if count := countWrites(entry); count > 0 {
			l.poll.noteWrite(entry.Index, count)
			break
		}
	}
	return nil
}

// countWrites returns the number of commands in a log entry, apart from marks. An idle cluster logs those, and they
// cause no events.
func countWrites(entry *raft.Log) (count int) {
	if entry.Type != raft.LogCommand {
		return 0
	}
	cmds := machine.LogEntryCommands(entry.Data) // Apply verifies the entry
	for i := range cmds {
		if cmds[i].Type != machine.TypeMark {
			count++
		}
	}
	return count
}
