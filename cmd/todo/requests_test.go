package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"todod/fsm/todo"
)

// runAgainst runs todo against a fake node, and returns its output and its requests to /v1/entries and /v1/lists.
// answers has the body for a path. Any other path is unknown.
func runAgainst(t *testing.T, answers map[string]string, args ...string) (out string, requests []string) {
	t.Helper()
	var mu sync.Mutex
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		body, known := answers[r.URL.Path]
		if known {
			requests = append(requests, strings.TrimSpace(r.Method+" "+r.URL.Path+" "+r.URL.Query().Get("filter")))
		}
		w.Header().Set("Todod-Cluster-Version", fmt.Sprint(todo.MinVersion))
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "1")
		if !known || r.URL.Query().Get("filter") == "open & due<today+1" {
			body = "{}"
		}
		fmt.Fprint(w, body)
	}))
	defer node.Close()
	env := map[string]string{"TODO_SERVER": node.URL, "HOME": t.TempDir()}
	var b strings.Builder
	if code := run(t.Context(), args, nil, &b, &b, func(name string) string { return env[name] }); code != 0 {
		t.Fatalf("todo %q exits with %d: %s", args, code, b.String())
	}
	mu.Lock()
	defer mu.Unlock()
	return b.String(), requests
}

// A bare todo lets the node count.
func TestTodayLetsTheNodeCount(t *testing.T) {
	answers := map[string]string{"/v1/entries": `{"entries":[{"list":"bob","id":1}]}`}
	answers["/v1/entries/outlook"] = `{"tomorrow":1,"this_week":2,"later":3,"no_date":4,"start_later":5}`
	out, requests := runAgainst(t, answers)
	if out != "Nothing is due today.\n1 tomorrow, 2 this week, 3 later, 4 without a date, 5 start later\n" ||
		!slices.Equal(requests, []string{"GET /v1/entries open & due<today+1", "GET /v1/entries/outlook"}) {
		t.Errorf("got %q with the requests %q", out, requests)
	}
}

// Adding a section sends no order, which could undo the change of somebody else.
func TestSectionsAddSendsNoOrder(t *testing.T) {
	const list = `{"name":"shop","sections":["Fruit"]}`
	answers := map[string]string{"/v1/lists/shop": list, "/v1/lists/shop/sections": list}
	_, requests := runAgainst(t, answers, "sections", "add", "shop", "Tea", "Tins")
	writes := slices.DeleteFunc(requests, func(r string) bool { return strings.HasPrefix(r, "GET") })
	if want := []string{"POST /v1/lists/shop/sections", "POST /v1/lists/shop/sections"}; !slices.Equal(writes, want) {
		t.Errorf("got %q, want %q", writes, want)
	}
}

// A node below the lowest cluster version only says that it lacks a route. Every command adds the reason.
func TestRefusalOfAnOldClusterIsExplained(t *testing.T) {
	for version, wantHint := range map[uint64]bool{todo.MinVersion - 1: true, todo.MinVersion: false} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Todod-Cluster-Version", fmt.Sprint(version))
			if r.URL.Path == "/v1/lists" {
				w.Header().Set("Content-Type", "application/json")
				w.Header().Set("Todod-Index", "1")
				fmt.Fprint(w, "{}")
				return
			}
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"code":"invalid","status":400,"detail":"the node refuses this"}`)
		}))
		defer node.Close()

		env := map[string]string{"TODO_SERVER": node.URL, "HOME": t.TempDir()}
		for _, line := range []string{"put app k v", "get app k", "watch app", "lock app k -- true"} {
			var out strings.Builder
			code := run(t.Context(), strings.Fields(line), nil, &out, &out, func(name string) string { return env[name] })
			hasRefusal := strings.Contains(out.String(), "the node refuses this")
			hasHint := strings.Contains(out.String(), "the cluster is too old for this program")
			if code == 0 || !hasRefusal || hasHint != wantHint {
				t.Errorf("todo %s at version %d exits with %d: %s\nwant the refusal, and the hint: %t", line, version, code, &out, wantHint)
			}
		}
	}
}

// The read tells whether the add creates the list.
func TestAddReadsItsListOnce(t *testing.T) {
	answers := map[string]string{"/v1/lists/shop": `{"name":"shop"}`, "/v1/lists/shop/entries": `{"list":"shop","id":2}`}
	_, requests := runAgainst(t, answers, "add", "shop", "Milk")
	if !slices.Equal(requests, []string{"GET /v1/lists/shop", "POST /v1/lists/shop/entries"}) {
		t.Errorf("got the requests %q", requests)
	}
}
