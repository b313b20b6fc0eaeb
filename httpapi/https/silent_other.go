//go:build !linux

package https

import "net"

// isStalled reports true, because only Linux tells for how long a connection has been silent.
func isStalled(net.Conn) bool { return true }
