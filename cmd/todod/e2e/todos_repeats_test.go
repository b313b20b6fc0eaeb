package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// completers are clients that complete one entry repeatedly. They retry each completion with its key, rotating through the nodes.
type completers struct {
	t    *testing.T
	ctx  context.Context
	path string
	done sync.WaitGroup

	mu    sync.Mutex
	dates map[string]int // the next due dates in the responses, each with its worker
	acks  atomic.Int64
}

func (d *completers) run(g *group, w int) {
	for i := 0; d.ctx.Err() == nil; i++ {
		key := fmt.Sprintf("key-of-doer-%d-time-%d", w, i)
		for try := 0; ; try++ {
			ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
			a, err := g.nodes[(w+try)%len(g.nodes)].request(ctx, "PATCH", d.path, `{"done":true}`, "Idempotency-Key", key)
			cancel()
			if err == nil && a.status == 200 {
				d.record(w, a)
				break
			}
			if err == nil && a.status != 503 && a.status != 504 {
				d.t.Errorf("done at %d: %d %s", w, a.status, a.body)
				return
			}
			waitBeforeRetry()
		}
	}
}

func (d *completers) record(w int, a response) {
	var e api.Entry
	if err := json.Unmarshal([]byte(a.body), &e); err != nil {
		d.t.Error(err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if by, twice := d.dates[e.Date]; twice {
		d.t.Errorf("workers %d and %d both got the next date %s", by, w, e.Date)
	}
	d.dates[e.Date] = w
	d.acks.Add(1)
}

// A repeating entry is completed concurrently on all nodes, whose replicas may lag, while the leader is killed. Every completion
// counts exactly once.
func TestE2ECompleteRepeatingEntryExactlyOnce_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	g := newGroup(t, 3)
	body := `{"title":"Bins","date":"2090-01-01","repeat":"FREQ=DAILY;COUNT=900000"}`
	waitFor(t, "the repeating entry to be added", func() error {
		return wantStatus(201)(g.nodes[0].do("POST", entriesPath("home"), body))
	})
	ctx, stop := context.WithCancel(context.Background())
	d := &completers{t: t, ctx: ctx, path: entriesPath("home") + "/1", dates: map[string]int{}}
	for w := range 3 {
		d.done.Go(func() { d.run(g, w) })
	}
	t.Cleanup(func() {
		stop()
		d.done.Wait()
	})
	for range rounds(2, 1) {
		waitIncrease(t, "completions", &d.acks, 30)
		victim := g.leader()
		victim.Kill()
		waitIncrease(t, "completions after the kill", &d.acks, 30)
		victim.start()
		g.waitReady(victim)
	}
	stop()
	d.done.Wait()

	times := len(d.dates)
	due := time.Date(2090, 1, 1+times, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	for _, n := range g.nodes {
		var e api.Entry
		if err := json.Unmarshal([]byte(n.must(200, "GET", d.path, "").body), &e); err != nil {
			t.Fatal(err)
		}
		if want := fmt.Sprintf("FREQ=DAILY;COUNT=%d", 900_000-times); e.Date != due || e.Repeat != want || e.Done {
			t.Errorf("%s has %+v after %d times, want %s and %s", n.ID, e, times, due, want)
		}
	}
	g.wantSameHashes(g.nodes...)
	t.Logf("done %d times", times)
}
