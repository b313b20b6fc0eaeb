package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// watch starts a line, and returns a function that checks the next lines of its output.
func (h *household) watch(line string) (wantLines func(want ...string)) {
	ctx, cancel := context.WithCancel(h.t.Context())
	output, input := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer input.Close()
		args, env := h.command(line)
		run(ctx, args, strings.NewReader(""), input, input, env)
	}()
	h.t.Cleanup(func() {
		cancel()
		output.Close()
		<-ended
	})

	lines := bufio.NewScanner(output)
	return func(want ...string) {
		h.t.Helper()
		for _, wantLine := range want {
			if !lines.Scan() || lines.Text() != wantLine {
				h.t.Fatalf("todo %s prints %.100q, want %.100q", line, lines.Text(), wantLine)
			}
		}
	}
}

func TestWatchValues(t *testing.T) {
	h := newHousehold(t, "put app db/host a", "put app db/alive up --ttl 1h", "put app other 1")
	wantLines := h.watch("watch app --prefix db/ --values")
	wantLines("reset", "put\tdb/alive\tup", "put\tdb/host\ta")

	h.script("put app db/alive up --ttl 1h", "put app other 2", "rm app key:db/host")
	wantLines("deleted\tdb/host")
	large := strings.Repeat("x", todo.MaxNotes+1)
	h.mustPut("db/large", large+"\n")
	wantLines("put\tdb/large\t" + large + `\n`)
	h.script("rm app --all")
	if output, _ := h.try("watch app --values --limit 1"); !strings.Contains(output, "waits for its first key") {
		t.Errorf("the watch of a missing list prints %q, want a hint", output)
	}
	h.want("watch --all --values", nil, 2, "one list")
}

func TestWatchValuesAsJSON(t *testing.T) {
	h := newHousehold(t, "put app empty ''")
	h.mustPut("binary", "\xff\x00")
	positions := regexp.MustCompile(`\d+\.\d+`)
	wantEvent := func(line, want string) (id string) {
		t.Helper()
		output := h.script(line + " --values --limit 1 -o json")
		if got := positions.ReplaceAllString(output, "N"); got != want+"\n" {
			t.Errorf("todo %s prints %s, want %s", line, got, want)
		}
		return positions.FindString(output)
	}

	id := wantEvent("watch app",
		`{"id":"N","reset":true,"put":[{"key":"binary","base64":"/wA=","etag":"N"},{"key":"empty","value":"","etag":"N"}]}`)
	wantEvent("watch app --key empty", `{"id":"N","reset":true,"put":[{"key":"empty","value":"","etag":"N"}]}`)
	h.script("rm app key:empty")
	wantEvent("watch app --since "+id, `{"id":"N","deleted":["empty"]}`)
}

// A batch sets the first and the last key to one number before each request, so joined pages would have two numbers.
func TestGetPrefixPrintsOneState(t *testing.T) {
	h := newHousehold(t)
	h.putMany("db/", todo.MaxPage+1, "0")
	c := h.node.Client()
	defer c.Close()
	var requests atomic.Int64
	proxied := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		number := fmt.Sprint(requests.Add(1))
		_, _, err := c.Batch(t.Context(), api.Batch{Commands: []api.Command{
			{Op: "put", List: "app", Key: "db/0000", Value: &number},
			{Op: "put", List: "app", Key: "db/1000", Value: &number},
		}}, api.WriteOptions{})
		if err == nil {
			node.ServeHTTP(w, r)
		}
	})

	var got api.Values
	must(t, json.Unmarshal([]byte(proxied.script("get app --prefix db/ -o json")), &got))
	if first, last := got.Values[0], got.Values[todo.MaxPage]; first.Value != last.Value || first.Value == "0" {
		t.Errorf("the first value is %s and the last %s, want those of one batch", first.Value, last.Value)
	}
}

// The node ends the stream and refuses new ones for longer than --timeout, as it does without a majority. That happens twice.
func TestWatchValuesOutlastsAnOutage(t *testing.T) {
	h := newHousehold(t, "put app k 0")
	var refusals atomic.Int32 // how many more streams are refused
	cuts := make(chan context.CancelFunc, 10)
	proxied := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if !strings.HasSuffix(r.URL.Path, "/watch") {
			node.ServeHTTP(w, r)
			return
		}
		if refusals.Add(-1) >= 0 {
			waitForTimeout()
			refuse(w, http.StatusServiceUnavailable, api.CodeNoLeader, "there is no leader")
			return
		}
		ctx, cut := context.WithCancel(r.Context())
		cuts <- cut
		node.ServeHTTP(w, r.WithContext(ctx))
	})

	wantLines := proxied.watch("watch app --values --timeout 1s")
	wantLines("reset", "put\tk\t0")
	for _, value := range []string{"1", "2"} {
		refusals.Store(3)
		(<-cuts)()
		wantLines("todo: no node is ready, so changes may come late; still watching")
		h.script("put app k " + value)
		wantLines("put\tk\t" + value)
	}

	refusals.Store(100)
	proxied.want("watch app --values --timeout 1s", nil, 5, "no leader")
}

// waitForTimeout makes two refusals take longer than a --timeout of 1s.
func waitForTimeout() { time.Sleep(600 * time.Millisecond) }
