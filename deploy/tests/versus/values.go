package main

import (
	"context"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"sync"
)

// valueLoads use todod's routes under /values, which are the closest match to etcd's put and get.
var valueLoads = []workload{
	{name: "value puts of 100 bytes", conns: 64, writes: 100, size: 100},
	{name: "value puts of 1 KB", conns: 64, writes: 100, size: 1 << 10},
	{name: "value puts of 4 KB", conns: 64, writes: 100, size: 4 << 10},
	{name: "value puts of 16 KB", conns: 64, writes: 100, size: largeValue},
	{name: "value gets of 1 KB", conns: 64, size: 1 << 10},
	{name: "bytes puts of 16 KB", conns: 64, writes: 100, size: 16 << 10, binary: true},
	{name: "bytes puts of 64 KB", conns: 64, writes: 100, size: 64 << 10, binary: true},
	{name: "bytes puts of 512 KB", conns: 16, writes: 100, size: 512 << 10, binary: true},
	{name: "bytes gets of 16 KB", conns: 64, size: 16 << 10, binary: true},
	{name: "bytes gets of 64 KB", conns: 64, size: 64 << 10, binary: true},
	{name: "bytes gets of 512 KB", conns: 16, size: 512 << 10, binary: true},
}

// noise is the source of binary values. It is far longer than the longest, so two of them are rarely equal.
var noise = sync.OnceValue(func() string {
	b := make([]byte, 8<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // it never fails
	return string(b)
})

// randomValue returns a value of the workload's size and kind.
func (w workload) randomValue() string {
	if !w.binary {
		return randomText(w.size)
	}
	at := rand.IntN(len(noise()) - w.size)
	return noise()[at : at+w.size]
}

// compareValues measures valueLoads, on a new cluster in each run. It leaves out the rows whose names do not match.
func (m match) compareValues(ctx context.Context, only *regexp.Regexp) error {
	chosen := slices.DeleteFunc(valueLoads, func(w workload) bool { return !only.MatchString(w.name) })
	return m.compare(chosen, func(i int, w workload) (figures, error) {
		return m.onNew(ctx, m.sides[i], growth{keys: fewKeys}, func(s *store) (figures, error) {
			return m.loadValues(ctx, s, w)
		})
	})
}

// loadValues stores a value of the workload's size under each key, and then measures puts or gets of random keys.
func (m match) loadValues(ctx context.Context, s *store, w workload) (figures, error) {
	err := spread(ctx, w.conns, fewKeys, func(caller, key int) error {
		return s.putValue(ctx, caller, strconv.Itoa(key), w.randomValue())
	})
	if err != nil {
		return figures{}, err
	}

	f, err := s.load(ctx, w.conns, m.length, func(ctx context.Context, caller, _ int, r *rand.Rand) error {
		key := strconv.Itoa(r.IntN(fewKeys))
		if r.IntN(100) < w.writes {
			return s.putValue(ctx, caller, key, w.randomValue())
		}
		return s.getValue(ctx, caller, key, w.size)
	})
	if err != nil {
		return f, err
	}

	f.memory, f.file, err = s.sizes()
	return f, err
}
