//go:build !linux

package web

import (
	"net"
	"time"
)

// lastSent is known only on Linux.
func lastSent(net.Conn) (ago time.Duration, known bool) { return 0, false }

// limitUnsent is only for Linux, where socket buffers count towards a container's memory.
func limitUnsent(net.Conn, int) {}

// sinceLastReceived is known only on Linux.
func sinceLastReceived(net.Conn) time.Duration { return 0 }

// hasHungUp is known only on Linux.
func hasHungUp(net.Conn) bool { return false }
