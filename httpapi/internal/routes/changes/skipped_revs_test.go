package changes

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
)

// Streams that are open, and those that begin at either end of a gap, get each later change once.
func TestStreamsCrossSkippedRevs(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("bob", "before", "")
	streams := []func() []string{w.Events("/v1/events", "")}
	between := w.Node.SkipRevs()
	end := w.Node.SkipRevs()
	for _, since := range []uint64{1, between, end} {
		streams = append(streams, w.Events(fmt.Sprint("/v1/lists/bob/events?since=7.", since), ""))
	}

	for range 2 {
		w.Add("bob", "after", "")
		for i, next := range streams {
			if got, want := next()[0], fmt.Sprint("id: 7.", end+1); got != want {
				t.Errorf("stream %d got %q, want %q", i, got, want)
			}
		}
		end = w.Node.SkipRevs()
	}
}

// The first stream of a node begins before a gap. Its heartbeats carry the end of a later one.
func TestFeedBeginsBeforeSkippedRevs(t *testing.T) {
	w := apitest.NewWorld(t, func(c *web.Config) { c.Heartbeat = 20 * time.Millisecond })
	w.Add("bob", "before", "")
	end := w.Node.SkipRevs()
	w.Add("bob", "after", "")
	next := w.Events("/v1/events?since=0", "")
	for _, rev := range []uint64{1, end + 1} {
		got := next()
		for got[0] == ": still here" { // a heartbeat may come between the events, but never pass one
			if id, _ := strconv.ParseUint(strings.TrimPrefix(got[1], "id: 7."), 10, 64); id >= rev {
				t.Fatalf("the heartbeat %q came before the event of rev %d", got, rev)
			}
			got = next()
		}
		if want := fmt.Sprint("id: 7.", rev); got[0] != want {
			t.Fatalf("got %q, want %q", got[0], want)
		}
	}

	newest := fmt.Sprint("id: 7.", w.Node.SkipRevs())
	for got := next(); got[1] != newest; got = next() {
		if got[1] != fmt.Sprint("id: 7.", end+1) {
			t.Fatalf("the frame is %q, want a heartbeat at an end of the gap", got)
		}
	}
}

// A lost rev is in a gap, or above the newest if the lost changes came after a longer jump.
func TestSkippedRevIsGone(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("bob", "before", "")
	end := w.Node.SkipRevs()
	w.Add("bob", "after", "")
	for _, rev := range []uint64{2, end - 1, 2 * end} {
		for _, a := range []*apitest.Answer{
			w.Do("GET", fmt.Sprint("/v1/events?since=", rev), ""),
			w.Do("GET", "/v1/lists/bob/events", "", fmt.Sprint("Last-Event-ID: 7.", rev)),
			syncOnce(w, "bob", syncPoint{listNum: 1, rev: rev}.cursor(7), ""),
			w.Do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, rev)),
		} {
			a.Want(410, "")
			if !strings.Contains(a.Body, `"reason":"`+api.ReasonSkippedRev+`"`) {
				t.Errorf("rev %d got %s, want the reason %s", rev, a.Body, api.ReasonSkippedRev)
			}
		}
	}
	for _, rev := range []uint64{1, end} {
		a := syncOnce(w, "bob", syncPoint{listNum: 1, rev: rev}.cursor(7), "").Want(200, "")
		if !strings.Contains(a.Body, "after") || strings.Contains(a.Body, "before") {
			t.Errorf("a cursor at rev %d got %s, want only the later to-do", rev, a.Body)
		}
	}
}

// Only a change gives all lists together another ETag.
func TestSkippedRevsKeepETags(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Add("bob", "before", "")
	w.Node.SkipRevs()
	paths := []string{"/v1/lists", "/v1/entries", "/v1/lists/bob/entries"}
	for _, path := range paths {
		w.Do("GET", path, "", `If-None-Match: "7.1"`).Want(304, "")
	}
	w.Add("bob", "after", "")
	for _, path := range paths {
		w.Do("GET", path, "", `If-None-Match: "7.1"`).Want(200, "")
	}
}
