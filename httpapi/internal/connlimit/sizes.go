package connlimit

import (
	"crypto/tls"
	"net"
	"syscall"
)

const (
	// maxConnections is the limit of a node with much memory, or without a memory limit.
	maxConnections = 10_000
	// memoryPerConnection is the part of the memory limit that allows one connection. An idle one takes 20 to 50 KiB.
	memoryPerConnection = 96 << 10
	// memoryPerHTTP2Connection is larger, because HTTP/2 keeps the buffers of its largest frame and its largest header.
	memoryPerHTTP2Connection = 144 << 10
	// reserve is how many file descriptors are kept for files and peers. A node with peers has about 30 open. Unauthenticated
	// callers may take 256 more, and so may clients that have sent nothing yet. A process with few descriptors reserves half of
	// them.
	reserve = 768
	// minMemory and maxMemory are the memory limits between which the sizes follow the limit.
	minMemory, maxMemory = 64 << 20, 1 << 30
	// minHTTP2Streams is what RFC 9113 advises at least (section 6.5.2), and maxHTTP2Streams is Go's default.
	minHTTP2Streams, maxHTTP2Streams = 100, 250
)

// Sizes are the limits of a Limiter.
type Sizes struct {
	Connections  int
	Memory       int64 // bytes that the connections divide among them; 0 if only their number is limited
	HTTP2Streams int   // on one connection
	RequestBytes int64 // of all requests in progress
}

// SizesFor returns the sizes for a memory limit in bytes, which is 0 if there is none. The limit of file descriptors may
// lower the number of connections.
func SizesFor(memoryLimit int64) Sizes {
	memory := int64(maxMemory)
	if memoryLimit > 0 {
		memory = min(max(memoryLimit, minMemory), maxMemory)
	}
	connections := int(min(memory/memoryPerConnection, maxConnections))
	sizes := Sizes{
		Connections:  min(connections, spareDescriptors()),
		HTTP2Streams: min(max(connections/16, minHTTP2Streams), maxHTTP2Streams),
		RequestBytes: memory / 4,
	}
	if memoryLimit > 0 {
		sizes.Memory = max(memoryLimit, minMemory)
	}
	return sizes
}

// memoryOf returns the part of the memory limit that a connection takes.
func memoryOf(conn net.Conn) int64 {
	if isHTTP2(conn) {
		return memoryPerHTTP2Connection
	}
	return memoryPerConnection
}

func isHTTP2(conn net.Conn) bool {
	secure, ok := conn.(*tls.Conn)
	return ok && secure.ConnectionState().NegotiatedProtocol == "h2"
}

// spareDescriptors returns how many connections the limit of file descriptors allows.
func spareDescriptors() int {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return maxConnections
	}
	return int(min(maxConnections, files.Cur-min(files.Cur/2, reserve)))
}
