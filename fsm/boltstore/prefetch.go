package boltstore

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// longRow is the size in bytes from which a row is prefetched.
const longRow = 16 << 10

// prefetch asks the kernel to read all pages of a long row in the file's map at once. bolt turns read-ahead off, so a row
// that has left the kernel's cache would take one read of the disk for each page. Writes meet such rows when they delete
// the oldest change.
func prefetch(row []byte) {
	if len(row) < longRow {
		return
	}
	first := unsafe.Pointer(unsafe.SliceData(row))
	inPage := int(uintptr(first) % uintptr(os.Getpagesize()))
	pages := unsafe.Slice((*byte)(unsafe.Add(first, -inPage)), inPage+len(row))
	_ = unix.Madvise(pages, unix.MADV_WILLNEED) // without the hint, the row is only read more slowly
}

// blockSize is how many bytes of the map are read at once around deleted rows.
const blockSize = 256 << 10

// deletedBlocks counts the deleted rows in the blocks of the map that had the latest deletions.
type deletedBlocks [64]struct {
	address uintptr
	rows    int
}

// note counts a row of the map that is being deleted, and asks the kernel to read its block at the second such row.
// Writes delete the oldest changes one after the other, and would wait for the disk at each page. Read-ahead for the
// whole map would cure that too, but a random read of a large file would then fetch a whole block for each page.
func (d *deletedBlocks) note(row []byte) {
	number := uintptr(unsafe.Pointer(unsafe.SliceData(row))) / blockSize
	block := &d[number%uintptr(len(d))]
	if block.address != number*blockSize {
		block.address = number * blockSize
		block.rows = 0
	}

	block.rows++
	if block.rows == 2 {
		// The block may reach beyond the map, so it is no slice. Without the hint, its rows are only read more slowly.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, block.address, blockSize, unix.MADV_WILLNEED)
	}
}
