package httpapi

import (
	"bufio"
	"context"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/server"
	"todod/server/diskmeter"
	"todod/server/nodeerr"
	"todod/server/pipeline"
)

func TestClusterRoutes(t *testing.T) {
	w := newWorld(t)
	w.do("GET", "/v1/cluster", "").want(200, `{"id":"","leader":"","term":0,"commit":0,"applied":0,"snapshot":0,"state":"member","group":"","folder":"","version":"","reads":0,"members":[],"group_version":0}`)
	yes := true
	w.node.set(func(g *groupState) {
		g.cluster = server.Cluster{ID: "n1", State: server.StateMember, Group: "g", Leader: "n2", Term: 3, Commit: 9, Applied: 8, Snapshot: 5, Version: "1.0", Folder: "f", Reads: 2, GroupVersion: 1,
			Members: []server.Member{{ID: "n1", HTTP: "127.0.0.1:1", Raft: "127.0.0.1:2", Voter: true, Contact: -1, Disk: diskmeter.Stalled, Free: 7},
				{ID: "n2", HTTP: "127.0.0.1:3", Raft: "127.0.0.1:4", Alive: &yes, Contact: 1500 * time.Microsecond, Applied: 8, Version: "1.1", Reads: 2}}}
	})
	w.do("GET", "/v1/cluster", "").want(200, `{"id":"n1","leader":"n2","term":3,"commit":9,"applied":8,"snapshot":5,"state":"member","group":"g","folder":"f","version":"1.0","reads":2,"members":[`+
		`{"id":"n1","http":"127.0.0.1:1","raft":"127.0.0.1:2","voter":true,"alive":null,"last_contact_ms":-1,"applied":0,"version":"","reads":0,"disk":"stalled","disk_free_bytes":7},`+
		`{"id":"n2","http":"127.0.0.1:3","raft":"127.0.0.1:4","voter":false,"alive":true,"last_contact_ms":1,"applied":8,"version":"1.1","reads":2,"disk":"","disk_free_bytes":0}],"group_version":1}`).lacks("Todod-Index")

	w.node.set(func(g *groupState) {
		g.cluster = server.Cluster{ID: "n1", State: server.StateMember, Diverged: &server.Divergence{Index: 9, Agreed: 7, Hashes: map[string]fsm.Hash{"n1": {Index: 9, Chain: "a", Set: "b"}}}}
	})
	w.do("GET", "/v1/cluster", "").want(200, `{"id":"n1","leader":"","term":0,"commit":0,"applied":0,"snapshot":0,"state":"member","group":"","folder":"","version":"","reads":0,"members":[],"group_version":0,`+
		`"diverged":{"index":9,"agreed":7,"hashes":{"n1":{"index":9,"chain":"a","set":"b"}}}}`)

	w.do("DELETE", "/v1/cluster/members/n3", "").want(204, "")
	w.do("DELETE", "/v1/cluster/members/n4?stolen=yes", "").want(400, "")
	w.do("DELETE", "/v1/cluster/members/n4?stolen=true", "").want(204, "")
	w.do("POST", "/v1/cluster/join", `{"addr":"127.0.0.1:7"}`).want(204, "")
	w.do("POST", "/v1/cluster/join", `{"token":"todod1-short"}`).want(400, "")
	w.do("POST", "/v1/cluster/tokens", `{"nodes":101}`).want(400, "")
	w.do("POST", "/v1/cluster/tokens", `{"nodes":2,"replace":"n3"}`).want(200, `{"token":"todod1-x","nodes":2,"ends":"2027-01-15T08:00:00Z"}`)
	w.do("POST", "/v1/cluster/transfer", `{"to":"n2"}`).want(204, "")
	w.do("POST", "/v1/cluster/transfer", `{}`).want(204, "")
	want := []any{"remove n3", "remove stolen n4", "join 127.0.0.1:7", "token 2n3", "transfer n2", "transfer "}
	if got := w.node.state().calls; !reflect.DeepEqual(got, want) {
		t.Errorf("asked %v, want %v", got, want)
	}

	for _, c := range []struct{ to, body, says string }{
		{"DELETE members/a%20b", ``, "id must be"},
		{"DELETE members/a%2Fb", ``, "id must be"},
		{"POST join", `{}`, "addr must not be empty"},
		{"POST join", `{"addr":["x"]}`, "addr must be a string"},
		{"POST transfer", `{"to":"a/b"}`, "to must be"},
		{"POST transfer", `{"id":"n2"}`, `"id" is not a known field`},
	} {
		method, path, _ := strings.Cut(c.to, " ")
		w.do(method, "/v1/cluster/"+path, c.body).problem(api.CodeInvalid, "not_applied", c.says)
	}
	w.impossibleErrors.Store(true)
	for kind, code := range map[nodeerr.Kind]api.Code{nodeerr.Conflict: api.CodeConflict, nodeerr.NotFound: api.CodeNotFound, nodeerr.NoLeader: api.CodeNoLeader} {
		w.node.set(func(g *groupState) { g.groupErr = &nodeerr.Error{Kind: kind, Detail: "it says why", Leader: "n2"} })
		w.do("DELETE", "/v1/cluster/members/n3", "").problem(code, "not_applied", "it says why")
		w.do("POST", "/v1/cluster/join", `{"addr":"127.0.0.1:7"}`).problem(code, "not_applied", "it says why")
		w.do("POST", "/v1/cluster/transfer", `{"to":"n2"}`).problem(code, "not_applied", "it says why")
		w.do("GET", "/v1/registry", "").problem(code, "", "it says why")
	}
}

func TestRegistryHashAndProbes(t *testing.T) {
	w := newWorld(t)
	w.do("GET", "/v1/registry", "").want(200, `{"leader":"","processes":[]}`)
	w.node.set(func(g *groupState) {
		g.registry = server.Registry{Leader: "n1", Processes: []pipeline.Process{{List: "bob", Started: time.UnixMilli(1_545_217_200_000), Handled: 3, Waiting: 1}}}
	})
	w.do("GET", "/v1/registry", "").want(200, `{"leader":"n1","processes":[{"list":"bob","started":"2018-12-19T11:00:00Z","handled":3,"waiting":1}]}`)
	w.do("GET", "/v1/registry/bob", "").want(200, `{"list":"bob","node":"n1","alive":null}`)
	no := false
	w.node.set(func(g *groupState) { g.alive = &no })
	w.do("GET", "/v1/registry/Zoe%CC%88", "").want(200, `{"list":"Zoë","node":"n1","alive":false}`)
	w.do("GET", "/v1/registry/a%2Fb", "").problem(api.CodeInvalid, "", "list must not contain /")

	var h api.Hash
	w.do("GET", "/v1/hash", "").want(200, "").decode(&h)
	if h.Index != 1 || len(h.Chain) != 16 || len(h.Set) != 16 {
		t.Errorf("hash %+v", h)
	}
	w.do("GET", "/livez", "").want(200, "OK")
	w.do("GET", "/readyz?verbose", "").want(200, "OK")
	w.node.set(func(g *groupState) {
		g.readyErr = &nodeerr.Error{Kind: nodeerr.Joining, Detail: "on its way into a group"}
	})
	w.do("GET", "/readyz", "").line(503, "on its way").has("Retry-After", "1")
	w.node.set(func(g *groupState) { g.readyErr = &nodeerr.Error{Kind: nodeerr.DiskFull, Detail: "the disk stalls"} })
	w.do("GET", "/readyz", "").line(503, "the disk stalls")
	w.do("GET", "/livez", "").want(200, "OK")
}

func TestMetrics(t *testing.T) {
	w := newWorld(t)
	w.add("bob", "a", "")
	w.do("GET", "/v1/lists/bob/entries", "")
	w.do("GET", "/v1/lists/eve/entries?limit=0", "")
	w.do("BREW", "/v1/lists/bob", "")
	w.do("GET", "/favicon.ico", "")
	w.node.set(func(g *groupState) { g.panics = "boom" })
	w.do("GET", "/v1/lists", "").want(500, "")
	w.node.set(func(g *groupState) { g.panics = nil })
	text := w.do("GET", "/metrics", "").want(200, "").body
	for _, line := range []string{
		`todod_http_requests_total{class="2xx",method="POST",route="/v1/lists/{list}/entries"} 1`,
		`todod_http_requests_total{class="2xx",method="GET",route="/v1/lists/{list}/entries"} 1`,
		`todod_http_requests_total{class="4xx",method="GET",route="/v1/lists/{list}/entries"} 1`,
		`todod_http_requests_total{class="4xx",method="other",route="/v1/lists/{list}"} 1`,
		`todod_http_requests_total{class="4xx",method="other",route="other"} 1`,
		`todod_http_requests_total{class="5xx",method="GET",route="/v1/lists"} 1`,
		`todod_http_request_duration_seconds_count{route="/v1/lists/{list}/entries"} 3`,
		`todod_http_requests_in_flight 1`,
	} {
		if !strings.Contains(text, line+"\n") {
			t.Errorf("metrics lack %s", line)
		}
	}
	if strings.Contains(text, "bob") || strings.Contains(text, "BREW") {
		t.Error("a metric label contains client input")
	}
}

// stream follows cluster events and returns their lines.
func (w *world) stream(lastID string) *bufio.Scanner {
	w.t.Helper()
	return w.streamOf("/v1/cluster/events", lastID)
}

// streamOf opens a stream. Header lines are as in do.
func (w *world) streamOf(path, lastID string, header ...string) *bufio.Scanner {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second) // a stream that hangs fails
	w.t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, "GET", "http://"+w.addr+path, nil)
	if err != nil {
		w.t.Fatal(err)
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
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { resp.Body.Close() })
	if kind := resp.Header.Get("Content-Type"); resp.StatusCode != 200 || kind != "text/event-stream; charset=utf-8" {
		w.t.Fatalf("status %d, %s", resp.StatusCode, kind)
	}
	return bufio.NewScanner(resp.Body)
}

// nextEvent returns the lines up to an empty one.
func nextEvent(t *testing.T, s *bufio.Scanner) (lines []string) {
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

func TestClusterEventStream(t *testing.T) {
	w := newWorld(t)
	w.node.emitEvent("node_up", "n2")
	s := w.stream("")
	if got := nextEvent(t, s); got[0] != "retry: 1000" {
		t.Errorf("begins with %q", got)
	}
	w.node.emitEvent("leader_changed", "n2")
	id := w.srv.bootID + "."
	want := []string{"id: " + id + "2", "event: leader_changed", `data: {"type":"leader_changed","node":"n2","term":2,"time":"2018-12-19T11:00:00.001Z"}`}
	if got := nextEvent(t, s); !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	w.node.emitEvent("node_down", "n3")
	for last, first := range map[string]string{id + "1": "2", id + "2": "3", "elsewhere.2": "1", "x": "1", id + "x": "1", id: "1"} {
		s := w.stream(last)
		nextEvent(t, s)
		if got := nextEvent(t, s); got[0] != "id: "+id+first {
			t.Errorf("after %q: %q, want %s first", last, got, first)
		}
	}
	s = w.stream(id + "999") // a future id starts the stream at the present
	nextEvent(t, s)
	w.node.emitEvent("node_up", "n3")
	if got := nextEvent(t, s); got[0] != "id: "+id+"4" {
		t.Errorf("got %q", got)
	}
}

// A stream outlives the timeouts of ordinary requests and sends heartbeats.
func TestStreamsOutliveTimeouts(t *testing.T) {
	w := newWorld(t, func(c *Config) {
		c.Heartbeat, c.BodyTimeout, c.IdleTimeout = 20*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond
	})
	s := w.stream("")
	nextEvent(t, s)
	for begin := time.Now(); time.Since(begin) < 300*time.Millisecond; {
		if got := nextEvent(t, s); len(got) != 1 || !strings.HasPrefix(got[0], ":") {
			t.Fatalf("got %q", got)
		}
	}
	w.node.emitEvent("node_up", "n2")
	for got := nextEvent(t, s); ; got = nextEvent(t, s) {
		if strings.HasPrefix(got[0], "id: ") {
			break
		}
	}
}

func TestStreamsEndWithTheServer(t *testing.T) {
	w := newWorld(t)
	s := w.stream("")
	nextEvent(t, s)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := w.http.Shutdown(ctx); err != nil {
		t.Errorf("shut down: %v", err)
	}
	for s.Scan() {
	}
	if err := s.Err(); err != nil {
		t.Errorf("ended with %v", err)
	}
}
