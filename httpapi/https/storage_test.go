package https

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"testing"
	"time"
)

// storage meets the contracts of certmagic.Storage and certmagic.Locker.
func TestStorage(t *testing.T) {
	n := startNode(t)
	s, other := newStorage(n), newStorage(n)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for _, key := range []string{"a/b/one", "a/b/two", "a/c", "ab/c"} {
		if err := s.Store(ctx, key, []byte("value of "+key)); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := other.Load(ctx, "a/c"); string(got) != "value of a/c" || err != nil {
		t.Errorf("another node loads a/c as %q, %v; want its value", got, err)
	}
	for _, key := range []string{"a/b", "a/x", "a/"} {
		if _, err := s.Load(ctx, key); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("load %s: %v", key, err)
		}
	}
	for key, want := range map[string]int64{"a/b": 0, "a/b/one": 16, "a": 0} {
		if info, err := s.Stat(ctx, key); err != nil || info.Size != want || info.IsTerminal != (want > 0) || info.IsTerminal && time.Since(info.Modified) > time.Minute {
			t.Errorf("Stat(%s) = %+v, %v; want the size %d, and a recent time for a file", key, info, err, want)
		}
	}
	for _, c := range []struct {
		key       string
		recursive bool
		want      []string
	}{
		{"", false, []string{"a", "ab"}},
		{"a", false, []string{"a/b", "a/c"}},
		{"a", true, []string{"a/b", "a/b/one", "a/b/two", "a/c"}},
	} {
		if got, err := s.List(ctx, c.key, c.recursive); !slices.Equal(got, c.want) || err != nil {
			t.Errorf("list %q: %q, %v, want %q", c.key, got, err, c.want)
		}
	}
	if err := errors.Join(s.Delete(ctx, "a"), s.Delete(ctx, "nothing")); err != nil || s.Exists(ctx, "a") || s.Exists(ctx, "a/c") || !s.Exists(ctx, "ab/c") {
		t.Errorf("delete: %v", err)
	}

	// One process at a time holds a lock, and the next one gets it when it is released.
	if err := s.Lock(ctx, "x"); err != nil {
		t.Fatal(err)
	}
	soon, stop := context.WithTimeout(ctx, 50*time.Millisecond)
	defer stop()
	if err := other.Lock(soon, "x"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("locking a held lock: got %v, want a timeout", err)
	}
	if err := errors.Join(other.Unlock(ctx, "x"), s.Unlock(ctx, "x"), other.Lock(ctx, "x")); err != nil {
		t.Error(err)
	}
}
