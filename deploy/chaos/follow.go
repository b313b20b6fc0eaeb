package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/httpapi/api"
)

// follower reads the change stream of all lists. It switches nodes at random and resumes after the last change. It must receive
// every change exactly once and in order.
type follower struct {
	l      *load
	stay   time.Duration // how long it stays at a node, at most
	random *rand.Rand
	stop   context.CancelFunc
	done   sync.WaitGroup

	mu    sync.Mutex
	first uint64 // it gets the changes after this rev
	last  uint64
	id    string                // of the last change, "" before the first visit
	told  map[uint64]api.Change // by rev
}

// follow starts a follower.
func (l *load) follow(n uint64, stay time.Duration) *follower {
	f := &follower{l: l, stay: stay, random: rand.New(rand.NewPCG(l.r.opt.seed, 1<<32+n)), told: map[uint64]api.Change{}}
	ctx, stop := context.WithCancel(l.r.ctx)
	f.stop = stop
	f.done.Go(func() {
		for ctx.Err() == nil {
			all := l.r.members()
			f.streamFrom(ctx, all[f.random.IntN(len(all))])
		}
	})
	return f
}

// streamFrom follows one node for a while.
func (f *follower) streamFrom(ctx context.Context, n *node) {
	ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond+time.Duration(f.random.Int64N(int64(f.stay))))
	defer cancel()
	c, err := api.NewClient([]string{n.HTTP}, api.Options{Transport: f.l.web.client.Transport})
	f.l.r.must(err)
	if f.id == "" {
		if _, meta, err := c.Lists(ctx, "", 1, "", api.ReadOptions{}); err == nil {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.first, f.last, f.id = meta.Index, meta.Index, strconv.FormatUint(meta.Index, 10)
		}
		return
	}
	for change, err := range c.Watch(ctx, "", f.id) {
		if err == nil {
			f.receive(n.ID, change)
		} else if fail := api.AsError(err); fail == nil || !fail.Retryable() {
			f.l.r.violation("%s does not continue after the change %s: %v", n.ID, f.id, err)
		}
	}
}

func (f *follower) receive(node string, c api.Change) {
	epoch, rev, _ := strings.Cut(c.ID, ".")
	f.mu.Lock()
	defer f.mu.Unlock()
	before, _, known := strings.Cut(f.id, ".")
	if c.Rev != f.last+1 || known && before != epoch || rev != strconv.FormatUint(c.Rev, 10) || len(c.Items) == 0 {
		f.l.r.violation("%s sent the change %s after %s: %+v", node, c.ID, f.id, c)
	}
	f.last, f.id, f.told[c.Rev] = c.Rev, c.ID, c
}

// check waits until the follower has all acknowledged changes, and compares them.
func (f *follower) check() {
	defer f.stop()
	f.l.mu.Lock()
	defer f.l.mu.Unlock()
	newest := uint64(0)
	for rev := range f.l.revs {
		newest = max(newest, rev)
	}
	f.l.r.await("a follower to get all changes", func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.id == "" || f.last < newest {
			return fmt.Errorf("it is at %d, the newest is %d", f.last, newest)
		}
		return nil
	})
	f.stop()
	f.done.Wait()
	for rev, what := range f.l.revs {
		if c, told := f.told[rev]; rev > f.first && (!told || !matchesWrite(what, c)) {
			f.l.r.violation("rev %d is %s, and a follower got %+v", rev, what, c.Items)
		}
	}
	f.l.r.count("changes followed", len(f.told))
}

// matchesWrite reports whether the write could have caused the change.
func matchesWrite(what string, c api.Change) bool {
	method, _, _ := strings.Cut(what, " ")
	for _, item := range c.Items {
		if item.Op == "share" {
			return strings.Contains(what, "/shares/")
		}
		if (item.Op == "delete" || item.Op == "delete_list") != (method == http.MethodDelete) {
			return false
		}
		if item.Entry != nil && !strings.Contains(what, strconv.Quote(item.Entry.Title)) {
			return false
		}
	}
	return true
}
