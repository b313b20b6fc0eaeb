package kv

import (
	"context"
	"iter"
	"maps"
	"slices"
	"time"

	"todod/httpapi/api"
)

// List returns the keys that begin with a prefix and their values, as they were at one moment. The prefix "" gives all keys.
func (s *Store) List(ctx context.Context, prefix string) (map[string]string, error) {
	all, err := s.client.LoadValues(ctx, s.list, api.WatchedValues{Prefix: prefix})
	if err != nil {
		return nil, readError(err)
	}
	values := make(map[string]string, len(all.Put))
	for key, put := range all.Put {
		values[key] = put.Value
	}
	return values, nil
}

// State is the keys with a prefix, as they were at one moment.
type State struct {
	// Values has the keys and their values. Follow changes this map after the loop's body, so clone it to keep or to share it.
	Values map[string]string
	// Changed has the keys that got another value or were deleted since the last State, sorted.
	Changed []string
}

// followPause is how long Follow waits after an error.
const followPause = time.Second

// Follow yields the keys that begin with a prefix, and yields them again after each change, until ctx ends. A State never
// has a part of a Commit. A put of the same value is no change. If the list is missing, deleted or renamed, it has no keys.
//
// Follow moves on to another node if its node fails. It yields an error if no node has answered within the client's
// patience, or if the account may no longer read the list. The error comes with the last State, which may then be out of
// date, and Follow tries again each second.
func (s *Store) Follow(ctx context.Context, prefix string) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		state := State{Values: map[string]string{}}
		for {
			isFirst := true // the caller needs the first state, even if it is empty or unchanged
			for change, err := range s.client.WatchValues(ctx, s.list, api.WatchedValues{Prefix: prefix}) {
				if ctx.Err() != nil {
					return
				}
				state.apply(change)
				isNews := isFirst || err != nil || len(state.Changed) > 0
				if isNews && !yield(state, readError(err)) {
					return
				}
				isFirst = false
			}

			select {
			case <-ctx.Done():
				return
			case <-time.After(followPause):
			}
		}
	}
}

// apply updates the values, and records which keys differ now.
func (s *State) apply(change api.ValueChange) {
	s.Changed = nil

	mayBeGone := slices.Values(change.Deleted)
	if change.Reset {
		mayBeGone = maps.Keys(s.Values)
	}
	for key := range mayBeGone {
		_, existed := s.Values[key]
		_, stays := change.Put[key]
		if existed && !stays {
			delete(s.Values, key)
			s.Changed = append(s.Changed, key)
		}
	}

	for key, put := range change.Put {
		old, existed := s.Values[key]
		if !existed || old != put.Value {
			s.Values[key] = put.Value
			s.Changed = append(s.Changed, key)
		}
	}
	slices.Sort(s.Changed)
}
