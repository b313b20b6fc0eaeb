package https

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// isStalled reports whether a connection has sent nothing for its whole grace period. The kernel's clock includes the time
// before the connection was accepted, so a flood of such connections delays the others by one grace period at most.
func isStalled(conn net.Conn) bool {
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return true
	}

	stalled := true
	_ = raw.Control(func(fd uintptr) { // an error means that it is closed
		unread, _ := unix.IoctlGetInt(int(fd), unix.SIOCINQ)
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil {
			return
		}
		grace := firstByteGrace
		if info.Data_segs_out > 0 {
			grace = handshakeGrace
		}
		stalled = unread == 0 && time.Duration(info.Last_data_sent)*time.Millisecond >= grace
	})
	return stalled
}

// handshakeGrace is how long a client may take to answer in a handshake before it gives way.
const handshakeGrace = 250 * time.Millisecond
