package api

import (
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	firstPart = "id: 0\n" + `data: {"reset":true,"put":[{"key":"a","value":"1","etag":"7.1"},{"key":"b","value":"2","etag":"7.2"}],"more":true}` + "\n\n"
	lastPart  = "id: 7.4\n" + `data: {"put":[{"key":"c","base64":"AP8=","etag":"7.4","ttl":9}],"deleted":["b"]}` + "\n\n"
)

var wholeLoad = ValueChange{ID: "7.4", Reset: true, Put: map[string]Value{
	"a": {Key: "a", Value: "1", ETag: "7.1"},
	"c": {Key: "c", Value: "\x00\xff", ETag: "7.4", TTL: 9},
}}

func end(*http.Request) {}

// loadBothWays returns the results of LoadValues and of the first step of WatchValues, each with a new client.
func loadBothWays(t *testing.T, addrs ...string) (loads [2]ValueChange, errs [2]error) {
	loads[0], errs[0] = client(t, Options{}, addrs...).LoadValues(t.Context(), "app", WatchedValues{})
	for loads[1], errs[1] = range client(t, Options{}, addrs...).WatchValues(t.Context(), "app", WatchedValues{}) {
		break
	}
	return loads, errs
}

func TestLoadStartsAgainAtTheNextNode(t *testing.T) {
	g := newFakeGroup()
	const otherPart = "id: 0\n" + `data: {"reset":true,"put":[{"key":"gone","value":"","etag":"7.1"}],"more":true}` + "\n\n"
	for name, first := range map[string]http.HandlerFunc{"cut off": g.stream(otherPart, cut), "ended": g.stream(otherPart, end)} {
		loads, errs := loadBothWays(t, g.serve(t, first), g.serve(t, g.stream(firstPart+lastPart, end)))
		for i := range loads {
			if errs[i] != nil || !reflect.DeepEqual(loads[i], wholeLoad) {
				t.Errorf("after a node that was %s, got %+v, %v, want %+v", name, loads[i], errs[i], wholeLoad)
			}
		}
	}
}

func TestUnreadableValueEventIsAnError(t *testing.T) {
	g := newFakeGroup()
	_, errs := loadBothWays(t, g.serve(t, g.stream("id: 7.1\ndata: {\"put\":[{\"key\":7}]}\n\n", end)))
	for _, err := range errs {
		if err == nil || !strings.Contains(err.Error(), "an event that cannot be read") {
			t.Errorf("got %v, want an error about the event", err)
		}
	}
}

// scriptedNodes is a transport without sockets. Each host writes its stream with a function, and then falls silent.
type scriptedNodes map[string]func(stream io.Writer)

func (nodes scriptedNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/readyz" {
		return &http.Response{StatusCode: http.StatusNoContent, Body: http.NoBody}, nil
	}
	body, stream := io.Pipe()
	go func() {
		nodes[r.URL.Host](stream)
		<-r.Context().Done()
		stream.CloseWithError(r.Context().Err())
	}()
	header := http.Header{"Content-Type": {"text/event-stream"}, "Preference-Applied": r.Header["Prefer"]}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: body}, nil
}

// The first node sends heartbeats for a minute, and freezes. Neither that minute nor a slow consumer counts as silence.
func TestWatchLeavesASilentNodeWithinSixSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var frozenAt time.Time
		nodes := scriptedNodes{
			"a:1": func(stream io.Writer) {
				io.WriteString(stream, firstPart+lastPart)
				for range 30 {
					time.Sleep(2 * time.Second)
					io.WriteString(stream, ": still here\nid: 7.4\n\n")
				}
				frozenAt = time.Now()
			},
			"b:1": func(stream io.Writer) { io.WriteString(stream, "id: 7.5\ndata: {\"deleted\":[\"a\"]}\n\n") },
		}

		for change, err := range client(t, Options{Transport: nodes}, "a:1", "b:1").WatchValues(t.Context(), "app", WatchedValues{}) {
			if change.Reset {
				time.Sleep(20 * time.Second)
				continue
			}
			if err != nil || change.ID != "7.5" || frozenAt.IsZero() || time.Since(frozenAt) > 6*time.Second {
				t.Errorf("got %+v, %v at %v after the freeze, want the change 7.5 within 6 s", change, err, time.Since(frozenAt))
			}
			break
		}
	})
}
