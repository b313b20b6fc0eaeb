package segment

import (
	"errors"
	"os"
	"syscall"
)

// fdatasync returns when the data of the file are on the disk.
func fdatasync(file *os.File) error {
	for {
		if err := syscall.Fdatasync(int(file.Fd())); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}

// allocate preallocates size bytes for the file. Unwritten parts read as zeros.
func allocate(file *os.File, size int64) error {
	for {
		err := syscall.Fallocate(int(file.Fd()), 0, 0, size)
		if errors.Is(err, syscall.EOPNOTSUPP) { // as on NFS
			return file.Truncate(size)
		}
		if !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fallocate", err)
		}
	}
}
