package fsm

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"runtime/debug"

	"todod/fsm/todo"
)

// RecountBytes checks the bookkeeping of binary and large values against the entries and the trash, and returns the first
// mismatch. It reads all of them and their bytes, so it is meant for tests.
func (v *View) RecountBytes() error {
	defer v.guard(debug.SetPanicOnFault(true))
	count := recount{
		rows:       v.rows,
		refs:       map[uint64]todo.BytesRef{},
		holders:    map[uint64]uint64{},
		trashIndex: map[string]uint64{},
	}
	count.findHolders()
	return cmp.Or(count.checkHolders(), count.checkQueue(), count.checkChunks(), count.checkTrashIndex())
}

// recount is what the entries and the trash say about the stored bytes.
type recount struct {
	rows       rows
	refs       map[uint64]todo.BytesRef // by ID
	holders    map[uint64]uint64        // by ID
	trashIndex map[string]uint64        // the expected rows of tabTrashedBytes; 0 for an empty row
}

// scan visits the rows of a table whose keys begin with a number.
func (c *recount) scan(table byte, visit func(key string, payload []byte)) {
	c.rows.Scan(numKey(table, 0), prefixEnd(string(table)), func(key string, payload []byte) bool {
		visit(key, payload)
		return true
	})
}

func (c *recount) findHolders() {
	add := func(ref todo.BytesRef) {
		if ref.Size > 0 {
			c.refs[ref.ID] = ref
			c.holders[ref.ID]++
		}
	}
	c.scan(tabEntry, func(_ string, payload []byte) { add(decodeEntry(payload).More.BytesRef()) })
	c.scan(tabTrash, func(key string, payload []byte) {
		if len(key) != keyLen(2) { // the count of a list's trash
			return
		}
		trashed := decodeTrashed(payload)
		ref := trashed.Entry.More.BytesRef()
		add(ref)
		if ref.Size > 0 {
			c.trashIndex[trashedBytesKey(firstNum(key), &trashed)] = 0
			c.trashIndex[numKey(tabTrashedBytes, firstNum(key))] += uint64(ref.Size)
		}
	})
}

// checkHolders compares the stored counts with the holders that were found.
func (c *recount) checkHolders() error {
	stored := map[uint64]uint64{}
	c.scan(tabHolders, func(key string, payload []byte) {
		if h := decodeHolders(payload); h.count > 0 {
			stored[lastNum(key)] = h.count
		}
	})
	if !maps.Equal(stored, c.holders) {
		return fmt.Errorf("the holders of bytes are counted as %v, and are %v", stored, c.holders)
	}
	return nil
}

// checkQueue checks that the queue has exactly the bytes without a holder, and knows their size.
func (c *recount) checkQueue() error {
	released := map[string]bool{}
	size := uint64(0)
	c.scan(tabHolders, func(key string, payload []byte) {
		if h := decodeHolders(payload); h.count == 0 {
			released[numKey(tabReleased, h.releasedAt, lastNum(key))] = true
			size += uint64(h.size + bytesCharge)
		}
	})
	queued := map[string]bool{}
	c.scan(tabReleased, func(key string, _ []byte) { queued[key] = true })

	if !maps.Equal(queued, released) {
		return fmt.Errorf("the queue of %d values does not match the %d values without a holder", len(queued), len(released))
	}
	if counted := c.rows.releasedSize(); counted != size {
		return fmt.Errorf("the queue is counted as %d bytes, and has %d", counted, size)
	}
	return nil
}

// checkChunks checks that no chunk is missing or left over, and that each holder finds its own bytes.
func (c *recount) checkChunks() error {
	stored := map[uint64]int{} // sizes by ID
	c.scan(tabBytes, func(key string, payload []byte) { stored[firstNum(key)] += len(payload) })
	counted := map[uint64]int{}
	c.scan(tabHolders, func(key string, payload []byte) { counted[lastNum(key)] = decodeHolders(payload).size })
	if !maps.Equal(stored, counted) {
		return fmt.Errorf("the chunks have the sizes %v, and the values %v", stored, counted)
	}

	for id, ref := range c.refs {
		if stored[id] != ref.Size {
			return fmt.Errorf("the bytes %d have the size %d, and a holder expects %d", id, stored[id], ref.Size)
		}
		sum := sha256.New()
		c.rows.eachBytesChunk(ref, func(chunk []byte) { sum.Write(chunk) })
		if [sha256.Size]byte(sum.Sum(nil)) != ref.SHA256 {
			return fmt.Errorf("the bytes %d have another SHA-256 than their holder expects", id)
		}
	}
	return nil
}

func (c *recount) checkTrashIndex() error {
	stored := map[string]uint64{}
	c.scan(tabTrashedBytes, func(key string, payload []byte) {
		stored[key] = 0
		if len(payload) > 0 {
			stored[key] = decodeID(payload)
		}
	})
	if !maps.Equal(stored, c.trashIndex) {
		return fmt.Errorf("the index of values in the trash is %#v, and should be %#v", stored, c.trashIndex)
	}
	return nil
}
