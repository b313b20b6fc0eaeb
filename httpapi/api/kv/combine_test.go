package kv_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

// slowNode is a node behind a link with a fixed round trip, in virtual time. It accepts all writes, and each key has its
// own name as its value. Like a node of 0.13.0, it refuses a read of named keys.
type slowNode struct {
	roundTrip time.Duration
	began     time.Time

	mu        sync.Mutex
	requests  []string // each with the time at which it left, such as "10ms batch a=1 b=2"
	cancelled int
}

func newSlowNode(t *testing.T, roundTrip time.Duration) (*slowNode, *kv.Store) {
	n := &slowNode{roundTrip: roundTrip, began: time.Now()}
	client, err := api.NewClient([]string{"n1:1"}, api.Options{Transport: n})
	if err != nil {
		t.Fatal(err)
	}
	return n, kv.New(client, "app")
}

func (n *slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	n.mu.Lock()
	n.requests = append(n.requests, fmt.Sprint(time.Since(n.began), " ", describe(r)))
	n.mu.Unlock()

	select {
	case <-time.After(n.roundTrip):
	case <-r.Context().Done():
		n.mu.Lock()
		defer n.mu.Unlock()
		n.cancelled++
		return nil, r.Context().Err()
	}

	w := httptest.NewRecorder()
	w.Header().Set("Todod-Index", "1")
	switch {
	case r.Method != http.MethodGet:
		w.WriteHeader(http.StatusNoContent)
	case r.URL.Query().Has("key"):
		w.WriteHeader(http.StatusBadRequest)
	default:
		w.Header().Set("ETag", `"1.1"`)
		io.WriteString(w, path.Base(r.URL.Path))
	}
	return w.Result(), nil
}

func describe(r *http.Request) string {
	if r.Method != http.MethodPost {
		return r.Method + " " + path.Base(r.URL.RequestURI())
	}
	var batch api.Batch
	check(json.NewDecoder(r.Body).Decode(&batch))
	words := []string{"batch"}
	for _, put := range batch.Commands {
		words = append(words, put.Key+"="+*put.Value)
	}
	return strings.Join(words, " ")
}

func (n *slowNode) wantRequests(t *testing.T, want ...string) {
	t.Helper()
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(n.requests, want) {
		t.Errorf("the requests were %q, want %q", n.requests, want)
	}
}

// startPut begins a put, and waits until that is blocked. The channel gets its result.
func startPut(ctx context.Context, s *kv.Store, key, value string) <-chan error {
	result := make(chan error, 1)
	go func() { result <- s.Put(ctx, key, value) }()
	synctest.Wait()
	return result
}

func TestLoneCallsNeverWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, 10*time.Millisecond)
		check(s.Put(t.Context(), "a", "1"))
		check(s.Put(t.Context(), "b", "2"))
		_, _, err := s.Get(t.Context(), "a")
		check(err)
		n.wantRequests(t, "0s PUT a", "10ms PUT b", "20ms GET a")
	})
}

// Waiting calls leave together and in their order when the earlier request ends. On a slow link they wait only 20 ms.
func TestWaitingCallsLeaveTogether(t *testing.T) {
	for roundTrip, leaves := range map[time.Duration]string{5 * time.Millisecond: "5ms", time.Second: "20ms"} {
		synctest.Test(t, func(t *testing.T) {
			n, s := newSlowNode(t, roundTrip)
			startPut(t.Context(), s, "first", "0")
			startPut(t.Context(), s, "a", "1")
			startPut(t.Context(), s, "b", "2")
			check(<-startPut(t.Context(), s, "a", "3"))
			n.wantRequests(t, "0s PUT first", leaves+" batch a=1 b=2 a=3")
		})
	}
}

func TestFullGroupsAndLargeValuesLeaveAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, time.Second)
		startPut(t.Context(), s, "first", "0")
		startPut(t.Context(), s, "large", strings.Repeat("v", 20<<10))
		for range 100 {
			startPut(t.Context(), s, "k", "v")
		}
		n.wantRequests(t, "0s PUT first", "0s PUT large", "0s batch"+strings.Repeat(" k=v", 100))
		time.Sleep(time.Second)
	})
}

func TestCallThatEndsWhileWaitingIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, 10*time.Millisecond)
		short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		startPut(t.Context(), s, "first", "0")
		ended := startPut(short, s, "a", "1")
		check(<-startPut(t.Context(), s, "b", "2"))

		if err := <-ended; !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, kv.ErrUnknownOutcome) {
			t.Errorf("the put gave %v, want a timeout with a known outcome", err)
		}
		n.wantRequests(t, "0s PUT first", "10ms batch b=2")
	})
}

// A call that ends in flight has an unknown outcome. The request goes on until its last caller has left.
func TestCallsThatEndInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, time.Second)
		ctxA, endA := context.WithCancel(t.Context())
		ctxB, endB := context.WithCancel(t.Context())
		first := startPut(t.Context(), s, "first", "0")
		results := []<-chan error{startPut(ctxA, s, "a", "1"), startPut(ctxB, s, "b", "2")}
		time.Sleep(100 * time.Millisecond)

		for wantCancelled, end := range []func(){endA, endB} {
			end()
			if err := <-results[wantCancelled]; !errors.Is(err, kv.ErrUnknownOutcome) {
				t.Errorf("the put gave %v, want an unknown outcome", err)
			}
			synctest.Wait()
			if n.cancelled != wantCancelled {
				t.Errorf("%d requests were cancelled, want %d", n.cancelled, wantCancelled)
			}
		}
		check(<-first)
	})
}

func TestNextPutWaitsForAnAbandonedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, time.Second)
		short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		startPut(t.Context(), s, "first", "0")
		startPut(t.Context(), s, "other", "1")
		<-startPut(short, s, "key", "old")

		check(s.Commit(t.Context(), kv.Put("key", "new")))
		n.wantRequests(t, "0s PUT first", "20ms batch other=1 key=old", "1.02s batch key=new")
	})
}

func TestGetsGoAloneIfTheirGroupIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, s := newSlowNode(t, 10*time.Millisecond)
		var callers sync.WaitGroup
		for _, key := range []string{"first", "a", "b"} {
			callers.Go(func() {
				if value, _, err := s.Get(t.Context(), key); value != key {
					t.Errorf("the get of %s gave %q, %v", key, value, err)
				}
			})
			synctest.Wait()
		}
		callers.Wait()
		slices.Sort(n.requests)
		n.wantRequests(t, "0s GET first", "10ms GET values?key=a&key=b", "20ms GET a", "20ms GET b")
	})
}
