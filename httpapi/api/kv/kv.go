// Package kv uses one list of a todod cluster as a key-value store.
package kv

import (
	"context"
	"encoding/base64"
	"errors"
	"iter"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"todod/httpapi/api"
)

// The errors that a caller tests with errors.Is.
var (
	ErrNotFound error = api.CodeNotFound     // the key is missing, or the caller may not read the list
	ErrChanged  error = api.CodePrecondition // an If does not hold
	ErrLockLost       = api.ErrLockLost      // Lead could not keep its key
)

// Store is one list. It may be used concurrently. Create one for each list and share it, because it sends concurrent
// calls of Get, Put and Delete together.
type Store struct {
	client *api.Client
	list   string

	writes    combiner[Op]
	reads     combiner[*api.Value]
	unsettled sync.Map    // by key: a channel that is closed when a write ends whose caller has left
	wasLarge  atomic.Bool // the last value that Get returned
}

const (
	// maxSmall is the size of the largest value that shares a request. A larger one is cheaper without JSON.
	maxSmall = 8 << 10
	// maxWriteBytes limits the keys and values of combined writes. Their log entry is smaller than that of the largest value.
	maxWriteBytes = 400 << 10
	// maxReadBytes limits the keys of combined reads. They are in the URL, for which proxies allow about 8 KiB.
	maxReadBytes = 2 << 10
)

// New returns the store in a list, such as "ann/app". The first put creates the list.
func New(client *api.Client, list string) *Store {
	s := &Store{client: client, list: list}
	s.writes = combiner[Op]{sendAll: s.commit, maxBytes: maxWriteBytes, patience: client.Patience()}
	s.reads = combiner[*api.Value]{sendAll: s.getAll, maxBytes: maxReadBytes, patience: client.Patience()}
	return s
}

// Get returns the value of a key and its version, or ErrNotFound. The version of a missing key is "".
func (s *Store) Get(ctx context.Context, key string) (value, version string, err error) {
	got := &api.Value{Key: key}
	alone := func() error {
		value, meta, err := s.client.GetValue(ctx, s.list, key, api.ReadOptions{})
		got.Value, got.ETag = value, strings.Trim(meta.ETag, `"`)
		return err
	}
	if s.wasLarge.Load() {
		err = alone()
	} else {
		_, err = s.reads.do(ctx, got, len(key), alone)
	}

	if err != nil {
		if e := api.AsError(err); e != nil {
			e.Outcome = api.NotApplied // a read changes nothing
		}
		return "", "", err
	}
	if got.ETag == "" {
		return "", "", &api.Error{Status: http.StatusNotFound, Code: string(api.CodeNotFound), Outcome: api.NotApplied,
			Detail: "the list has no value with this key"}
	}
	s.wasLarge.Store(len(got.Value) > maxSmall)
	return got.Value, `"` + got.ETag + `"`, nil
}

// getAll fills in the values of the keys that exist.
func (s *Store) getAll(ctx context.Context, wanted []*api.Value) error {
	keys := make([]string, len(wanted))
	for i, want := range wanted {
		keys[i] = want.Key
	}
	found, err := s.client.GetValues(ctx, s.list, keys, api.ReadOptions{})
	for _, want := range wanted {
		*want = found[want.Key]
	}
	return err
}

// Put stores a value, which is any bytes up to 512 KiB.
func (s *Store) Put(ctx context.Context, key, value string) error {
	if err := s.settle(ctx, key); err != nil {
		return err
	}
	alone := func() error {
		_, err := s.client.PutValue(ctx, s.list, key, value, api.WriteOptions{})
		return err
	}
	if len(value) > maxSmall {
		return alone()
	}
	return s.write(ctx, Put(key, value), len(value), alone)
}

// Delete deletes a key permanently. A missing key is no error.
func (s *Store) Delete(ctx context.Context, key string) error {
	if err := s.settle(ctx, key); err != nil {
		return err
	}
	return s.write(ctx, Delete(key), 0, func() error { return s.commit(ctx, []Op{Delete(key)}) })
}

// write performs a step without a condition, together with those of concurrent calls.
func (s *Store) write(ctx context.Context, op Op, valueSize int, alone func() error) error {
	key := op.command.Key
	unsettled, err := s.writes.do(ctx, op, len(key)+valueSize, alone)
	if unsettled != nil {
		both := make(chan struct{})
		earlier, hadEarlier := s.unsettled.Swap(key, both)
		go func() {
			<-unsettled
			if hadEarlier {
				<-earlier.(chan struct{})
			}
			s.unsettled.CompareAndDelete(key, both)
			close(both)
		}()
	}
	return err
}

// settle waits until no write of a key is retried for a caller that has left. Such a write must not undo the caller's next one.
func (s *Store) settle(ctx context.Context, key string) error {
	unsettled, ok := s.unsettled.Load(key)
	if !ok {
		return nil
	}
	select {
	case <-unsettled.(chan struct{}):
		return nil
	case <-ctx.Done():
		return endedError(ctx, api.NotApplied)
	}
}

// Op is one step of Commit.
type Op struct{ command api.Command }

// Put is the step that stores a value.
func Put(key, value string) Op {
	if utf8.ValidString(value) {
		return Op{api.Command{Op: "put", Key: key, Value: &value}}
	}
	return Op{api.Command{Op: "put", Key: key, Base64: new(base64.StdEncoding.EncodeToString([]byte(value)))}}
}

// For gives a put a lifetime, from one second to 24 hours.
func (op Op) For(ttl time.Duration) Op {
	op.command.TTL = new(uint64(math.Ceil(ttl.Seconds())))
	return op
}

// Delete is the step that deletes a key permanently.
func Delete(key string) Op {
	return Op{api.Command{Op: "delete", Key: key, MissingOK: true, Purge: true}}
}

// If is the step that requires the version that Get returned.
func If(key, version string) Op {
	if version == "" {
		return Op{api.Command{Op: "check", Key: key, IfNoneMatch: "*"}}
	}
	return Op{api.Command{Op: "check", Key: key, IfMatch: version}}
}

// Commit applies all steps or none. It fails with ErrChanged if an If does not hold.
func (s *Store) Commit(ctx context.Context, ops ...Op) error {
	for _, op := range ops {
		if err := s.settle(ctx, op.command.Key); err != nil {
			return err
		}
	}
	return s.commit(ctx, ops)
}

func (s *Store) commit(ctx context.Context, ops []Op) error {
	commands := make([]api.Command, len(ops))
	for i := range ops {
		commands[i] = ops[i].command
		commands[i].List = s.list
	}
	_, err := s.client.Apply(ctx, api.Batch{Commands: commands}, api.WriteOptions{})
	return err
}

// Update replaces a value by what change returns, which gets "" for a missing key. It repeats that if somebody else was faster.
func (s *Store) Update(ctx context.Context, key string, change func(old string) (string, error)) error {
	for {
		old, version, err := s.Get(ctx, key)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		value, err := change(old)
		if err != nil {
			return err
		}
		err = s.Commit(ctx, If(key, version), Put(key, value))
		if !errors.Is(err, ErrChanged) {
			return err
		}
	}
}

// List returns the keys with a prefix and their values, as they were at one moment.
func (s *Store) List(ctx context.Context, prefix string) (map[string]string, error) {
	all, err := s.client.LoadValues(ctx, s.list, api.WatchedValues{Prefix: prefix})
	if err != nil {
		return nil, err
	}
	values := make(map[string]string, len(all.Put))
	for key, put := range all.Put {
		values[key] = put.Value
	}
	return values, nil
}

// State is what Follow yields.
type State struct {
	Values  map[string]string // Follow changes it after the loop's body: clone it to keep or to share it
	Changed []string          // the keys that were put or deleted since the last State, sorted
}

// Follow yields the result of List, and again after each change of it. It goes on after an error, until ctx ends.
func (s *Store) Follow(ctx context.Context, prefix string) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		state := State{Values: map[string]string{}}
		isDue := true // the caller needs the next state, even if nothing has changed
		for {
			for change, err := range s.client.WatchValues(ctx, s.list, api.WatchedValues{Prefix: prefix}) {
				state.apply(change)
				if (isDue || err != nil || len(state.Changed) > 0) && !yield(state, err) {
					return
				}
				isDue = err != nil
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Second):
			}
		}
	}
}

func (s *State) apply(change api.ValueChange) {
	s.Changed = nil
	mayBeGone := slices.Values(change.Deleted)
	if change.Reset {
		mayBeGone = maps.Keys(s.Values)
	}
	for key := range mayBeGone {
		_, had := s.Values[key]
		if _, stays := change.Put[key]; had && !stays {
			delete(s.Values, key)
			s.Changed = append(s.Changed, key)
		}
	}
	for key, put := range change.Put {
		if old, had := s.Values[key]; !had || old != put.Value {
			s.Values[key] = put.Value
			s.Changed = append(s.Changed, key)
		}
	}
	slices.Sort(s.Changed)
}

// Lead waits until a key is missing, puts the value, and keeps it while work runs. If the process dies, the key expires
// after ttl. If the key is lost, Lead cancels the context of work and fails with ErrLockLost.
// A paused process notices that too late, so work should begin each Commit with held, which gives ErrChanged once the key is lost.
func (s *Store) Lead(ctx context.Context, key, value string, ttl time.Duration, work func(ctx context.Context, held Op) error) error {
	return s.client.Lead(ctx, s.list, key, value, ttl, math.MaxInt64, func(ctx context.Context, id uint64) error {
		return work(ctx, Op{api.Command{Op: "check", ID: id, IfMatch: "*"}})
	})
}
