package nodeerr

import (
	"fmt"
	"io/fs"
	"syscall"
	"testing"
)

// The message tells the operator what to do. The exit code is 74 only for a disk failure.
func TestStorageExit(t *testing.T) {
	for errno, want := range map[syscall.Errno]string{
		syscall.EIO:    "74 the log cannot be opened: check the disk, then start the node again (input/output error)",
		syscall.ENOSPC: "74 the disk is full: free some room, then start the node again (no space left on device)",
		syscall.EMFILE: "1 this process has no file descriptors or no memory left: raise its limits (too many open files)",
		syscall.EACCES: "1 start the node as the owner of its data folder (open raft.db: permission denied)",
	} {
		cause := fmt.Errorf("wrapped: %w", &fs.PathError{Op: "open", Path: "raft.db", Err: errno})
		exit := StorageExit(cause, "the log cannot be opened")
		if got := fmt.Sprint(exit.Code, " ", exit.Reason); got != want {
			t.Errorf("%v: %s, want %s", errno, got, want)
		}
	}
}
