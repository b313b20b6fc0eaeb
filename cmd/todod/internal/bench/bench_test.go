package bench

import (
	"encoding/json"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/cmd/chart"
	"todod/httpapi/api"
)

// The pause after a kill is the longest time between two acknowledgements that ended before the next fault.
func TestLongestPause(t *testing.T) {
	l := &load{}
	for _, at := range []int{0, 500, 510, 540, 545} {
		l.acks = append(l.acks, time.Duration(at)*time.Millisecond)
	}
	for kill, want := range map[int]int{1: 500, 505: 30, 515: 30, 541: 5, 600: 0} {
		if got := l.longestPause(time.Duration(kill)*time.Millisecond, time.Second); got != time.Duration(want)*time.Millisecond {
			t.Errorf("killed at %d: %v, want %d ms", kill, got, want)
		}
	}
	if got := l.longestPause(time.Millisecond, 400*time.Millisecond); got != 0 {
		t.Errorf("a pause of %v before the next fault", got)
	}
}

// The audit must find every kind of difference between acknowledged and stored writes.
func TestBenchAudit(t *testing.T) {
	stored := func(change func(all []api.Entry) []api.Entry) []api.Entry {
		all := []api.Entry{{List: "b-0", ID: 1, Title: "0-0 xxx"}, {List: "b-0", ID: 2, Title: "0-1 xxx"}, {List: "b-1", ID: 1, Title: "1-0 xxx"}}
		return change(all)
	}
	for name, test := range map[string]struct {
		stored []api.Entry
		want   audit
	}{
		"no difference":           {stored(func(all []api.Entry) []api.Entry { return all }), audit{}},
		"lost write":              {stored(func(all []api.Entry) []api.Entry { return all[:2] }), audit{Lost: 1}},
		"duplicate write":         {stored(func(all []api.Entry) []api.Entry { return append(all, all[0]) }), audit{Doubled: 1}},
		"another ID":              {stored(func(all []api.Entry) []api.Entry { all[1].ID = 7; return all }), audit{Foreign: 1}},
		"another list":            {stored(func(all []api.Entry) []api.Entry { all[1].List = "b-1"; return all }), audit{Foreign: 1}},
		"refused write is stored": {stored(func(all []api.Entry) []api.Entry { return append(all, api.Entry{List: "b-1", ID: 2, Title: "1-1 xxx"}) }), audit{Refused: 1}},
		"unknown write is stored": {stored(func(all []api.Entry) []api.Entry { return append(all, api.Entry{List: "b-1", ID: 2, Title: "9-1 xxx"}) }), audit{Foreign: 1}},
	} {
		l := &load{prefix: "b-", workers: []*worker{
			{ops: []loadOp{{write: true, id: 1, outcome: acknowledged}, {write: true, id: 2, outcome: acknowledged}}},
			{ops: []loadOp{{write: true, id: 1, list: 1, outcome: acknowledged}, {write: true, list: 1, outcome: refused}}},
		}}
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Todod-Index", "1")
			_ = json.NewEncoder(w).Encode(api.FoundEntries{Entries: test.stored})
		}))
		c, err := api.NewClient([]string{strings.TrimPrefix(s.URL, "http://")}, api.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := l.audit(t.Context(), c, api.ReadOptions{})
		s.Close()
		if err != nil || got.Acknowledged != 3 || got.Stored != len(test.stored) || got.equal() != test.want.equal() ||
			got.Lost != test.want.Lost || got.Doubled != test.want.Doubled || got.Refused != test.want.Refused || got.Foreign != test.want.Foreign {
			t.Errorf("%s: the audit gave %+v, %v; want %+v", name, got, err, test.want)
		}
	}
}

// A connection breaks after the write is stored. With a key, the write is retried on the next node. Without one, its outcome
// stays unknown, and only the next write goes to the next node.
func TestBenchRetriesOnlyWithKey(t *testing.T) {
	for _, keys := range []bool{true, false} {
		var mu sync.Mutex
		tries := map[string]int{}
		broken := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
		good := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			tries[r.Header.Get("Idempotency-Key")]++
			w.WriteHeader(http.StatusCreated)
			_, _ = io.WriteString(w, `{"list":"b-0","id":7,"title":"x"}`)
		}))
		l := &load{prefix: "b-", lists: 1, writePercent: 100, titleSize: 30, idempotencyKeys: keys, begin: time.Now(), recorder: chart.Recorder{Step: time.Second},
			nodes: []string{strings.TrimPrefix(broken.URL, "http://"), strings.TrimPrefix(good.URL, "http://")}}
		w := &worker{load: l, random: rand.New(rand.NewPCG(1, 1)), retried: map[string]int{}, failed: map[string]int{}}
		w.do(t.Context(), 0)
		w.do(t.Context(), 0)
		broken.Close()
		good.Close()
		if first := w.ops[0]; keys && (first.outcome != acknowledged || first.id != 7 || len(tries) != 2 || w.retried["closed"] != 1 || len(w.failed) > 0) {
			t.Errorf("with keys: %+v, %v, repeated %v, failed %v", first, tries, w.retried, w.failed)
		}
		if !keys && (w.ops[0].outcome != unknown || w.failed["closed"] != 1 || len(w.retried) > 0) {
			t.Errorf("without keys: %+v, failed %v, repeated %v", w.ops, w.failed, w.retried)
		}
		if !keys && (w.ops[1].outcome != acknowledged || tries[""] != 1) {
			t.Errorf("without keys, the next node got %v, want only the second write of %+v", tries, w.ops)
		}
	}
}
