package raftlogtest

import (
	"encoding/binary"
	"os"
	"path/filepath"

	"todod/server/datadir"
)

// The sizes of a segment's header, and of a record without its data.
const headerSize, recordSize = 512, 29

// ZeroFrom fills the newest segment of the log in dir with zeros, from the first byte of an entry on. It fails with ErrNoEntry if
// that segment lacks the entry. The log must not be in use.
func ZeroFrom(dir string, index uint64) error {
	files, err := filepath.Glob(filepath.Join(dir, datadir.LogFolder, "*.log"))
	if err != nil {
		return err
	}
	if len(files) == 0 || index == 0 {
		return ErrNoEntry
	}
	path := files[len(files)-1]
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	// A record has the size of its data at offset 4, and its index at offset 8.
	for at := headerSize; at+recordSize <= len(b); at += recordSize + int(binary.BigEndian.Uint32(b[at+4:])) {
		if binary.BigEndian.Uint64(b[at+8:]) == index {
			clear(b[at:])
			return os.WriteFile(path, b, 0o600)
		}
	}
	return ErrNoEntry
}
