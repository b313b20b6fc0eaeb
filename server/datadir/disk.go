package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Disk is the disk that holds the data folder.
type Disk interface {
	// Room returns the bytes that this process may still write, and the size of the disk.
	Room() (free, size int64, err error)
	// Probe writes a few bytes and returns when they are durable.
	Probe() error
	Close() error
}

// probeDisk probes the disk with a file of one block. Overwriting it takes no room, and hangs or fails as a write of
// the log would.
type probeDisk struct {
	file   *os.File
	noSync bool
}

const probeFile = "canary"

// OpenDisk opens the disk that holds the folder dir.
func OpenDisk(dir string, noSync bool) (Disk, error) {
	file, err := os.OpenFile(filepath.Join(dir, probeFile), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600) // its old block may be bad
	if err != nil {
		return nil, fmt.Errorf("open the disk probe: %w", err)
	}
	return &probeDisk{file, noSync}, nil
}

// Room returns the bytes that this process may still write, and the size of the disk.
func (d *probeDisk) Room() (free, size int64, err error) {
	conn, err := d.file.SyscallConn()
	if err != nil {
		return 0, 0, fmt.Errorf("measure the free disk space: %w", err)
	}
	var st syscall.Statfs_t
	// Control instead of Fd: Close does not wait for a probe, and the descriptor must not belong to another file by then.
	ctlErr := conn.Control(func(fd uintptr) {
		for {
			if err = syscall.Fstatfs(int(fd), &st); !errors.Is(err, syscall.EINTR) {
				return
			}
		}
	})
	if err = errors.Join(ctlErr, err); err != nil {
		return 0, 0, fmt.Errorf("measure the free disk space: %w", err)
	}
	return int64(st.Bavail) * int64(st.Bsize), int64(st.Blocks) * int64(st.Bsize), nil
}

func (d *probeDisk) Probe() error {
	_, err := d.file.WriteAt([]byte("todod"), 0)
	if err == nil && !d.noSync {
		err = d.file.Sync()
	}
	// A full disk is not a broken one: Room reports it.
	if err != nil && !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("write the disk probe: %w", err)
	}
	return nil
}

func (d *probeDisk) Close() error { return d.file.Close() }
