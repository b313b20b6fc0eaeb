package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

const (
	// programWriters is enough for their calls to share requests.
	programWriters = 4
	programPause   = 100 * time.Millisecond
	programTimeout = 5 * time.Second
	// One Commit gives these two keys the same next number.
	leftKey, rightKey = "pair/left", "pair/right"
)

// program uses package kv as a Go program would. Its goroutines share one Store. Each writes a key of its own and reads it back,
// and all count up a pair of keys. One more follows the list through the stream of values, and so do some plain watchers.
type program struct {
	l     *load
	list  string
	store atomic.Pointer[kv.Store] // has the addresses of the present members
	plain *plainWatchers

	counted, maybeCounted atomic.Int64 // the commits of the pair that were acknowledged, and those with an unknown outcome

	stopFollowing func() // returns once the follower has ended
	mu            sync.Mutex
	copied        map[string]string // the follower's last state
}

// runProgram writes until the load ends, and follows until check.
func (l *load) runProgram() *program {
	p := &program{l: l, list: fmt.Sprint("program.", l.part)}
	p.plain = l.watchPlainly(p.list)
	members := l.r.members()
	p.connect(members)
	l.done.Go(func() {
		for ; l.ctx.Err() == nil; l.r.sleep(programPause) {
			if now := l.r.members(); !slices.Equal(now, members) {
				members = now
				p.stopFollowing()
				p.connect(members)
			}
		}
	})
	for writer := range programWriters {
		l.done.Go(func() { p.write(writer) })
	}
	return p
}

// connect makes a Store for the members, and starts its follower.
func (p *program) connect(members []*node) {
	client := p.l.web.client.Transport.(ownerTransport).client(owner, members...)
	store := kv.New(client, p.list)
	p.store.Store(store)

	ctx, cancel := context.WithCancel(p.l.r.ctx)
	var following sync.WaitGroup
	following.Go(func() {
		for state, err := range store.Follow(ctx, "") {
			if err != nil {
				p.judgeFailure(err)
			}
			p.receive(state.Values)
		}
	})
	p.stopFollowing = func() {
		cancel()
		following.Wait()
	}
}

// receive checks that a state has no part of a Commit, and is not older than the last.
func (p *program) receive(values map[string]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if values[leftKey] != values[rightKey] {
		p.l.r.violation("a follower of %s saw half of a commit: %q and %q", p.list, values[leftKey], values[rightKey])
	}
	if before, now := countOf(p.copied[leftKey]), countOf(values[leftKey]); now < before {
		p.l.r.violation("a follower of %s saw the count %d after %d", p.list, now, before)
	}
	p.copied = maps.Clone(values)
	p.l.r.count("states followed with kv", 1)
}

// countOf returns the number in a key of the pair, which is 0 for a missing key.
func countOf(value string) int64 {
	count, _ := strconv.ParseInt(value, 10, 64)
	return count
}

// write is one writer. It leaves a key after a write with an unknown outcome, which could still be applied later.
func (p *program) write(writer int) {
	keysLeft := 0
	for step := 0; p.l.ctx.Err() == nil; step++ {
		p.l.whenLoud(func() {
			ctx, cancel := context.WithTimeout(p.l.r.ctx, programTimeout)
			defer cancel()
			if step%programWriters == writer {
				p.countUp(ctx)
			} else if !p.writeAndRead(ctx, fmt.Sprintf("own/%d/%d", writer, keysLeft), step) {
				keysLeft++
			}
		})
		// All writers go on at the same moment, so that their calls are combined.
		p.l.r.sleep(time.Until(time.Now().Truncate(programPause).Add(programPause)))
	}
}

// writeAndRead puts or deletes a key, and checks that a read sees that. It reports whether the outcome of the write is known.
func (p *program) writeAndRead(ctx context.Context, key string, step int) (known bool) {
	store := p.store.Load()
	var want string
	var err error
	if step%5 == 0 {
		err = store.Delete(ctx, key)
	} else {
		want = strconv.Itoa(step)
		err = store.Put(ctx, key, want)
	}
	if err != nil {
		p.judgeFailure(err)
		return !errors.Is(err, kv.ErrUnknownOutcome)
	}
	p.l.r.count("writes with kv", 1)

	got, _, err := store.Get(ctx, key)
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		p.judgeFailure(err)
	} else if got != want {
		p.l.r.violation("%s of %s is %q after the acknowledged write of %q", key, p.list, got, want)
	}
	return true
}

// countUp tries once to add one to both keys of the pair.
func (p *program) countUp(ctx context.Context) {
	store := p.store.Load()
	value, version, err := store.Get(ctx, leftKey)
	if err == nil || errors.Is(err, kv.ErrNotFound) {
		next := strconv.FormatInt(countOf(value)+1, 10)
		err = store.Commit(ctx, kv.If(leftKey, version), kv.Put(leftKey, next), kv.Put(rightKey, next))
	}
	switch {
	case err == nil:
		p.counted.Add(1)
		p.plain.committed(countOf(value)+1, time.Now())
	case errors.Is(err, kv.ErrUnknownOutcome):
		p.maybeCounted.Add(1)
	case !errors.Is(err, kv.ErrChanged):
		p.judgeFailure(err)
	}
}

// judgeFailure reports an error that no fault explains.
func (p *program) judgeFailure(err error) {
	failed := api.AsError(err)
	if failed == nil {
		return
	}
	isRefusal := failed.Status/100 == 4 && !failed.Retryable()
	if isRefusal || failed.Status == http.StatusInternalServerError {
		p.l.r.violation("a call of kv for %s was refused: %v", p.list, err)
	}
}

// check waits until the follower's copy equals the list at each member, and then checks the count. The load must have ended.
func (p *program) check() {
	r := p.l.r
	defer p.stopFollowing()
	var stored map[string]string
	for _, n := range r.members() {
		r.await("the follower of "+p.list, func() (err error) {
			if stored, err = kv.New(r.client(n), p.list).List(r.ctx, ""); err != nil {
				return err
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			if !maps.Equal(p.copied, stored) {
				return fmt.Errorf("it has %v, and %s has %v", p.copied, n.ID, stored)
			}
			return nil
		})
	}
	p.checkCount(countOf(stored[leftKey]))
}

// checkCount reports a commit of the pair that was lost, or applied although it was refused.
func (p *program) checkCount(count int64) {
	least := p.counted.Load()
	most := least + p.maybeCounted.Load()
	if count < least || count > most {
		p.l.r.violation("the pair of %s has the count %d, want %d to %d", p.list, count, least, most)
	}
}
