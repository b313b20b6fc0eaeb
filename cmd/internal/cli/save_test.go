package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"todod/deploy/need"
)

func saveText(path, text string) error {
	return SaveFile(path, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

func wantFile(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil || string(got) != text {
		t.Errorf("%s has %q, %v; want %q", filepath.Base(path), got, err, text)
	}
	if info, err := os.Lstat(path); err != nil || info.Mode() != mode {
		t.Errorf("%s: %v, %v; want mode %v", filepath.Base(path), info.Mode(), err, mode)
	}
}

// A regular file is replaced atomically, and a link keeps pointing to it.
func TestSaveFileReplaces(t *testing.T) {
	dir := t.TempDir()
	file, link, ahead := filepath.Join(dir, "file"), filepath.Join(dir, "link"), filepath.Join(dir, "ahead")
	for link, to := range map[string]string{link: "below/../file", ahead: "new"} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "below"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := saveText(file, "one"); err != nil {
		t.Fatal(err)
	}
	wantFile(t, file, "one", 0o600)
	if err := os.Chmod(file, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := saveText(link, "two"); err != nil {
		t.Fatal(err)
	}
	wantFile(t, file, "two", 0o644)
	if err := saveText(ahead, "three"); err != nil {
		t.Fatal(err)
	}
	wantFile(t, filepath.Join(dir, "new"), "three", 0o600)

	failed := errors.New("the transfer broke off")
	err := SaveFile(link, func(w io.Writer) error {
		_, _ = io.WriteString(w, "half")
		return failed
	})
	if !errors.Is(err, failed) {
		t.Errorf("got %v", err)
	}
	wantFile(t, file, "two", 0o644)
	for _, name := range []string{"link", "ahead"} {
		if info, err := os.Lstat(filepath.Join(dir, name)); err != nil || info.Mode()&os.ModeSymlink == 0 {
			t.Errorf("%s is no longer a link", name)
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 5 {
		t.Errorf("the folder has %v, %v", left, err)
	}
}

// A pipe is written to and stays a pipe. The same code writes to devices, which only root can make.
func TestSaveFileIntoPipe(t *testing.T) {
	dir := t.TempDir()
	pipe, link := filepath.Join(dir, "pipe"), filepath.Join(dir, "link")
	if err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.Symlink("pipe", link)); err != nil {
		t.Fatal(err)
	}
	read := make(chan string)
	go func() {
		b, _ := os.ReadFile(pipe)
		read <- string(b)
	}()
	if err := saveText(link, "one"); err != nil {
		t.Fatal(err)
	}
	if got := <-read; got != "one" {
		t.Errorf("read %q", got)
	}
	if info, err := os.Lstat(pipe); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		t.Error("the pipe was replaced")
	}
}

// When a shell redirects /dev/stdout, SaveFile writes to the open file instead of replacing it.
func TestSaveFileIntoOpenFile(t *testing.T) {
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		need.Skip(t, need.Linux())
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Chmod(0o644); err != nil { // whatever the umask is
		t.Fatal(err)
	}
	if _, err := file.WriteString("head,"); err != nil {
		t.Fatal(err)
	}
	if err := saveText(fmt.Sprintf("/proc/self/fd/%d", file.Fd()), "body"); err != nil {
		t.Fatal(err)
	}
	wantFile(t, file.Name(), "head,body", 0o644)
}
