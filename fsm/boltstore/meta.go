package boltstore

import (
	"encoding/binary"
	"fmt"
	"runtime/debug"

	bolt "go.etcd.io/bbolt"
)

// Meta is the metadata of a state. The store publishes a copy with each state, and writes it in the same transaction as
// the rows. It embeds a Head.
type Meta interface {
	head() *Head
	Clone() Meta
	Append(b []byte) []byte      // appends the payload of the meta row, without Head.Flush
	Decode(payload []byte) error // replaces all but Head.Flush
}

// Head is the part of a Meta that the store itself uses.
type Head struct {
	Flush uint64 // counts the flushes of this file; the only stored field that differs between nodes
	Index uint64 // of the last log entry applied; a flush has nothing to do while it stays the same
	Set   uint64 // sum of the hashes of all rows
}

func (h *Head) head() *Head { return h }

var (
	rowsBucket = []byte("rows")
	metaKey    = []byte("\x00meta")
)

func encodeMeta(m Meta) []byte {
	b := binary.BigEndian.AppendUint64(NewRow(256), m.head().Flush)
	return Seal(string(metaKey), m.Append(b))
}

func decodeMeta(row []byte, m Meta) error {
	b, err := Unseal(string(metaKey), row)
	if err != nil {
		return err
	}
	if len(b) < 8 {
		return fmt.Errorf("the meta row is cut short: %w", ErrCorrupt)
	}
	if err := m.Decode(b[8:]); err != nil {
		return fmt.Errorf("the meta row: %w: %w", err, ErrCorrupt)
	}
	m.head().Flush = binary.BigEndian.Uint64(b)
	return nil
}

func readMeta(tx *bolt.Tx, m Meta) (err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	b := tx.Bucket(rowsBucket)
	if b == nil {
		return fmt.Errorf("a file without rows: %w", ErrCorrupt)
	}
	return decodeMeta(b.Get(metaKey), m)
}

// flushOf returns the rows that a transaction sees and the flush that wrote them. It neither decodes the rest of the
// meta row nor verifies its checksum.
func flushOf(tx *bolt.Tx) (b *bolt.Bucket, flush uint64, err error) {
	defer Guard(&err, debug.SetPanicOnFault(true))
	b = tx.Bucket(rowsBucket)
	row := b.Get(metaKey)
	if len(row) < 1+8 {
		return nil, 0, fmt.Errorf("the meta row is cut short: %w", ErrCorrupt)
	}
	return b, binary.BigEndian.Uint64(row[1:]), nil
}
