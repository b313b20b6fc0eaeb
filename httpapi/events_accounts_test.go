package httpapi

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
)

// script runs steps of Ann, such as "add l title; share l". She shares with Bob.
func (h *household) script(steps string) {
	h.t.Helper()
	for step := range strings.SplitSeq(steps, "; ") {
		word := append(strings.Fields(step), "")
		r := map[string][3]string{
			"add": {"POST", "/entries", `{"title":"` + word[2] + `"}`}, "erase": {"DELETE", "/entries/" + word[2] + "?purge=true"},
			"rename": {"PATCH", "", `{"name":"` + word[2] + `"}`}, "delete": {"DELETE"}, "purge": {"DELETE", "?purge=true"}, "restore": {"POST", "/restore"},
			"share": {"PUT", "/shares/bob", `{"may":"write"}`}, "unshare": {"DELETE", "/shares/bob"},
		}[word[0]]
		h.must("ann", r[0], listsPrefix+word[1]+r[1], r[2])
	}
}

func (h *household) wantEvents(what, text, want string) {
	h.t.Helper()
	var got []string
	items, _ := parseEvents(h.t, text)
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
		h.t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

// A guest gets the changes of the list that is shared, from the share on, whatever happens to its name. For changes of version 1
// the answer is the same, or 410.
func TestGuestsFollowTheListNotItsName(t *testing.T) {
	for _, c := range []struct {
		steps, want string
		doubt       bool // in version 1
	}{
		{"add l private; rename l hid; share l; add l new", "share ann/l; add ann/l new", false},
		{"add l private; delete l; share l; add l new", "share ann/l; add ann/l new", false},
		{"add l private; purge l; share l; add l new", "share ann/l; add ann/l new", true},
		{"share l; delete l; add l private; purge l; restore l", "share ann/l; delete_list ann/l; restore_list ann/l", true},
		{"add old erased; erase old 1; rename old l; share l", "share ann/l", false},
		{"share l; purge l", "share ann/l; delete_list ann/l", true},
		{"share l; add l a; delete l; add l private", "share ann/l; add ann/l a; delete_list ann/l", false},
		{"share l; add l a; rename l m; add l private", "share ann/l; add ann/l a; patch_list ann/m", false},
		{"share l; unshare l; add l private; share l", "share ann/l; delete_list ann/l; share ann/l", true},
	} {
		for version := 1; version <= 2; version++ {
			inHousehold(t, func(h *household) {
				want, live := c.want, map[string]*openRequest{}
				paths := []string{"/v1/events", "/v1/lists/ann%2Fl/events"}
				if version == 2 {
					h.upgrade()
					for _, path := range paths {
						live[path] = h.open("bob", "GET", path, "")
					}
				} else if c.doubt {
					want = "410"
				}
				h.script(c.steps)
				for path, stream := range live {
					h.wantEvents(c.steps+", live at "+path, stream.news(), want)
				}
				h.upgrade()
				for _, path := range paths {
					h.wantEvents(fmt.Sprint(c.steps, ", version ", version, " at ", path), h.as("bob", "GET", path+"?since=0", "").body, want)
				}
				h.wantEvents(c.steps+", for a stranger", h.as("ada", "GET", "/v1/events?since=0", "").body, "")
			})
		}
	}
}

// A token for a list gets nothing of an earlier list of that name, and cannot take it out of the trash.
func TestScopeDoesNotReachEarlierLists(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.script("add l private; delete l; add l new")
		h.token("token", "ann", "l")
		h.wantEvents("the token", h.as("token", "GET", "/v1/events?since=0", "").body, "add l new")
		h.must("token", "DELETE", "/v1/lists/l", "")
		h.must("token", "POST", "/v1/lists/l/restore", "")
		h.must("token", "DELETE", "/v1/lists/l?purge=true", "")
		h.as("token", "POST", "/v1/lists/l/restore", "").want(404, "")
		h.as("token", "POST", "/v1/undo", `{"rev":2}`).want(404, "")
		h.as("token", "DELETE", "/v1/lists/l?purge=true", "").want(404, "")
		h.must("ann", "POST", "/v1/undo", `{"rev":2}`)
	})
}

// One batch may end a shared list and make a private one of the same name.
func TestNamePassesWithinBatch(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.script("share l")
		h.must("ann", "POST", "/v1/batch", `{"commands":[{"op":"add","list":"l","title":"a"},{"op":"delete_list","list":"l"},`+
			`{"op":"add","list":"k","title":"other"},{"op":"add","list":"l","title":"private"}]}`)
		h.token("token", "ann", "l")
		h.wantEvents("bob", h.as("bob", "GET", "/v1/events?since=1", "").body, "add ann/l a; delete_list ann/l")
		h.wantEvents("the token", h.as("token", "GET", "/v1/events?since=0", "").body, "add l private")
	})
}

// A stream that was opened before there were accounts gets nothing afterwards.
func TestAccountsEndAnonymousStreams(t *testing.T) {
	p := newPeople(t)
	stream := p.streamOf("/v1/events", "")
	nextEvent(t, stream)
	p.change(fsm.SetPerson{Person: fsm.Person{ID: fsm.NewID(), Name: "ann"}}, fsm.Root)
	add := one(todo.Op{Kind: todo.Add, List: "l", Fields: todo.Fields{Title: "private"}})
	if _, err := p.node.Write(t.Context(), add, server.WriteOptions{Principal: fsm.Root}); err != nil {
		t.Fatal(err)
	}
	if stream.Scan() {
		t.Errorf("got %q, want the end of the stream", stream.Text())
	}
}

// The person with the most streams is refused first. A quiet stream ends with its token, and frees its place.
func TestStreamsAreSharedFairly(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.token("script", "ann")
		for i := range 20 { // half of the node's connections
			if x := h.open("script", "GET", "/v1/events", ""); x.Code != 200 {
				h.t.Fatalf("stream %d: %s", i, x.news())
			}
		}
		for _, path := range []string{"/v1/events", "/v1/lists/l/events", "/v1/cluster/events"} {
			h.as("ann", "GET", path, "").problem(api.CodeOverloaded, "", "your share")
			h.as("bob", "GET", path, "").want(200, "")
		}
		h.must("script", "DELETE", "/v1/session", "")
		h.pass(2 * time.Minute)
		h.as("ann", "GET", "/v1/events", "").want(200, "")
	})
}

// endAt ends a request once its answer has a text.
type endAt struct {
	*httptest.ResponseRecorder
	text string
	end  context.CancelFunc
}

func (w endAt) Flush() {
	if strings.Contains(w.Body.String(), w.text) {
		w.end()
	}
}

// BenchmarkStream opens the node's only stream, and resumes it from before another person's to-dos. That person also shares a list
// with the follower. The cost should not depend on the number of to-dos.
func BenchmarkStream(b *testing.B) {
	for _, others := range []int{5000, 50_000} {
		p := newPeople(b, "ann", "bob")
		p.as("ann", "PUT", "/v1/lists/shared/shares/bob", `{"may":"read"}`)
		batch := `{"commands":[` + strings.Repeat(`,{"op":"add","list":"private","title":"a to-do of somebody else"}`, 10)[1:] + "]}"
		for range others / 10 {
			p.as("ann", "POST", "/v1/batch", batch).want(200, "")
		}
		p.as("ann", "POST", "/v1/lists/shared/entries", `{"title":"last"}`).want(201, "")
		for _, c := range []struct{ name, query, until string }{{"open", "", "id: "}, {"resume", "?since=1", `"last"`}} {
			b.Run(fmt.Sprint(c.name, "/", others), func(b *testing.B) {
				b.ReportAllocs()
				before := loopbackCPU()
				for b.Loop() {
					ctx, end := context.WithCancel(localContext)
					req := httptest.NewRequestWithContext(ctx, "GET", "http://127.0.0.1/v1/events"+c.query, nil)
					req.RemoteAddr = "127.0.0.1:9"
					req.Header.Set("Authorization", "Bearer "+p.secrets["bob"])
					w := endAt{httptest.NewRecorder(), c.until, end}
					p.srv.ServeHTTP(w, req)
					if ctx.Err() == nil {
						b.Fatalf("the stream ended before its last event:\n%v", w.Body)
					}
				}
				b.ReportMetric(float64(loopbackCPU()-before)/float64(b.N), "cpu-ns/op")
			})
		}
	}
}
