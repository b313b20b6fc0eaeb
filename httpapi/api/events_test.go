package api

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// stream returns a handler that records Last-Event-ID, sends text as an event stream and then calls end.
func (g *fakeGroup) stream(text string, end func(*http.Request)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		g.lastIDs = append(g.lastIDs, r.Header.Get("Last-Event-ID"))
		g.mu.Unlock()
		w.Header().Set("Content-Type", "text/event-stream")
		io.WriteString(w, text)
		w.(http.Flusher).Flush()
		end(r)
	}
}

func cut(*http.Request)    { panic(http.ErrAbortHandler) }
func hang(r *http.Request) { <-r.Context().Done() }

// A broken stream resumes after the last event that was read.
func TestEventsResume(t *testing.T) {
	g := newFakeGroup()
	addr := g.serve(t,
		g.stream(": hello\n\nid: 7\nevent: node_down\ndata: {\"type\":\"node_down\",\ndata: \"node\":\"n2\"}\n\n", cut),
		g.stream("id: 8\r\nevent: node_up\r\ndata: {\"type\":\"node_up\",\"node\":\"n2\"}\r\n\r\n", hang))
	var seen []string
	for e, err := range client(t, Options{}, addr).ClusterEvents(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		if seen = append(seen, e.Type+" "+e.Node); len(seen) == 2 {
			break
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if fmt.Sprint(seen) != "[node_down n2 node_up n2]" || fmt.Sprintf("%q", g.lastIDs) != `["" "7"]` {
		t.Errorf("saw %v, resumed at %q", seen, g.lastIDs)
	}
}

// An event id is valid at any node, even if it arrived before the first change.
func TestWatchResumesAtNextNode(t *testing.T) {
	g := newFakeGroup()
	addrs := []string{
		g.serve(t, g.stream("retry: 1000\nid: 7.4\n\n", cut)),
		g.serve(t, g.stream("id: 7.5\nevent: add\ndata: {\"rev\":5,\"items\":[{\"op\":\"add\",\"list\":\"bob\",\"id\":1}]}\n\n: still here\nid: 7.9\n\n", cut)),
		g.serve(t, g.stream("id: 7.12\nevent: delete\ndata: {\"rev\":12}\n\n", hang)),
	}
	var seen []string
	for c, err := range client(t, Options{}, addrs...).Watch(t.Context(), "bob", "") {
		if err != nil {
			t.Fatal(err)
		}
		if seen = append(seen, fmt.Sprintf("%s %d %d", c.ID, c.Rev, len(c.Items))); len(seen) == 2 {
			break
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if fmt.Sprint(seen) != "[7.5 5 1 7.12 12 0]" || fmt.Sprintf("%q", g.lastIDs) != `["" "7.4" "7.9"]` {
		t.Errorf("saw %v, resumed at %q", seen, g.lastIDs)
	}
}

// A stream fails over even after being quiet for longer than Options.Patience. Options.Moved reports the node that failed.
func TestQuietStreamFailsOver(t *testing.T) {
	g := newFakeGroup()
	const patience = 100 * time.Millisecond
	first := g.serve(t, g.stream(": hello\n\n", func(*http.Request) {
		waitLongerThan(patience)
		panic(http.ErrAbortHandler)
	}))
	second := g.serve(t, g.stream("id: 7.5\ndata: {\"rev\":5}\n\n", hang))
	var moved []string
	opt := Options{Patience: patience, Moved: func(node string, err error) { moved = append(moved, node) }}
	for c, err := range client(t, opt, first, second).Watch(t.Context(), "", "") {
		if err != nil || c.Rev != 5 {
			t.Fatalf("the watch gave %+v, %v; want the change with rev 5", c, err)
		}
		break
	}
	if fmt.Sprint(moved) != "["+first+"]" {
		t.Errorf("got failovers from %v, want %s", moved, first)
	}
}

func waitLongerThan(patience time.Duration) { time.Sleep(3 * patience) }

func TestEventsEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, err := range client(t, Options{}, refusingAddr).ClusterEvents(ctx) {
		t.Errorf("cancelled context: got %v, want nothing", err)
	}
	last := errors.New("no error")
	for _, err := range client(t, Options{Patience: 50 * time.Millisecond}, refusingAddr).ClusterEvents(t.Context()) {
		last = err
	}
	if e := AsError(last); e == nil || e.Code != string(CodeUnreachable) {
		t.Errorf("got %v, want unreachable", last)
	}
}

// A read changes nothing, so its error does not say that it may have.
func TestFailedReadIsNotApplied(t *testing.T) {
	addr := newFakeGroup().serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	c := client(t, Options{Patience: 50 * time.Millisecond}, addr)
	_, _, err := c.Entry(t.Context(), "bob", 1, ReadOptions{})
	var followed error
	for _, followed = range c.Watch(t.Context(), "bob", "") {
	}
	for _, err := range []error{err, followed} {
		if e := AsError(err); e == nil || e.Outcome != NotApplied || strings.Contains(err.Error(), "change") {
			t.Errorf("a failed read gave %v, want the outcome not applied and no word about a change", err)
		}
	}
}

func FuzzReadFrames(f *testing.F) {
	f.Add("id: 1\ndata: x\n\n: c\n\ndata\ndata: y\n\n")
	f.Fuzz(func(t *testing.T, text string) {
		n := 0
		readFrames(bufio.NewReader(strings.NewReader(text)), func(frame) bool { n++; return true })
		if n > len(text) {
			t.Errorf("%d events of %d bytes", n, len(text))
		}
	})
}
