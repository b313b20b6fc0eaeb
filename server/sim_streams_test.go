package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"todod/fsm"
	"todod/server/internal/tick"
)

// stream follows the changes at one node, as the feed of package httpapi does.
type stream struct {
	node string
	mu   sync.Mutex
	got  []streamEvent
}

// streamEvent is one change that a stream has received.
type streamEvent struct {
	rev  uint64
	text string
	at   time.Time
}

func describeChange(c fsm.Change) string {
	text := fmt.Sprintf("rev %d at %d", c.Rev, c.Time)
	for _, it := range c.Items {
		text += fmt.Sprintf(", %v %s/%d %q", it.Kind, it.List, it.Entry.ID, it.Entry.Title)
	}
	return text
}

// events returns the events so far.
func (st *stream) events() []streamEvent {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.got
}

// run collects the events after a rev until ctx ends. It resumes after a restart of its node.
func (st *stream) run(ctx context.Context, s *sim, since uint64) {
	for ctx.Err() == nil {
		if n := s.connect(st.node); n != nil {
			since = st.follow(ctx, n, since)
		}
		tick.Wait(ctx, 50*time.Millisecond)
	}
}

// follow collects the changes that the node n applies after the revision since, as a client of its change feed would.
// It ends when ctx ends or the node fails, and returns the last revision that it got, from which the stream can resume.
func (st *stream) follow(ctx context.Context, n *process, since uint64) uint64 {
	for {
		changes, window, err := n.changes(since)
		if err != nil {
			return since
		}

		st.mu.Lock()
		for _, c := range changes {
			st.got = append(st.got, streamEvent{c.Rev, describeChange(c), time.Now()})
			since = c.Rev
		}
		st.mu.Unlock()

		if len(changes) == 0 { // block until the node's window, its range of available revisions, has changed
			if _, err := n.node.Window(ctx, window); err != nil {
				return since
			}
		}
	}
}

// compare returns an error unless the events that the stream has received are exactly the committed changes in v, from
// the first event on, in order and without a gap. The stream may lack the newest changes.
func (st *stream) compare(v *fsm.View) error {
	got := st.events()
	if len(got) == 0 {
		return nil
	}
	const allLists, maxBytes = "", 1 << 30
	beforeFirst := got[0].rev - 1
	committed, _, _ := v.Changes(allLists, beforeFirst, len(got), maxBytes)
	for i, e := range got {
		if i >= len(committed) {
			return fmt.Errorf("a stream at %s got %s, which was never committed", st.node, e.text)
		}
		if want := describeChange(committed[i]); e.text != want {
			return fmt.Errorf("a stream at %s got %s, but the cluster committed %s", st.node, e.text, want)
		}
	}
	return nil
}

// compareStreams returns an error unless all events are in the leader's replica.
func (s *sim) compareStreams(streams []*stream) error {
	v, err := s.groupOf(s.resolve("leader")).replica.View()
	if err != nil {
		return err
	}
	defer v.Close()
	for _, st := range streams {
		if err := st.compare(v); err != nil {
			return err
		}
	}
	return nil
}

// startStreams starts a stream at each node, and at the next one to join. Stories with even seeds get none, because
// a follower without a stream learns of commits in another way.
func (w *world) startStreams(clients *sync.WaitGroup) {
	if w.seed%2 == 0 {
		return
	}
	var since uint64
	if l := w.sim.leader(); l != nil {
		_, since = l.group().replica.Applied()
	}
	for i := range w.size + 1 {
		st := &stream{node: fmt.Sprint("n", i+1)}
		w.streams = append(w.streams, st)
		clients.Go(func() { st.run(w.ctx, w.sim, since) })
	}
}

// checkStreams checks that every event was committed.
func (w *world) checkStreams() {
	if err := w.compareStreams(w.streams); err != nil {
		w.errorf("%v", err)
	}
}
