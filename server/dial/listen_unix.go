//go:build unix

package dial

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"sync"
	"syscall"
)

// socketBacklog limits the connections that wait to be accepted. The system may lower it.
const socketBacklog = 4096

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
	case Answers(path): // a live process listens there
		return nil, syscall.EADDRINUSE
	default:
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}

	short, done, err := shorten(path) // the address of a socket has room for about 100 bytes
	if err != nil {
		return nil, err
	}
	defer done()

	l, err := listenPrivately(short)
	if err != nil {
		return nil, err
	}
	return &socketListener{Listener: l, path: path}, nil
}

// listenPrivately listens on a Unix socket of mode 0600. It sets the mode between bind and listen, when nobody can
// connect yet.
func listenPrivately(path string) (net.Listener, error) {
	syscall.ForkLock.RLock() // macOS has no SOCK_CLOEXEC
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	file := os.NewFile(uintptr(fd), path)
	defer file.Close() // the listener has a duplicate
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: path}); err != nil {
		return nil, os.NewSyscallError("bind", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, err
	}
	if err := syscall.Listen(fd, socketBacklog); err != nil {
		return nil, os.NewSyscallError("listen", err)
	}
	return net.FileListener(file)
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
