package ui

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/text/quick"
)

// fakeNode is a fake node that holds one list and notifies watchers of changes.
type fakeNode struct {
	mu      sync.Mutex
	entries []api.Entry
	rev     uint64
	before  map[uint64][]api.Entry // the entries before each rev, for undo
	changed chan struct{}
	queries []string
	stopped bool // drop all connections
}

func newFakeNode() *fakeNode {
	return &fakeNode{before: map[uint64][]api.Entry{}, changed: make(chan struct{})}
}

// change modifies the entries as a command would.
func (n *fakeNode) change(do func(entries []api.Entry) []api.Entry) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.rev++
	n.before[n.rev] = slices.Clone(n.entries)
	n.entries = do(n.entries)
	close(n.changed)
	n.changed = make(chan struct{})
}

// stop makes the node drop all connections, or serve again.
func (n *fakeNode) stop(stopped bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stopped = stopped
	close(n.changed) // disconnect the watchers too
	n.changed = make(chan struct{})
}

func (n *fakeNode) isStopped() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stopped
}

func (n *fakeNode) add(e api.Entry) {
	n.change(func(entries []api.Entry) []api.Entry {
		e.List, e.ID = "bob", uint64(len(entries)+1)
		return append(entries, e)
	})
}

func (n *fakeNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if n.isStopped() {
		panic(http.ErrAbortHandler)
	}
	if strings.HasSuffix(r.URL.Path, "/events") {
		n.serveEvents(w, r)
		return
	}
	var in api.AddEntry
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &in)
	id, _ := strconv.ParseUint(r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:], 10, 64)
	at := func(entries []api.Entry) int {
		return slices.IndexFunc(entries, func(e api.Entry) bool { return e.ID == id })
	}
	switch {
	case r.URL.Path == "/v1/undo":
		n.change(func([]api.Entry) []api.Entry { return n.before[n.rev-1] })
	case r.Method == http.MethodPost:
		said := quick.Parse(in.Quick, config().Typed())
		n.add(api.Entry{Title: said.Title, Date: said.Date, More: api.More{Parent: in.Parent, Priority: said.Priority, Tags: said.Tags}})
	case r.Method == http.MethodPatch:
		n.change(func(entries []api.Entry) []api.Entry {
			entries = slices.Clone(entries)
			e := &entries[at(entries)]
			_ = json.Unmarshal(body, e) // a merge patch of plain fields
			return entries
		})
	case r.Method == http.MethodDelete:
		n.change(func(entries []api.Entry) []api.Entry {
			return slices.Delete(slices.Clone(entries), at(entries), at(entries)+1)
		})
	}
	n.respond(w, r)
}

func (n *fakeNode) respond(w http.ResponseWriter, r *http.Request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w.Header().Set("Todod-Index", strconv.FormatUint(n.rev, 10))
	if r.Method != http.MethodGet {
		w.Header().Set("Todod-Rev", strconv.FormatUint(n.rev, 10))
	}
	w.Header().Set("Content-Type", "application/json")
	n.queries = append(n.queries, r.Method+" "+r.URL.String())
	var out any = api.Entry{}
	switch {
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusNoContent)
		return
	case r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/entries"):
		out = n.entries[len(n.entries)-1]
	case r.URL.Path == "/v1/lists":
		out = api.Lists{Lists: []api.List{{Name: "alice"}, {Name: "bob", Open: uint64(len(n.entries))}, {Name: "conf", Values: true}}}
	case r.URL.Path == "/v1/lists/conf":
		out = api.List{Name: "conf", Values: true, Entries: 3}
	case r.URL.Path == "/v1/search":
		out = api.Search{Entries: []api.Entry{{List: "alice", ID: 7, Title: "found here"}}}
	case r.URL.Path == "/v1/lists/bob/entries":
		out = api.Entries{List: "bob", Entries: n.entries}
	case r.URL.Path == "/v1/lists/alice/entries":
		out = api.Entries{List: "alice"}
	case r.URL.Path == "/v1/entries":
		out = api.FoundEntries{Entries: n.entries}
	case strings.HasSuffix(r.URL.Path, "/history"):
		out = api.History{Changes: []api.EntryChange{{Op: "patch", By: "ann"}}}
	case len(n.entries) > 0:
		id, _ := strconv.Atoi(r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:])
		out = n.entries[max(0, min(id, len(n.entries))-1)]
	}
	_ = json.NewEncoder(w).Encode(out)
}

func (n *fakeNode) serveEvents(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	for !n.isStopped() {
		n.mu.Lock()
		changed, rev := n.changed, n.rev
		n.mu.Unlock()
		fmt.Fprintf(w, "id: 1.%d\ndata: {\"rev\":%d,\"items\":[]}\n\n", rev, rev)
		_ = http.NewResponseController(w).Flush()
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		}
	}
}

// waitForQuery waits for a query that contains all parts.
func (n *fakeNode) waitForQuery(t *testing.T, parts ...string) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		n.mu.Lock()
		asked := slices.ContainsFunc(n.queries, func(query string) bool {
			return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(query, part) })
		})
		n.mu.Unlock()
		if asked {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("no request contains %q: got %q", parts, n.queries)
		}
	}
}
