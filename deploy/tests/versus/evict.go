package main

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// evict drops the bolt files from the kernel's cache, as a machine with little memory does. It needs root.
func (s *store) evict() error {
	for i, path := range s.files {
		if err := pageOut(s.nodes[i].Process.Pid, path); err != nil {
			return fmt.Errorf("drop %s from the cache, which needs root: %w", path, err)
		}

		f, err := os.Open(path)
		if err != nil {
			return err
		}
		err = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
		f.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// pageOut makes the kernel reclaim the pages that a process has mapped from a file. fadvise leaves those in the cache.
func pageOut(pid int, path string) error {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return err
	}
	pidfd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(pidfd)

	for line := range strings.Lines(string(maps)) {
		if !strings.HasSuffix(line, path+"\n") {
			continue
		}
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil {
			return err
		}
		iovec := [2]uintptr{start, end - start} // the kernel takes its first 2 GiB, which hold the whole file
		_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(pidfd), uintptr(unsafe.Pointer(&iovec)), 1, unix.MADV_PAGEOUT, 0, 0)
		if errno != 0 {
			return errno
		}
	}
	return nil
}
