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
