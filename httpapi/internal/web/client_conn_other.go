//go:build !linux

package web

import (
	"net"
	"time"
)

// lastSent is known only on Linux.
func lastSent(net.Conn) (ago time.Duration, known bool) { return 0, false }
