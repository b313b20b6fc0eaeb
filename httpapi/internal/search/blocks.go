package search

import (
	"bytes"
	"math"
	"slices"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/listindex"
)

const (
	// minCached is the smallest list that is cached. A shorter list is scanned about as fast.
	minCached = 64
	// A block ends at blockEntries entries or blockText bytes. A change of one entry reads its whole block again.
	blockEntries, blockText = 256, 32 << 10
	// docBytes is the size of a doc, and blockBytes that of an empty block with its share of the cachedList.
	docBytes, blockBytes = 32, 320
)

// block has the folded title, tags and notes of the entries with IDs above after and up to last.
type block struct {
	afterID, lastID uint64
	text            []byte
	docs            []doc
}

// doc is an entry in a block.
type doc struct {
	id, rev   uint64
	fieldEnds [3]uint32 // of its fields in block.text
	done      bool
}

func (b *block) size() int { return blockBytes + cap(b.text) + docBytes*cap(b.docs) }

// eachInCache visits the entries of a list that may match, from the cache. The cache holds blocks of consecutive IDs.
// Blocks that are missing or have changed are read from the replica, and cached for the next search.
// It reports false, and visits nothing, if the list must be scanned instead.
func (s *scan) eachInCache(name string, wanted []term, visit visitor) (ok bool, err error) {
	view, ok := s.view.(*fsm.View)
	if !ok || s.Cache == nil {
		return false, nil
	}
	list, _ := view.List(name)
	if list.Entries < minCached { // a short list is scanned about as fast
		return false, nil
	}

	updated := &cachedList{key: listindex.Key{Epoch: view.Epoch(), Num: list.Num}, position: listindex.At(view, &list)}
	cached := s.Cache.get(updated.key)
	if cached.position.After(updated.position) { // another search has cached a newer state than this view has
		return false, nil
	}
	validBlocks := cached.unchanged(view, name, &list)

	required := requiredText(wanted)
	entryTexts := newTexts(wanted)
	for afterID := uint64(0); afterID != math.MaxUint64; { // the last block ends at the highest ID
		var b *block
		b, validBlocks = s.nextBlock(name, afterID, validBlocks)
		s.cacheIfFits(updated, b)
		b.eachContaining(required, entryTexts, func(d *doc) {
			if s.Done == nil || d.done == *s.Done {
				visit(name, d.id, d.rev, entryTexts)
			}
		})
		rowsRead := max(len(b.docs), len(b.text)/rowBytes) // a long entry counts as several rows
		if err := s.countAndPause(rowsRead); err != nil {
			return true, err
		}
		afterID = b.lastID
	}
	s.Cache.put(updated)
	return true, nil
}

// unchanged returns the cached blocks in whose range of IDs no entry has been added, changed or deleted up to the view v.
// It returns nil if those changes are not known.
func (c *cachedList) unchanged(v *fsm.View, name string, l *todo.List) []*block {
	changes, ok := c.position.Changes(v, name, l)
	if !ok {
		return nil
	}
	changedIDs := changes.Gone
	for i := range changes.Entries {
		changedIDs = append(changedIDs, changes.Entries[i].ID)
	}
	slices.Sort(changedIDs)

	return slices.DeleteFunc(slices.Clone(c.blocks), func(b *block) bool {
		i, _ := slices.BinarySearch(changedIDs, b.afterID+1)
		return i < len(changedIDs) && changedIDs[i] <= b.lastID
	})
}

// nextBlock returns the block of a list's entries that follows afterID, and the cached blocks that remain. If the first
// cached block does not begin there, it reads the entries into s.scratch, which is valid until the next call.
func (s *scan) nextBlock(list string, afterID uint64, cached []*block) (b *block, rest []*block) {
	lastID := uint64(math.MaxUint64)
	if len(cached) > 0 {
		if cached[0].afterID == afterID {
			return cached[0], cached[1:]
		}
		lastID = cached[0].afterID // read only the gap before the next cached block
	}

	b = &s.scratch
	*b = block{afterID: afterID, lastID: lastID, text: b.text[:0], docs: b.docs[:0]}
	entryTexts := newTexts(nil)
	s.view.Scan(list, &fsm.Query{After: fsm.Position{ID: afterID}}, func(e *todo.Entry) bool {
		if e.ID > lastID {
			return false
		}
		if len(b.docs) == blockEntries || len(b.text) >= blockText { // the block is full
			b.lastID = e.ID - 1
			return false
		}
		entryTexts.read(s.withComments(list, e))
		b.add(e, entryTexts)
		return true
	})
	return b, cached
}

func (b *block) add(e *todo.Entry, t *texts) {
	d := doc{id: e.ID, rev: e.Rev, done: e.Done}
	for i := range t.fields {
		b.text = append(b.text, t.fields[i].text...)
		d.fieldEnds[i] = uint32(len(b.text))
	}
	b.docs = append(b.docs, d)
}

// cacheIfFits adds a block to l, unless the block is empty or this pass over the lists has filled the cache.
// So a search of more than the cache holds keeps its first lists, instead of pushing each out with the next.
func (s *scan) cacheIfFits(l *cachedList, b *block) {
	room := s.Cache.capacity() - s.cachedBytes
	if len(b.docs) == 0 || len(b.text)+docBytes*len(b.docs) > room {
		return
	}
	if b == &s.scratch { // the next read overwrites the scratch block
		b = &block{afterID: b.afterID, lastID: b.lastID, text: slices.Clone(b.text), docs: slices.Clone(b.docs)}
	}
	if b.size() > room { // the exact size includes overhead and spare capacity; the estimate above only saves a copy
		return
	}
	l.blocks = append(l.blocks, b)
	l.size += b.size()
	s.cachedBytes += b.size()
}

// eachContaining visits the entries of a block whose text may contain required, or all entries if required is empty.
// b.text has the title, tags and notes of one entry after the other. During a visit, entryTexts has those of the entry.
func (b *block) eachContaining(required []byte, entryTexts *texts, visit func(d *doc)) {
	offset := 0
	for i := 0; i < len(b.docs); i++ {
		matchAt := bytes.Index(b.text[offset:], required)
		if matchAt < 0 {
			return
		}
		matchAt += offset
		const lastField = 2
		for len(required) > 0 && int(b.docs[i].fieldEnds[lastField]) <= matchAt { // skip the entries before the match
			offset = int(b.docs[i].fieldEnds[lastField])
			i++
		}

		d := &b.docs[i]
		for j, end := range d.fieldEnds {
			entryTexts.fields[j].text = b.text[offset:end:end]
			offset = int(end)
		}
		entryTexts.findPhones()
		visit(d)
	}
}

// requiredText returns the longest text that each match must contain. It may be empty.
func requiredText(wanted []term) (need []byte) {
	for _, t := range wanted {
		if !t.phone && t.infix == "" && len(t.text) > len(need) {
			need = []byte(t.text)
		}
	}
	return need
}

// confirms reports whether the stored entries match as the hits from the cache say.
func (s *scan) confirms(hits []Hit, wanted []term) bool {
	t := newTexts(wanted)
	for _, h := range hits {
		e, ok := s.view.Entry(h.List, h.ID)
		if !ok || e.Rev != h.Rev {
			return false
		}
		t.read(s.withComments(h.List, &e))
		if t.score(wanted) != h.Score {
			return false
		}
	}
	return true
}
