package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
)

// runAgainst runs todo against a node of a cluster version, and returns its output and its requests to /v1/entries and /v1/lists.
// answers has the body for a path. Any other path is unknown.
func runAgainst(t *testing.T, version int, answers map[string]string, args ...string) (out string, requests []string) {
	t.Helper()
	var mu sync.Mutex
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		body, known := answers[r.URL.Path]
		if known {
			requests = append(requests, strings.TrimSpace(r.Method+" "+r.URL.Path+" "+r.URL.Query().Get("filter")))
		}
		w.Header().Set("Todod-Cluster-Version", fmt.Sprint(version))
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path == "/v1/entries/outlook" && !known:
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
			body = `{"code":"not_found"}`
		case !known || r.URL.Query().Get("filter") == "open & due<today+1":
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

// A bare todo lets the node count. It reads all open to-dos only from a node that cannot.
func TestTodayLetsTheNodeCount(t *testing.T) {
	answers := map[string]string{"/v1/entries": `{"entries":[{"list":"bob","id":1}]}`}
	if out, _ := runAgainst(t, 2, answers); out != "Nothing is due today.\n1 without a date\n" {
		t.Errorf("with an older node: %q", out)
	}
	answers["/v1/entries/outlook"] = `{"tomorrow":1,"this_week":2,"later":3,"no_date":4,"start_later":5}`
	out, requests := runAgainst(t, 3, answers)
	if out != "Nothing is due today.\n1 tomorrow, 2 this week, 3 later, 4 without a date, 5 start later\n" ||
		!slices.Equal(requests, []string{"GET /v1/entries open & due<today+1", "GET /v1/entries/outlook"}) {
		t.Errorf("got %q with the requests %q", out, requests)
	}
}

// From cluster version 3, adding a section sends no order, which could undo the change of somebody else.
func TestSectionsAddSendsNoOrder(t *testing.T) {
	const list = `{"name":"shop","sections":["Fruit"]}`
	for version, want := range map[int][]string{2: {"PATCH /v1/lists/shop"}, 3: {"POST /v1/lists/shop/sections", "POST /v1/lists/shop/sections"}} {
		_, requests := runAgainst(t, version, map[string]string{"/v1/lists/shop": list, "/v1/lists/shop/sections": list}, "sections", "add", "shop", "Tea", "Tins")
		if writes := slices.DeleteFunc(requests, func(r string) bool { return strings.HasPrefix(r, "GET") }); !slices.Equal(writes, want) {
			t.Errorf("version %d: got %q, want %q", version, writes, want)
		}
	}
}

// The read tells whether the add creates the list.
func TestAddReadsItsListOnce(t *testing.T) {
	answers := map[string]string{"/v1/lists/shop": `{"name":"shop"}`, "/v1/lists/shop/entries": `{"list":"shop","id":2}`}
	_, requests := runAgainst(t, 5, answers, "add", "shop", "Milk")
	if !slices.Equal(requests, []string{"GET /v1/lists/shop", "POST /v1/lists/shop/entries"}) {
		t.Errorf("got the requests %q", requests)
	}
}
