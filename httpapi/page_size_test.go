package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
)

// largeCount to-dos of about 110 KB fill a page and a half.
const largeCount = 30

func largeFields(i int) todo.Fields {
	return todo.Fields{Set: todo.FieldX, Title: "large", Date: "2018-12-19",
		More: &todo.More{Notes: strings.Repeat("n", 16_000), X: fmt.Sprintf(`{"a":"%096000d"}`, i), Parent: uint64(min(i, 1))}}
}

// applyOp applies an operation without HTTP.
func (w *world) applyOp(op todo.Op) {
	w.t.Helper()
	if res := w.node.apply(new(fsm.TodoCommand(new(one(op))))); res.Code != todo.OK {
		w.t.Fatalf("code %d", res.Code)
	}
}

// addLarge adds a large to-do with large subtasks.
func (w *world) addLarge(list string) {
	for i := range largeCount {
		w.applyOp(todo.Op{Kind: todo.Add, List: list, Fields: largeFields(i)})
	}
}

// wantPages follows the pages of a query from a cursor, and checks their size and that they have so many rows, each once.
func (w *world) wantPages(path, cursor string, want int) (last string) {
	w.t.Helper()
	type row struct{ ID, Rev uint64 }
	seen, rows := map[row]bool{}, 0
	for more := true; more; {
		var page struct {
			Entries, Trash, Changes []row
			Next, Cursor            string
			More                    bool
		}
		rec := httptest.NewRecorder()
		w.srv.ServeHTTP(rec, httptest.NewRequest("GET", path+strings.TrimSuffix("limit=1000&cursor="+cursor, "&cursor="), nil))
		(&answer{t: w.t, what: path, status: rec.Code, body: rec.Body.String()}).want(200, "").decode(&page)
		if rec.Body.Len() > pageBytes+250_000 {
			w.t.Errorf("%s: a page of %d bytes", path, rec.Body.Len())
		}
		for _, r := range append(append(page.Entries, page.Trash...), page.Changes...) {
			seen[r], rows = true, rows+1
		}
		cursor, more = cmp.Or(page.Next, page.Cursor), page.Next != "" || page.More
	}
	if rows != want || len(seen) != want {
		w.t.Errorf("%s: %d rows, %d different ones, want %d", path, rows, len(seen), want)
	}
	return cursor
}

func withoutHostCheck(c *Config) { c.Insecure = true }

func TestPagesEndByBytes(t *testing.T) {
	w := newWorld(t, withoutHostCheck)
	w.applyOp(todo.Op{Kind: todo.AddList, List: "a"})
	const list, sync = "/v1/lists/a/", "/v1/lists/a/sync?"
	cursor := w.wantPages(sync, "", 0)
	w.addLarge("a")
	for _, path := range []string{list + "entries?", list + "entries?date=2018-12-19&done=false&", list + "entries?sort=order&",
		"/v1/entries?q=large&", "/v1/entries?sort=due&", sync} {
		w.wantPages(path, "", largeCount)
	}
	cursor = w.wantPages(sync, cursor, largeCount)
	var page api.Entries
	w.do("GET", list+"entries?fields=id", "").decode(&page)
	if len(page.Entries) != largeCount {
		t.Errorf("a page of ids has %d", len(page.Entries))
	}

	w.applyOp(todo.Op{Kind: todo.Copy, List: "a", ID: 1, To: "a"}) // one change that exceeds a page
	w.wantPages(sync, cursor, largeCount)
	for i := range 14 {
		w.applyOp(todo.Op{Kind: todo.Patch, List: "a", ID: 2, Fields: largeFields(100 + i)})
	}
	w.wantPages(list+"entries/2/history?", "", 14+1)
	w.applyOp(todo.Op{Kind: todo.Delete, List: "a", ID: 1})
	w.wantPages(list+"trash?", "", largeCount)
	w.wantPages("/v1/trash?", "", largeCount)
}

func TestSearchPages(t *testing.T) {
	w := newWorld(t, withoutHostCheck)
	w.addLarge(`a "b"`)
	var whole, first api.Search
	w.do("GET", "/v1/search?q=large", "").decode(&whole)
	if len(whole.Entries) != largeCount || whole.More || whole.Next != "" {
		t.Errorf("a client without cursors gets %d to-dos", len(whole.Entries))
	}
	for _, word := range []string{"large", "lagre"} {
		w.do("GET", "/v1/search?limit=1&q="+word, "").decode(&first)
		w.wantPages("/v1/search?q="+word+"&", first.Next, largeCount-1)
	}
	w.do("GET", "/v1/search?q=other&cursor="+first.Next, "").problem(api.CodeInvalid, "", "cursor")
	const sixteen = "/v1/search?q=a+b+c+d+e+f+g+h+i+j+k+l+m+n+o+p"
	w.do("GET", sixteen+"+A", "").want(200, "")
	w.do("GET", sixteen+"+q", "").problem(api.CodeInvalid, "", "at most 16 words")
}

// A scan of a few large to-dos notices that its client has left.
func TestScansEndWithTheClient(t *testing.T) {
	w := newWorld(t, withoutHostCheck)
	w.addLarge("a")
	gone, leave := context.WithCancel(t.Context())
	leave()
	for _, path := range []string{"/v1/entries?q=none", "/v1/entries?sort=title", "/v1/search?q=none", "/v1/lists/a/entries?done=true"} {
		rec := httptest.NewRecorder()
		w.srv.ServeHTTP(rec, httptest.NewRequestWithContext(gone, "GET", path, nil))
		if !strings.Contains(rec.Body.String(), problem.ErrTooMuch.Detail) {
			t.Errorf("%s answered %d %.100s, want the scan given up", path, rec.Code, rec.Body)
		}
	}
	if len(w.srv.scanTokens) != 0 {
		t.Error("a slot is still taken")
	}
}

// expiring is a context whose time runs out after some checks.
type expiring struct {
	context.Context
	checks int
}

func (c *expiring) Err() error {
	if c.checks--; c.checks < 0 {
		return context.DeadlineExceeded
	}
	return nil
}

func TestScanContinuesAfterItsDeadline(t *testing.T) {
	w := newWorld(t)
	w.addLarge("a")
	v, err := w.node.replica.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	c, last, pages := &selection{Query: fsm.Query{Limit: 1000}, fields: []string{"id"}}, uint64(0), 0
	for next := new(pagePosition); next != nil; pages++ {
		c.after = *next
		slot := w.srv.scanSlot(&expiring{t.Context(), 1}, v)
		f := newFinder(c, v, slot, &w.srv.cfg)
		f.scanLists("")
		slot.leave()
		var page []foundEntry
		if page, next, err = f.result(); err != nil {
			t.Fatal(err)
		}
		for _, e := range page {
			if last++; e.ID != last {
				t.Fatalf("got to-do %d, want %d", e.ID, last)
			}
		}
	}
	if last != largeCount || pages < 2 {
		t.Errorf("%d to-dos on %d pages", last, pages)
	}
}

// However many scans one person has, the scan of another gets the next turn.
func TestPeopleTakeTurnsAtScanning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots, ann, bob, served := make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1), ""
		running := &scanSlot{ctx: t.Context(), slots: slots, lane: ann}
		err := running.nextTurn()
		for _, lane := range []chan struct{}{ann, ann, bob} {
			go func() {
				s := &scanSlot{ctx: t.Context(), slots: slots, lane: lane}
				if s.nextTurn() == nil {
					served += fmt.Sprint(lane == bob)
				}
				s.leave()
			}()
			synctest.Wait()
		}
		if err := cmp.Or(err, running.nextTurn()); err != nil || served != "true" {
			t.Errorf("between two turns, it was Bob's turn: %q, %v", served, err)
		}
		running.leave()
	})
}

func TestMistypedParameterIsNamed(t *testing.T) {
	p := newPeople(t, "ann", "bob")
	p.as("bob", "GET", "/v1/entries?limt=1", "").problem(api.CodeInvalid, "", "limt")
	p.as("", "GET", "/v1/entries?limt=1", "").want(401, "")
}
