package boltstore

import (
	"fmt"
	"os"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// coldFile drops a store's file from the kernel's cache. It returns a function that tells how many of its bytes are back.
func coldFile(t *testing.T, s *Store) (cached func() int) {
	f, err := os.Open(s.Path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	start, size := s.DB().Info().Data, uintptr(s.Space().Size)
	_ = f.Sync()
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, start, size, unix.MADV_DONTNEED)
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)

	pages := make([]byte, int(size)/os.Getpagesize())
	return func() (bytes int) {
		if _, _, errno := unix.Syscall(unix.SYS_MINCORE, start, size, uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
			t.Fatal(errno)
		}
		for _, page := range pages {
			bytes += int(page&1) * os.Getpagesize()
		}
		return bytes
	}
}

// A run of deletions makes the kernel read ahead. Single reads and deletions fetch only their own pages.
func TestOnlyRunsOfDeletionsReadAhead(t *testing.T) {
	const rows, rowSize = 4000, 1000
	s, m := newStore(t)
	key := func(i int) string { return fmt.Sprintf("k%04d", i) }
	change(t, s, m, func() {
		for i := range rows {
			s.Put(key(i), append(NewRow(rowSize), make([]byte, rowSize)...))
		}
	})
	if err := s.Flush(nil); err != nil {
		t.Fatal(err)
	}
	cached := coldFile(t, s)
	if cached() > 0 || os.Getpagesize() > 4<<10 {
		t.Skip("the file stays in memory, or its pages are large")
	}

	change(t, s, m, func() {
		s.Rows().Get(key(1000))
		s.Delete(key(2000))
	})
	if got := cached(); got >= blockSize/2 {
		t.Errorf("a read and a deletion fetched %d bytes, want a few pages", got)
	}

	change(t, s, m, func() {
		for i := range 3 { // at least two of them lie in one block
			s.Delete(key(3000 + i))
		}
	})
	giveUp := time.After(time.Minute)
	for poll := time.Tick(time.Millisecond); cached() < blockSize; { // the disk reads in the background
		select {
		case <-poll:
		case <-giveUp:
			t.Fatalf("three deletions in a row fetched %d bytes, want a block of %d", cached(), blockSize)
		}
	}
}
