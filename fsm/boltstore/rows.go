package boltstore

import (
	"context"
	"unsafe"

	bolt "go.etcd.io/bbolt"
)

// Rows reads one state from three layers: live rows, frozen rows and the file. It is not safe for concurrent use. All
// methods call PanicCorrupt on a damaged row. Returned data is valid until Release, or until Commit for the applier.
type Rows struct {
	live, frozen *tree
	inFile       *fileRows
	applier      *Store // nil for views; the applier's transaction is opened on demand
}

// fileRows is the rows in the file as one transaction sees them.
type fileRows struct {
	bucket *bolt.Bucket
	lookup *bolt.Cursor   // shared by all lookups, because bolt's Get allocates a cursor each time
	spare  []*bolt.Cursor // cursors of finished scans, for reuse
	found  *foundRows     // set only for the applier

	// These are set only for views.
	flush   uint64          // the flush that wrote the rows
	overdue context.Context // see Store.Overdue
}

func newFileRows(b *bolt.Bucket) *fileRows { return &fileRows{bucket: b, lookup: b.Cursor()} }

// FileRows returns the rows in the file alone. They are valid as long as the transaction.
func FileRows(tx *bolt.Tx) Rows {
	return Rows{live: newTree(), inFile: newFileRows(tx.Bucket(rowsBucket))}
}

func (f *fileRows) cursor() *bolt.Cursor {
	last := len(f.spare) - 1
	if last < 0 {
		return f.bucket.Cursor()
	}
	c := f.spare[last]
	f.spare = f.spare[:last]
	return c
}

// foundRows caches the lookups of one transaction by the hash of the key. A command reads most rows before it replaces them.
type foundRows [512]foundRow

// foundRow points into the file's map.
type foundRow struct{ key, row []byte }

func (f *fileRows) get(key string) []byte {
	slot := &foundRow{}
	if f.found != nil {
		slot = &f.found[Hash(key, nil)%uint64(len(f.found))]
	}
	if string(slot.key) != key {
		k, v := f.lookup.Seek(sharedBytes(key))
		if string(k) != key {
			return nil
		}
		*slot = foundRow{k, v}
		if f.found != nil { // all writes wait for the applier
			prefetch(v)
		}
	}
	return slot.row
}

func (r *Rows) file() *fileRows {
	if r.applier != nil {
		return r.applier.fileRows()
	}
	return r.inFile
}

// Raw returns a row with its version and checksum, nil if there is none.
func (r Rows) Raw(key string) []byte {
	if row, ok := r.live.Get(key); ok {
		return row
	}
	return r.rawBelowLive(key)
}

// rawBelowLive is Raw without the live rows.
func (r Rows) rawBelowLive(key string) []byte {
	if r.frozen != nil {
		if row, ok := r.frozen.Get(key); ok {
			return row
		}
	}
	return r.file().get(key)
}

// InMemory reports whether a row is still waiting in memory. Its bytes then stay valid, unlike those in the file's map.
func (r Rows) InMemory(key string) bool {
	_, ok := r.live.Get(key)
	if !ok && r.frozen != nil {
		_, ok = r.frozen.Get(key)
	}
	return ok
}

// Get returns the payload of a row, nil if there is none.
func (r Rows) Get(key string) []byte {
	return mustUnseal(key, r.Raw(key))
}

// Next is Get for a key that probably follows the previous lookup. A cursor step costs a fifth of a seek.
func (r Rows) Next(key string) []byte {
	row, inMemory := r.live.Get(key)
	if !inMemory && r.frozen != nil {
		row, inMemory = r.frozen.Get(key)
	}
	if !inMemory {
		nextKey, nextRow := r.file().lookup.Next()
		if string(nextKey) != key { // the guess was wrong, so seek
			return r.Get(key)
		}
		row = nextRow
	}
	return mustUnseal(key, row)
}

// Keys returns up to limit keys in the range [from, below), in order.
func (r Rows) Keys(from, below string, limit int) (keys []string) {
	if limit == 0 {
		return nil
	}
	r.Scan(from, below, func(key string, _ []byte) bool {
		keys = append(keys, key)
		return len(keys) < limit
	})
	return keys
}

// Scan calls visit for the rows in the range [from, below), in order, until it returns false.
func (r Rows) Scan(from, below string, visit func(key string, payload []byte) bool) {
	r.mergeScan(from, below, scanMode{}, visit)
}

// ScanShared is like Scan, but does not copy keys. They stay valid only as long as the payloads.
func (r Rows) ScanShared(from, below string, visit func(key string, payload []byte) bool) {
	r.mergeScan(from, below, scanMode{sharedKeys: true}, visit)
}

// ScanBack calls visit for the rows in the range [to, below), in reverse order, until it returns false.
func (r Rows) ScanBack(below, to string, visit func(key string, payload []byte) bool) {
	r.mergeScan(below, to, scanMode{backward: true}, visit)
}

// ScanKeysBack is like ScanBack, but neither reads nor checks the rows, so their size does not matter. Read a row with
// Get before you rely on its key. The keys stay valid only as long as payloads do.
func (r Rows) ScanKeysBack(below, to string, visit func(key string) bool) {
	mode := scanMode{backward: true, sharedKeys: true, onlyKeys: true}
	r.mergeScan(below, to, mode, func(key string, _ []byte) bool { return visit(key) })
}

// SharedString returns a string that aliases b, which must not change. A row in the file is stable while its
// transaction is open, and a row in memory is never modified in place.
func SharedString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// sharedBytes returns a slice that aliases key. It is only for bolt's lookups, which neither modify nor retain it.
func sharedBytes(key string) []byte { return unsafe.Slice(unsafe.StringData(key), len(key)) }
