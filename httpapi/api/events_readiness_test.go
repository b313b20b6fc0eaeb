package api

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// quietNodes is a transport to nodes whose streams carry only heartbeats.
type quietNodes struct {
	began   time.Time
	status  func(node string, second int) int // of /readyz
	streams []string                          // the node and the Last-Event-ID of each stream
}

func (q *quietNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/readyz" {
		status := q.status(r.URL.Hostname(), int(time.Since(q.began).Seconds()))
		return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader("OK"))}, nil
	}

	q.streams = append(q.streams, r.URL.Hostname()+r.Header.Get("Last-Event-ID"))
	body, w := io.Pipe()
	context.AfterFunc(r.Context(), func() { w.CloseWithError(r.Context().Err()) })
	go func() {
		for open := true; open; open = sleep(r.Context(), 10*time.Second) {
			io.WriteString(w, ": still here\nid: 7.4\n\n")
		}
	}()
	header := http.Header{"Content-Type": {"text/event-stream"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: body}, nil
}

func readyIf(ready bool) int {
	if ready {
		return http.StatusOK
	}
	return http.StatusServiceUnavailable
}

// Each case watches the nodes a, b and c for a minute, beginning at a. Later calls go to the node of the last stream.
func TestWatchLeavesOnlyANodeThatStaysUnready(t *testing.T) {
	stays, moves := []string{"a"}, []string{"a", "c7.4"}
	for _, c := range []struct {
		name     string
		status   func(node string, second int) int
		streams  []string
		warnings int32
	}{
		{"only c is ready", func(node string, _ int) int { return readyIf(node == "c") }, moves, 0},
		{"elections of 8 s", func(node string, s int) int { return readyIf(node != "a" || s%15 >= 8) }, stays, 0},
		{"none is ready", func(string, int) int { return http.StatusServiceUnavailable }, stays, 1},
		{"c returns late", func(node string, s int) int { return readyIf(node == "c" && s > 40) }, moves, 1},
		{"two outages", func(_ string, s int) int { return readyIf(s > 22 && s < 32) }, stays, 2},
		{"a proxy hides the route", func(string, int) int { return http.StatusNotFound }, stays, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			nodes := &quietNodes{began: time.Now(), status: c.status}
			var warnings atomic.Int32
			watcher := client(t, Options{Transport: nodes, NoneReady: func() { warnings.Add(1) }}, "a:1", "b:1", "c:1")
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			for change, err := range watcher.Watch(ctx, "", "") {
				t.Errorf("%s: the watch gave %+v, %v, want nothing", c.name, change, err)
			}
			if !slices.Equal(nodes.streams, c.streams) || warnings.Load() != c.warnings {
				t.Errorf("%s: got the streams %q and %d warnings, want %q and %d",
					c.name, nodes.streams, warnings.Load(), c.streams, c.warnings)
			}
			want := c.streams[len(c.streams)-1][:1] + ":1"
			if got := watcher.nodes[watcher.preferredNode.Load()]; got != want {
				t.Errorf("%s: the next call goes to %s, want %s", c.name, got, want)
			}
		})
	}
}
