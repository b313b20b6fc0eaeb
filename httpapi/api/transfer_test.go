package api

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// If a node dies during an import, the next node gets the entire file with the same key.
func TestImportFailsOver(t *testing.T) {
	var keys, files []string
	g := newFakeGroup()
	note := func(r *http.Request, n int64) {
		b, _ := io.ReadAll(io.LimitReader(r.Body, n))
		g.mu.Lock()
		defer g.mu.Unlock()
		keys, files = append(keys, r.Header.Get("Idempotency-Key")), append(files, r.Method+" "+r.RequestURI+" "+string(b))
	}
	dies := g.serve(t, func(_ http.ResponseWriter, r *http.Request) {
		note(r, 3)
		panic(http.ErrAbortHandler)
	})
	takes := g.serve(t, func(w http.ResponseWriter, r *http.Request) {
		note(r, 1<<20)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "9")
		io.WriteString(w, `{"list":"a b","added":1,"lines":[{"line":2,"did":"added","id":7,"remarks":["r"]}]}`)
	})
	sent := int64(0)
	c := client(t, Options{}, dies, takes)
	r, meta, err := c.Import(t.Context(), "a b", "csv", strings.NewReader("title\na\n"), ImportOptions{DryRun: true, Progress: func(n int64) { sent = n }})
	if err != nil || r.Added != 1 || r.Lines[0].ID != 7 || meta.Index != 9 || sent != 8 {
		t.Errorf("%+v %+v %v, %d sent", r, meta, err, sent)
	}
	if len(keys) != 2 || keys[0] != keys[1] || len(keys[0]) < 16 || files[1] != "POST /v1/lists/a%20b/import?dry_run=true&format=csv title\na\n" {
		t.Errorf("the nodes got the keys %q and the files %q, want the same key twice and the whole file", keys, files)
	}
}

// A bad file is not retried at other nodes, and the error reports the progress.
func TestBadImportIsNotRetried(t *testing.T) {
	calls := 0
	g := newFakeGroup()
	addr := g.serve(t, func(w http.ResponseWriter, r *http.Request) {
		calls++
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, `{"code":"invalid","outcome":"applied","detail":"line 7: no","import":{"added":5,"lines":[]}}`)
	})
	_, _, err := client(t, Options{}, addr, addr).Import(t.Context(), "bob", "json", strings.NewReader(""), ImportOptions{})
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Import == nil || e.Import.Added != 5 || e.Outcome != Applied || calls != 1 {
		t.Errorf("%v after %d calls", err, calls)
	}
}

func TestExport(t *testing.T) {
	g := newFakeGroup()
	addr := g.serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Todod-Index", "9")
		io.WriteString(w, r.RequestURI+" "+r.Header.Get("Todod-Min-Index"))
	}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Todod-Index", "9")
		io.WriteString(w, "half a fi")
		w.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	})
	c := client(t, Options{}, addr)
	d, err := c.Export(t.Context(), "a/b", "ical", "Asia/Tokyo", ReadOptions{Consistency: "stale", MinIndex: 4})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if b, err := io.ReadAll(d); err != nil || string(b) != "/v1/lists/a%2Fb/export?consistency=stale&format=ical&tz=Asia%2FTokyo 4" || d.Index != 9 {
		t.Errorf("the export gave %q, %v with %+v; want the echo of its request, and the index 9", b, err, d.Meta)
	}
	half, err := c.Export(t.Context(), "bob", "csv", "", ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer half.Close()
	if b, err := io.ReadAll(half); err == nil {
		t.Errorf("truncated export %q: got no error", b)
	}
}

// Even a short patience leaves time to try the node after a hung node.
func TestShortPatiencePassesOverHungNode(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	g := newFakeGroup()
	c := client(t, Options{Patience: time.Second}, hung.Addr().String(), g.serve(t, g.ok))
	if _, _, err := c.AddEntry(t.Context(), "bob", NewEntry{Title: "Dentist"}, WriteOptions{}); err != nil {
		t.Error(err)
	}
}

// A hung node costs a transfer only one try, as with any other call.
func TestTransfersPassOverHungNode(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	g := newFakeGroup()
	works := g.serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			w.Header().Set("Content-Type", "application/json")
		}
		w.Header().Set("Todod-Index", "1")
		io.WriteString(w, "{}")
	})
	for name, transfer := range map[string]func(c *Client) error{
		"export": func(c *Client) error {
			d, err := c.Export(t.Context(), "bob", "json", "", ReadOptions{})
			if err == nil {
				d.Close()
			}
			return err
		},
		"import": func(c *Client) error {
			_, _, err := c.Import(t.Context(), "bob", "json", strings.NewReader("{}"), ImportOptions{})
			return err
		},
		"restore": func(c *Client) error {
			_, err := c.Restore(t.Context(), strings.NewReader("x"), 1, false)
			return err
		},
	} {
		if err := transfer(client(t, Options{PerTry: 50 * time.Millisecond}, hung.Addr().String(), works)); err != nil {
			t.Errorf("the %s did not pass over the hung node: %v", name, err)
		}
		err := transfer(client(t, Options{Patience: 50 * time.Millisecond}, hung.Addr().String()))
		if e := AsError(err); e == nil || e.Outcome != NotApplied || !e.Retryable() {
			t.Errorf("%s, with no other node: %v", name, err)
		}
	}
}
