package web

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// lastSent returns how long ago the kernel last sent data on a TCP connection. Probes of a closed window do not count.
// It is unknown if nothing waits in the socket. Then flow control of HTTP/2 holds the answer back, and the data that was
// sent belongs to other requests.
func lastSent(conn net.Conn) (ago time.Duration, known bool) {
	withSocket(conn, func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			ago = time.Duration(info.Last_data_sent) * time.Millisecond
			known = info.Notsent_bytes > 0
		}
	})
	return ago, known
}

// sinceLastReceived returns how long ago the kernel last received data on a TCP connection, or 0 if that is unknown.
// The requests of the connection have waited at least that long, even if this process was paused.
func sinceLastReceived(conn net.Conn) (ago time.Duration) {
	withSocket(conn, func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			ago = time.Duration(info.Last_data_recv) * time.Millisecond
		}
	})
	return ago
}

// hasHungUp reports whether a connection is closed, or the client has closed its side. Data may still be unread.
func hasHungUp(conn net.Conn) bool {
	_, closed := conn.(syscall.Conn) // withSocket calls nothing for a socket that this process has closed
	withSocket(conn, func(fd int) {
		fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}
		_, _ = unix.Poll(fds, 0) // a failure leaves Revents empty
		closed = fds[0].Revents != 0
	})
	return closed
}

// limitUnsent makes writes to a TCP connection wait while size bytes are unsent. The kernel may exceed that by one segment.
// Unlike a small send buffer, it does not limit the data in flight, so a distant client loses no speed.
func limitUnsent(conn net.Conn, size int) {
	withSocket(conn, func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, size) // it fails for the admin socket
	})
}

// withSocket calls use with the descriptor of a connection, unless it has none or is closed.
func withSocket(conn net.Conn, use func(fd int)) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
