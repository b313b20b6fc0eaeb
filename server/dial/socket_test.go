package dial

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A Unix socket is private to its owner, cannot be taken while it is in use, and is removed by Close. That also holds
// for a path that is too long for a socket address.
func TestSocket(t *testing.T) {
	long := filepath.Join(t.TempDir(), strings.Repeat("long", 40))
	if err := os.Mkdir(long, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{t.TempDir(), long} {
		path := filepath.Join(dir, "admin.sock")
		l, err := ListenSocket(path)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Lstat(path); err != nil || info.Mode() != fs.ModeSocket|0o600 {
			t.Errorf("the socket has the mode %v, %v, want a socket with 0600", info.Mode(), err)
		}
		if _, err := ListenSocket(path); err == nil || !Answers(path) {
			t.Errorf("a second process takes the socket: %v", err)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		if _, err := os.Lstat(path); !os.IsNotExist(err) || Answers(path) {
			t.Errorf("after Close: %v", err)
		}
	}
}

// A killed process leaves its socket behind. The next process replaces the socket, but never any other file.
func TestSocketLeftBehind(t *testing.T) {
	path := filepath.Join(t.TempDir(), "admin.sock")
	l, err := ListenSocket(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.(*socketListener).Listener.Close(); err != nil { // leaves the file, as a kill does
		t.Fatal(err)
	}
	l, err = ListenSocket(path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	file := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ListenSocket(file); err == nil {
		t.Error("a file was replaced")
	}
}

// Without /proc, a path that is too long for a socket is reached through a temporary link. The socket outlives the
// link.
func TestLongSocketPathWithoutProc(t *testing.T) {
	path := filepath.Join(t.TempDir(), strings.Repeat("long", 40), "admin.sock")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	short, removeLink, err := shortenByLink(path)
	if err != nil {
		t.Fatal(err)
	}
	l, err := listenPrivately(short)
	removeLink()
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	if _, err := os.Lstat(filepath.Dir(short)); !os.IsNotExist(err) || !Answers(path) {
		t.Errorf("the link stays (%v), or the socket went with it", err)
	}
}
