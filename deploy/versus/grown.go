package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// agedPuts is how many puts age a cluster. todod's history is full after less than half of them.
	agedPuts = 1_000_000
	// maxKeys is the size of todod's largest list.
	maxKeys = 1_000_000
	// maxCallers is the most callers of a load.
	maxCallers = 256
)

// grownRun measures puts by key on clusters that are old or large. Growing one takes minutes, so both keep running between turns.
type grownRun struct {
	dir    string
	keys   int
	aged   bool
	length time.Duration
	runs   int
}

func (g grownRun) compare(ctx context.Context, openOurs, openTheirs opener, name string) error {
	ours, err := g.open(ctx, openOurs, g.aged)
	if err != nil {
		return err
	}
	defer ours.close()
	theirs, err := g.open(ctx, openTheirs, g.aged)
	if err != nil {
		return err
	}
	closeTheirs := sync.OnceFunc(theirs.close)
	defer closeTheirs()

	puts := []workload{{name: "puts by key", conns: 64}, {name: "puts by key", conns: maxCallers}}
	if err := compare(ctx, puts, g.on(ours), g.on(theirs), name, g.length, g.runs); err != nil {
		return err
	}
	fmt.Println()
	if err := errors.Join(ours.printSize("TODOD"), theirs.printSize(name)); err != nil || !g.aged {
		return err
	}

	closeTheirs() // its compaction would take the CPU from some of the next runs
	fmt.Println()
	puts = []workload{{name: "aged against new", conns: maxCallers}}
	return compare(ctx, puts, g.on(ours), g.onNew(openOurs), "NEW", g.length, g.runs)
}

// open starts a cluster, stores each key, and ages the cluster if asked.
func (g grownRun) open(ctx context.Context, open opener, aged bool) (s *store, err error) {
	s = &store{}
	if s.dir, err = os.MkdirTemp(g.dir, "versus-"); err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	err = open(ctx, s)
	if err == nil {
		err = g.fill(ctx, s)
	}
	if err == nil && aged {
		err = g.age(ctx, s)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (g grownRun) fill(ctx context.Context, s *store) error {
	var keys []string
	for key := range g.keys {
		keys = append(keys, strconv.Itoa(key))
	}
	for some := range slices.Chunk(keys, 100) { // a transaction of etcd allows at most 128 operations
		if err := persist(ctx, func() error { return s.putAll(ctx, some) }); err != nil {
			return fmt.Errorf("store the keys: %w", err)
		}
	}
	return nil
}

// age sends agedPuts single puts.
func (g grownRun) age(ctx context.Context, s *store) error {
	var sent atomic.Int64
	var callers sync.WaitGroup
	errs := make([]error, maxCallers)
	for caller := range maxCallers {
		callers.Go(func() {
			for errs[caller] == nil && sent.Add(1) <= agedPuts {
				errs[caller] = persist(ctx, func() error { return s.put(ctx, caller, strconv.Itoa(rand.IntN(g.keys)), newValue()) })
			}
		})
	}
	callers.Wait()

	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return fmt.Errorf("age the cluster: %w", errs[i])
	}
	return nil
}

// persist repeats a put for up to half a minute, because a cluster may be starting or busy.
func persist(ctx context.Context, put func() error) error {
	end := time.Now().Add(30 * time.Second)
	for ctx.Err() == nil {
		err := put()
		if err == nil || time.Now().After(end) {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
	return ctx.Err()
}

// newValue returns 100 bytes that differ from the stored ones. todod would store nothing for an equal value.
func newValue() string {
	unique := strconv.FormatUint(rand.Uint64(), 36)
	return unique + title[len(unique):]
}

// on returns a program that measures a running cluster.
func (g grownRun) on(s *store) program {
	return func(ctx context.Context, w workload, length time.Duration) (figures, error) {
		return s.load(ctx, w.conns, length, func(ctx context.Context, caller, _ int, r *rand.Rand) error {
			return s.put(ctx, caller, strconv.Itoa(r.IntN(g.keys)), newValue())
		})
	}
}

// onNew returns a program that measures a new cluster for each run.
func (g grownRun) onNew(open opener) program {
	return func(ctx context.Context, w workload, length time.Duration) (figures, error) {
		s, err := g.open(ctx, open, false)
		if err != nil {
			return figures{}, err
		}
		defer s.close()
		return g.on(s)(ctx, w, length)
	}
}
