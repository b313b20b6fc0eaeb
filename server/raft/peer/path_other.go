//go:build !linux

package peer

import (
	"net"
	"syscall"
	"time"
)

// boundUnacked does nothing on systems without such a bound. Raft's own timeout of 10 s applies there.
func boundUnacked(syscall.Conn, time.Duration) error { return nil }

// unsentBytes returns 0, because only Linux is asked.
func unsentBytes(net.Conn) int { return 0 }
