package main

import (
	"bytes"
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

func TestBenchUsage(t *testing.T) {
	for _, args := range [][]string{
		{"--mix", "101"}, {"--conns", "0"}, {"--rate", "-1"}, {"--rate", "NaN"}, {"--size", "10"}, {"--duration", "1ms"}, {"--faults", "fire"},
		{"--server", "h:1", "--faults", "kill"}, {"--server", "h:1", "--program", "x"}, {"--consistency", "strong"}, {"--server", "h"}, {"--output", "xml"},
	} {
		var out bytes.Buffer
		if code := run(t.Context(), append([]string{"bench"}, args...), strings.NewReader(""), &out, &out, func(string) string { return "" }); code != 2 {
			t.Errorf("%v: exit code %d, %s", args, code, &out)
		}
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
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// A connection breaks after the write is stored. With a key, the write is retried on the next node. Without one, its outcome
// stays unknown.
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
		l := &load{prefix: "b-", lists: 1, percent: 100, size: 30, keys: keys, begin: time.Now(), tape: chart.Recorder{Step: time.Second},
			nodes: []string{strings.TrimPrefix(broken.URL, "http://"), strings.TrimPrefix(good.URL, "http://")}}
		w := &worker{load: l, random: rand.New(rand.NewPCG(1, 1)), retried: map[string]int{}, failed: map[string]int{}}
		w.do(t.Context(), 0)
		w.do(t.Context(), 0)
		broken.Close()
		good.Close()
		if first := w.ops[0]; keys && (first.outcome != acknowledged || first.id != 7 || len(tries) != 2 || w.retried["closed"] != 1 || len(w.failed) > 0) {
			t.Errorf("with keys: %+v, %v, repeated %v, failed %v", first, tries, w.retried, w.failed)
		}
		if !keys && (w.ops[0].outcome != unknown || w.failed["closed"] != 2 || len(w.retried) > 0) {
			t.Errorf("without keys: %+v, failed %v, repeated %v", w.ops, w.failed, w.retried)
		}
	}
}
