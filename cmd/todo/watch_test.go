package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// The node refuses the first stream, serves the second for longer than --timeout, and then stops.
func TestWatchNamesOnlyTheLastOutage(t *testing.T) {
	t.Parallel()
	hasRefused := false
	node := httptest.NewUnstartedServer(nil)
	node.Config.SetKeepAlivesEnabled(false)
	node.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/v1/events":
			w.WriteHeader(http.StatusNotFound)
		case !hasRefused:
			hasRefused = true
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, `{"status":503,"code":"behind","detail":"the first outage"}`)
		default:
			w.Header().Set("Content-Type", "text/event-stream")
			w.(http.Flusher).Flush()
			time.Sleep(1100 * time.Millisecond)
			node.Listener.Close()
		}
	})
	node.Start()
	defer node.Close()
	stopped := httptest.NewServer(nil)
	stopped.Close()
	h := &household{t: t, env: map[string]string{"HOME": t.TempDir(), "TODO_SERVER": node.URL + "," + stopped.URL}}

	out, code := h.try("watch --all --timeout 1s")
	if code != 5 || strings.Contains(out, "the first outage") {
		t.Errorf("the watch exited with %d, want 5 without the reason of the first outage: %s", code, out)
	}
}
