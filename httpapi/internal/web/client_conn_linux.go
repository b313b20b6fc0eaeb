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
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0, false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Control(func(fd uintptr) { // an error means that it is closed
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			ago = time.Duration(info.Last_data_sent) * time.Millisecond
			known = info.Notsent_bytes > 0
		}
	})
	return ago, known
}
