package kv_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/api/kv"
)

// No node answers. A call without a deadline shares its request with a call that has a minute, or waits for such a request.
func TestCallKeepsItsOwnPatience(t *testing.T) {
	put := func(ctx context.Context, s *kv.Store) error { return s.Put(ctx, "key", "1") }
	get := func(ctx context.Context, s *kv.Store) error {
		_, _, err := s.Get(ctx, "key")
		return err
	}
	for name, c := range map[string]struct {
		call           func(context.Context, *kv.Store) error
		afterAbandoned bool
	}{
		"a put":              {put, false},
		"a get":              {get, false},
		"a put that waits":   {put, true},
		"a delete that does": {func(ctx context.Context, s *kv.Store) error { return s.Delete(ctx, "key") }, true},
		"a commit that does": {func(ctx context.Context, s *kv.Store) error { return s.Commit(ctx, kv.Put("key", "1")) }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, s := newSlowNode(t, time.Hour)
			long, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for _, key := range []string{"alone", "grouped"} {
				go s.Put(long, key, "1")
				go s.Get(long, key)
				synctest.Wait()
			}
			if c.afterAbandoned {
				short, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_ = put(short, s) // its request goes on for the other caller
			}

			began := time.Now()
			err := c.call(t.Context(), s)
			if took := time.Since(began); took != 10*time.Second || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s gave %v after %v, want a timeout after the patience of 10 s", name, err, took)
			}
		})
	}
}
