package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
)

// follower reads the change stream of a person's lists. It switches nodes at random and resumes after the last change. It must receive
// every change exactly once and in order.
type follower struct {
	l      *load
	person string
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
func (l *load) follow(person string, stay time.Duration) {
	n := uint64(10*l.part + len(l.followers))
	f := &follower{l: l, person: person, stay: stay, random: rand.New(rand.NewPCG(l.r.opt.seed, 1<<32+n)), told: map[uint64]api.Change{}}
	ctx, stop := context.WithCancel(l.r.ctx)
	f.stop = stop
	f.done.Go(func() {
		for ctx.Err() == nil {
			all := l.r.members()
			f.streamFrom(ctx, all[f.random.IntN(len(all))])
		}
	})
	l.followers = append(l.followers, f)
}

// streamFrom follows one node for a while.
func (f *follower) streamFrom(ctx context.Context, n *node) {
	ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond+time.Duration(f.random.Int64N(int64(f.stay))))
	defer cancel()
	c := f.l.web.client.Transport.(ownerTransport).client(f.person, n)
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
	if c.Rev <= f.last || known && before != epoch || rev != strconv.FormatUint(c.Rev, 10) || len(c.Items) == 0 {
		f.l.r.violation("%s sent the change %s after %s: %+v", node, c.ID, f.id, c)
	}
	for _, it := range c.Items {
		if ownerIn(it.List) != f.person {
			f.l.r.violation("%s showed %s a change of %s", node, f.person, it.List)
		}
	}
	if f.person == greedy && len(c.Items) > 0 { // too large to keep
		c.Items = []api.BatchChange{{List: c.Items[0].List}}
	}
	f.last, f.id, f.told[c.Rev] = c.Rev, c.ID, c
}

// changesOf returns the changes that any of the followers got, by rev.
func changesOf(followers []*follower) map[uint64]api.Change {
	all := map[uint64]api.Change{}
	for _, f := range followers {
		f.mu.Lock()
		maps.Copy(all, f.told)
		f.mu.Unlock()
	}
	return all
}

// checkFollowers waits until every rev up to the last acknowledged one has reached all followers of its owner, and compares
// the changes with the writes.
func (l *load) checkFollowers() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.r.await("the followers to get all changes", l.missingChange)
	for _, f := range l.followers {
		f.stop()
		f.done.Wait()
		for rev, c := range f.told {
			if what, known := l.revs[rev]; known && !matchesWrite(what, c) {
				l.r.violation("rev %d is %s, and a follower got %+v", rev, what, c.Items)
			}
		}
		l.r.count("changes followed", len(f.told))
	}
}

// missingChange names the first change that a follower still lacks.
func (l *load) missingChange() error {
	first, newest := uint64(0), uint64(0)
	for rev := range l.revs {
		newest = max(newest, rev)
	}

	for _, f := range l.followers {
		f.mu.Lock()
		defer f.mu.Unlock()
		first = max(first, f.first)
		if f.id == "" {
			return fmt.Errorf("a follower of %s has not begun", f.person)
		}
	}

	for rev := first + 1; rev <= newest; rev++ {
		if next := l.nextKnownRev(rev); next-rev >= fsm.MinSkip { // the only voter has restarted
			rev = next
		}
		got := slices.IndexFunc(l.followers, func(f *follower) bool { return f.told[rev].Rev == rev })
		if got < 0 {
			return fmt.Errorf("nobody got rev %d %s", rev, l.revs[rev])
		}
		for _, f := range l.followers {
			if f.person == l.followers[got].person && f.told[rev].Rev != rev {
				return fmt.Errorf("a follower of %s is at %d and lacks rev %d", f.person, f.last, rev)
			}
		}
	}

	return nil
}

// nextKnownRev returns the lowest rev from rev on that was acknowledged or that a follower got. The caller holds all locks.
func (l *load) nextKnownRev(rev uint64) uint64 {
	gotIt := func(f *follower) bool { return f.told[rev].Rev == rev }
	if slices.ContainsFunc(l.followers, gotIt) {
		return rev
	}
	known := slices.Collect(maps.Keys(l.revs))
	for _, f := range l.followers {
		known = slices.AppendSeq(known, maps.Keys(f.told))
	}
	return slices.Min(slices.DeleteFunc(known, func(other uint64) bool { return other < rev }))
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
