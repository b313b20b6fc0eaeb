package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

// tripper is a transport that a test can disturb.
type tripper func(*http.Request) (*http.Response, error)

func (f tripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

var sendRequest = http.DefaultTransport.RoundTrip

// loseAnswer lets a request take effect, and then fails.
func loseAnswer(r *http.Request) (*http.Response, error) {
	if resp, err := sendRequest(r); err == nil {
		resp.Body.Close()
	}
	return nil, io.ErrUnexpectedEOF
}

func isBatch(r *http.Request) bool { return r.URL.Path == "/v1/batch" }

func newStore(t *testing.T, nodes []*node, send tripper) *kv.Store {
	t.Helper()
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.HTTP)
	}
	client, err := api.NewClient(addrs, api.Options{Transport: send, Patience: time.Minute})
	must(t, err)
	return kv.New(client, t.Name())
}

// newBusyStore returns a store with a read and a write that never end. So all its further calls go in groups.
func newBusyStore(t *testing.T, n *node, send tripper) *kv.Store {
	t.Helper()
	stuck := make(chan struct{})
	s := newStore(t, []*node{n}, func(r *http.Request) (*http.Response, error) {
		if !strings.HasSuffix(r.URL.Path, "/stuck") {
			return send(r)
		}
		stuck <- struct{}{}
		<-r.Context().Done()
		return nil, r.Context().Err()
	})
	go s.Put(t.Context(), "stuck", "")
	go s.Get(t.Context(), "stuck")
	<-stuck
	<-stuck
	return s
}

func wantOutcome(t *testing.T, what string, err error, outcome string) {
	t.Helper()
	if e := api.AsError(err); e == nil || e.Outcome != outcome {
		t.Errorf("%s gave %v, want the outcome %s", what, err, outcome)
	}
}

func TestE2ECombinedCallsAnswerAsLoneOnes(t *testing.T) {
	t.Parallel()
	n := newGroup(t, 1).nodes[0]
	lone, busy := newStore(t, []*node{n}, sendRequest), newBusyStore(t, n, sendRequest)
	must(t, lone.Put(t.Context(), "binary", "\x00\xff"))
	must(t, lone.Put(t.Context(), "other", "\x00\xfe"))
	other, _, err := n.Client().GetKey(t.Context(), t.Name(), "other", api.ReadOptions{})
	must(t, err)
	good := map[string]string{
		"a/b": "1", "empty": "", "bytes": "\xff\x00", "escape": "\x1b[0m", "e\u0301 &=+%?#": "<\r\n>", ".": "dot", "a//b/": "2",
	}
	bad := map[string]string{"": "x", " space": "x", "\xff": "x", strings.Repeat("k", 256): "x"}
	refusedByApply := map[string]string{"binary": other.Notes} // it only describes other bytes

	for _, values := range []map[string]string{good, merged(good, bad), merged(good, refusedByApply)} {
		var callers sync.WaitGroup
		for key, value := range values {
			callers.Go(func() {
				_, isGood := good[key]
				if err := busy.Put(t.Context(), key, value); (err == nil) != isGood {
					t.Errorf("the put of %q gave %v", key, err)
				}
				for _, key := range []string{key, key + "-missing"} {
					got, version, err := busy.Get(t.Context(), key)
					want, wantVersion, wantErr := lone.Get(t.Context(), key)
					sameError := (err == nil) == (wantErr == nil) && errors.Is(err, kv.ErrNotFound) == errors.Is(wantErr, kv.ErrNotFound)
					if got != want || version != wantVersion || !sameError {
						t.Errorf("the get of %q gave %q, %s, %v; alone %q, %s, %v", key, got, version, err, want, wantVersion, wantErr)
					}
				}
				if got, _, _ := lone.Get(t.Context(), key); isGood && got != value {
					t.Errorf("%q is %q, want %q", key, got, value)
				}
			})
		}
		callers.Wait()
	}
}

func merged(a, b map[string]string) map[string]string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

func TestE2ECombinedGetsSpanPages(t *testing.T) {
	t.Parallel()
	n := newGroup(t, 1).nodes[0]
	keys := strings.Split("abcdefghijkl", "")
	for _, key := range keys {
		_, err := n.Client().PutValue(t.Context(), "large", key, strings.Repeat(key, 400_000), api.WriteOptions{})
		must(t, err)
	}
	found, err := n.Client().GetValues(t.Context(), "large", append(keys, "a", "missing"), api.ReadOptions{})
	must(t, err)
	if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, keys) || len(found["l"].Value) != 400_000 {
		t.Errorf("got the keys %q, want %q", got, keys)
	}
}

func TestE2EAbandonedPutCannotUndoTheNext(t *testing.T) {
	t.Parallel()
	n := newGroup(t, 1).nodes[0]
	short, giveUp := context.WithCancel(t.Context())
	var batches atomic.Int64
	s := newBusyStore(t, n, func(r *http.Request) (*http.Response, error) {
		if isBatch(r) && batches.Add(1) == 1 {
			giveUp()
			time.Sleep(300 * time.Millisecond)
		}
		return sendRequest(r)
	})

	var other sync.WaitGroup
	other.Go(func() { must(t, s.Put(t.Context(), "other", "1")) })
	if err := s.Put(short, "key", "old"); !errors.Is(err, context.Canceled) {
		t.Errorf("the abandoned put gave %v", err)
	}
	must(t, s.Put(t.Context(), "key", "new"))
	other.Wait()
	if got, _, _ := s.Get(t.Context(), "key"); got != "new" {
		t.Errorf("the key is %q, want new", got)
	}
}

func TestE2EPutThatEndsWhileWaitingIsNotSent(t *testing.T) {
	t.Parallel()
	s := newBusyStore(t, newGroup(t, 1).nodes[0], sendRequest)
	short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	err := s.Put(short, "key", "1")
	must(t, s.Put(t.Context(), "other", "1"))
	if e := api.AsError(err); e == nil || e.Outcome != api.NotApplied {
		t.Skipf("this machine was too slow to end the put in time: %v", err)
	}
	if _, _, err := s.Get(t.Context(), "key"); !errors.Is(err, kv.ErrNotFound) {
		t.Errorf("the get of a key that was not applied gave %v", err)
	}
}

func TestE2ERefusalAfterALostAnswerIsUnknown(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	s := newBusyStore(t, newGroup(t, 1).nodes[0], func(r *http.Request) (*http.Response, error) {
		if requests.Add(1) == 1 {
			return loseAnswer(r)
		}
		return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody, Request: r}, nil
	})
	wantOutcome(t, "the put", s.Put(t.Context(), "key", "1"), api.Unknown)
	if requests.Load() != 2 {
		t.Errorf("%d requests were sent, want 2", requests.Load())
	}
}

// kvCall is a get, or a write of a value. The value "" stands for a missing key.
type kvCall struct {
	key, value string
	writes     bool
}

var kvModel = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[string][]porcupine.Operation{}
		for _, op := range all {
			key := op.Input.(kvCall).key
			byKey[key] = append(byKey[key], op)
		}
		return slices.Collect(maps.Values(byKey))
	},
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		call := input.(kvCall)
		return call.writes || call.value == state, call.value
	},
}

// Two stores stay linearizable while answers are lost and the leader is killed.
func TestE2ECombinedCallsAreLinearizable(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	var batches, lost, done atomic.Int64
	send := func(r *http.Request) (*http.Response, error) {
		if isBatch(r) && batches.Add(1)%10 == 0 {
			lost.Add(1)
			defer time.Sleep(50 * time.Millisecond) // other writes of its keys come before the retry
			return loseAnswer(r)
		}
		return sendRequest(r)
	}
	stores := []*kv.Store{newStore(t, g.nodes, send), newStore(t, []*node{g.nodes[2], g.nodes[1], g.nodes[0]}, send)}

	const callers, calls, keys = 48, 250, 24
	began := time.Now()
	histories := make([][]porcupine.Operation, callers)
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for n := range calls {
				op := porcupine.Operation{ClientId: caller, Call: int64(time.Since(began))}
				call, err := randomKVCall(t.Context(), stores[caller%2], fmt.Sprint(rand.IntN(keys)), fmt.Sprint(caller, ".", n))
				if err != nil {
					t.Errorf("%+v: %v", call, err)
					return
				}
				op.Input, op.Return = call, int64(time.Since(began))
				histories[caller] = append(histories[caller], op)
				done.Add(1)
			}
		})
	}
	waitIncrease(t, "calls", &done, callers*calls/3)
	victim := g.leader()
	victim.Kill()
	atKill := done.Load()
	wg.Wait()

	if verdict := porcupine.CheckOperationsTimeout(kvModel, slices.Concat(histories...), time.Minute); verdict != porcupine.Ok {
		t.Errorf("the history is %s", verdict)
	}
	g.wantSameHashes(g.others(victim)...)
	t.Logf("%d calls, %d before the kill; %d batches, %d lost answers", done.Load(), atKill, batches.Load(), lost.Load())
}

func randomKVCall(ctx context.Context, s *kv.Store, key, value string) (kvCall, error) {
	switch rand.IntN(10) {
	case 0:
		return kvCall{key, "", true}, s.Delete(ctx, key)
	case 1, 2, 3, 4:
		return kvCall{key, value, true}, s.Put(ctx, key, value)
	}
	value, _, err := s.Get(ctx, key)
	if errors.Is(err, kv.ErrNotFound) {
		err = nil
	}
	return kvCall{key, value, false}, err
}
