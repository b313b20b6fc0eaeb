package boltfile

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

// Nearly all pages are leaves. They are read in large chunks in file order, because reading them from disk in key order
// takes four times as long.
const (
	chunkPages = 256
	maxGap     = 16      // pages between two leaves that are read rather than skipped
	maxLeaves  = 1 << 18 // queued leaves, about 100 bytes each; enough for 1 GB of the file
)

// leaf is a page that is still to be read, with the arguments of walker.walkPage.
type leaf struct {
	id           uint64
	bucket       *string
	first, below []byte
}

// chunk is a part of the file.
type chunk struct {
	first uint64 // page
	data  []byte
}

// pages returns size bytes starting at page id, or nil if the chunk does not contain them.
func (c *chunk) pages(id uint64, size, pageSize int64) []byte {
	from := int64(id-c.first) * pageSize
	if id < c.first || from+size > int64(len(c.data)) {
		return nil
	}
	return c.data[from : from+size : from+size]
}

// queueLeaf queues a leaf for readLeaves. It retains the key slices.
func (w *walker) queueLeaf(id uint64, bucket *string, first, below []byte) error {
	w.leaves = append(w.leaves, leaf{id, bucket, first, below})
	if len(w.leaves) < maxLeaves {
		return nil
	}
	return w.readLeaves()
}

// readLeaves walks the queued leaves in file order and empties the queue. Each callback in w.visits gets a goroutine.
func (w *walker) readLeaves() error {
	slices.SortFunc(w.leaves, func(a, b leaf) int { return int(int64(a.id) - int64(b.id)) })
	var groups [][]leaf // groups of leaves that fit in one chunk
	for rest := w.leaves; len(rest) > 0; {
		n := groupLen(rest)
		groups = append(groups, rest[:n])
		rest = rest[n:]
	}

	var nextGroup atomic.Int64
	errs := make([]error, len(w.visits))
	read := func(i int) {
		worker := &walker{r: w.r, meta: w.meta, used: w.used, visit: w.visits[i]}
		for errs[i] == nil {
			group := int(nextGroup.Add(1)) - 1
			if group >= len(groups) {
				return
			}
			errs[i] = worker.walkLeafGroup(groups[group])
		}
		nextGroup.Store(int64(len(groups))) // the others need not continue
	}

	var workers sync.WaitGroup
	for i := range w.visits[1:] {
		workers.Go(func() { read(i + 1) })
	}
	read(0)
	workers.Wait()

	w.leaves = w.leaves[:0]
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// groupLen returns how many of the first leaves lie close enough together for one read. The leaves are sorted by ID.
func groupLen(leaves []leaf) int {
	n := 1
	for n < len(leaves) && leaves[n].id < min(leaves[0].id+chunkPages, leaves[n-1].id+maxGap) {
		n++
	}
	return n
}

// walkLeafGroup fetches neighbouring leaves, which are sorted by ID, with one read of the file, and walks each.
func (w *walker) walkLeafGroup(leaves []leaf) error {
	first, last := leaves[0].id, leaves[len(leaves)-1].id
	size := int64(last-first+1) * w.pageSize
	w.chunk = chunk{first, slices.Grow(w.chunk.data[:0], int(size))[:size]}
	if _, err := w.r.ReadAt(w.chunk.data, int64(first)*w.pageSize); err != nil {
		return fmt.Errorf("read page %d: %w", first, err)
	}
	for _, l := range leaves {
		if _, err := w.walkPage(l.id, 0, l.bucket, l.first, l.below); err != nil {
			return err
		}
	}
	return nil
}
