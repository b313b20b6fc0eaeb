// Package raftlogtest damages files of a node for tests. The files may be in use.
package raftlogtest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"todod/fsm/boltfile"
	"todod/server/datadir"
	"todod/server/raft/raftlog/segment"
)

// ErrNoEntry means that FlipEntry found no entry to damage.
var ErrNoEntry = errors.New("the log has no such entry")

// FlipEntry flips a random bit in the data of one of the newest eight entries of the log in dir that want accepts.
func FlipEntry(dir string, r *rand.Rand, want func(index uint64) bool) error {
	log, err := segment.Open(filepath.Join(dir, datadir.LogFolder), segment.Options{ReadOnly: true})
	if err != nil {
		return err
	}
	defer log.Close()

	last, _ := log.LastIndex()
	var candidates []*raft.Log
	for i := last; i > 0 && len(candidates) < 8; i-- {
		entry := new(raft.Log)
		if log.GetLog(i, entry) != nil {
			break
		}
		if want(i) && len(entry.Data) > 0 {
			candidates = append(candidates, entry)
		}
	}
	if len(candidates) == 0 {
		return ErrNoEntry
	}

	entry := candidates[r.IntN(len(candidates))]
	// A record holds index, term, type and checksum before the data.
	indexAndTerm := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, entry.Index), entry.Term)
	files, err := filepath.Glob(filepath.Join(dir, datadir.LogFolder, "*.log"))
	if err != nil {
		return err
	}

	for _, path := range files {
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for offset := 0; ; offset++ {
			i := bytes.Index(b[offset:], indexAndTerm)
			if i < 0 {
				break
			}
			offset += i
			const typeAndSumSize = 1 + 4
			if dataOffset := offset + len(indexAndTerm) + typeAndSumSize; bytes.HasPrefix(b[min(dataOffset, len(b)):], entry.Data) {
				return flipAt(path, b, dataOffset+r.IntN(len(entry.Data)), 1<<r.IntN(8))
			}
		}
	}
	return errors.New("the entry is in no file")
}

// FlipHardState flips a random bit in the term or the vote of the log in dir.
func FlipHardState(dir string, r *rand.Rand) error {
	return FlipRow(filepath.Join(dir, datadir.HardStateFile), r, func(bucket string, key []byte) bool {
		return bucket == "conf" && string(key) != "Owner" && string(key) != "End"
	})
}

// FlipRow flips a random bit in the value of one row of a bolt file that want accepts.
func FlipRow(path string, r *rand.Rand, want func(bucket string, key []byte) bool) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	var row []byte
	keySize, seen := 0, 0
	if _, err := boltfile.Walk(bytes.NewReader(b), int64(len(b)), 0, func(bucket string, candidate []byte, size int) error {
		if want(bucket, candidate[:size]) {
			seen++
			if r.IntN(seen) == 0 { // reservoir sampling
				row, keySize = bytes.Clone(candidate), size
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if row == nil {
		return errors.New("the file has no such row")
	}

	offsetInRow := keySize + r.IntN(len(row)-keySize)
	bit := byte(1) << r.IntN(8)
	for offset := 0; bytes.Contains(b[offset:], row); offset++ { // pages of earlier transactions hold the row too
		offset += bytes.Index(b[offset:], row)
		if err := flipAt(path, b, offset+offsetInRow, bit); err != nil {
			return err
		}
	}
	return nil
}

func flipAt(path string, b []byte, at int, bit byte) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteAt([]byte{b[at] ^ bit}, int64(at))
	return err
}
