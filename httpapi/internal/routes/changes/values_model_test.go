package changes

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
	"todod/server"
)

// copyOfKeys is a client of /watch with the three rules of the manual. It records its copy at each complete event.
type copyOfKeys struct {
	query  string
	wants  func(key string) bool
	mu     sync.Mutex
	lastID string
	keys   map[string]string
	seen   []stateAt
	cancel context.CancelFunc
	done   chan struct{}
	counts map[string]int
}

type stateAt struct {
	id    string
	reset bool
	keys  map[string]string
}

// connect reads events until it is cancelled, or has read maxEvents.
func (c *copyOfKeys) connect(w *apitest.World, maxEvents int) {
	ctx, cancel := context.WithCancel(w.T.Context())
	c.cancel, c.done = cancel, make(chan struct{})
	go func() {
		defer close(c.done)
		defer cancel()
		req, _ := http.NewRequestWithContext(ctx, "GET", "http://"+w.Addr+"/v1/lists/a/watch?"+c.query, nil)
		if c.lastID != "" {
			req.Header.Set("Last-Event-ID", c.lastID)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			w.T.Errorf("the stream after %q gave %d, want 200", c.lastID, resp.StatusCode)
			return
		}
		lines := bufio.NewReader(resp.Body)
		var id, data string
		for loading := false; maxEvents != 0; {
			line, err := lines.ReadString('\n')
			if err != nil {
				return
			}
			switch field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); {
			case field == "id":
				id = value
			case field == "data":
				data = value
			case line == "\n":
				loading = c.apply(w.T, id, data, loading)
				if data != "" {
					maxEvents--
				}
				data = ""
			}
		}
	}()
}

func (c *copyOfKeys) apply(t testing.TB, id, data string, loading bool) (stillLoading bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID = id
	var event api.ValueEvent
	if data != "" {
		if err := json.Unmarshal([]byte(data), &event); err != nil {
			t.Errorf("event %s: %v", id, err)
		}
	} else if id == "0" {
		return loading
	}
	if event.Reset {
		clear(c.keys)
		c.counts["resets"]++
	}
	for _, p := range event.Put {
		c.keys[p.Key] = digest(string(p.Base64)+*cmp.Or(p.Value, new("")), p.TTL)
	}
	for _, key := range event.Deleted {
		delete(c.keys, key)
	}
	if event.More {
		c.counts["parts"]++
		return true
	}
	if data != "" { // an id alone only moves the position, which must be right too
		c.counts["events"]++
	}
	c.seen = append(c.seen, stateAt{id, event.Reset || loading || data == "", maps.Clone(c.keys)})
	return false
}

func digest(value string, ttl uint64) string {
	return fmt.Sprintf("%d %d %.24q", ttl, len(value), value)
}

// valuesModel sends random writes, and records the keys of the list a after each.
type valuesModel struct {
	w      *apitest.World
	rand   *rand.Rand
	states map[string]map[string]string // by event id
	order  []string
	now    string
	rev    uint64
	counts map[string]int
	log    []string
	backup string
	serial int
}

func (m *valuesModel) view() *server.Reading {
	view, err := m.w.Node.Read(m.w.T.Context(), server.ReadOptions{Level: server.Stale})
	if err != nil {
		m.w.T.Fatal(err)
	}
	return view
}

func (m *valuesModel) record() {
	view := m.view()
	defer view.Close()
	state := map[string]string{}
	view.ScanKeys("a", "", "", func(e *todo.Entry) bool {
		value := e.More.Notes
		if ref := e.More.BytesRef(); ref.Size > 0 {
			data, _ := view.AppendBytes(nil, ref)
			value = string(data)
		}
		state[strings.Clone(e.More.UID)] = digest(value, e.More.TTL)
		return true
	})
	m.rev = view.Rev()
	if id := fmt.Sprint(view.Epoch(), ".", m.rev); id != m.now {
		m.now = id
		m.order = append(m.order, id)
	}
	m.states[m.now] = state
}

func (m *valuesModel) key() string {
	return fmt.Sprint([]string{"p/", "p/", "q/"}[m.rand.IntN(3)], m.rand.IntN(12))
}

func (m *valuesModel) list() string { return []string{"a", "a", "a", "b"}[m.rand.IntN(4)] }

// entry returns a random entry of a list, or one that does not exist.
func (m *valuesModel) entry(list string) todo.Entry {
	view := m.view()
	defer view.Close()
	all, _ := view.Entries(list, fsm.Query{Limit: 1000})
	if len(all) == 0 {
		return todo.Entry{ID: 1, Rev: 1}
	}
	return all[m.rand.IntN(len(all))]
}

func (m *valuesModel) command() string {
	list := m.list()
	head := func(op string) string { return fmt.Sprintf(`{"op":%q,"list":%q,`, op, list) }
	byID := func(op string) string { return head(op) + fmt.Sprintf(`"id":%d`, m.entry(list).ID) }
	other := map[string]string{"a": "b", "b": "a"}[list]
	m.serial++
	switch n := m.rand.IntN(24); {
	case n < 5:
		return head("put") + fmt.Sprintf(`"key":%q,"value":%q}`, m.key(), []string{"", "x", "y"}[m.rand.IntN(3)])
	case n < 9:
		large := fmt.Sprint(m.serial, []string{"\xff", "text"}[m.rand.IntN(2)], strings.Repeat("z", 100<<10))
		return head("put") + fmt.Sprintf(`"key":%q,"base64":%q}`, m.key(), base64.StdEncoding.EncodeToString([]byte(large)))
	case n < 13:
		return head("put") + fmt.Sprintf(`"key":"p/%d","value":"up","ttl":60}`, m.rand.IntN(2))
	case n < 15:
		return head("delete") + fmt.Sprintf(`"key":%q,"missing_ok":true,"purge":%t}`, m.key(), m.rand.IntN(2) == 0)
	case n < 17:
		key := m.key()
		return head("delete") + fmt.Sprintf(`"key":%q,"missing_ok":true},`, key) + head("put") + fmt.Sprintf(`"key":%q,"value":"%d"}`, key, m.serial)
	case n < 19:
		return byID("move") + fmt.Sprintf(`,"to":%q}`, other)
	case n < 20:
		return byID("copy") + fmt.Sprintf(`,"to":%q}`, other)
	case n < 21:
		return byID("patch") + []string{`,"done":true}`, `,"tags":["t"]}`, `,"notes":"edited"}`, `,"parent":` + fmt.Sprint(m.entry(list).ID) + "}"}[m.rand.IntN(4)]
	case n < 22:
		return head("add") + `"title":"a to-do"}`
	}
	return byID("patch") + fmt.Sprintf(`,"uid":%q}`, m.key())
}

func (m *valuesModel) do(kind, method, path, body string, header ...string) *apitest.Answer {
	answer := m.w.Do(method, path, body, header...)
	if answer.Status < 300 {
		m.counts[kind]++
		m.log = append(m.log, fmt.Sprintf("after %s: %s %s %.300s", m.now, method, path, strings.ReplaceAll(body, "enp6", "")))
	}
	m.record()
	return answer
}

func (m *valuesModel) step() {
	switch n := m.rand.IntN(200); {
	case n < 100:
		m.do("single", "POST", "/v1/batch", `{"commands":[`+m.command()+`]}`)
	case n < 135:
		m.do("batch", "POST", "/v1/batch", `{"commands":[`+m.command()+","+m.command()+","+m.command()+`]}`)
	case n < 165:
		m.do("undo", "POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, m.rev-min(m.rev, uint64(m.rand.IntN(3)/2))))
	case n < 178:
		if e := m.entry("a"); e.More.Get().TTL != 0 {
			m.counts["expiry"]++
			_, _ = m.w.Node.Write(m.w.T.Context(), todo.Command{Ops: []todo.Op{{Kind: todo.Expire, List: "a", ID: e.ID}}}, server.WriteOptions{})
			m.record()
		}
	case n < 186:
		m.do("untrash", "POST", fmt.Sprintf("/v1/lists/a/trash/%d/restore", 1+m.rand.Uint64N(m.entry("a").ID+3)), "")
	case n < 189:
		m.do("purge", "DELETE", fmt.Sprintf("/v1/lists/a/trash/%d", 1+m.rand.Uint64N(m.entry("a").ID+3)), "")
	case n < 191:
		m.do("colour", "PATCH", "/v1/lists/a", fmt.Sprintf(`{"colour":"#0000%02d"}`, m.rand.IntN(99)))
	case n < 192:
		m.do("delete list", "DELETE", "/v1/lists/a", "")
		m.do("restore list", "POST", "/v1/lists/a/restore"+[]string{"", "?as=c" + fmt.Sprint(m.rev)}[m.rand.IntN(2)], "")
	case n < 193:
		away := fmt.Sprint("r", m.rev)
		m.do("rename", "PATCH", "/v1/lists/a", `{"name":"`+away+`"}`)
		m.do("single", "PUT", "/v1/lists/"+away+"/values/p/away", "1")
		m.do("rename back", "PATCH", "/v1/lists/"+away, `{"name":"a"}`)
	case n < 194 && m.backup == "":
		m.backup = m.w.Do("GET", "/v1/backup", "").Body
	case n < 194:
		m.do("restore", "POST", "/v1/restore", m.backup, "Content-Type: application/octet-stream")
	case n < 195:
		m.counts["rev gap"]++
		m.w.Node.SkipRevs()
		m.record()
	default: // changes of purged keys are hidden after a minute, and replaced bytes are deleted after a day
		m.counts["minutes"]++
		m.w.Node.Mu.Lock()
		m.w.Node.Now += []time.Duration{2 * time.Minute, 25 * time.Hour}[m.rand.IntN(2)].Milliseconds()
		m.w.Node.Mu.Unlock()
		m.w.Do("POST", "/v1/lists/clock/entries", `{"title":"tick"}`)
		m.record()
	}
}

// The copy of each client equals the list at every complete event, and no change of it lacks an event.
func TestWatchedValuesEqualTheList(t *testing.T) {
	seeds, _ := strconv.Atoi(cmp.Or(os.Getenv("SEEDS"), "3"))
	total := map[string]int{}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runValuesModel(t, seed, total) })
	}
	t.Log(total)
}

func runValuesModel(t *testing.T, seed uint64, counts map[string]int) {
	w := apitest.NewWorld(t)
	w.HTTP.Handler = w.Srv // without the contract, which some answers of an undo break
	m := &valuesModel{w: w, rand: rand.New(rand.NewPCG(seed, 1)), states: map[string]map[string]string{}, counts: counts}
	m.record()
	copies := []*copyOfKeys{
		{query: "", wants: func(string) bool { return true }},
		{query: "prefix=p/", wants: func(key string) bool { return strings.HasPrefix(key, "p/") }},
		{query: "key=p/1", wants: func(key string) bool { return key == "p/1" }},
	}
	for _, c := range copies {
		c.keys, c.counts = map[string]string{}, map[string]int{}
		c.connect(w, -1)
	}

	for range 400 {
		m.step()
		c := copies[m.rand.IntN(len(copies))]
		switch n := m.rand.IntN(20); n {
		case 0, 1, 2, 3:
			c.cancel()
			<-c.done
			if n == 1 {
				c.lastID = ""
			}
			if n > 0 { // else it stays away for a while
				counts["reconnects"]++
				c.connect(w, []int{-1, -1, 1}[m.rand.IntN(3)])
			}
		}
	}

	m.do("single", "PUT", "/v1/lists/a/values/p/1", "the end")
	for _, c := range copies {
		c.cancel()
		<-c.done
		c.connect(w, -1)
		for deadline := time.Now().Add(20 * time.Second); !c.isAt(m.now); time.Sleep(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%q did not reach %s", c.query, m.now)
			}
		}
		c.cancel()
		<-c.done
		m.check(t, c)
		for name, n := range c.counts {
			counts[name] += n
		}
	}
}

func (c *copyOfKeys) isAt(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastID == id
}

func (m *valuesModel) check(t *testing.T, c *copyOfKeys) {
	stateOf := func(id string) map[string]string {
		want := maps.Clone(m.states[id])
		maps.DeleteFunc(want, func(key, _ string) bool { return !c.wants(key) })
		return want
	}
	place := map[string]int{}
	for i, id := range m.order {
		place[id] = i
	}
	for i, got := range c.seen {
		if want := stateOf(got.id); !maps.Equal(got.keys, want) {
			for _, line := range m.log {
				if at := place[strings.TrimSuffix(strings.Fields(line)[1], ":")]; at < place[got.id] && at > place[got.id]-5 {
					t.Log(line)
				}
			}
			t.Fatalf("%q at %s has\n%v, want\n%v", c.query, got.id, got.keys, want)
		}
		if i == 0 || got.reset {
			continue
		}
		before := c.seen[i-1]
		for _, id := range m.order[place[before.id]:place[got.id]] {
			if !maps.Equal(stateOf(id), before.keys) {
				t.Fatalf("%q got no event for %s", c.query, id)
			}
		}
		if maps.Equal(before.keys, got.keys) {
			m.counts["events that changed nothing"]++
		}
	}
}
