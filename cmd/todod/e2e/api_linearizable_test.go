package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"todod/deploy/chaos/history"
	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/api"
)

// worker is a client that picks a random node for each operation.
type worker struct {
	t      *testing.T
	nodes  []*node
	random *rand.Rand
}

// send sends one request and returns its outcome: "done", "not_applied" or "unknown".
func (w *worker) send(method, path, body string, header ...string) (response, string) {
	n := w.nodes[w.random.IntN(len(w.nodes))]
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	a, err := n.request(ctx, method, path, body, append(header, "Prefer", "wait=1")...)
	switch {
	case err != nil:
		waitBeforeRetry()
		return a, "unknown"
	case a.status == 503 || a.status == 504 || a.status == 429:
		return a, a.problem().Outcome
	case a.status == 200 || a.status == 201 || a.status == 412:
		return a, "done"
	}
	w.t.Errorf("%s %s at %s: %d %s", method, path, n.ID, a.status, a.body)
	return a, "unknown"
}

// read sends a GET. A read without a response counts as not applied.
func (w *worker) read(path string) (response, string) {
	a, outcome := w.send("GET", path, "")
	if outcome != "done" {
		outcome = "not_applied"
	}
	return a, outcome
}

// register performs one operation on an entry. etag is the last ETag that this worker saw for it.
func (w *worker) register(h *history.History, client int, path, title string, etag *string) {
	if w.random.IntN(2) == 0 {
		title = ""
	}
	in := history.RegisterOp{Entry: path, Write: title}
	if title != "" && w.random.IntN(2) == 0 {
		in.Match = *etag
	}
	h.Record(client, in, func() (any, string) {
		if title == "" {
			a, outcome := w.read(path)
			var e api.Entry
			json.Unmarshal([]byte(a.body), &e)
			out := history.RegisterResult{Title: e.Title, ETag: a.header.Get("ETag")}
			if outcome == "done" {
				*etag = out.ETag
			}
			return out, outcome
		}
		var header []string
		if in.Match != "" {
			header = []string{"If-Match", in.Match}
		}
		a, outcome := w.send("PUT", path, newEntry(title), header...)
		out := history.RegisterResult{Unknown: outcome == "unknown", Failed: a.status == 412, ETag: a.header.Get("ETag")}
		if outcome == "done" && !out.Failed {
			*etag = out.ETag
		}
		return out, outcome
	})
}

// list does one operation on a list.
func (w *worker) list(h *history.History, client int, name, title string) {
	in := history.ListOp{Kind: history.Read, Book: name}
	if w.random.IntN(2) == 0 {
		in.Kind, in.Title = history.Add, title
	}
	h.Record(client, in, func() (any, string) {
		if in.Kind == history.Read {
			a, outcome := w.read(entriesPath(name) + "?limit=1000")
			var page api.Entries
			json.Unmarshal([]byte(a.body), &page)
			return history.ListResult{Rows: rows(page.Entries)}, outcome
		}
		a, outcome := w.send("POST", entriesPath(name), newEntry(title))
		var e api.Entry
		json.Unmarshal([]byte(a.body), &e)
		return history.ListResult{Unknown: outcome == "unknown", IDs: [2]uint64{e.ID}}, outcome
	})
}

// rows formats entries for a history.
func rows(all []api.Entry) string {
	var b strings.Builder
	for _, e := range all {
		b.WriteString(history.Row(e.ID, e.Title, e.Done))
	}
	return b.String()
}

// Registers and lists stay linearizable while leaders are killed and paused. Each round uses new entries and lists, so that its
// unknown outcomes do not slow down the next round's check.
func TestE2ELinearizable_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	g := newGroup(t, 3)
	var regs, adds history.History
	for round := range 2 { // a kill and a pause; deploy/chaos checks the same for longer
		linearRound(t, g, round, &regs, &adds)
		g.wantSameHashes(g.nodes...)
	}
	checkLinearizable(t, "registers", &regs, history.Registers)
	checkLinearizable(t, "lists", &adds, history.Lists)
}

func linearRound(t *testing.T, g *group, round int, regs, adds *history.History) {
	t.Helper()
	const workers, registersPerRound, listsPerRound = 6, 3, 3
	name := fmt.Sprintf("registers-%d", round)
	var paths []string
	for range registersPerRound {
		paths = append(paths, fmt.Sprintf("%s/%d", entriesPath(name), g.nodes[0].add(name, history.Start).ID))
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var names []string
	for k := range listsPerRound {
		names = append(names, fmt.Sprintf("list-%d-%d", round, k))
	}
	var wg sync.WaitGroup
	defer func() { stop(); wg.Wait() }() // the workers must not outlive a failed test
	var done atomic.Int64
	seed := testseed.Get(t) - 1 + uint64(round)
	for i := range workers {
		w := &worker{t, g.nodes, rand.New(rand.NewPCG(seed, uint64(i)))}
		wg.Go(func() {
			etags := make([]string, len(paths))
			for op := 0; ctx.Err() == nil; op++ {
				title := fmt.Sprintf("%d.%d.%d", round, i, op)
				k := w.random.IntN(len(paths))
				w.register(regs, i, paths[k], title, &etags[k])
				w.list(adds, i, names[w.random.IntN(len(names))], title)
				done.Add(1)
			}
		})
	}
	waitIncrease(t, "operations", &done, 30)
	victim := g.leader()
	if round%2 == 0 {
		victim.Kill()
		waitIncrease(t, "operations past a kill", &done, 30)
		victim.start()
		g.waitReady(victim)
	} else {
		victim.Signal(syscall.SIGSTOP)
		g.leader(g.others(victim)...)
		waitIncrease(t, "operations past a pause", &done, 30)
		victim.Signal(syscall.SIGCONT)
	}
	waitIncrease(t, "operations", &done, 30)
	stop()
	wg.Wait()
	settle(t, adds, g.nodes[0], names)
}

// settle reads the lists once more after the load has stopped.
func settle(t *testing.T, h *history.History, n *node, names []string) {
	t.Helper()
	for _, name := range names {
		var all []api.Entry
		err := poll(waitTimeout, func() (err error) {
			all, err = n.entries(name, "linearizable")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		h.Settle(name, [2]string{rows(all)}) // the book's second list is unused here
	}
}

func checkLinearizable(t *testing.T, name string, h *history.History, model porcupine.Model) {
	t.Helper()
	all, unknown := h.Len()
	t.Logf("%s: %d operations, %d of unknown outcome", name, all, unknown)
	if err := h.Check(model, 2*time.Minute, filepath.Join(t.ArtifactDir(), name+".html")); err != nil {
		t.Errorf("%s: %v, see go test -artifacts", name, err)
	}
}
