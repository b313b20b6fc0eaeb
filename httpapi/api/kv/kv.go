// Package kv uses one list of a todod cluster as a key-value store.
//
//	client, err := api.NewClient([]string{"10.0.0.1:5454", "10.0.0.2:5454", "10.0.0.3:5454"}, api.Options{})
//	store := kv.New(client, "app")
//	err = store.Put(ctx, "db/host", "10.0.0.7")
//
// A key is UTF-8 of at most 255 bytes, and a value is any bytes up to 512 KiB. Reads are linearizable. A call moves on to
// another node if its node fails, and a write is applied at most once. A call whose context has no deadline keeps trying
// for the client's patience, which is 10 seconds by default.
//
// Concurrent calls of Get, Put and Delete share requests, which makes them several times as fast. A lone call never waits.
package kv

import (
	"context"
	"strings"
	"sync/atomic"

	"todod/httpapi/api"
)

// Store is one list. It may be used concurrently. Create one for each list and share it, because only the calls of one
// Store share requests.
type Store struct {
	client *api.Client
	list   string

	writes    combiner[Op]
	reads     combiner[*api.Value]
	abandoned abandonedWrites
	wasLarge  atomic.Bool // the last value that Get returned is larger than maxSmall
}

const (
	// maxSmall is the size of the largest value that shares a request. A larger one is cheaper without JSON.
	maxSmall = 16 << 10
	// maxWriteBytes limits the keys and values of combined writes. Their log entry is smaller than that of the largest value.
	maxWriteBytes = 400 << 10
	// maxReadBytes limits the keys of combined reads. They are in the URL, for which proxies allow about 8 KiB.
	maxReadBytes = 2 << 10
)

// New returns the store in a list, such as "app". A list of another account has its owner in the name, as in "ann/app".
// The first put creates the list.
func New(client *api.Client, list string) *Store {
	s := &Store{client: client, list: list}
	s.writes = combiner[Op]{sendAll: s.commit, maxBytes: maxWriteBytes}
	s.reads = combiner[*api.Value]{sendAll: s.getAll, maxBytes: maxReadBytes}
	return s
}

// withPatience adds the client's patience as a deadline if ctx has none. A call needs that before it waits for other calls,
// whose deadlines may be later.
func (s *Store) withPatience(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, s.client.Patience())
}

// Get returns the value of a key, and its version for [If]. It fails with [ErrNotFound] for a missing key, whose version is "".
func (s *Store) Get(ctx context.Context, key string) (value, version string, err error) {
	ctx, cancel := s.withPatience(ctx)
	defer cancel()
	got := &api.Value{Key: key}
	getAlone := func() error {
		value, meta, err := s.client.GetValue(ctx, s.list, key, api.ReadOptions{})
		got.Value = value
		got.ETag = strings.Trim(meta.ETag, `"`)
		return err
	}
	if s.wasLarge.Load() {
		err = getAlone()
	} else {
		_, err = s.reads.do(ctx, got, len(key), getAlone)
	}

	if err != nil {
		return "", "", readError(err)
	}
	if got.ETag == "" {
		return "", "", readError(errMissingKey)
	}
	s.wasLarge.Store(len(got.Value) > maxSmall)
	return got.Value, got.ETag, nil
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

// Put stores a value under a key. A key that had a lifetime becomes permanent. For a key that expires, see [Op.For].
func (s *Store) Put(ctx context.Context, key, value string) error {
	patient, cancel := s.withPatience(ctx)
	defer cancel()
	if err := s.abandoned.await(patient, key); err != nil {
		return storeError(err)
	}

	putAlone := func(ctx context.Context) error {
		_, err := s.client.PutValue(ctx, s.list, key, value, api.WriteOptions{})
		return err
	}
	if len(value) > maxSmall {
		return storeError(putAlone(ctx)) // an upload that makes progress may outlast the patience
	}
	return s.write(patient, Put(key, value), len(value), func() error { return putAlone(patient) })
}

// Delete deletes a key permanently, with its earlier values. That cannot be undone. A missing key is no error.
//
// A key that a person has made more than a value, such as by giving it a title or a date, goes to the list's trash instead.
// That needs cluster version 10.
func (s *Store) Delete(ctx context.Context, key string) error {
	ctx, cancel := s.withPatience(ctx)
	defer cancel()
	if err := s.abandoned.await(ctx, key); err != nil {
		return storeError(err)
	}
	op := Delete(key)
	return s.write(ctx, op, 0, func() error { return s.commit(ctx, []Op{op}) })
}

// write performs a step without a condition, together with those of concurrent calls.
func (s *Store) write(ctx context.Context, op Op, valueSize int, writeAlone func() error) error {
	key := op.command.Key
	requestEnded, err := s.writes.do(ctx, op, len(key)+valueSize, writeAlone)
	if requestEnded != nil {
		s.abandoned.add(key, requestEnded)
	}
	return storeError(err)
}
