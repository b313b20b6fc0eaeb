package peer

import (
	"net"
	"syscall"
	"time"
)

// A path between two nodes can fail silently, for example when a firewall drops a stream or a machine loses power. Raft
// would wait 10 s for an answer on it, while its heartbeats on another stream keep the leader in office. The kernels
// notice earlier, and they still answer for a peer whose process or disk hangs.
const (
	// probeEvery is the silence after which the kernel sends a keepalive probe.
	probeEvery = time.Second
	// pathTimeout is how long sent data or a probe may stay unacknowledged.
	pathTimeout = 2 * time.Second
)

// watchPath makes the kernel close a connection about 3 s after its path fails. It ignores connections without a socket.
func watchPath(conn net.Conn) error {
	if secure, ok := conn.(secureConn); ok {
		conn = secure.NetConn()
	}
	c, ok := conn.(interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	})
	if !ok {
		return nil
	}
	probes := net.KeepAliveConfig{Enable: true, Idle: probeEvery, Interval: probeEvery, Count: int(pathTimeout / probeEvery)}
	if err := c.SetKeepAliveConfig(probes); err != nil {
		return err
	}
	// Keepalive probes are sent only on an idle connection, so unacknowledged data needs a limit of its own.
	if raw, ok := conn.(syscall.Conn); ok {
		return boundUnacked(raw, pathTimeout)
	}
	return nil
}
