package peer

import (
	"fmt"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// boundUnacked bounds how long sent data may stay unacknowledged. Keepalive probes are only sent when no data is in flight.
func boundUnacked(conn syscall.Conn, d time.Duration) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return fmt.Errorf("set TCP_USER_TIMEOUT on a peer connection: %w", err)
	}
	if e := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(d.Milliseconds()))
	}); e != nil {
		err = e
	}
	if err != nil {
		return fmt.Errorf("set TCP_USER_TIMEOUT on a peer connection: %w", err)
	}
	return nil
}

// unsentBytes returns how many bytes of a connection the kernel has not sent yet, or 0 if that is unknown.
func unsentBytes(conn net.Conn) (n int) {
	switch c := conn.(type) {
	case interface{ NetConn() net.Conn }:
		return unsentBytes(c.NetConn())
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD) }) // the next write reports an error
		}
	}
	return n
}
