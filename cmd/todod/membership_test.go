package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
)

// join gives its advice, and configures keepalived, from the state of a node that may still be applying the log.
func TestHasCaughtUp(t *testing.T) {
	for _, c := range []struct {
		name    string
		applied uint64
		members []api.Member
		want    bool
	}{
		{"no log yet", 0, nil, false},
		{"the configuration is logged, the rows are not applied", 2, []api.Member{{ID: "n1", Applied: 9}, {ID: "n3", Applied: 2}}, false},
		{"the leader has not answered", 2, []api.Member{{ID: "n1"}, {ID: "n3", Applied: 2}}, false},
		{"the configuration lacks the node", 9, []api.Member{{ID: "n1", Applied: 9}}, false},
		{"level with the leader", 9, []api.Member{{ID: "n1", Applied: 9}, {ID: "n2"}, {ID: "n3", Applied: 9}}, true},
		{"past the leader's last answer", 40, []api.Member{{ID: "n1", Applied: 9}, {ID: "n3", Applied: 40}}, true},
	} {
		if got := operator.HasCaughtUp(api.Cluster{ID: "n3", Leader: "n1", Applied: c.applied, Members: c.members}); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

// join waits for a transfer of any length, and not for a node that is stuck.
func TestJoinShowsProgress(t *testing.T) {
	for _, finishes := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			began := time.Now()
			cmd := joinCommand()
			cmd.SetErr(&out)
			awaitCatchUp(t.Context(), cmd, func(context.Context) (api.Cluster, error) {
				c, text := api.Cluster{ID: "n3", Leader: "n1"}, "n3 not ready"
				if done := time.Since(began) / time.Second; done < 266 {
					text = fmt.Sprintf("n3 receives the data: %d of 266 MiB", done)
				} else if finishes {
					c.Applied, c.Members = 9, []api.Member{{ID: "n1", Applied: 9}, {ID: "n3"}}
				}
				c.Problems = []api.ClusterProblem{{Kind: "node_not_ready", Node: "n3", Text: text}}
				return c, nil
			})
			want := 266 * time.Second
			if !finishes {
				want += catchUpPatience
			}
			if took := time.Since(began).Round(time.Second); took != want || strings.Contains(out.String(), "has not caught up") == finishes ||
				!strings.Contains(out.String(), "data: 180 of 266 MiB\nn3 receives the data: 185 of 266 MiB\n") {
				t.Errorf("after %v, want %v:\n%s", took, want, &out)
			}
		})
	}
}

// join waits a few seconds for the vote. The vote of the node that it replaces does not count.
func TestJoinAwaitsVote(t *testing.T) {
	for _, voteAfter := range []time.Duration{time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			cluster := func(context.Context) (api.Cluster, error) {
				elapsed := time.Since(began)
				c := api.Cluster{ID: "n3", Leader: "n1", Applied: 9}
				self := api.Member{ID: "n3", Voter: elapsed >= voteAfter}
				if elapsed < time.Second/2 {
					c.Applied, self.Voter = 4, true
				}
				c.Members = []api.Member{{ID: "n1", Voter: true, Applied: 9}, self}
				return c, nil
			}
			var last api.Cluster
			voted := awaitVote(t.Context(), cluster, &last)
			took := time.Since(began)
			if voted != (voteAfter == time.Second) || voted != isVoter(last, "n3") || took != min(voteAfter, 5*time.Second) {
				t.Errorf("a vote after %v: got %v after %v", voteAfter, voted, took)
			}
		})
	}
}

// The node accepts the request, and is still joining when --timeout ends.
func TestJoinThatTimesOutSaysThatTheNodeGoesOn(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/readyz" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		if r.Method == http.MethodPost {
			w.WriteHeader(http.StatusNoContent)
		}
		fmt.Fprint(w, `{"id":"n2","state":"joining"}`)
	}))
	defer node.Close()
	addr := node.Listener.Addr().String()

	var out strings.Builder
	args := []string{"join", addr, "--server", addr, "--timeout", "2s"}
	code := run(t.Context(), args, strings.NewReader(""), &out, &out, func(string) string { return "" })
	want := "the node goes on joining by itself: 'todod status --server " + addr + "'"
	if code != 5 || !strings.Contains(out.String(), want) {
		t.Errorf("join exits with %d and says %q, want 5 and %q", code, &out, want)
	}
}

// The node refuses the first request because it is still starting, and is busy with the second when --timeout ends.
func TestJoinForgetsAnEarlierRefusal(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.Method == http.MethodGet && requests.Load() < 2:
			fmt.Fprint(w, `{"id":"n2","state":"member","group":"OWN"}`)
		case r.Method == http.MethodGet:
			fmt.Fprint(w, `{"id":"n2","state":"joining"}`)
		case requests.Add(1) == 1:
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"status":503,"code":"no_leader","outcome":"not_applied","detail":"still starting"}`)
		default:
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		}
	}))
	defer node.Close()
	addr := node.Listener.Addr().String()

	var out strings.Builder
	args := []string{"join", addr, "--server", addr, "--timeout", "2s"}
	code := run(t.Context(), args, strings.NewReader(""), &out, &out, func(string) string { return "" })
	if code != 5 || !strings.Contains(out.String(), "goes on joining") {
		t.Errorf("join exits with %d and says %q, want 5 and that the node goes on joining", code, &out)
	}
}
