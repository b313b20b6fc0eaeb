package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"todod/httpapi/api"
)

const (
	// maxBehind is how long a plain watcher may lack an acknowledged commit, while a majority works.
	maxBehind = 30 * time.Second
	// maxCommitGap is the longest time between two acknowledged commits that counts as the work of a majority.
	maxCommitGap = time.Second
	// plainSilence and plainPause are the times of the manual's watch.mjs: for a silent node, and between two rounds.
	plainSilence, plainPause = 5 * time.Second, time.Second
)

// plainWatchers follow the count of a program's pair as the manual's watch.mjs does. They never ask whether their node is ready.
type plainWatchers struct {
	r   *run
	all []*plainWatcher

	mu         sync.Mutex
	lastCommit time.Time
	worked     time.Duration // how long a majority has worked
}

// plainWatcher is one such client.
type plainWatcher struct {
	count atomic.Int64         // in its copy
	at    atomic.Pointer[node] // its present node

	owed      int64         // an acknowledged count that it must reach
	owedSince time.Duration // plainWatchers.worked when that count was acknowledged
}

// watchPlainly starts a watcher of a list at each member. They end with the load.
func (l *load) watchPlainly(list string) *plainWatchers {
	watchers := &plainWatchers{r: l.r}
	for _, first := range l.r.members() {
		w := &plainWatcher{}
		w.at.Store(first)
		watchers.all = append(watchers.all, w)
		l.done.Go(func() {
			for l.ctx.Err() == nil {
				w.follow(l.ctx, l.r, list)
				members := l.r.members()
				next := (slices.Index(members, w.at.Load()) + 1) % len(members)
				w.at.Store(members[next])
				if next == 0 {
					l.r.sleep(plainPause)
				}
			}
		})
	}
	return watchers
}

// follow reads the stream of the watcher's node until it ends or falls silent.
func (w *plainWatcher) follow(ctx context.Context, r *run, list string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(plainSilence, cancel)
	defer silence.Stop()

	url := "http://" + w.at.Load().HTTP + "/v1/lists/" + list + "/watch?key=" + leftKey
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil) // the URL is valid
	req.Header.Set("Prefer", "heartbeat=2")
	res, err := r.http.RoundTrip(req)
	if err != nil {
		return
	}
	defer res.Body.Close()

	for lines := bufio.NewScanner(res.Body); res.StatusCode == http.StatusOK && lines.Scan(); {
		silence.Reset(plainSilence)
		var event api.ValueEvent
		data, isData := strings.CutPrefix(lines.Text(), "data: ")
		if isData && json.Unmarshal([]byte(data), &event) == nil && len(event.Put) == 1 {
			w.count.Store(countOf(*event.Put[0].Value))
			r.count("events of plain watchers", 1)
		}
	}
}

// committed records that a count was acknowledged at a time, and reports the watchers that have been behind for too long.
func (p *plainWatchers) committed(count int64, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.worked += min(now.Sub(p.lastCommit), maxCommitGap)
	p.lastCommit = now

	for _, w := range p.all {
		if w.count.Load() >= w.owed {
			w.owed, w.owedSince = count, p.worked
		} else if p.worked-w.owedSince > maxBehind {
			p.r.violation("a plain watcher at %s has lacked the count %d for %v while a majority worked", w.at.Load().ID, w.owed, maxBehind)
		}
	}
}

// strandWatcher cuts the node of a plain watcher off until all watchers have left it. If they stay, committed reports that.
func (r *run) strandWatcher(f fault) {
	watchers := r.load.program.plain.all
	members := r.members()
	n := watchers[f.Pick%uint64(len(watchers))].at.Load()
	if len(members) < 3 || !slices.Contains(members, n) {
		r.skipped = true
		return
	}

	r.detail("%s", n.ID)
	r.net.Cut(names(n), names(except(members, n)...))
	isStranded := func(w *plainWatcher) bool { return w.at.Load() == n }
	r.await("the plain watchers to leave "+n.ID, func() error {
		if slices.ContainsFunc(watchers, isStranded) {
			return errors.New("one is still there")
		}
		return nil
	})
}
