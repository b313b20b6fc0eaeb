package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxKeys is the size of todod's largest list. As many puts fill its history and its recent changes.
	maxKeys = 1_000_000
	// maxCallers is the most callers of a load.
	maxCallers = 256
	// batchKeys is how many keys one write of a preparation stores. A transaction of etcd allows at most 128 operations.
	batchKeys = 100
	// batchCallers is how many such writes run at once.
	batchCallers = 16
	// fewKeys is the number of keys for largePuts and valueLoads. Even in a short run, nearly every put replaces a large value.
	fewKeys = 100
	// largeValue is the size of todod's longest notes.
	largeValue = 16 << 10
	// compactEvery is how often etcd compacts its history, and how much of it etcd keeps.
	compactEvery = time.Minute
)

// largePuts is the workload with values of largeValue bytes.
var largePuts = workload{name: "puts of 16 KB", conns: 64}

// growth is what a cluster holds before it is measured.
type growth struct {
	keys int
	puts int // that have replaced their values

	syncDelay time.Duration // added to each sync from the start
}

func putsAt(state string, conns ...int) (all []workload) {
	for _, n := range conns {
		all = append(all, workload{name: "puts by key, " + state, conns: n})
	}
	return all
}

// comparePuts measures puts on new, aged and large clusters. It leaves out the rows whose names do not match.
func (m match) comparePuts(ctx context.Context, size int, only *regexp.Regexp) error {
	rows := []struct {
		name    string
		compare func(context.Context, growth, []workload) error
		growth
	}{
		{"new", m.compareNew, growth{keys: keyCount}},
		{"aged", m.compareAged, growth{keys: keyCount, puts: size}},
		{"large", m.compareLarge, growth{keys: size}},
	}
	for _, row := range rows {
		loads := putsAt(row.name, maxCallers)
		if !only.MatchString(loads[0].name) {
			continue
		}
		began := time.Now()
		if err := row.compare(ctx, row.growth, loads); err != nil {
			return err
		}
		fmt.Printf("This row took %.0f s.\n\n", time.Since(began).Seconds())
	}
	return nil
}

// compareNew measures a new cluster in each run.
func (m match) compareNew(ctx context.Context, g growth, loads []workload) error {
	return m.compare(loads, func(i int, w workload) (figures, error) {
		return m.onNew(ctx, m.sides[i], g, func(s *store) (figures, error) {
			return m.loadPuts(ctx, s, g, w, m.length)
		})
	})
}

// compareLarge measures one cluster at a time, for a whole period of etcd's compaction. So each side pays for its own
// background work. etcd first compacts real history after two periods, and the load until then is not measured.
func (m match) compareLarge(ctx context.Context, g growth, loads []workload) error {
	m.runs = 1
	return m.compare(loads, func(i int, w workload) (figures, error) {
		steady := time.Now().Add(2 * compactEvery)
		return m.onNew(ctx, m.sides[i], g, func(s *store) (figures, error) {
			if _, err := m.loadPuts(ctx, s, g, w, max(time.Until(steady), time.Second)); err != nil {
				return figures{}, err
			}
			return m.loadPuts(ctx, s, g, w, max(m.length, compactEvery))
		})
	})
}

// compareAged measures old clusters. Ageing one takes long, so all keep running between turns.
func (m match) compareAged(ctx context.Context, g growth, loads []workload) error {
	var stores []*store
	for _, side := range m.sides {
		began := time.Now()
		s, err := g.open(ctx, m.dir, side.open)
		if err != nil {
			return fmt.Errorf("prepare %s: %w", side.name, err)
		}
		defer s.close()
		fmt.Printf("%s: prepared in %.0f s\n", side.name, time.Since(began).Seconds())
		stores = append(stores, s)
	}
	return m.compare(loads, func(i int, w workload) (figures, error) {
		return m.loadPuts(ctx, stores[i], g, w, m.length)
	})
}

// onNew starts a cluster, measures it, and ends it.
func (m match) onNew(ctx context.Context, side side, g growth, measure func(*store) (figures, error)) (figures, error) {
	s, err := g.open(ctx, m.dir, side.open)
	if err != nil {
		return figures{}, err
	}
	defer s.close()
	return measure(s)
}

// open starts a cluster that has this growth, in a new folder within dir.
func (g growth) open(ctx context.Context, dir string, open opener) (s *store, err error) {
	s = &store{group: group{syncDelay: g.syncDelay}}
	if s.dir, err = os.MkdirTemp(dir, "versus-"); err != nil {
		return nil, fmt.Errorf("make a folder: %w", err)
	}
	if err := open(ctx, s, g); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// fill stores each key.
func (g growth) fill(ctx context.Context, s *store) error {
	return g.putInBatches(ctx, s, g.keys)
}

// putInBatches sends count puts, to one key after the other.
func (g growth) putInBatches(ctx context.Context, s *store, count int) error {
	size := min(batchKeys, g.keys)
	return spread(ctx, batchCallers, (count+size-1)/size, func(caller, batch int) error {
		var keys []string
		for n := batch * size; n < min(count, (batch+1)*size); n++ {
			keys = append(keys, strconv.Itoa(n%g.keys))
		}
		return s.putAll(ctx, caller, keys)
	})
}

// putSingly sends the puts of this growth to random keys, one in each request.
func (g growth) putSingly(ctx context.Context, s *store) error {
	return spread(ctx, maxCallers, g.puts, func(caller, _ int) error {
		return s.put(ctx, caller, strconv.Itoa(rand.IntN(g.keys)), newValue())
	})
}

// spread calls put for each n below count, from several callers at once.
func spread(ctx context.Context, callers, count int, put func(caller, n int) error) error {
	var taken atomic.Int64
	var all sync.WaitGroup
	errs := make([]error, callers)
	for caller := range callers {
		all.Go(func() {
			for errs[caller] == nil {
				n := int(taken.Add(1)) - 1
				if n >= count {
					return
				}
				errs[caller] = persist(ctx, func() error { return put(caller, n) })
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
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

// letters is random text, from which the large values are cut.
var letters = sync.OnceValue(func() string {
	b := make([]byte, 64*largeValue)
	for i := range b {
		b[i] = 'a' + byte(rand.IntN(26))
	}
	return string(b)
})

// randomText returns size letters, fewer than 1 MiB.
func randomText(size int) string {
	at := rand.IntN(len(letters()) - size)
	return letters()[at : at+size]
}

func newLargeValue() string { return randomText(largeValue) }

// loadPuts measures puts to random keys of a running cluster, with its files in the kernel's cache.
func (m match) loadPuts(ctx context.Context, s *store, g growth, w workload, length time.Duration) (figures, error) {
	if err := s.warm(); err != nil {
		return figures{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if m.streams {
		s.drainEvents(ctx, cancel)
	}

	value := newValue
	if w == largePuts {
		value = newLargeValue
	}
	f, err := s.load(ctx, w.conns, length, func(ctx context.Context, caller, _ int, r *rand.Rand) error {
		return s.put(ctx, caller, strconv.Itoa(r.IntN(g.keys)), value())
	})
	if err := cmp.Or(context.Cause(ctx), err); err != nil {
		return f, err
	}
	f.memory, f.file, err = s.sizes()
	return f, err
}
