package main

import (
	"os"

	"golang.org/x/sys/unix"
)

func mountSmallDisk(dir, size string) error {
	return unix.Mount("todod-chaos", dir, "tmpfs", 0, "size="+size)
}

func detach(dir string) error { return unix.Unmount(dir, unix.MNT_DETACH) }

func allocate(f *os.File, from, size int64) error { return unix.Fallocate(int(f.Fd()), 0, from, size) }

// limitFiles sets how many files a process may open, and returns the previous limit.
func limitFiles(pid int, most uint64) (uint64, error) {
	var old unix.Rlimit
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &old); err != nil {
		return 0, err
	}
	return old.Cur, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: most, Max: old.Max}, nil)
}
