package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A node without memory for a large request answers 503 with Retry-After. The command waits that long, and tries again.
func TestOverloadedNodeIsAskedAgain(t *testing.T) {
	h := newHousehold(t)
	target := &url.URL{Scheme: "http", Host: h.node.HTTP}
	node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	var refusesNext atomic.Bool
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/v1/lists/app/") || !refusesNext.Swap(false) {
			node.ServeHTTP(w, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "application/problem+json")
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"status":503,"code":"overloaded","outcome":"not_applied"}`)
	}))
	defer relay.Close()
	h.env["TODO_SERVER"] = relay.URL

	value := strings.Repeat("v", 100_000)
	output := ""
	for _, line := range []string{"put app big " + value, "get app big"} {
		refusesNext.Store(true)
		began := time.Now()
		output = h.script(line)
		if took := time.Since(began); refusesNext.Load() || took < time.Second {
			t.Errorf("todo %.11s ended after %v, want a refusal and a pause of 1 s", line, took)
		}
	}
	if strings.TrimSpace(output) != value {
		t.Errorf("got %d bytes, want the value", len(output))
	}
}
