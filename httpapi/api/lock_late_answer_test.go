package api_test

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// lateWrites is a transport that passes each request on, but keeps the answers to the first writes until their client gives up.
type lateWrites struct {
	left   atomic.Int32 // how many more answers are kept
	onKeep func()
}

func (l *lateWrites) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodGet || l.left.Add(-1) < 0 {
		return http.DefaultTransport.RoundTrip(r)
	}
	resp, err := http.DefaultTransport.RoundTrip(r.WithContext(context.WithoutCancel(r.Context())))
	if err != nil {
		return nil, err
	}
	resp.Body.Close()
	l.onKeep()
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestLockWithLateAnswers(t *testing.T) {
	direct, stop := connect()
	t.Cleanup(stop)
	lateClient := func(t *testing.T, answers int32, onKeep func()) (context.Context, *api.Client) {
		t.Parallel()
		transport := &lateWrites{onKeep: onKeep}
		transport.left.Store(answers)
		c, err := api.NewClient(direct.Addrs(), api.Options{Transport: transport, Patience: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		t.Cleanup(cancel)
		return ctx, c
	}
	wantFree := func(ctx context.Context, t *testing.T, key string) {
		t.Helper()
		err := localnode.Until(ctx, func() error {
			if _, _, err := direct.GetValue(ctx, "app", key, api.ReadOptions{}); !errors.Is(err, api.CodeNotFound) {
				return errors.New("the claim is still stored")
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	idle := func(context.Context, uint64) error { return nil }

	t.Run("a waiter takes its own key", func(t *testing.T) {
		ctx, c := lateClient(t, 2, func() {})
		if err := c.WithLock(ctx, "app", "waits", time.Hour, idle); err != nil {
			t.Errorf("WithLock gave %v, want the lock", err)
		}
	})

	t.Run("an old claim is renewed before the work", func(t *testing.T) {
		ctx, c := lateClient(t, 5, func() {}) // these take more than two thirds of the lifetime
		err := c.WithLock(ctx, "app", "old", 7*time.Second, func(working context.Context, _ uint64) error { return working.Err() })
		if err != nil {
			t.Errorf("WithLock gave %v, want the lock until the work ends", err)
		}
	})

	t.Run("a single try releases its claim", func(t *testing.T) {
		ctx, c := lateClient(t, 3, func() {})
		if err := c.TryWithLock(ctx, "app", "once", time.Hour, 0, idle); !errors.Is(err, api.CodeUnreachable) {
			t.Errorf("TryWithLock gave %v, want no answer", err)
		}
		wantFree(ctx, t, "once")
	})

	t.Run("a cancelled waiter releases its claim", func(t *testing.T) {
		waiting, cancel := context.WithCancel(t.Context())
		defer cancel()
		ctx, c := lateClient(t, 1, cancel)
		if err := c.WithLock(waiting, "app", "cancelled", time.Hour, idle); !errors.Is(err, context.Canceled) {
			t.Errorf("WithLock gave %v, want context.Canceled", err)
		}
		wantFree(ctx, t, "cancelled")
	})

	t.Run("a rival with the same value keeps its key", func(t *testing.T) {
		ctx, c := lateClient(t, 1, func() {
			_, deleteErr := direct.DeleteValue(t.Context(), "app", "rival", api.WriteOptions{Purge: true})
			_, putErr := direct.PutValue(t.Context(), "app", "rival", "same", api.WriteOptions{TTL: time.Hour})
			if err := errors.Join(deleteErr, putErr); err != nil {
				t.Error(err)
			}
		})
		if err := c.Lead(ctx, "app", "rival", "same", time.Hour, 0, idle); err == nil {
			t.Error("Lead succeeded, want an error")
		}
		if _, _, err := direct.GetValue(ctx, "app", "rival", api.ReadOptions{}); err != nil {
			t.Errorf("the rival's key is gone: %v", err)
		}
	})
}
