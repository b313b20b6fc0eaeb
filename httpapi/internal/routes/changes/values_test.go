package changes

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/server"
)

// inWords returns the events of a stream of values in a form such as "reset a=1; b=2 -a".
func inWords(t *testing.T, text string) string {
	t.Helper()
	var events []string
	for line := range strings.SplitSeq(text, "\n") {
		data, isData := strings.CutPrefix(line, "data: ")
		if !isData {
			continue
		}
		var event api.ValueEvent
		if err := json.Unmarshal([]byte(data), &event); err != nil {
			t.Fatalf("%v in %s", err, line)
		}

		var words []string
		if event.Reset {
			words = append(words, "reset")
		}
		for _, p := range event.Put {
			words = append(words, fmt.Sprintf("%s=%.8s", p.Key, *p.Value))
		}
		for _, key := range event.Deleted {
			words = append(words, "-"+key)
		}
		if event.More {
			words = append(words, "more")
		}
		events = append(events, strings.Join(words, " "))
	}
	return strings.Join(events, "; ")
}

func wantValues(h *apitest.Household, after string, stream *apitest.OpenRequest, want string) {
	h.T.Helper()
	if got := inWords(h.T, stream.News()); got != want {
		h.T.Errorf("after %s, the stream sent %q, want %q", after, got, want)
	}
}

func undoBody(change *apitest.Answer) string { return `{"rev":` + change.Header.Get("Todod-Rev") + `}` }

func TestFormOfWatchedValues(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", "/v1/lists/app/values/db/cert", "\x08\x01").Want(201, "")
	w.Do("PUT", "/v1/lists/app/values/db/host?ttl=30", "10.0.0.7").Want(201, "")
	w.Do("PUT", "/v1/lists/app/values/other", "x").Want(201, "")
	const load = "id: 7.3\n" +
		`data: {"reset":true,"put":[{"key":"db/cert","base64":"CAE=","etag":"7.1"},{"key":"db/host","value":"10.0.0.7","etag":"7.2","ttl":30}]}` +
		"\n\nid: 7.3\n\n"
	if got := w.Get("/v1/lists/app/watch?prefix=db/&follow=false"); got != load {
		t.Errorf("the load is %q, want %q", got, load)
	}

	w.Do("DELETE", "/v1/lists/app/values/db/cert", "").Want(204, "")
	const change = "id: 7.4\n" + `data: {"deleted":["db/cert"]}` + "\n\nid: 7.4\n\n"
	if got := w.Get("/v1/lists/app/watch?prefix=db/&follow=false&since=7.3"); got != change {
		t.Errorf("the change is %q, want %q", got, change)
	}

	for query, field := range map[string]string{"since=soon": "since", "follow=no": "follow", "key=a&prefix=b": "key", "key=": "key"} {
		w.Do("GET", "/v1/lists/app/watch?"+query, "").Problem(api.CodeInvalid, "", field)
	}
}

func TestIDsThatCannotBeContinuedGiveAReset(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", "/v1/lists/app/values/a", "1").Want(201, "")
	for id, want := range map[string]string{"7.0": "a=1", "7.1": "", "0": "reset a=1", "1": "reset a=1", "9.1": "reset a=1", "7.2": "reset a=1"} {
		if got := inWords(t, w.Get("/v1/lists/app/watch?follow=false&since="+id)); got != want {
			t.Errorf("after the id %s came %q, want %q", id, got, want)
		}
	}

	// A stale read that is behind the client would turn its copy back.
	w.Do("GET", "/v1/lists/app/watch?follow=false&consistency=stale&since=7.1", "").Has("Todod-Consistency", "stale")
	w.Do("GET", "/v1/lists/app/watch?follow=false&consistency=stale&since=7.2", "").Has("Todod-Consistency", string(server.Linearizable))
}

func TestWhatSendsNoValue(t *testing.T) {
	for version, renewal := range map[uint64]string{9: "a=up", fsm.MaxVersion: ""} {
		apitest.InOldHousehold(t, version, func(h *apitest.Household) {
			stream := h.Open("ann", "GET", "/v1/lists/app/watch", "")
			wantValues(h, "the start without a list", stream, "reset")
			h.Must("ann", "PUT", "/v1/lists/app/values/a?ttl=60", "up")
			wantValues(h, "a put", stream, "a=up")
			h.Must("ann", "PUT", "/v1/lists/app/values/a?ttl=60", "up")
			wantValues(h, "a renewal", stream, renewal)
			h.Must("ann", "PUT", "/v1/lists/app/values/a?ttl=90", "up")
			wantValues(h, "another lifetime", stream, "a=up")

			h.Script("add app milk; share app")
			h.Must("ann", "POST", "/v1/undo", undoBody(h.Must("ann", "PATCH", "/v1/lists/app/entries/2", `{"done":true}`)))
			h.Must("ann", "PATCH", "/v1/lists/app", `{"colour":"#112233"}`)
			wantValues(h, "changes of a to-do and of the list", stream, "")

			keyed := h.Must("ann", "PATCH", "/v1/lists/app/entries/2", `{"uid":"b"}`)
			wantValues(h, "a new key of a to-do", stream, "b=")
			h.Must("ann", "POST", "/v1/undo", undoBody(keyed))
			wantValues(h, "the undo of that key", stream, "reset a=up")
		})
	}
}

// A batch may end with the old value, although one of its items has another.
func TestBatchThatReturnsToTheOldValue(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", "/v1/lists/app/values/a", "old").Want(201, "")
	w.Do("POST", "/v1/batch", apitest.BatchOf(
		`{"op":"put","list":"app","key":"a","value":"new"}`,
		`{"op":"delete","list":"app","id":1}`,
		`{"op":"restore","list":"app","id":1}`,
		`{"op":"put","list":"app","key":"a","value":"old"}`,
	)).Want(200, "")
	if got := inWords(t, w.Get("/v1/lists/app/watch?follow=false&since=7.1")); got != "a=old" {
		t.Errorf("got %q, want a=old", got)
	}
}

func TestUndoOfADeleteAndAPut(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ann", "PUT", "/v1/lists/app/values/mode", "blue")
		batch := h.Must("ann", "POST", "/v1/batch",
			apitest.BatchOf(`{"op":"delete","list":"app","key":"mode"}`, `{"op":"put","list":"app","key":"mode","value":"green"}`))
		values := h.Open("ann", "GET", "/v1/lists/app/watch", "")
		wantValues(h, "the batch", values, "reset mode=green")

		h.Must("ann", "POST", "/v1/undo", undoBody(batch))
		wantValues(h, "the undo", values, "mode=blue")
		events := h.As("ann", "GET", "/v1/events?since="+batch.Header.Get("Todod-Rev"), "")
		h.WantEvents("the undo", events.Body, "delete app; restore app mode")
	})
}

// The items of a batch keep their order, also where they look like those of an undo.
func TestBatchOfARestoreAndADeleteKeepsItsOrder(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Must("ann", "POST", "/v1/lists/app/entries", `{"uid":"mode","title":"mode"}`)
		deleted := h.Must("ann", "DELETE", "/v1/lists/app/values/mode", "")
		h.Must("ann", "POST", "/v1/batch", apitest.BatchOf(
			`{"op":"restore","list":"app","id":1}`,
			`{"op":"move","list":"app","id":1,"to":"old"}`,
			`{"op":"add","list":"app","uid":"mode","title":"new"}`,
			`{"op":"delete","list":"app","key":"mode"}`,
		))
		events := h.As("ann", "GET", "/v1/events?since="+deleted.Header.Get("Todod-Rev"), "")
		h.WantEvents("the batch", events.Body, "restore app mode; move old mode; add app new; delete app")
	})
}

func TestUndoKeepsNoEmptyEntry(t *testing.T) {
	w := apitest.NewWorld(t)
	batch := w.Do("POST", "/v1/batch",
		apitest.BatchOf(`{"op":"put","list":"app","key":"a","value":"1"}`, `{"op":"put","list":"app","key":"b","value":"2"}`))
	w.Do("DELETE", "/v1/lists/app/values/a?purge=true", "").Want(204, "")
	w.Do("POST", "/v1/undo", undoBody(batch)).Want(200, "").Contains(`{"op":"keep","list":"app","id":1}`)
}

func TestWatchedValuesObeyTheRights(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		const shared = "/v1/lists/app/watch?owner=ann"
		first := h.Must("ann", "PUT", "/v1/lists/app/values/a", "before")
		h.Must("ann", "PUT", "/v1/lists/app/values/a", "earlier")
		h.Must("ann", "PUT", "/v1/lists/app/values/a", "shared")
		h.As("bob", "GET", shared, "").Problem(api.CodeForbidden, "")

		h.Script("share app")
		stream := h.Open("bob", "GET", shared+"&since="+strings.Trim(first.Header.Get("Etag"), `"`), "")
		wantValues(h, "an id from before the share", stream, "reset a=shared")

		h.Must("ann", "DELETE", "/v1/lists/app/shares/bob", "")
		h.Must("ann", "PUT", "/v1/lists/app/values/a", "later")
		wantValues(h, "the end of the share", stream, "")
		if stream.Ctx.Err() == nil {
			t.Error("the stream outlasts the share")
		}
	})
}

func TestPurgedValuesAreHiddenByAReset(t *testing.T) {
	apitest.InHousehold(t, func(h *apitest.Household) {
		first := h.Must("ann", "PUT", "/v1/lists/app/values/a", "1")
		target := "/v1/lists/app/watch?since=" + strings.Trim(first.Header.Get("Etag"), `"`)
		h.Must("ann", "PUT", "/v1/lists/app/values/b", "secret")
		h.Must("ann", "DELETE", "/v1/lists/app/values/b?purge=true", "")
		wantValues(h, "a moment", h.Open("ann", "GET", target, ""), "b=secret; -b")
		h.Pass(overAMinute)
		wantValues(h, "a minute", h.Open("ann", "GET", target, ""), "reset a=1")
	})
}

func TestChangeOfMoreThan4MiBComesAsALoad(t *testing.T) {
	w := apitest.NewWorld(t)
	var moves []string
	for i := range 9 {
		w.Do("PUT", fmt.Sprint("/v1/lists/new/values/", i), strings.Repeat("z", 500<<10)).Want(201, "")
		moves = append(moves, fmt.Sprintf(`{"op":"move","list":"new","id":%d,"to":"app"}`, i+1))
	}
	w.Do("POST", "/v1/batch", apitest.BatchOf(moves...)).Want(200, "")

	got := inWords(t, w.Get("/v1/lists/app/watch?follow=false&since=7.9"))
	if !strings.HasPrefix(got, "reset 0=zzzzzzzz more; 1=") || !strings.HasSuffix(got, "more; 8=zzzzzzzz") {
		t.Errorf("got %q, want a load with one value in each part", got)
	}
}

// putMany puts n values of 100 bytes, whose keys are a prefix and a number.
func putMany(w *apitest.World, prefix string, n int) {
	var puts []string
	for i := range n {
		puts = append(puts, fmt.Sprintf(`{"op":"put","list":"app","key":"%s%d","value":"%0100d"}`, prefix, i, i))
	}
	w.Do("POST", "/v1/batch", apitest.BatchOf(puts...)).Want(200, "")
}

func TestLoadIsCompressedAsOneGzipMember(t *testing.T) {
	w := apitest.NewWorld(t)
	putMany(w, "k", 1000) // several parts
	const load = "/v1/lists/app/watch?follow=false"
	plain := w.Do("GET", load, "").Lacks("Content-Encoding").Body
	packed := w.Do("GET", load, "", "Accept-Encoding: gzip").Has("Content-Encoding", "gzip").Body

	in, err := gzip.NewReader(strings.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	in.Multistream(false) // as browsers do
	unpacked, err := io.ReadAll(in)
	if err != nil || string(unpacked) != plain || len(packed) > len(plain)/4 {
		t.Errorf("%d bytes gave %d and the error %v, want the %d of the plain load", len(packed), len(unpacked), err, len(plain))
	}
	w.Do("HEAD", "/v1/lists/app/watch", "", "Accept-Encoding: gzip").Lacks("Content-Encoding")
}

func TestLoadsShareAConnection(t *testing.T) {
	w := apitest.NewWorld(t)
	putMany(w, "k", 1000)
	var connections atomic.Int32
	node := httptest.NewUnstartedServer(w.Srv)
	node.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	node.Start()
	defer node.Close()
	c, err := api.NewClient([]string{node.URL}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}

	for prefix, want := range map[string]int{"": 1000, "k1": 111, "k999": 1, "none": 0} {
		all, err := c.LoadValues(t.Context(), "app", api.WatchedValues{Prefix: prefix})
		if err != nil || len(all.Put) != want || all.ID != "7.1" {
			t.Errorf("the prefix %q gave %d keys at %s and the error %v, want %d at 7.1", prefix, len(all.Put), all.ID, err, want)
		}
	}
	if got := connections.Load(); got != 1 {
		t.Errorf("four loads opened %d connections, want 1", got)
	}
}

// Watchers of quiet prefixes that resume together must not each decode the changes of other keys. Decoding a change allocates.
func TestResumingWatchersShareTheirWork(t *testing.T) {
	const watchers, changes = 150, 1200
	apitest.InHousehold(t, func(h *apitest.Household) {
		h.Script("add app milk; share app")
		var ids []string
		for i := range changes {
			put := h.Must("ann", "PUT", fmt.Sprint("/v1/lists/app/values/busy/", i), "x")
			ids = append(ids, strings.Trim(put.Header.Get("Etag"), `"`))
		}
		h.Must("ann", "PUT", "/v1/lists/app/values/quiet/7/a", "1")
		h.Pass(time.Second)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := range watchers {
			route := []string{"events", "watch"}[i%2]
			since := ids[watchers-i] // each is further back than those before it
			text := h.Open("bob", "GET", fmt.Sprintf("/v1/lists/app/%s?owner=ann&prefix=quiet/%d/&since=%s", route, i, since), "").News()
			if strings.Contains(text, "data: ") != (i == 7) {
				t.Errorf("watcher %d got %q, but only watcher 7 has a change", i, text)
			}
		}
		runtime.ReadMemStats(&after)
		if got := after.Mallocs - before.Mallocs; got > watchers*changes {
			t.Errorf("%d watchers took %d allocations to pass %d changes, want less than one for each pair", watchers, got, changes)
		}
	})
}
