package backups

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"
)

// Only a read-only folder gets the advice about the service unit.
func TestReadOnlyFolderNamesTheUnit(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.EROFS: true, syscall.EIO: false} {
		err := writeError(&fs.PathError{Op: "open", Path: "/mnt/usb/todod/x", Err: errno})
		if !strings.Contains(err.Error(), errno.Error()) || strings.Contains(err.Error(), "ReadWritePaths=") != want {
			t.Errorf("the error for %v is %q, want it to name the cause, and ReadWritePaths= only for a read-only folder",
				errno, err)
		}
	}
}
