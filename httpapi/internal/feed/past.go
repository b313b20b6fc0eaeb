package feed

import (
	"context"
	"sort"
	"sync"

	"todod/fsm"
)

const (
	// pastBlock is how many past changes are read together. A block begins at a multiple of it, so that followers at
	// different revs ask for the same blocks.
	pastBlock = 256
	// maxPastBytes limits the cached blocks. They hold some 40,000 small changes.
	maxPastBytes = 8 << 20
)

// past caches the keys of changes from before the start of a feed. When a node fails, its watchers resume together, each from
// its last heartbeat. They share one reading of the changes since then.
type past struct {
	mu     sync.Mutex
	blocks map[uint64]block // by the rev after which they begin
	bytes  int
}

// block holds the changes after some rev, up to upto.
type block struct {
	events []*Event
	upto   uint64
}

// Past returns the next events after a rev, for a follower that is behind the feed. They have only Rev and Keys. There are none
// if the feed cannot tell, and the follower must then read the replica.
func (f *Feed) Past(ctx context.Context, rev uint64) []*Event {
	window, err := f.hub.Source.Window(ctx, fsm.Window{})
	from := max(rev-rev%pastBlock, window.First-1, window.AfterGaps())
	if err != nil || from > rev {
		return nil
	}

	f.past.mu.Lock()
	defer f.past.mu.Unlock()
	for {
		b, ok := f.blockAfter(from)
		if !ok {
			return nil
		}
		if b.upto > rev {
			next := sort.Search(len(b.events), func(i int) bool { return b.events[i].Rev > rev })
			return b.events[next:]
		}
		from = b.upto // large changes have cut the block short
	}
}

// blockAfter returns the block that begins after a rev. ok is false if the replica lacks it. The caller holds past.mu.
func (f *Feed) blockAfter(from uint64) (b block, ok bool) {
	p := &f.past
	if cached, ok := p.blocks[from]; ok {
		return cached, true
	}
	changes, upto, window, err := f.hub.Source.Changes("", from, int(pastBlock-from%pastBlock), readBytes)
	if err != nil || window.Epoch != f.epoch || !window.Has(from) || upto == from {
		return b, false
	}

	if p.blocks == nil || p.bytes > maxPastBytes {
		p.blocks = map[uint64]block{}
		p.bytes = 0
	}
	b = block{events: make([]*Event, len(changes)), upto: upto}
	for i := range changes {
		b.events[i] = &Event{Rev: changes[i].Rev, Keys: keysOf(&changes[i])}
		p.bytes += b.events[i].size()
	}
	p.blocks[from] = b
	return b, true
}
