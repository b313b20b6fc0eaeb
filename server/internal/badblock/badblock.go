// Package badblock reads files around the blocks that a disk cannot read. A bad sector fails with EIO, and so does a flipped bit
// on a file system with checksums. No other error counts as damage.
package badblock

import (
	"errors"
	"io"
	"os"
	"syscall"
)

const (
	blockSize = 4096
	// filler replaces the bytes of a bad block, so that checksums fail there. Zeros would pass for the unwritten end of a log.
	filler = 0xBD
)

// Is reports whether the error of a read means a bad block.
func Is(err error) bool { return errors.Is(err, syscall.EIO) }

// Reader reads a file, with filler in place of its bad blocks. It must not be used concurrently.
type Reader struct {
	File io.ReaderAt
	Size int64
	Bad  bool // a bad block was replaced
}

// ReadAt implements io.ReaderAt. If the read meets a bad block, it reads the range again block by block, with filler in
// place of each bad block.
func (r *Reader) ReadAt(b []byte, offset int64) (int, error) {
	if n, err := r.File.ReadAt(b, offset); !Is(err) {
		return n, err
	}
	for done := 0; done < len(b); {
		position := offset + int64(done)
		if position >= r.Size {
			return done, io.EOF
		}
		size := min(int64(len(b)-done), blockSize-position%blockSize, r.Size-position)
		n, err := r.readBlock(b[done:][:size], position)
		done += n
		if err != nil {
			return done, err
		}
	}
	return len(b), nil
}

func (r *Reader) readBlock(b []byte, offset int64) (int, error) {
	if n, err := r.File.ReadAt(b, offset); !Is(err) {
		return n, err
	}
	r.Bad = true
	for i := range b {
		b[i] = filler
	}
	return len(b), nil
}

// Read opens a file and calls read with it.
func Read(path string, read func(*Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return read(&Reader{File: file, Size: info.Size()})
}

// ReadFile returns the content of a file, and whether it has a bad block.
func ReadFile(path string) (b []byte, bad bool, err error) {
	err = Read(path, func(r *Reader) error {
		b = make([]byte, r.Size)
		_, err := r.ReadAt(b, 0)
		bad = r.Bad
		return err
	})
	return b, bad, err
}
