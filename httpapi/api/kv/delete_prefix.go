package kv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"todod/httpapi/api"
)

// A part of DeletePrefix stays well below the limits of Commit, which also count the deleted values.
const (
	maxPartKeys  = 500
	maxPartBytes = 256 << 10
)

// DeletePrefix deletes all keys that begin with a prefix, permanently and as [Store.Delete] does. It refuses an empty prefix.
//
// It works in parts, so it takes any number of keys but is not atomic. Readers can see some keys gone and others not, and a
// key that is put meanwhile may stay. After an error, call it again to delete the rest.
//
// It keeps a key below which people have added open work. After deleting the others, it returns an error that names such keys.
func (s *Store) DeletePrefix(ctx context.Context, prefix string) error {
	if prefix == "" {
		return errors.New("the prefix must not be empty, because that would delete all keys: name the beginning of the keys")
	}

	needed, rev, err := s.neededKeys(ctx, prefix)
	if err != nil {
		return readError(err)
	}

	var part []Op
	partBytes := 0
	for found, err := range s.client.AllKeys(ctx, s.list, prefix, api.ReadOptions{}) {
		if err != nil {
			return readError(err)
		}
		if slices.Contains(needed, found.UID) {
			continue
		}
		part = append(part, Delete(found.UID))
		partBytes += len(found.Title) + len(found.Notes)
		if len(part) < maxPartKeys && partBytes < maxPartBytes {
			continue
		}
		if err := s.deletePart(ctx, rev, part); err != nil {
			return err
		}
		part = part[:0]
		partBytes = 0
	}
	if err := s.deletePart(ctx, rev, part); err != nil {
		return err
	}

	if len(needed) > 0 {
		return fmt.Errorf("the keys %.500q were kept, because people have open work below them: ask them, or use Delete for each",
			strings.Join(needed, ", "))
	}
	return nil
}

// deletePart deletes some keys, unless people have added open work below them since a rev.
func (s *Store) deletePart(ctx context.Context, rev uint64, part []Op) error {
	err := s.commitAsOf(ctx, rev, part)
	if errors.Is(err, ErrChanged) {
		return errors.New("people have just changed their work below one of the keys: delete the prefix again")
	}
	return err
}

// neededKeys returns the keys with a prefix that have open work without that prefix below them, in their order.
// rev is that of its first read.
func (s *Store) neededKeys(ctx context.Context, prefix string) (needed []string, rev uint64, err error) {
	_, first, err := s.client.FindKeys(ctx, s.list, api.KeysQuery{Prefix: prefix, Limit: 1}, api.ReadOptions{})
	if err != nil {
		return nil, 0, err
	}

	parents := api.KeysQuery{Prefix: prefix, Filter: "has:sub"}
	for parent, err := range s.client.AllFoundKeys(ctx, s.list, parents, api.ReadOptions{}) {
		if err != nil {
			return nil, 0, err
		}
		isNeeded, err := s.hasOpenWorkBelow(ctx, parent.ID, prefix)
		if err != nil {
			return nil, 0, err
		}
		if isNeeded {
			needed = append(needed, parent.UID)
		}
	}
	return needed, first.Index, nil
}

// hasOpenWorkBelow reports whether an entry has an open subtask, at any depth, whose key lacks a prefix.
func (s *Store) hasOpenWorkBelow(ctx context.Context, id uint64, prefix string) (bool, error) {
	for subtask, err := range s.client.AllEntries(ctx, s.list, api.EntriesQuery{Parent: &id}, api.ReadOptions{}) {
		if err != nil {
			return false, err
		}
		if !subtask.Done && !strings.HasPrefix(subtask.UID, prefix) {
			return true, nil
		}
		if found, err := s.hasOpenWorkBelow(ctx, subtask.ID, prefix); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
