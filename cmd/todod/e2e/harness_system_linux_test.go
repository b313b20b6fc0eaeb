package e2e_test

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// needLinux skips the test on other systems.
func needLinux(*testing.T) {}

func mountTmpfs(dir, size string) error {
	return unix.Mount("todod-test", dir, "tmpfs", 0, "size="+size)
}

func detachMount(dir string) { _ = unix.Unmount(dir, unix.MNT_DETACH) }

func allocateFile(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

// shrinkPipe makes a pipe as small as possible and returns its capacity.
func shrinkPipe(f *os.File) (int, error) { return unix.FcntlInt(f.Fd(), unix.F_SETPIPE_SZ, 4096) }
