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
	after, last uint64
	text        []byte
	docs        []doc
}

// doc is an entry in a block.
type doc struct {
	id, rev uint64
	ends    [3]uint32 // of its fields in block.text
	done    bool
}

func (b *block) size() int { return blockBytes + cap(b.text) + docBytes*cap(b.docs) }

// inCache visits the candidates of a list from its blocks, and reads the blocks that are missing or have changed.
// It reports false, and visits nothing, if the list must be scanned.
func (s *scan) inCache(name string, wanted []term, visit visitor) (ok bool, err error) {
	v, ok := s.view.(*fsm.View)
	if !ok || s.Cache == nil {
		return false, nil
	}
	l, _ := v.List(name)
	if l.Entries < minCached {
		return false, nil
	}

	now := &cachedList{key: listindex.Key{Epoch: v.Epoch(), Num: l.Num}, at: listindex.At(v, &l)}
	old := s.Cache.get(now.key)
	if old.at.After(now.at) {
		return false, nil
	}
	kept := old.unchanged(v, name, &l)

	need, t := needed(wanted), newTexts(wanted)
	for after := uint64(0); after != math.MaxUint64; {
		var b *block
		b, kept = s.nextBlock(name, after, kept)
		s.keep(now, b)
		b.each(need, t, func(d *doc) {
			if s.Done == nil || d.done == *s.Done {
				visit(name, d.id, d.rev, t)
			}
		})
		if err := s.count(max(len(b.docs), len(b.text)/rowBytes)); err != nil {
			return true, err
		}
		after = b.last
	}
	s.Cache.put(now)
	return true, nil
}

// unchanged returns the blocks that still hold in a view.
func (c *cachedList) unchanged(v *fsm.View, name string, l *todo.List) []*block {
	d, ok := c.at.Changes(v, name, l)
	if !ok {
		return nil
	}
	ids := d.Gone
	for i := range d.Entries {
		ids = append(ids, d.Entries[i].ID)
	}
	slices.Sort(ids)

	return slices.DeleteFunc(slices.Clone(c.blocks), func(b *block) bool {
		i, _ := slices.BinarySearch(ids, b.after+1)
		return i < len(ids) && ids[i] <= b.last
	})
}

// nextBlock returns the block that follows an ID: the first of the kept ones, or else s.scratch with the entries before that.
func (s *scan) nextBlock(name string, after uint64, kept []*block) (b *block, rest []*block) {
	last := uint64(math.MaxUint64)
	if len(kept) > 0 {
		if kept[0].after == after {
			return kept[0], kept[1:]
		}
		last = kept[0].after
	}

	b = &s.scratch
	*b = block{after: after, last: last, text: b.text[:0], docs: b.docs[:0]}
	t := newTexts(nil)
	s.view.Scan(name, &fsm.Query{After: fsm.Position{ID: after}}, func(e *todo.Entry) bool {
		if e.ID > last {
			return false
		}
		if len(b.docs) == blockEntries || len(b.text) >= blockText {
			b.last = e.ID - 1
			return false
		}
		t.read(s.withComments(name, e))
		b.add(e, t)
		return true
	})
	return b, kept
}

func (b *block) add(e *todo.Entry, t *texts) {
	d := doc{id: e.ID, rev: e.Rev, done: e.Done}
	for i := range t.fields {
		b.text = append(b.text, t.fields[i].text...)
		d.ends[i] = uint32(len(b.text))
	}
	b.docs = append(b.docs, d)
}

// keep adds a block to the next state of its list, if it fits beside all that this pass over the lists has kept.
// So a search of more than the cache holds keeps its first lists, instead of pushing each out with the next.
func (s *scan) keep(l *cachedList, b *block) {
	room := s.Cache.capacity() - s.cached
	if len(b.docs) == 0 || len(b.text)+docBytes*len(b.docs) > room {
		return
	}
	if b == &s.scratch {
		b = &block{after: b.after, last: b.last, text: slices.Clone(b.text), docs: slices.Clone(b.docs)}
	}
	if b.size() > room {
		return
	}
	l.blocks = append(l.blocks, b)
	l.size += b.size()
	s.cached += b.size()
}

// each visits the docs whose text may contain need, each with its fields in t.
func (b *block) each(need []byte, t *texts, visit func(d *doc)) {
	from := 0
	for i := 0; i < len(b.docs); i++ {
		at := bytes.Index(b.text[from:], need)
		if at < 0 {
			return
		}
		at += from
		for len(need) > 0 && int(b.docs[i].ends[2]) <= at {
			from = int(b.docs[i].ends[2])
			i++
		}

		d := &b.docs[i]
		for j, end := range d.ends {
			t.fields[j].text = b.text[from:end:end]
			from = int(end)
		}
		t.findPhones()
		visit(d)
	}
}

// needed returns the longest text that each match must contain. It may be empty.
func needed(wanted []term) (need []byte) {
	for _, t := range wanted {
		if !t.phone && t.part == "" && len(t.text) > len(need) {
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
