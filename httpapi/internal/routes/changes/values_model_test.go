package changes

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
	"todod/server"
)

// The copy of each client equals the list at every complete event, and no change of it lacks an event.
// The clients reconnect at random, also in the middle of a load.
func TestWatchedValuesEqualTheList_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Run("without accounts", func(t *testing.T) {
		runValuesModel(t, &valuesModel{w: apitest.NewWorld(t), rand: testseed.Rand(t, 1)})
	})
	t.Run("at version 9", func(t *testing.T) {
		node := apitest.NewNodeAt(t, 9)
		w := apitest.NewWorld(t, func(cfg *web.Config) { cfg.Node = node })
		w.Node = node
		runValuesModel(t, &valuesModel{w: w, rand: testseed.Rand(t, 2)})
	})
	t.Run("with accounts", func(t *testing.T) {
		p := apitest.NewPeople(t, "ann", "bob")
		runValuesModel(t, &valuesModel{w: p.World, rand: testseed.Rand(t, 3), owner: p.Secrets["ann"], guest: p.Secrets["bob"]})
	})
}

const modelSteps = 200

func runValuesModel(t *testing.T, m *valuesModel) {
	m.states = map[string]map[string]string{}
	m.record()
	m.do("PUT", "/v1/lists/a/values/p/0", "first")
	m.share()
	copies := m.newCopies()
	for _, c := range copies {
		c.connect(m.w, math.MaxInt)
	}

	for i := range modelSteps {
		m.step()
		if i == modelSteps/2 {
			m.changeMoreThanAnEventHolds()
		}
		if i%25 == 24 {
			m.loadWhileWriting(t)
		}
		m.maybeReconnect(copies[m.rand.IntN(len(copies))])
	}

	m.do("PUT", "/v1/lists/a/values/p/1", "the end")
	m.share()
	m.do("PUT", "/v1/lists/a/values/p/1", "the very end")
	for _, c := range copies {
		c.disconnect()
		c.connect(m.w, math.MaxInt)
		apitest.WaitUntil(t, c.target+" to reach "+m.now, func() bool { return c.isAt(m.now) })
		c.disconnect()
		m.check(t, c)
	}
}

// valuesModel sends random writes, and records the keys of the list a after each.
type valuesModel struct {
	w            *apitest.World
	rand         *rand.Rand
	owner, guest string // their secrets; "" without accounts

	states map[string]map[string]string // by event id
	order  []string                     // of the ids
	log    map[string]string            // the request that led to each id
	now    string                       // the newest id
	rev    uint64
	backup string
	serial int
}

// newCopies returns clients of all keys, of a prefix and of one key. With accounts, the guest has two of them.
func (m *valuesModel) newCopies() []*copyOfKeys {
	copies := []*copyOfKeys{
		{target: "/v1/lists/a/watch?", wants: func(string) bool { return true }},
		{target: "/v1/lists/a/watch?prefix=p/", wants: func(key string) bool { return strings.HasPrefix(key, "p/") }},
		{target: "/v1/lists/a/watch?key=p/1", wants: func(key string) bool { return key == "p/1" }},
	}
	copies[0].secret = m.owner
	for _, c := range copies[1:] {
		if m.guest != "" {
			c.target += "&owner=ann"
			c.secret, c.isGuest = m.guest, true
		}
	}
	return copies
}

func (m *valuesModel) maybeReconnect(c *copyOfKeys) {
	switch m.rand.IntN(20) {
	case 0: // it stays away for a while
		c.disconnect()
	case 1: // it starts again
		c.disconnect()
		c.lastID = ""
		c.connect(m.w, math.MaxInt)
	case 2: // it is cut off after one event
		c.disconnect()
		c.connect(m.w, 1)
	case 3, 4:
		c.disconnect()
		c.connect(m.w, math.MaxInt)
	}
}

// busyRecorder calls onWrite whenever the node has written a part of its answer.
type busyRecorder struct {
	*httptest.ResponseRecorder
	onWrite func()
}

func (r busyRecorder) Write(part []byte) (int, error) {
	r.onWrite()
	return r.ResponseRecorder.Write(part)
}

// loadWhileWriting checks a load between any two parts of which the list changes.
func (m *valuesModel) loadWhileWriting(t *testing.T) {
	for range 4 { // so that the load has several parts
		m.serial++
		m.do("PUT", "/v1/lists/a/values/"+m.key(), fmt.Sprint(m.serial, strings.Repeat("z", valuePart)))
	}
	c := m.newCopies()[0]
	req := httptest.NewRequestWithContext(apitest.LocalContext, "GET", "http://localhost"+c.target+"follow=false", nil)
	if c.secret != "" {
		req.Header.Set("Authorization", "Bearer "+c.secret)
	}
	answer := httptest.NewRecorder()
	m.w.Srv.ServeHTTP(busyRecorder{answer, func() {
		m.do("POST", "/v1/batch", apitest.BatchOf(m.command()))
		m.do("POST", "/v1/batch", apitest.BatchOf(m.command(), m.command()))
	}}, req)

	c.read(t, bufio.NewReader(answer.Body), math.MaxInt)
	if len(c.seen) == 0 {
		t.Fatalf("the load gave %d and no complete copy", answer.Code)
	}
	m.check(t, c)
}

func (m *valuesModel) principal() string {
	if m.owner == "" {
		return ""
	}
	return fsm.HashSecret(m.owner)
}

func (m *valuesModel) view() *server.Reading {
	view, err := m.w.Node.Read(m.w.T.Context(), server.ReadOptions{Level: server.Stale, Principal: m.principal()})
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
		large := fmt.Sprint(m.serial, []string{"\xff", "text"}[m.rand.IntN(2)], strings.Repeat("z", 20<<10))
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

func (m *valuesModel) do(method, path, body string, header ...string) *apitest.Answer {
	if m.owner != "" {
		header = append(header, "Authorization: Bearer "+m.owner)
	}
	before := m.now
	answer := m.w.Do(method, path, body, header...)
	m.record()
	if m.log == nil {
		m.log = map[string]string{}
	}
	if m.now != before {
		m.log[m.now] = fmt.Sprintf("%s %s %.300s", method, path, strings.ReplaceAll(body, "enp6", ""))
	}
	return answer
}

// share lets the guest read the list a, if there are accounts and the list exists.
func (m *valuesModel) share() {
	if m.guest != "" {
		m.do("PUT", "/v1/lists/a/shares/bob", `{"may":"read"}`)
	}
}

func (m *valuesModel) step() {
	switch n := m.rand.IntN(200); {
	case n < 90:
		m.do("POST", "/v1/batch", apitest.BatchOf(m.command()))
	case n < 125:
		m.do("POST", "/v1/batch", apitest.BatchOf(m.command(), m.command(), m.command()))
	case n < 155:
		m.undo(m.rev - min(m.rev, uint64(m.rand.IntN(3)/2)))
	case n < 158: // a key that only an undo can take away
		m.do("POST", "/v1/lists/a/entries", `{"title":"a to-do"}`)
		m.do("POST", "/v1/batch", apitest.BatchOf(fmt.Sprintf(`{"op":"patch","list":"a","id":%d,"uid":%q}`, m.lastID(), m.key())))
		m.undo(m.rev)
	case n < 170:
		m.expire()
	case n < 178:
		m.do("POST", fmt.Sprintf("/v1/lists/a/trash/%d/restore", 1+m.rand.Uint64N(m.entry("a").ID+3)), "")
	case n < 181:
		m.do("DELETE", fmt.Sprintf("/v1/lists/a/trash/%d", 1+m.rand.Uint64N(m.entry("a").ID+3)), "")
	case n < 191:
		m.changeList()
	case n < 193 && m.backup == "":
		m.backup = m.do("GET", "/v1/backup", "").Body
	case n < 193:
		m.do("POST", "/v1/restore", m.backup, "Content-Type: application/octet-stream")
	case n < 195:
		m.w.Node.SkipRevs()
		m.record()
	default: // changes of purged keys are hidden after a minute, and replaced bytes are deleted after a day
		m.w.Node.Mu.Lock()
		m.w.Node.Now += []time.Duration{2 * time.Minute, 25 * time.Hour}[m.rand.IntN(2)].Milliseconds()
		m.w.Node.Mu.Unlock()
		m.do("POST", "/v1/lists/clock/entries", `{"title":"tick"}`)
	}
}

func (m *valuesModel) undo(rev uint64) { m.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, rev)) }

func (m *valuesModel) lastID() uint64 {
	view := m.view()
	defer view.Close()
	list, _ := view.List("a")
	return max(1, list.LastID)
}

func (m *valuesModel) expire() {
	e := m.entry("a")
	if e.More.Get().TTL == 0 {
		return
	}
	expiry := apitest.One(todo.Op{Kind: todo.Expire, List: "a", ID: e.ID})
	if _, err := m.w.Node.Write(m.w.T.Context(), expiry, server.WriteOptions{Principal: m.principal()}); err != nil {
		m.w.T.Fatal(err)
	}
	m.record()
}

// changeList changes the list a as a whole.
func (m *valuesModel) changeList() {
	away := fmt.Sprint("r", m.rev)
	switch m.rand.IntN(5) {
	case 0:
		m.do("PATCH", "/v1/lists/a", fmt.Sprintf(`{"colour":"#0000%02d"}`, m.rand.IntN(99)))
	case 1:
		m.do("DELETE", "/v1/lists/a", "")
		m.do("POST", "/v1/lists/a/restore"+[]string{"", "?as=" + away}[m.rand.IntN(2)], "")
	case 2:
		m.do("PATCH", "/v1/lists/a", `{"name":"`+away+`"}`)
		m.do("PUT", "/v1/lists/"+away+"/values/p/away", away)
		m.do("PATCH", "/v1/lists/"+away, `{"name":"a"}`)
	case 3: // another list gets the watched name
		m.do("PATCH", "/v1/lists/a", `{"name":"`+away+`"}`)
		m.do("PATCH", "/v1/lists/b", `{"name":"a"}`)
		m.do("POST", "/v1/lists", `{"name":"a"}`) // a put creates no list under a former name
	case 4:
		m.do("DELETE", "/v1/lists/a/shares/bob", "")
		m.do("PUT", "/v1/lists/a/values/p/1", away)
	}
	m.do("PUT", "/v1/lists/a/values/q/0", away)
	m.share()
}

// changeMoreThanAnEventHolds moves over 4 MiB of values into the list at once, and then deletes them.
func (m *valuesModel) changeMoreThanAnEventHolds() {
	var moves []string
	for i := range 9 {
		m.do("PUT", fmt.Sprint("/v1/lists/large/values/q/large", i), strings.Repeat("z", 500<<10)).Want(201, "")
		moves = append(moves, fmt.Sprintf(`{"op":"move","list":"large","id":%d,"to":"a"}`, i+1))
	}
	m.do("POST", "/v1/batch", apitest.BatchOf(moves...)).Want(200, "")
	m.do("DELETE", "/v1/lists/a/values?prefix=q/large&purge=true", "").Want(200, "")
	m.do("DELETE", "/v1/lists/large?purge=true", "").Want(204, "")
}

func (m *valuesModel) check(t *testing.T, c *copyOfKeys) {
	stateOf := func(id string) map[string]string {
		want := maps.Clone(m.states[id])
		maps.DeleteFunc(want, func(key, _ string) bool { return !c.wants(key) })
		return want
	}
	for i, got := range c.seen {
		at := slices.Index(m.order, got.id)
		if want := stateOf(got.id); at < 0 || !maps.Equal(got.keys, want) {
			for _, id := range m.order[max(0, at-5) : at+1] {
				t.Log(id, m.log[id])
			}
			t.Fatalf("%s at %s has\n%v, want\n%v", c.target, got.id, got.keys, want)
		}
		if got.loaded {
			continue
		}

		before := c.seen[i-1]
		for _, id := range m.order[slices.Index(m.order, before.id):at] {
			if !maps.Equal(stateOf(id), before.keys) {
				t.Fatalf("%s got no event for %s: %s", c.target, id, m.log[id])
			}
		}
	}
}
