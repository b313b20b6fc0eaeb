package datadir

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"todod/deploy/need"
)

// A node without --id must not skip an unreadable folder and create a new cluster beside it.
func TestFolderOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		need.Skip(t, need.Root())
	}
	data := t.TempDir()
	if err := os.Chmod(filepath.Dir(data), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"lost+found", "n1"} {
		if err := os.Mkdir(filepath.Join(data, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	// Root owns both folders. open runs as the user nobody, which Setfsuid sets for one thread only.
	opened := make(chan error)
	open := func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		if err := syscall.Setfsuid(65534); err != nil {
			t.Errorf("the test cannot act as another user: %v", err)
		}
		_, err := Open(data, "")
		opened <- err
	}
	go open()
	const want = "the folder n1 in the data folder, which belongs to user ID 0, cannot be read"
	if err := <-opened; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}

	// lost+found is no node's folder. So Open now tries to create one, and lacks the permission.
	if err := os.Remove(filepath.Join(data, "n1")); err != nil {
		t.Fatal(err)
	}
	go open()
	if err := <-opened; err == nil || !strings.Contains(err.Error(), "permission denied") {
		t.Errorf("without it: %v", err)
	} else if text := err.Error(); !strings.Contains(text, data) || !strings.Contains(text, "give the folder to user") {
		t.Errorf("the error does not name the folder and the user: %v", err)
	}
}
