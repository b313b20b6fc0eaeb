package apitest

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// StreamOf opens a stream. Header lines are as in Do.
func (w *World) StreamOf(path, lastID string, header ...string) *bufio.Scanner {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second) // a stream that hangs fails
	w.T.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, "GET", "http://"+w.Addr+path, nil)
	if err != nil {
		w.T.Fatal(err)
	}
	if lastID != "" {
		req.Header.Set("Last-Event-ID", lastID)
	}
	for _, line := range header {
		name, value, _ := strings.Cut(line, ": ")
		req.Header.Set(name, value)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		w.T.Fatal(err)
	}
	w.T.Cleanup(func() { resp.Body.Close() })
	if kind := resp.Header.Get("Content-Type"); resp.StatusCode != 200 || kind != "text/event-stream; charset=utf-8" {
		w.T.Fatalf("status %d, %s", resp.StatusCode, kind)
	}
	return bufio.NewScanner(resp.Body)
}

// NextEvent returns the lines up to an empty one.
func NextEvent(t *testing.T, s *bufio.Scanner) (lines []string) {
	t.Helper()
	for s.Scan() {
		if s.Text() == "" {
			return lines
		}
		lines = append(lines, s.Text())
	}
	t.Fatalf("the stream ended: %v", s.Err())
	return nil
}

// Events follows changes and returns a function that gives the next event, without its first lines.
func (w *World) Events(path, lastID string) func() []string {
	w.T.Helper()
	s := w.StreamOf(path, lastID)
	if got := NextEvent(w.T.(*testing.T), s); got[0] != "retry: 1000" || len(got) != 2 || !strings.HasPrefix(got[1], "id: 7.") {
		w.T.Errorf("begins with %q", got)
	}
	return func() []string { return NextEvent(w.T.(*testing.T), s) }
}

// ParseEvents returns the items and the last id in a stream of changes.
func ParseEvents(t *testing.T, text string) (items []api.BatchChange, id string) {
	for line := range strings.SplitSeq(text, "\n") {
		switch field, value, _ := strings.Cut(line, ": "); field {
		case "id":
			id = value
		case "data":
			var c api.Change
			if err := json.Unmarshal([]byte(value), &c); err != nil {
				t.Fatalf("%v in %s", err, line)
			}
			items = append(items, c.Items...)
		}
	}
	return items, id
}

func (h *Household) WantEvents(what, text, want string) {
	h.T.Helper()
	var got []string
	items, _ := ParseEvents(h.T, text)
	for _, it := range items {
		got = append(got, it.Op+" "+it.List)
		if it.Entry != nil {
			got[len(got)-1] += " " + it.Entry.Title
		}
	}
	if strings.Contains(text, `"status":410`) {
		got = []string{"410"}
	}
	if strings.Join(got, "; ") != want {
		h.T.Errorf("%s: got %q, want %q", what, got, want)
	}
}
