package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// fakeGroup is the shared state of several faulty servers: the keys received and the entries stored. Like a real cluster, it stores
// one entry per key.
type fakeGroup struct {
	mu      sync.Mutex
	keys    []string
	stored  map[string]Entry
	lastIDs []string // the Last-Event-ID of each stream request
}

func (g *fakeGroup) add(r *http.Request) Entry {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := r.Header.Get("Idempotency-Key")
	g.keys = append(g.keys, key)
	if e, was := g.stored[key]; was {
		return e
	}
	var in NewEntry
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		panic(http.ErrAbortHandler)
	}
	e := Entry{List: "bob", ID: uint64(len(g.stored) + 1), Title: in.Title, Date: in.Date}
	g.stored[key] = e
	return e
}

// serve answers the n-th request, from 0, by steps[n], and by the last step from then on. Probes are always answered.
func (g *fakeGroup) serve(t *testing.T, steps ...http.HandlerFunc) string {
	var n atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			return
		}
		steps[min(int(n.Add(1))-1, len(steps)-1)](w, r)
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func (g *fakeGroup) ok(w http.ResponseWriter, r *http.Request) {
	e := g.add(r)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("ETag", `"1.7"`)
	w.Header().Set("Todod-Index", "7")
	w.WriteHeader(http.StatusCreated)
	fmt.Fprintf(w, `{"list":"bob","id":%d,"title":%q,"colour":"a field of a newer node"}`, e.ID, e.Title)
}

// storedThenCut applies the write and dies before it responds.
func (g *fakeGroup) storedThenCut(w http.ResponseWriter, r *http.Request) {
	g.add(r)
	panic(http.ErrAbortHandler)
}

// storedThenTorn dies in the middle of its answer.
func (g *fakeGroup) storedThenTorn(w http.ResponseWriter, r *http.Request) {
	g.add(r)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", "500")
	w.WriteHeader(http.StatusCreated)
	io.WriteString(w, `{"list":"bob",`)
	w.(http.Flusher).Flush()
	panic(http.ErrAbortHandler)
}

func (g *fakeGroup) storedThenHangs(w http.ResponseWriter, r *http.Request) {
	g.add(r)
	<-r.Context().Done()
}

// failsWith answers with a problem and changes nothing.
func (g *fakeGroup) failsWith(code Code, outcome string, retryAfter string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		g.keys = append(g.keys, r.Header.Get("Idempotency-Key"))
		g.mu.Unlock()
		w.Header().Set("Content-Type", "application/problem+json")
		if retryAfter != "" {
			w.Header().Set("Retry-After", retryAfter)
		}
		w.WriteHeader(Statuses[code])
		json.NewEncoder(w).Encode(Problem{Status: Statuses[code], Title: "x", Detail: "why", Code: string(code), Outcome: outcome, Leader: "n2"})
	}
}

func newFakeGroup() *fakeGroup { return &fakeGroup{stored: map[string]Entry{}} }

// refusingAddr refuses connections. Its port is outside the ephemeral range, so no other test can be given it.
const refusingAddr = "127.0.0.1:1"

func client(t *testing.T, opt Options, addrs ...string) *Client {
	t.Helper()
	c, err := NewClient(addrs, opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// A write that is sent again carries its first key, so it is stored once, however the first
// try ended.
func TestRetryKeepsTheKey(t *testing.T) {
	for name, first := range map[string]func(*fakeGroup) http.HandlerFunc{
		"connection cut after the write":  func(g *fakeGroup) http.HandlerFunc { return g.storedThenCut },
		"answer torn":                     func(g *fakeGroup) http.HandlerFunc { return g.storedThenTorn },
		"node hangs":                      func(g *fakeGroup) http.HandlerFunc { return g.storedThenHangs },
		"503 no leader":                   func(g *fakeGroup) http.HandlerFunc { return g.failsWith(CodeNoLeader, NotApplied, "1") },
		"504 unknown":                     func(g *fakeGroup) http.HandlerFunc { return g.failsWith(CodeTimeout, Unknown, "") },
		"429 full mailbox, retry at once": func(g *fakeGroup) http.HandlerFunc { return g.failsWith(CodeMailboxFull, NotApplied, "0") },
	} {
		t.Run(name, func(t *testing.T) {
			g := newFakeGroup()
			opt := Options{}
			if name == "node hangs" {
				opt.PerTry = 200 * time.Millisecond
			}
			c := client(t, opt, g.serve(t, first(g)), g.serve(t, g.ok))
			e, meta, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "Dentist"}, WriteOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if e.ID != 1 || e.Title != "Dentist" || meta.Index != 7 || meta.ETag != `"1.7"` {
				t.Errorf("got %+v, %+v", e, meta)
			}
			g.mu.Lock()
			defer g.mu.Unlock()
			if len(g.keys) < 2 || len(g.stored) != 1 {
				t.Fatalf("%d tries stored %d entries, want at least 2 and 1", len(g.keys), len(g.stored))
			}
			for _, key := range g.keys {
				if key != g.keys[0] || len(key) < 16 {
					t.Errorf("keys %q: want the same, of 16 or more characters, at each try", g.keys)
				}
			}
		})
	}
}

// A text that is not UTF-8 is refused, not stored with other characters. The replacement character itself is text.
func TestRefusesInvalidUTF8(t *testing.T) {
	g := newFakeGroup()
	c := client(t, Options{}, g.serve(t, g.ok))
	for title, want := range map[string]bool{"Caf\xe9": false, "\xff": false, `\` + "\xe9": false, "Café \ufffd": true, `\ufffd`: true, `\\ufffd`: true} {
		_, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: title}, WriteOptions{})
		if (err == nil) != want || err != nil && !errors.Is(err, CodeInvalid) {
			t.Errorf("%q: got %v", title, err)
		}
	}
}

// Two writes have two keys, and the caller's own key is used as given.
func TestKeysDiffer(t *testing.T) {
	g := newFakeGroup()
	c := client(t, Options{}, g.serve(t, g.ok))
	for _, key := range []string{"", "", "the-caller's-own-key"} {
		if _, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "x"}, WriteOptions{Key: key}); err != nil {
			t.Fatal(err)
		}
	}
	if g.keys[0] == g.keys[1] || g.keys[2] != "the-caller's-own-key" {
		t.Errorf("keys %q", g.keys)
	}
}

// A dead node costs one failed try in total, not one per call.
func TestStaysWithTheNodeThatAnswered(t *testing.T) {
	g := newFakeGroup()
	var first atomic.Int32
	bad := g.serve(t, func(w http.ResponseWriter, r *http.Request) { first.Add(1); panic(http.ErrAbortHandler) })
	c := client(t, Options{}, bad, g.serve(t, g.ok))
	for range 5 {
		if _, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "x"}, WriteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	// net/http itself sends a keyed request a second time when a connection breaks.
	if n := first.Load(); n > 2 {
		t.Errorf("the bad node was asked %d times", n)
	}
}

func TestRefusalsAreFinal(t *testing.T) {
	for _, code := range []Code{CodeInvalid, CodeForbidden, CodeNotFound, CodeConflict, CodePrecondition, CodeKeyReused, CodeStorage} {
		g := newFakeGroup()
		c := client(t, Options{}, g.serve(t, g.failsWith(code, NotApplied, "")), g.serve(t, g.ok))
		_, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "x"}, WriteOptions{})
		e := AsError(err)
		if e == nil || !errors.Is(err, code) || e.Status != Statuses[code] || e.Outcome != NotApplied || e.Leader != "n2" || len(g.keys) != 1 {
			t.Errorf("%s: got %+v after %d tries", code, err, len(g.keys))
		}
	}
}

// After a timeout, the outcome of the error covers all tries.
func TestOutcomeCoversAllTries(t *testing.T) {
	for name, c := range map[string]struct {
		first func(*fakeGroup) http.HandlerFunc
		want  string
	}{
		"nothing was sent":         {nil, NotApplied},
		"no leader":                {func(g *fakeGroup) http.HandlerFunc { return g.failsWith(CodeNoLeader, NotApplied, "") }, NotApplied},
		"cut after the write":      {func(g *fakeGroup) http.HandlerFunc { return g.storedThenCut }, Unknown},
		"hangs until the deadline": {func(g *fakeGroup) http.HandlerFunc { return g.storedThenHangs }, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			g := newFakeGroup()
			addr := refusingAddr
			if c.first != nil {
				addr = g.serve(t, c.first(g), g.failsWith(CodeNoLeader, NotApplied, ""))
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			tries := 0
			moved := func(string, error) { // the time is up between two tries, on a slow machine too
				if tries++; tries == 2 {
					<-ctx.Done()
				}
			}
			_, _, err := client(t, Options{Moved: moved}, addr).AddEntry(ctx, "bob", NewEntry{Title: "x"}, WriteOptions{})
			if e := AsError(err); e == nil || e.Outcome != c.want || !e.Retryable() {
				t.Errorf("got %#v, want outcome %s", err, c.want)
			}
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want context.DeadlineExceeded", err)
			}
		})
	}
}

// The client does not wait for a Retry-After beyond its deadline.
func TestRetryAfterBeyondTheDeadline(t *testing.T) {
	g := newFakeGroup()
	c := client(t, Options{}, g.serve(t, g.failsWith(CodeKeysFull, NotApplied, "60")))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	start := time.Now()
	_, _, err := c.AddEntry(ctx, "bob", NewEntry{Title: "x"}, WriteOptions{})
	if e := AsError(err); e == nil || e.RetryAfter != time.Minute || time.Since(start) > 10*time.Second {
		t.Errorf("after %v: %#v", time.Since(start), err)
	}
}

// A call that needs a leader ends when all nodes have failed, but not before an election had time to finish.
func TestNeedLeader(t *testing.T) {
	g := newFakeGroup()
	c := client(t, Options{NeedLeader: true, Patience: time.Minute}, refusingAddr, g.serve(t, g.failsWith(CodeNoLeader, NotApplied, "")))
	began := time.Now()
	_, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "a"}, WriteOptions{})
	if took := time.Since(began); !errors.Is(err, CodeNoLeader) || took < electionTime || took > 30*time.Second {
		t.Errorf("after %s: %v", took, err)
	}
}

func TestGroupChangesAreNotRepeatedBlindly(t *testing.T) {
	g := newFakeGroup()
	var n atomic.Int32
	done := g.serve(t, func(w http.ResponseWriter, r *http.Request) { n.Add(1); w.WriteHeader(http.StatusNoContent) })
	cut := g.serve(t, func(w http.ResponseWriter, r *http.Request) { panic(http.ErrAbortHandler) })
	err := client(t, Options{}, cut, done).RemoveMember(t.Context(), "n3", false)
	if e := AsError(err); e == nil || e.Outcome != Unknown || n.Load() != 0 {
		t.Errorf("cut: got %v, %d more tries", err, n.Load())
	}
	if err := client(t, Options{}, refusingAddr, done).RemoveMember(t.Context(), "n3", false); err != nil || n.Load() != 1 {
		t.Errorf("refused: got %v, %d tries", err, n.Load())
	}
	leaderless := g.serve(t, g.failsWith(CodeNoLeader, NotApplied, ""))
	if err := client(t, Options{}, leaderless, done).Transfer(t.Context(), ""); err != nil || n.Load() != 2 {
		t.Errorf("no leader: got %v, %d tries", err, n.Load())
	}
}

// Only a well-formed todod response counts as success.
func TestForeignResponsesAreErrors(t *testing.T) {
	g := newFakeGroup()
	for name, h := range map[string]http.HandlerFunc{
		"a page of something else": func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			io.WriteString(w, "<h1>It works</h1>")
		},
		"a redirect": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		},
		"202": func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(202) },
		"half JSON": func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			io.WriteString(w, `{"list":`)
		},
	} {
		_, _, err := client(t, Options{}, g.serve(t, h)).AddEntry(t.Context(), "bob", NewEntry{Title: "x"}, WriteOptions{})
		if e := AsError(err); e == nil || e.Retryable() {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// Error messages contain no Go jargon.
func TestErrorMessagesAndAddresses(t *testing.T) {
	refused := refusingAddr
	_, err := client(t, Options{Patience: 50 * time.Millisecond}, refused).Cluster(t.Context())
	if want := "the node at " + refused + " cannot be reached: connection refused"; err == nil || err.Error() != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
	for _, addr := range []string{"", "host", "https://", "https://h:1/x", "http://h:1/x", "h:1/x", "h:"} {
		if _, err := NewClient([]string{addr}, Options{}); err == nil {
			t.Errorf("the address %q was accepted", addr)
		}
	}
	for addr, want := range map[string]string{"http://h:1/": "h:1", ":80": "127.0.0.1:80", "[::1]:5": "[::1]:5",
		"https://Todo.Example:443/": "https://todo.example", "https://[::1]:8443": "https://[::1]:8443"} {
		if got, err := nodeAddr(addr); got != want || err != nil {
			t.Errorf("nodeAddr(%q) = %q, %v; want %q", addr, got, err, want)
		}
	}
}

// A proxy answers 404 while its node restarts. The client tries again with the same key, and never reports a missing to-do.
func TestProxy404IsNoAnswer(t *testing.T) {
	g := &fakeGroup{stored: map[string]Entry{}}
	stores := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusCreated)
		_ = json.NewEncoder(w).Encode(g.add(r))
	}
	c, err := NewClient([]string{g.serve(t, http.NotFound, http.NotFound, stores)}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if e, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "Milk"}, WriteOptions{}); err != nil || e.Title != "Milk" {
		t.Errorf("after a restart: got %+v, %v", e, err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c, err = NewClient([]string{g.serve(t, http.NotFound)}, Options{Moved: func(string, error) { cancel() }})
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = c.Entry(ctx, "bob", 1, ReadOptions{})
	e := AsError(err)
	if !errors.Is(err, CodeUnreachable) || !errors.Is(err, ErrProxyAnswered) || e.Status != 0 || e.Outcome != NotApplied {
		t.Errorf("at a wrong address: got %#v", err)
	}
}

func TestNotModified(t *testing.T) {
	const current = `"7.42"`
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-None-Match") == current {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		w.WriteHeader(http.StatusNotFound)
	}))
	defer node.Close()
	c := client(t, Options{}, node.Listener.Addr().String())

	for tag, want := range map[string]bool{current: true, `"7.41"`: false} {
		_, _, err := c.Entry(t.Context(), "bob", 1, ReadOptions{IfNoneMatch: tag})
		if got := NotModified(err); got != want {
			t.Errorf("a read with the ETag %s gave %v: NotModified = %v, want %v", tag, err, got, want)
		}
	}
	if NotModified(nil) {
		t.Error("NotModified(nil) = true, want false")
	}
}
