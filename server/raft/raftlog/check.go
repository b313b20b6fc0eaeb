package raftlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"todod/fsm/boltfile"
	"todod/fsm/machine"
	"todod/server/internal/badblock"
)

// lockTimeout is how long to wait for a file that another process has open.
const lockTimeout = time.Second

// check reads all pages of a hard state that is not in use, and returns the ID of its last transaction. It fails with
// machine.ErrDamaged. A missing or an empty file is a new log.
//
// bolt does not validate pages. When it opens a file for writing, it walks them in a separate goroutine, where a damaged page
// causes a fatal panic. Both meta pages must be valid, or bolt would silently roll back the newest transaction, perhaps a vote. A
// power failure cannot tear a meta page, since its data fits in one sector.
func check(path string) (txID uint64, err error) {
	info, err := os.Stat(path)
	if missingOrEmpty(info, err) {
		return 1, nil // bolt begins with the transactions 0 and 1
	}
	switch {
	case err != nil:
		return 0, err
	case !info.Mode().IsRegular():
		return 0, errors.New("it is not a file")
	case info.Size() < 2*4096:
		return 0, fmt.Errorf("its meta pages are missing: %w", machine.ErrDamaged)
	}

	if err := readThrough(path); err != nil { // bolt would report a bad block as a wrong page
		return 0, err
	}
	err = catchBoltPanic(func() error {
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: lockTimeout})
		if err != nil {
			return err
		}
		defer db.Close() // it was only read
		if err := checkPages(path, info.Size()); err != nil {
			return err
		}
		return db.View(func(tx *bolt.Tx) error { txID = uint64(tx.ID()); return nil })
	})

	if errors.Is(err, berrors.ErrInvalid) ||
		errors.Is(err, berrors.ErrChecksum) ||
		errors.Is(err, berrors.ErrVersionMismatch) ||
		errors.Is(err, errPages) {
		return 0, fmt.Errorf("%w: %w", err, machine.ErrDamaged)
	}
	return txID, err
}

// missingOrEmpty reports whether the results of os.Stat show a file that does not exist or has no content.
func missingOrEmpty(info os.FileInfo, err error) bool {
	if err != nil {
		return errors.Is(err, os.ErrNotExist)
	}
	return info.Size() == 0
}

// checkPages reads raft.db page by page, without bolt. It fails with machine.ErrDamaged if a page is invalid, or if a row
// does not belong to the hard state.
func checkPages(path string, size int64) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	metaPagesValid, err := boltfile.Walk(f, size, 0, func(bucket string, row []byte, keySize int) error {
		if bucket != "conf" || !slices.Contains(allKeys, string(row[:keySize])) {
			return fmt.Errorf("it holds a row that is not part of a hard state: %w", machine.ErrDamaged)
		}
		return nil
	})
	switch {
	case errors.Is(err, boltfile.ErrDamaged), errors.Is(err, io.EOF): // EOF: the file is truncated
		return fmt.Errorf("%v: %w", err, machine.ErrDamaged)
	case err == nil && !metaPagesValid:
		return fmt.Errorf("a meta page is wrong: %w", machine.ErrDamaged)
	}
	return err
}

// checkReadable fails if the manifest or a segment has a bad block. Opening raft.db for writing changes it, so this comes first.
// Other errors are left to segment.Open.
func checkReadable(dir string) error {
	files, err := os.ReadDir(dir)
	if badblock.Is(err) {
		return err
	}
	for _, f := range files {
		if !logFileName.MatchString(f.Name()) {
			continue
		}
		if err := readThrough(filepath.Join(dir, f.Name())); badblock.Is(err) {
			return err
		}
	}
	return nil
}

var logFileName = regexp.MustCompile(`^(manifest|\d{16}\.log)$`)

// readThrough reads a whole file and discards it.
func readThrough(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(io.Discard, f)
	return err
}
