package fsm

import (
	"encoding/binary"

	"todod/fsm/boltstore"
)

// maxRowKey limits the key in a recRow. It is far above any real key, and below the limit of bolt.
const maxRowKey = 4 << 10

// tableRows writes the rows of the tables that use recRow: those of a list, or with num 0 those of no list.
func (w *backupWriter) tableRows(in rows, num uint64) {
	for _, table := range tableSpecs {
		if table.record != recRow || table.inList() != (num != 0) {
			continue
		}
		prefix := table.prefix(num)
		in.Scan(prefix, after(prefix), func(key string, payload []byte) bool {
			key = key[len(prefix):]
			if table.scope == scopeEntry && in.Get(numKey(tabGarbage, num, binary.BigEndian.Uint64([]byte(key)))) != nil {
				return true // it waits to be swept
			}
			w.buf = appendBytes(appendBytes(append(w.buf[:0], table.letter), key), payload)
			w.record(recRow, w.buf)
			return w.err == nil
		})
	}
}

// prefix returns the part of a key that a recRow omits.
func (t tableSpec) prefix(num uint64) string {
	if t.inList() {
		return numKey(t.letter, num)
	}
	return numKey(t.letter)
}

func (r *backupReader) takeRow(in *reader) error {
	table, key, payload := tableOf(in.byte()), in.string(), in.bytes()
	placed := r.named == ""
	if table.inList() {
		placed = r.live
	}
	if in.end() != nil || table.record != recRow || table.since > r.about.Needs || !placed || len(key) > maxRowKey ||
		table.scope == scopeEntry && len(key) < 8 || !table.valid(key, payload) {
		return damagedBackup("a row cannot be read")
	}
	if r.to == nil {
		return nil
	}
	return r.to.Put(table.prefix(r.to.num)+key, append(boltstore.NewRow(len(payload)), payload...))
}
