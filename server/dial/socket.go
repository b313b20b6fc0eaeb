package dial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"time"
)

// maxSocketPath is the longest path that fits the address of a Unix socket, sockaddr_un, on all systems.
const maxSocketPath = 103

// Socket connects to a Unix socket.
func Socket(ctx context.Context, path string) (net.Conn, error) {
	short, done, err := shorten(path)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "unix", Err: err}
	}
	defer done()
	return new(net.Dialer).DialContext(ctx, "unix", short)
}

// Answers reports whether this process can connect to a Unix socket.
func Answers(path string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := Socket(ctx, path)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

// shorten returns a path to the same file that is short enough for sockaddr_un. It is valid until done is called.
func shorten(path string) (short string, done func(), err error) {
	if len(path) <= maxSocketPath {
		return path, func() {}, nil
	}
	if runtime.GOOS != "linux" {
		return shortenByLink(path)
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path)), func() { _ = dir.Close() }, nil
}

// shortenByLink is shorten for systems without /proc. It links to the file's folder from a temporary one.
func shortenByLink(path string) (short string, done func(), err error) {
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	tmp, err := os.MkdirTemp("/tmp", "todod") // TMPDIR is itself long on macOS
	if err != nil {
		return "", nil, err
	}
	link := filepath.Join(tmp, "d")
	if err := os.Symlink(dir, link); err != nil {
		return "", nil, errors.Join(err, os.Remove(tmp))
	}
	return filepath.Join(link, filepath.Base(path)), func() { _ = os.RemoveAll(tmp) }, nil
}
