package kv

import (
	"maps"
	"slices"
	"sync"

	"todod/httpapi/api"
)

// A backlog merges the changes that arrive while the body of a loop over Follow runs. It holds only the newest keys and
// those of the loop's State, however many changes arrive.
type backlog struct {
	arrived chan struct{} // has a token after add or fail

	mu      sync.Mutex
	newest  map[string]string
	differs map[string]optional // the keys in which newest differs from the loop's State, with their values in that State
	isFirst bool                // a watch has begun, so the loop needs a State even if nothing differs
	err     error               // why the last watch has ended; nil once another has begun
}

// optional is a value, or the lack of one.
type optional struct {
	value  string
	exists bool
}

func newBacklog() *backlog {
	return &backlog{arrived: make(chan struct{}, 1), newest: map[string]string{}, differs: map[string]optional{}}
}

// add applies a change. isFirst says that it is the first of its watch.
func (b *backlog) add(change api.ValueChange, isFirst bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	mayBeGone := slices.Values(change.Deleted)
	if change.Reset {
		mayBeGone = maps.Keys(b.newest)
	}
	for key := range mayBeGone {
		if _, stays := change.Put[key]; !stays {
			b.set(key, optional{})
		}
	}
	for key, put := range change.Put {
		b.set(key, optional{put.Value, true})
	}

	b.isFirst = b.isFirst || isFirst
	b.err = nil
	b.wake()
}

// set stores or deletes one key, and records whether it now differs from the loop's State.
func (b *backlog) set(key string, next optional) {
	seen, differed := b.differs[key]
	if !differed {
		seen.value, seen.exists = b.newest[key]
	}
	if next == seen {
		delete(b.differs, key)
	} else {
		b.differs[key] = seen
	}

	if next.exists {
		b.newest[key] = next.value
	} else {
		delete(b.newest, key)
	}
}

// fail records the error with which a watch has ended.
func (b *backlog) fail(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.err = err
	b.wake()
}

func (b *backlog) wake() {
	select {
	case b.arrived <- struct{}{}:
	default:
	}
}

// take brings the loop's State up to date, and reports whether the loop needs a turn. An error gets a turn of its own after
// the changes, because many loops ignore a State that comes with an error.
func (b *backlog) take(state *State) (isNews bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	state.Changed = slices.Sorted(maps.Keys(b.differs))
	if !b.isFirst && len(state.Changed) == 0 {
		err = b.err
		b.err = nil
		return err != nil, err
	}

	for _, key := range state.Changed {
		if value, exists := b.newest[key]; exists {
			state.Values[key] = value
		} else {
			delete(state.Values, key)
		}
	}
	b.differs = map[string]optional{} // clearing would keep the room of a whole load
	b.isFirst = false
	return true, nil
}
