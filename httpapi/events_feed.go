package httpapi

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"todod/fsm"
)

// feed is shared by all followers of changes on this node. One goroutine reads and encodes each change once and keeps
// the newest. Each follower writes from the goroutine of its own request, so a slow one delays nobody.
type feed struct {
	s      *Server
	cancel context.CancelFunc
	ready  chan struct{} // closed after the first publish or when the feed ends

	mu        sync.Mutex
	followers int
	ended     bool
	epoch     uint64
	first     uint64         // rev of the first event, or of the next one if there is none
	events    []*changeEvent // with consecutive revs; never changed in place, because followers read it without mu
	bytes     int            // size of the events
	wakes     map[string][]*wake
}

// wake wakes a group of followers that wait for a change of one list, or of any for "".
type wake struct {
	fired chan struct{} // closed on such a change or when the feed ends
	due   bool          // it was taken from the feed and fires soon
	quiet uint64        // the list has no change up to this rev; set with due
	count int           // of followers
}

// joinFeed adds a follower to the feed, and starts the feed for the first one. The follower must leave it.
func (s *Server) joinFeed() *feed {
	s.feeding.Lock()
	defer s.feeding.Unlock()
	if f := s.feeding.feed; f != nil && f.enter() {
		return f
	}
	f := &feed{s: s, ready: make(chan struct{}), followers: 1, wakes: map[string][]*wake{}}
	ctx, cancel := context.WithCancel(s.ctx)
	f.cancel = cancel
	s.feeding.feed = f
	go f.run(ctx)
	return f
}

func (f *feed) enter() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended || f.followers == 0 {
		return false
	}
	f.followers++
	return true
}

func (f *feed) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.followers--; f.followers == 0 {
		f.cancel()
	}
}

// run publishes changes until the last follower leaves or a change is missing. After a restore, followers must reconnect and get
// 410.
func (f *feed) run(ctx context.Context) {
	defer f.end()
	defer func() {
		if p := recover(); p != nil { // a damaged row; the replica is already stopping the node
			f.s.log.Error("feed of changes panicked", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		}
	}()
	w, err := f.s.node.Window(ctx, fsm.Window{})
	if err != nil {
		return
	}
	f.begin(w)
	for at := f.first - 1; ; {
		changes, upto, now, err := f.s.node.Changes("", at, feedChanges, feedRead)
		if err != nil || now.Epoch != f.epoch || !now.Has(at) {
			return
		}
		f.wakeAll(ctx, f.publish(changes))
		if at == upto {
			if _, err = f.s.node.Window(ctx, now); err != nil {
				return
			}
		}
		at = upto
	}
}

// wakeAll wakes the followers in groups. Waking all at once would occupy every processor until the last has written. Changes that
// arrive in the meantime go into the same write.
func (f *feed) wakeAll(ctx context.Context, due []*wake) {
	woken := 0
	for _, w := range due {
		if woken >= wakeAtOnce && ctx.Err() == nil {
			time.Sleep(wakePause)
			woken = 0
		}
		woken += w.count // it no longer changes once the wake is due
		close(w.fired)
	}
}

// begin starts the feed feedBack changes in the past. When a node fails, its followers all reconnect at once, and the feed can
// serve them from memory.
func (f *feed) begin(w fsm.Window) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.epoch = w.Epoch
	f.first = max(w.First, w.Rev+1-min(w.Rev, feedBack))
}

// publish adds changes to the feed and returns the followers to wake.
func (f *feed) publish(changes []fsm.Change) (due []*wake) {
	fresh := make([]*changeEvent, len(changes))
	for i := range changes {
		fresh[i] = newChangeEvent(f.epoch, &changes[i])
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	quiet := f.first + uint64(len(f.events)) - 1
	for _, e := range fresh {
		f.bytes += e.size()
		f.events = append(f.events, e)
	}
	for f.bytes > f.s.feedBytes && len(f.events) > 1 {
		f.bytes -= f.events[0].size()
		f.events = f.events[1:]
		f.first++
	}
	if len(fresh) > 0 {
		due = f.take(due, "", quiet)
	}
	for _, e := range fresh {
		e.lists(func(list string) { due = f.take(due, list, quiet) })
	}
	f.open()
	return due
}

func (f *feed) open() {
	select {
	case <-f.ready:
	default:
		close(f.ready)
	}
}

// take removes the followers that wait for a list. The caller holds mu.
func (f *feed) take(due []*wake, list string, quiet uint64) []*wake {
	for _, w := range f.wakes[list] {
		w.due, w.quiet = true, quiet
		due = append(due, w)
	}
	delete(f.wakes, list)
	return due
}

func (f *feed) end() {
	f.cancel()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ended = true
	for _, some := range f.wakes {
		for _, w := range some {
			close(w.fired)
		}
	}
	clear(f.wakes)
	f.open()
}

// feedState is the state of the feed relative to a follower's position.
type feedState struct {
	ended  bool
	behind bool           // the feed begins later than the follower's position
	events []*changeEvent // after the follower's position, of all lists
	upto   uint64         // the rev of the last event
	wake   *wake          // fires when there is a new event; nil if there are events now
}

// after returns the events after rev. If there are none, it registers a wake for list.
func (f *feed) after(rev uint64, list string) feedState {
	f.mu.Lock()
	defer f.mu.Unlock()
	l := feedState{ended: f.ended, behind: rev+1 < f.first, upto: f.first + uint64(len(f.events)) - 1}
	switch {
	case l.ended || l.behind:
	case rev < l.upto:
		l.events = f.events[rev+1-f.first:]
	default: // rev can be higher if the follower read from the replica
		l.upto, l.wake = rev, f.await(list)
	}
	return l
}

// await adds a follower that waits for a list. The caller holds mu.
func (f *feed) await(list string) *wake {
	some := f.wakes[list]
	if n := len(some); n == 0 || some[n-1].count >= wakeAtOnce {
		some = append(some, &wake{fired: make(chan struct{})})
		f.wakes[list] = some
	}
	w := some[len(some)-1]
	w.count++
	return w
}

// endWait ends a wait for w and returns the follower's new position.
func (f *feed) endWait(w *wake, list string, rev uint64) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if w.due || f.ended {
		return max(rev, w.quiet)
	}
	if w.count--; w.count == 0 {
		some := slices.DeleteFunc(f.wakes[list], func(other *wake) bool { return other == w })
		if f.wakes[list] = some; len(some) == 0 {
			delete(f.wakes, list)
		}
	}
	return max(rev, f.first+uint64(len(f.events))-1)
}
