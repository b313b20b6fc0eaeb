package e2e_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// load writes entries with unique titles to all nodes until it is stopped, and records each outcome. Half of its workers send a
// key and retry on the next node until they succeed. The others try once and trust the reported outcome.
type load struct {
	t     *testing.T
	nodes []*node
	ctx   context.Context
	stop  context.CancelFunc
	done  sync.WaitGroup
	acks  atomic.Int64
	gate  sync.RWMutex // a test locks it to pause the load between writes

	mu      sync.Mutex
	acked   map[string]bool // titles that were acknowledged
	refused map[string]bool // titles reported as not applied
	last    time.Time       // time of the last acknowledgement
	pause   time.Duration   // the longest time without an acknowledged write, over all nodes
}

const loadLists = 8

func loadList(i int) string { return fmt.Sprintf("load-%d", i%loadLists) }

func startLoad(t *testing.T, nodes []*node, workers int) *load {
	ctx, stop := context.WithCancel(context.Background())
	l := &load{t: t, nodes: nodes, ctx: ctx, stop: stop, acked: map[string]bool{}, refused: map[string]bool{}}
	for w := range workers {
		l.done.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				title := fmt.Sprintf("w%d-%d", w, i)
				l.gate.RLock()
				if w%2 == 0 {
					l.retryWithKey(w, i, title)
				} else {
					l.once(w, i, title)
				}
				l.gate.RUnlock()
			}
		})
	}
	t.Cleanup(l.end)
	return l
}

func (l *load) end() {
	l.stop()
	l.done.Wait()
}

// send tries once. Its answer is "yes", "no" (certainly not applied) or "" (not known).
func (l *load) send(n *node, w int, title, key string) string {
	// Do not use the load's context. Requests in flight must finish when the load stops.
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	header := []string{"Prefer", "wait=1"}
	if key != "" {
		header = append(header, "Idempotency-Key", key)
	}
	a, err := n.request(ctx, "POST", entriesPath(loadList(w)), newEntry(title), header...)
	switch {
	case err != nil:
		l.backOff() // the node is down; avoid flooding the others
		return ""
	case a.status == 201:
		return "yes"
	case a.status == 503 || a.status == 504 || a.status == 429:
		l.backOff()
		switch outcome := a.problem().Outcome; outcome {
		case "not_applied":
			return "no"
		case "unknown":
			return ""
		case "applied":
			return "yes"
		default:
			l.t.Errorf("a %d with outcome %q: %s", a.status, outcome, a.body)
		}
	default:
		l.t.Errorf("add at %s: %d %s", n.ID, a.status, a.body)
	}
	return ""
}

func (l *load) backOff() {
	select {
	case <-l.ctx.Done():
	case <-time.After(2 * time.Millisecond):
	}
}

func (l *load) once(w, i int, title string) {
	switch l.send(l.nodes[(w+i)%len(l.nodes)], w, title, "") {
	case "yes":
		l.ack(title)
	case "no":
		l.mu.Lock()
		l.refused[title] = true
		l.mu.Unlock()
	}
}

func (l *load) retryWithKey(w, i int, title string) {
	key := "key-of-the-write-" + title
	for try := 0; l.ctx.Err() == nil; try++ {
		if l.send(l.nodes[(w+i+try)%len(l.nodes)], w, title, key) == "yes" {
			l.ack(title)
			return
		}
	}
}

func (l *load) ack(title string) {
	l.mu.Lock()
	l.acked[title] = true
	now := time.Now()
	if !l.last.IsZero() {
		l.pause = max(l.pause, now.Sub(l.last))
	}
	l.last = now
	l.mu.Unlock()
	l.acks.Add(1)
}

// waitAcks waits until the given number of additional writes is acknowledged.
func (l *load) waitAcks(more int64) {
	l.t.Helper()
	waitIncrease(l.t, "acknowledged writes", &l.acks, more)
}

// verify stops the load and checks each node. Acknowledged writes must be stored, refused writes must be absent, and nothing may
// be stored twice.
func (l *load) verify(nodes ...*node) {
	l.t.Helper()
	l.end()
	if len(l.acked) == 0 {
		l.t.Fatal("the load had nothing acknowledged")
	}
	for _, n := range nodes {
		stored := map[string]int{}
		for i := range loadLists {
			waitFor(l.t, "a linearizable read at "+n.ID, func() error {
				all, err := n.entries(loadList(i), "linearizable")
				if err == nil {
					for _, e := range all {
						stored[e.Title]++
					}
				}
				return err
			})
		}
		lost, doubled, wrong := 0, 0, 0
		for title := range l.acked {
			if stored[title] == 0 {
				lost++
			}
		}
		for title, times := range stored {
			if times > 1 {
				doubled++
			}
			if l.refused[title] {
				wrong++
			}
		}
		if lost+doubled+wrong > 0 {
			l.t.Errorf("%s: of %d acknowledged %d are lost, %d are doubled, %d were reported as not applied but are stored",
				n.ID, len(l.acked), lost, doubled, wrong)
		}
	}
	l.t.Logf("acknowledged %d, refused %d: all accounted for at %d nodes", len(l.acked), len(l.refused), len(nodes))
}
