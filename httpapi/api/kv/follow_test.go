package kv_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

// streamingNode is a node whose only stream sends the events of a channel. When that is closed, the node refuses the account.
type streamingNode struct {
	events     chan string
	hasStarted bool
}

func (n *streamingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if n.hasStarted {
		return &http.Response{StatusCode: http.StatusUnauthorized, Body: http.NoBody}, nil
	}
	n.hasStarted = true
	body, w := io.Pipe()
	context.AfterFunc(r.Context(), func() { w.Close() })
	go func() {
		defer w.Close()
		for event := range n.events {
			fmt.Fprintf(w, "id: 7.1\ndata: %s\n\n", event)
		}
	}()
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"text/event-stream"}}, Body: body}, nil
}

func putEvent(key, value string) string {
	return fmt.Sprintf(`{"put":[{"key":%q,"value":%q,"etag":"7.1"}]}`, key, value)
}

func deleteEvent(key string) string { return fmt.Sprintf(`{"deleted":[%q]}`, key) }

// followSlowly follows the keys a, b and c. During the first turn of the loop, it calls meanwhile and waits for its events.
// It returns the later turns, up to the first error.
func followSlowly(t *testing.T, meanwhile func(events chan<- string)) (turns []string) {
	node := &streamingNode{events: make(chan string, 100)}
	client, err := api.NewClient([]string{"n1:1"}, api.Options{Transport: node})
	check(err)
	node.events <- `{"reset":true,"put":[{"key":"a","value":"0"},{"key":"b","value":"0"},{"key":"c","value":"0"}]}`

	isFirst := true
	for state, err := range kv.New(client, "app").Follow(t.Context(), "") {
		if isFirst {
			isFirst = false
			before := maps.Clone(state.Values)
			meanwhile(node.events)
			close(node.events)
			synctest.Sleep(time.Second)
			if !maps.Equal(state.Values, before) {
				t.Errorf("the state became %v during the loop's body, want %v", state.Values, before)
			}
			continue
		}
		turns = append(turns, fmt.Sprint(state.Values, state.Changed, err != nil))
		if err != nil {
			break
		}
	}
	return turns
}

func TestSlowLoopGetsTheNewestState(t *testing.T) {
	for name, c := range map[string]struct{ events, want []string }{
		"several changes": {
			[]string{putEvent("a", "1"), putEvent("a", "2"), deleteEvent("b"), putEvent("d", "")},
			[]string{"map[a:2 c:0 d:] [a b d] false", "map[a:2 c:0 d:] [] true"},
		},
		"changes that cancel out": {
			[]string{putEvent("a", "1"), putEvent("a", "0"), putEvent("d", ""), deleteEvent("d"), deleteEvent("b"), putEvent("b", "0")},
			[]string{"map[a:0 b:0 c:0] [] true"},
		},
		"a new load": {
			[]string{putEvent("d", "1"), `{"reset":true,"put":[{"key":"a","value":"0"},{"key":"b","value":"1"}]}`},
			[]string{"map[a:0 b:1] [b c] false", "map[a:0 b:1] [] true"},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			turns := followSlowly(t, func(events chan<- string) {
				for _, event := range c.events {
					events <- event
				}
			})
			if !slices.Equal(turns, c.want) {
				t.Errorf("%s gave the turns %q, want %q", name, turns, c.want)
			}
		})
	}
}

// A queue puts and deletes 20 MB of keys while the loop's body runs.
func TestSlowLoopKeepsNoPassingKeys(t *testing.T) {
	heapSize := func() int64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	synctest.Test(t, func(t *testing.T) {
		followSlowly(t, func(events chan<- string) {
			before := heapSize()
			for i := range 2000 {
				key := fmt.Sprint(i, strings.Repeat("k", 10_000))
				events <- putEvent(key, "")
				events <- deleteEvent(key)
			}
			synctest.Wait()
			if grown := heapSize() - before; grown > 5<<20 {
				t.Errorf("the heap has grown by %d bytes, want less than 5 MiB", grown)
			}
		})
	})
}
