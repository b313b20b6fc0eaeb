package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"sync/atomic"
	"text/tabwriter"
)

// clientLoad is a row of the comparison through the official Go clients.
type clientLoad struct {
	name    string
	callers int
	call    func(l *loadedStore, ctx context.Context, r *rand.Rand) error
	size    int  // bytes of a value
	keys    int  // that exist before the load
	aged    bool // the keys have had many small puts before
	cold    bool // they have had coldPuts small puts, and each run begins without the files in the kernel's cache
}

var clientLoads = []clientLoad{
	{name: "puts of 100 bytes", callers: 1, call: (*loadedStore).putOne, size: 100, keys: 1000},
	{name: "puts of 100 bytes", callers: 64, call: (*loadedStore).putOne, size: 100, keys: 1000},
	{name: "puts of 1 KB", callers: 64, call: (*loadedStore).putOne, size: 1 << 10, keys: 1000},
	{name: "puts of 4 KB", callers: 64, call: (*loadedStore).putOne, size: 4 << 10, keys: 1000},
	{name: "puts of 16 KB", callers: 64, call: (*loadedStore).putOne, size: 16 << 10, keys: 1000},
	{name: "puts of 64 KB", callers: 16, call: (*loadedStore).putOne, size: 64 << 10, keys: 100},
	{name: "puts of 500 KB", callers: 4, call: (*loadedStore).putOne, size: 500 << 10, keys: 100},
	{name: "gets of 1 KB", callers: 1, call: (*loadedStore).getOne, size: 1 << 10, keys: 1000},
	{name: "gets of 1 KB", callers: 64, call: (*loadedStore).getOne, size: 1 << 10, keys: 1000},
	{name: "batches of 128 new keys", callers: 4, call: (*loadedStore).putNewKeys, size: 100, keys: 1000},
	{name: "a prefix of 10,000 keys", callers: 1, call: (*loadedStore).getAll, size: 100, keys: 10_000},
	{name: "aged puts of 100 bytes", callers: 64, call: (*loadedStore).putOne, size: 100, keys: 1000, aged: true},
	{name: "aged puts to 100,000 keys", callers: 64, call: (*loadedStore).putOne, size: 100, keys: 100_000, aged: true},
	{name: "cold puts of 1 KB", callers: 64, call: (*loadedStore).putOne, size: 1 << 10, keys: 1000, cold: true},
}

const (
	keyPrefix  = "k/"
	smallValue = 100
	// coldPuts of small values and then coldBytes of the row's values fill todod's recent changes. So each further put
	// deletes some of the small ones.
	coldPuts, coldBytes = 600_000, 32 << 20
	// agedBytes of large values are more than todod keeps of old values, so that each further put deletes one.
	agedBytes = 160 << 20
)

// loadedStore is a cluster that has the keys of a row, with a client.
type loadedStore struct {
	*store
	row     clientLoad
	client  client
	newKeys atomic.Int64 // how many putNewKeys has made
}

// compareClients measures the rows of clientLoads whose names match, and prints a table. An aged cluster has had agedPuts puts.
func (m match) compareClients(ctx context.Context, only *regexp.Regexp, agedPuts int) error {
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	hasHead := false
	for _, row := range clientLoads {
		if !only.MatchString(row.name) {
			continue
		}
		if !hasHead {
			fmt.Println("Through the official Go clients, with default settings and three addresses. CPU includes the client.")
			fmt.Fprintf(t, "\nWORK\tCALLERS\tRIVAL\t%s\n", loadHead)
			hasHead = true
		}

		results, err := m.measureRow(ctx, row, agedPuts)
		if err != nil {
			return fmt.Errorf("%s: %w", row.name, err)
		}
		for i := 1; i < len(m.sides); i++ {
			fmt.Fprintf(t, "%s\t%d\t%s\t", row.name, row.callers, m.sides[i].name)
			printLoad(t, results[0], results[i])
			fmt.Fprintln(t)
		}
	}
	return t.Flush()
}

// measureRow starts a cluster for each side, and measures them in turns. It returns the runs of each side.
func (m match) measureRow(ctx context.Context, row clientLoad, agedPuts int) ([][]figures, error) {
	var stores []*loadedStore
	for _, side := range m.sides {
		s, err := growth{keys: 1}.open(ctx, m.dir, side.open)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", side.name, err)
		}
		defer s.close()

		l := &loadedStore{store: s, row: row}
		if l.client, err = side.connect(s.endpoints); err != nil {
			return nil, fmt.Errorf("connect to %s: %w", side.name, err)
		}
		defer l.client.close()
		if err := l.prepare(ctx, agedPuts); err != nil {
			return nil, fmt.Errorf("prepare %s: %w", side.name, err)
		}
		stores = append(stores, l)
	}

	results := make([][]figures, len(stores))
	for range m.runs {
		for i, l := range stores {
			f, err := m.measureClient(ctx, l)
			if err != nil {
				return nil, fmt.Errorf("measure %s: %w", m.sides[i].name, err)
			}
			results[i] = append(results[i], f)
		}
	}
	return results, nil
}

// measureClient is one run.
func (m match) measureClient(ctx context.Context, l *loadedStore) (figures, error) {
	if err := l.prepareRun(ctx); err != nil {
		return figures{}, err
	}
	f, err := l.load(ctx, l.row.callers, m.length, func(ctx context.Context, _, _ int, r *rand.Rand) error {
		return l.row.call(l, ctx, r)
	})
	if err != nil {
		return f, err
	}
	f.cpu += f.ownCPU
	f.memory, f.file, err = l.sizes()
	return f, err
}

// prepare stores each key of the row, and then ages the cluster if the row asks for that.
func (l *loadedStore) prepare(ctx context.Context, agedPuts int) error {
	if err := l.putInTurn(ctx, l.row.keys, l.row.size); err != nil {
		return err
	}

	var err error
	switch {
	case l.row.aged:
		err = l.putInTurn(ctx, agedPuts, smallValue)
	case l.row.cold:
		err = errors.Join(l.putInTurn(ctx, coldPuts, smallValue), l.putInTurn(ctx, coldBytes/l.row.size, l.row.size))
	case l.row.size >= largeValue:
		return l.putInTurn(ctx, agedBytes/l.row.size, l.row.size)
	default:
		return nil
	}
	if err != nil {
		return err
	}
	return l.client.dropHistory(ctx)
}

// putInTurn puts values of a size to one key of the row after the other.
func (l *loadedStore) putInTurn(ctx context.Context, puts, size int) error {
	const batchBytes = 900_000 // etcd takes 1.5 MiB in a request

	batchSize := 50 // it divides the number of keys
	if batchSize*size > batchBytes {
		batchSize = 1
	}
	return spread(ctx, batchCallers, puts/batchSize, func(_, batch int) error {
		keys := keyRange(batch*batchSize%l.row.keys, batchSize)
		return l.client.putAll(ctx, keys, func() string { return randomText(size) })
	})
}

// prepareRun decides whether the cluster's files are in the kernel's cache. Under large puts etcd would reach its quota
// of 2 GiB, so it compacts its history between the runs, where that costs it nothing.
func (l *loadedStore) prepareRun(ctx context.Context) error {
	if l.row.cold {
		return l.evict()
	}
	if l.row.size >= largeValue {
		if err := l.client.dropHistory(ctx); err != nil {
			return err
		}
	}
	return l.warm()
}

func keyRange(first, count int) []string {
	keys := make([]string, count)
	for i := range keys {
		keys[i] = keyPrefix + strconv.Itoa(first+i)
	}
	return keys
}

func (l *loadedStore) newValue() string { return randomText(l.row.size) }

func (l *loadedStore) randomKey(r *rand.Rand) string {
	return keyPrefix + strconv.Itoa(r.IntN(l.row.keys))
}

func (l *loadedStore) putOne(ctx context.Context, r *rand.Rand) error {
	return l.client.put(ctx, l.randomKey(r), l.newValue())
}

func (l *loadedStore) getOne(ctx context.Context, r *rand.Rand) error {
	size, err := l.client.get(ctx, l.randomKey(r))
	if err == nil && size != l.row.size {
		return fmt.Errorf("a value has %d bytes, not %d", size, l.row.size)
	}
	return err
}

func (l *loadedStore) putNewKeys(ctx context.Context, _ *rand.Rand) error {
	const count = 128 // the most that a transaction of etcd allows
	first := l.row.keys + int(l.newKeys.Add(count))
	return l.client.putAll(ctx, keyRange(first, count), l.newValue)
}

func (l *loadedStore) getAll(ctx context.Context, _ *rand.Rand) error {
	count, err := l.client.countPrefix(ctx, keyPrefix)
	if err == nil && count != l.row.keys {
		return fmt.Errorf("%d keys were read, not %d", count, l.row.keys)
	}
	return err
}
