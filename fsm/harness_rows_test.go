package fsm

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// Bucket and key names, copied from package boltstore.
var (
	rowsBucket = []byte("rows")
	metaKey    = []byte("\x00meta")
)

// crcSize is the size of the checksum that ends a row or a log entry.
const crcSize = 4

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// rowVersion is the format version of a stored row.
const rowVersion = 1

// listTables are the tables for the entries of lists, with their indexes, trash, history and pending sweeps.
var listTables = []byte{tabEntry, tabDate, tabUID, tabParent, tabTrash, tabTrashByAge, tabHistory, tabTraces, tabGarbage}

// nonEmptyTables returns the letters of the tables that have rows.
func nonEmptyTables(n *node, tables ...byte) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	var rows []byte
	for _, table := range tables {
		if v.rows.firstKey(string(table)) != "" {
			rows = append(rows, table)
		}
	}
	return string(rows)
}

// keysOf returns the keys of the stored rows that have a prefix.
func (n *node) keysOf(prefix string) []string {
	v := n.view()
	defer v.Close()
	return v.rows.Keys(prefix, prefixEnd(prefix), 1<<20)
}

// entryOfKey returns the two numbers that follow the table's letter in the key of an entry, trash row or comment.
func entryOfKey(key string) (listNum, id uint64) { return firstNum(key), lastNum(key[:keyLen(2)]) }

// damageOpenFile changes the rows in the file of a running node, without its replica knowing.
func (n *node) damageOpenFile(damage func(b *bolt.Bucket) error) {
	n.tb.Helper()
	if err := n.r.store.DB().Update(func(tx *bolt.Tx) error { return damage(tx.Bucket(rowsBucket)) }); err != nil {
		n.tb.Fatal(err)
	}
}

// flipBit returns a function that damages a stored row by flipping a bit in its middle.
func flipBit(key string) func(b *bolt.Bucket) error {
	return func(b *bolt.Bucket) error {
		row := append([]byte(nil), b.Get([]byte(key))...)
		row[len(row)/2] ^= 1
		return b.Put([]byte(key), row)
	}
}

// deleteRow returns a function that damages a file by deleting a row.
func deleteRow(key string) func(b *bolt.Bucket) error {
	return func(b *bolt.Bucket) error { return b.Delete([]byte(key)) }
}

// appendChecksum appends the right checksum to a changed log entry.
func appendChecksum(body []byte) []byte {
	return binary.BigEndian.AppendUint32(body, crc32.Checksum(body, castagnoli))
}

// copyDir copies a folder to a temporary one, and returns the copy's path.
func copyDir(tb testing.TB, dir string) string {
	tb.Helper()
	to := tb.TempDir()
	if err := os.CopyFS(filepath.Join(to, "copy"), os.DirFS(dir)); err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(to, "copy")
}
