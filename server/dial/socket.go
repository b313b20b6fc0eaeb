package dial

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// maxSocketPath is the longest path that fits the address of a Unix socket, sockaddr_un.
const maxSocketPath = 107

// ListenSocket listens on a Unix socket that only the owner of the process (and root) can open. It replaces a socket that a
// killed process left behind. Close removes the file.
func ListenSocket(path string) (net.Listener, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, err
	case info.Mode().Type() != fs.ModeSocket:
		return nil, errors.New("the file exists and is not a socket")
	case Answers(path):
		return nil, syscall.EADDRINUSE
	default:
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	short, done, err := shorten(path)
	if err != nil {
		return nil, err
	}
	defer done()
	// Linux gives the file the mode that the socket has when it is bound, so it is never open to others.
	private := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		if e := c.Control(func(fd uintptr) { err = syscall.Fchmod(int(fd), 0o600) }); e != nil {
			return e
		}
		return err
	}}
	l, err := private.Listen(context.Background(), "unix", short)
	if err != nil {
		return nil, err
	}
	l.(*net.UnixListener).SetUnlinkOnClose(false) // the short path is gone by then
	return &socketListener{Listener: l, path: path}, nil
}

type socketListener struct {
	net.Listener
	path string
	once sync.Once
}

// Close removes the socket file. It does so only once, because the path may later belong to another process.
func (l *socketListener) Close() (err error) {
	l.once.Do(func() {
		_ = os.Remove(l.path) // the next process would replace it
		err = l.Listener.Close()
	})
	return err
}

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
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path)), func() { _ = dir.Close() }, nil
}
