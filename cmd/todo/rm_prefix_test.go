package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// putMany puts a value under count keys of the list app, such as db/0000.
func (h *household) putMany(prefix string, count int, value string) {
	h.t.Helper()
	var puts []api.Command
	for i := range count {
		puts = append(puts, api.Command{Op: "put", List: "app", Key: fmt.Sprintf("%s%04d", prefix, i), Value: &value})
	}
	c := h.node.Client()
	defer c.Close()
	for part := range slices.Chunk(puts, min(todo.MaxBatch, (512<<10)/len(value))) {
		_, _, err := c.Batch(h.t.Context(), api.Batch{Commands: part}, api.WriteOptions{})
		must(h.t, err)
	}
}

// keys returns the keys of the list app, in their order.
func (h *household) keys() (keys []string) {
	h.t.Helper()
	c := h.node.Client()
	defer c.Close()
	for e, err := range c.AllKeys(h.t.Context(), "app", "", api.ReadOptions{}) {
		must(h.t, err)
		keys = append(keys, e.UID)
	}
	return keys
}

func (h *household) wantKeys(want ...string) {
	h.t.Helper()
	if got := h.keys(); !slices.Equal(got, want) {
		h.t.Fatalf("the list has %d keys, %.200s, want %d keys, %.200s", len(got), fmt.Sprint(got), len(want), fmt.Sprint(want))
	}
}

// through returns a household whose requests pass a handler, which may pass them on to the node.
func (h *household) through(handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) *household {
	nodeURL := &url.URL{Scheme: "http", Host: h.node.HTTP}
	node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(nodeURL) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, node) }))
	h.t.Cleanup(proxy.Close)
	return &household{t: h.t, node: h.node, env: map[string]string{"HOME": h.t.TempDir(), "TODO_SERVER": proxy.URL}}
}

func refuse(w http.ResponseWriter, status int, code api.Code, detail string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(api.Problem{Status: status, Code: string(code), Detail: detail})
}

func TestRmPrefixIsOneStepOfSeveralParts(t *testing.T) {
	h := newHousehold(t, "put app db other", "put app dc/1 other")
	h.putMany("db/small/", todo.MaxBatch+1, "v")
	h.putMany("db/text/", 140, strings.Repeat("x", todo.MaxNotes)) // over the 2 MiB of a batch
	all := h.keys()

	h.wantOutput("rm app --prefix db/ --dry-run", "would be removed app key:db/text/0139\n")
	h.wantKeys(all...)
	h.wantOutput("rm app --prefix db/", "removed 1141 keys of app\n")
	h.wantKeys("db", "dc/1")
	h.wantOutput("undo", "undid: rm --prefix db/")
	h.wantKeys(all...)
	h.script("redo")
	h.wantKeys("db", "dc/1")
	h.wantOutput("rm app --prefix db/", `no key of the list app begins with "db/"`)
}

func TestRmPrefixGuessesNothing(t *testing.T) {
	h := newHousehold(t, "put app db/host 1")
	for line, want := range map[string]string{
		"rm app --prefix ''":                 "--prefix is empty",
		"TODO_PREFIX=db/ rm app":             "",
		"TODO_LIST=app rm --prefix db/":      "with a list",
		"rm app 1 --prefix db/":              "no ids",
		"rm app --prefix db/ --all":          "only one of",
		"rm app --prefix db/ --filter done":  "only one of",
		"rm app --prefix db/ --if-match 1.1": "--if-match",
		"rm app --prefix db/ --purge":        "--yes",

		"rm app --prefix db/ --idempotency-key 0123456789abcdef": "--idempotency-key",
	} {
		if output, code := h.try(line); code != 2 || !strings.Contains(output, want) {
			t.Errorf("todo %s exits with %d and %q, want 2 and %q", line, code, output, want)
		}
	}
	h.want("rm ap --prefix db/", nil, 3)
	h.wantKeys("db/host")
	h.wantOutput("TODO_PREFIX=db/ rm app --filter done", "")
}

func TestRmPrefixAsks(t *testing.T) {
	h := newHousehold(t, "put app db/a 1", "put app db/b 1")
	h.want("rm app --prefix db/", []string{"n"}, 1, "  db/a\n  db/b\n", "2 keys of app would be removed. Continue?")
	h.want("rm app --prefix db/ --purge", []string{"n"}, 1, "Delete 2 keys of app permanently? This cannot be undone.")
	h.wantKeys("db/a", "db/b")

	screen, code := h.typed("rm app --prefix db/ --purge", func() string {
		h.script("put app db/b 2", "put app db/c 1")
		return "y"
	})
	for _, want := range []string{"deleted 1 key of app permanently", "kept db/b, because", "kept db/c, because"} {
		if code != 0 || !strings.Contains(screen, want) {
			t.Errorf("after changes during the question, the exit code is %d, want 0 and %q:\n%s", code, want, screen)
		}
	}
	h.wantKeys("db/b", "db/c")
	h.want("trash app", nil, 0, "!db/a")
	if output, code := h.try("undo"); code != 4 || !strings.Contains(output, "cannot be undone") {
		t.Errorf("the undo of a purge exits with %d and %q, want 4 and a refusal", code, output)
	}
}

func TestRmPrefixCountsTrashedToDosApart(t *testing.T) {
	h := newHousehold(t, "add home Milk --uid p/milk", "put home p/wifi secret")
	h.want("rm home --prefix p/ --purge", []string{"y"}, 0,
		"Delete 1 key of home permanently, and move 1 to-do to the trash?",
		"deleted 1 key of home permanently, and moved 1 to-do to the trash")
	h.want("trash home", nil, 0, "Milk", "!wifi")
}

func TestRmPrefixKeepsOpenWork(t *testing.T) {
	h := newHousehold(t,
		"put app db/top 1", "list app --values=false",
		"add app Middle --uid db/middle --parent key:db/top", "add app Mine --uid mine --parent key:db/middle",
		"put app db/parent 1", "add app Child --uid db/child --parent key:db/parent",
		"add app Finished --uid finished --parent key:db/child", "done app key:finished")
	all := h.keys()

	stdout, stderr, code := h.streams("rm app --prefix db/ -o json")
	const want = `{"list":"app","deleted":["db/child","db/parent"],"kept":["db/middle","db/top"]}` + "\n"
	if code != 0 || stdout != want || !strings.Contains(stderr, "kept db/top, because it has open subtasks") {
		t.Errorf("got the exit code %d, %q and %q, want 0, %q and the reason", code, stdout, stderr, want)
	}
	h.wantKeys("db/middle", "db/top", "mine")

	h.script("undo")
	h.wantKeys(all...)
	h.want("rm app --prefix db/", []string{"y"}, 0, "removed 2 keys of app with 1 done subtask", "kept db/middle, because it has open")
}

// A program that keeps putting keys must not keep the command busy, and the parts before a failure can be undone.
func TestRmPrefixBesideOtherEvents(t *testing.T) {
	h := newHousehold(t)
	h.putMany("db/", todo.MaxBatch+1, "v")
	var batches atomic.Int64
	proxied := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Query().Get("dry_run") == "false" && batches.Add(1) == 2 {
			refuse(w, http.StatusForbidden, api.CodeForbidden, "the share has ended")
			return
		}
		if batches.Load() > 2 {
			h.try("put app db/new 1")
		}
		node.ServeHTTP(w, r)
	})

	if output, code := proxied.try("rm app --prefix db/"); code != 6 || !strings.Contains(output, "some keys were deleted") {
		t.Errorf("a refused second part gives the exit code %d and %q, want 6 and what was done", code, output)
	}
	h.wantKeys("db/1000")
	proxied.script("undo")
	proxied.wantOutput("rm app --prefix db/", "removed 1002 keys")
	h.wantKeys("db/new")
}

func TestRmPrefixRefusesWhatTheTrashCannotHold(t *testing.T) {
	h := newHousehold(t, "put app db/host 1")
	page := api.BulkResult{Part: &api.KeysPart{Deleted: []string{"db/host"}, Bytes: todo.MaxTrashBytes + 1}}
	proxied := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Query().Get("dry_run") != "true" {
			node.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(page)
	})

	proxied.want("rm app --prefix db/", nil, 4, "nothing was deleted", "--purge")
	h.wantKeys("db/host")
	proxied.script("rm app --prefix db/ --purge --yes")
	h.wantKeys()
}
