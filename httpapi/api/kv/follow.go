package kv

import (
	"context"
	"iter"
	"sync"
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

// Follow yields the keys that begin with a prefix, and yields them again whenever they have changed, until ctx ends. Each turn
// of the loop gets the newest State, so a slow loop skips those between. For every single change, use [api.Client.WatchValues].
// A State never has a part of a Commit. A put of the same value is no change.
//
// If the list is missing or deleted, it has no keys.
//
// Follow moves on to another node if its node fails. It yields an error if no node has answered within the client's
// patience, if the list was renamed, or if the account may no longer read it. The error comes with the last State, which may
// then be out of date, and Follow tries again each second.
func (s *Store) Follow(ctx context.Context, prefix string) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		news := newBacklog()
		var watcher sync.WaitGroup
		watcher.Go(func() { s.watch(ctx, prefix, news) })
		defer watcher.Wait()
		defer cancel()

		state := State{Values: map[string]string{}}
		for ctx.Err() == nil {
			isNews, err := news.take(&state)
			if isNews {
				if !yield(state, err) {
					return
				}
				continue
			}
			select {
			case <-news.arrived:
			case <-ctx.Done():
			}
		}
	}
}

// watch adds the changes of the keys with a prefix to a backlog, until ctx ends.
func (s *Store) watch(ctx context.Context, prefix string, news *backlog) {
	for {
		isFirst := true
		for change, err := range s.client.WatchValues(ctx, s.list, api.WatchedValues{Prefix: prefix}) {
			if err != nil {
				news.fail(readError(err))
				break
			}
			news.add(change, isFirst)
			isFirst = false
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(followPause):
		}
	}
}
