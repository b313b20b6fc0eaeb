package boltstore

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"
)

// A row consists of a format version, the payload, and a CRC32C of both, seeded with a hash of the key. The checksum
// stays last in all future versions, so a newer row can be distinguished from a damaged one.
const (
	rowVersion = 1
	sumSize    = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// NewRow begins a row with room for a payload of about size bytes. Append the payload and pass the row to Put or Insert.
func NewRow(size int) []byte {
	return append(make([]byte, 0, 1+size+sumSize), rowVersion)
}

// Seal appends the checksum to a row built with NewRow.
func Seal(key string, row []byte) []byte {
	return binary.BigEndian.AppendUint32(row, rowSum(xxhash.Sum64String(key), row))
}

// Payload returns the payload of a sealed row without verifying it.
func Payload(row []byte) []byte { return row[1 : len(row)-sumSize] }

// rowSum seeds the checksum with a hash of the key, so that a row stored under another key does not match.
func rowSum(key uint64, versioned []byte) uint32 {
	return crc32.Update(uint32(key), castagnoli, versioned)
}

// Unseal checks a row and returns its payload. It fails with ErrCorrupt, or with ErrUnknown for a newer row.
func Unseal(key string, row []byte) ([]byte, error) {
	return unsealAs(xxhash.Sum64String(key), key, row)
}

// unsealAs is Unseal with the hash of the key.
func unsealAs[K string | []byte](hash uint64, key K, row []byte) ([]byte, error) {
	if len(row) < 1+sumSize {
		return nil, fmt.Errorf("a row of table %.1q is cut short: %w", copied(key), ErrCorrupt)
	}
	body := row[:len(row)-sumSize]
	if rowSum(hash, body) != binary.BigEndian.Uint32(row[len(body):]) {
		return nil, fmt.Errorf("a row of table %.1q has a wrong checksum: %w", copied(key), ErrCorrupt)
	}
	if body[0] != rowVersion {
		return nil, fmt.Errorf("a row of table %.1q has version %d: %w", copied(key), body[0], ErrUnknown)
	}
	return body[1:], nil
}

// copied returns a copy of a key for an error. Passing the key itself would make it escape to the heap on every lookup.
func copied[K string | []byte](key K) []byte { return append([]byte(nil), key...) }

// mustUnseal is like Unseal, but panics on a damaged row. Use it under Guard. It returns nil for a nil row.
func mustUnseal(key string, row []byte) []byte {
	if row == nil {
		return nil
	}
	payload, err := Unseal(key, row)
	if err != nil {
		PanicCorrupt(err)
	}
	return payload
}

// Hash returns a sealed row's contribution to Head.Set. It detects bugs and bit rot, but does not resist deliberate
// collisions.
func Hash(key string, row []byte) uint64 {
	var d xxhash.Digest
	d.Reset()
	d.WriteString(key)
	d.Write(row)
	return d.Sum64()
}
