package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestClockCommand(t *testing.T) {
	const ahead = `{"time":"2027-02-10T12:00:00Z","clocks":"2027-01-10T12:00:00Z","ahead_ms":2678400000,"held_ms":7200000}`
	for _, c := range []struct {
		flag, answer, says string
		code               int
		setsBack           bool
	}{
		{"--yes", ahead, "run 'todod clock --set-back --server ADDR'.\nThe time jumped by 2h0m0s.", 0, false},
		{"--yes", `{"time":"2027-02-10T12:00:00Z"}`, "clocks   no majority agrees", 0, false},
		{"--set-back", ahead, "set the time of the cluster back", 0, true},
		{"--set-back", `{"time":"2027-02-10T12:00:00Z","clocks":"2027-02-10T12:00:00Z"}`, "is not ahead", 0, false},
	} {
		var setBack atomic.Bool
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if r.Method == http.MethodPost && r.URL.Path == "/v1/cluster/clock/set-back" {
				setBack.Store(true)
				w.WriteHeader(http.StatusNoContent)
			}
			_, _ = io.WriteString(w, c.answer)
		}))
		var out strings.Builder
		code := run(t.Context(), []string{"clock", c.flag, "--server", node.Listener.Addr().String()}, strings.NewReader(""), &out, &out, func(string) string { return "" })
		node.Close()
		says := strings.ReplaceAll(c.says, "ADDR", node.Listener.Addr().String())
		if code != c.code || !strings.Contains(out.String(), says) || setBack.Load() != c.setsBack {
			t.Errorf("%s with %s: exit code %d, set back: %v, output %q", c.flag, c.answer, code, setBack.Load(), out.String())
		}
	}
}
