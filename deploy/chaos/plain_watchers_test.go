package main

import (
	"testing"
	"time"

	"todod/cmd/localnode"
)

func TestPlainWatcherMustCatchUp(t *testing.T) {
	for name, c := range map[string]struct {
		commits      int
		gap          time.Duration // between two commits
		lag          int           // how many commits the watcher lacks
		wantsFinding bool
	}{
		"a lag of 20 s":                {100, time.Second, 20, false},
		"a lag of 35 s":                {100, time.Second, 35, true},
		"a watcher that gets nothing":  {40, time.Second, 40, true},
		"outages of the whole cluster": {10, time.Minute, 10, false},
	} {
		r := newTestRun(t)
		w := &plainWatcher{}
		w.at.Store(&node{Node: &localnode.Node{ID: "n1"}})
		watchers := &plainWatchers{r: r, all: []*plainWatcher{w}}
		now := time.Now()
		for count := 1; count <= c.commits; count++ {
			w.count.Store(int64(max(0, count-c.lag)))
			now = now.Add(c.gap)
			watchers.committed(int64(count), now)
		}
		if got := r.numFindings() > 0; got != c.wantsFinding {
			t.Errorf("%s gave the findings %q, want some: %v", name, r.findings, c.wantsFinding)
		}
	}
}
