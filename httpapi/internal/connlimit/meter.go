package connlimit

import (
	"crypto/tls"
	"net"
	"sync/atomic"
)

const (
	// MaxHeader is the largest header of a request. net/http answers 431 beyond it. Cookies of browsers are the
	// largest headers in practice.
	MaxHeader = 64 << 10
	// freeHeader is how much of an unfinished header counts as part of its connection.
	freeHeader = 1 << 10
	// copiesOfHeader is how many times its size a header of very short lines takes when it is parsed. HTTP/2 limits the
	// number of lines, and needs copiesOfHTTP2Header.
	copiesOfHeader, copiesOfHTTP2Header = 24, 2
	// keyUpdateBytes is the size of the record with which TLS 1.3 confirms a key update. Any frame of HTTP/2 is longer.
	keyUpdateBytes = 27
)

// meteredConn counts the bytes of an unfinished header, which net/http holds before it calls any hook.
type meteredConn struct {
	*net.TCPConn
	requests *Requests // set before the first header
	copies   int64
	isPlain  bool       // it has turned out to have no TLS
	records  tlsRecords // only Read uses it

	inHeader atomic.Bool  // the connection has no request in progress
	received atomic.Int64 // bytes since inHeader was set
	isHeld   atomic.Bool  // hold may have room
	hold     Hold
}

// Meter returns a connection whose unfinished headers a Limiter counts. TLS goes on top of the result.
func Meter(conn net.Conn) net.Conn {
	if socket, ok := conn.(*net.TCPConn); ok {
		return &meteredConn{TCPConn: socket}
	}
	return conn
}

// startMeter begins to count the first header of a connection, if it has a meter.
func startMeter(conn net.Conn, requests *Requests) {
	c, ok := socketOf(conn).(*meteredConn)
	if !ok {
		return
	}
	c.requests = requests
	c.hold.Client = c
	c.copies = copiesOfHeader
	_, hasTLS := conn.(*tls.Conn)
	c.isPlain = !hasTLS
	if isHTTP2(conn) {
		c.copies = copiesOfHTTP2Header
	}
	c.expectHeader(true)
}

// Read counts what earlier reads have returned. So a header that arrives in one piece or in one TLS record takes no lock.
func (c *meteredConn) Read(p []byte) (int, error) {
	parsed := c.received.Load() - int64(c.records.unfinished)
	if parsed > freeHeader {
		c.holdHeader(min(parsed, MaxHeader) * c.copies)
	}
	if c.hold.Evicted() {
		return 0, net.ErrClosed
	}

	n, err := c.TCPConn.Read(p)
	if !c.isPlain {
		c.records.advance(p[:n])
	}
	if c.inHeader.Load() {
		c.received.Add(int64(n))
	}
	return n, err
}

// Write restarts the count. An idle connection of HTTP/2 also receives pings and the bodies of refused requests. The
// server acknowledges those, but sends no frame within a header.
func (c *meteredConn) Write(p []byte) (int, error) {
	if c.received.Load() > 0 && len(p) > keyUpdateBytes {
		c.restartCount()
	}
	return c.TCPConn.Write(p)
}

// holdHeader counts size bytes for the unfinished header. On a busy machine, thousands of headers could pile up at the lock
// before they are counted. So a header gives way at once if those at the lock hold half of the bound.
func (c *meteredConn) holdHeader(size int64) {
	atLock := c.requests.headersAtLock.Add(size)
	defer c.requests.headersAtLock.Add(-size)
	if atLock > c.requests.max/2 {
		c.hold.evicted.Store(true)
		return
	}

	c.isHeld.Store(true) // before the check of inHeader, because HTTP/2 calls expectHeader from another goroutine
	c.requests.mu.Lock()
	defer c.requests.mu.Unlock()
	if c.inHeader.Load() && !c.hold.Evicted() {
		c.requests.growHeader(&c.hold, size)
	} else {
		c.received.Store(0)
	}
}

// expectHeader ends the count of a header, and says whether the next bytes begin a new one. c may be nil.
func (c *meteredConn) expectHeader(isNext bool) {
	if c == nil {
		return
	}
	c.inHeader.Store(isNext)
	c.restartCount()
}

func (c *meteredConn) restartCount() {
	c.received.Store(0)
	if c.isHeld.Swap(false) {
		c.requests.Leave(&c.hold)
	}
}

// StopReading implements Client. A header has no body, so it is never called.
func (c *meteredConn) StopReading() {}

// Disconnect implements Client. Close waits for a running read, so it gets its own goroutine.
func (c *meteredConn) Disconnect() { go c.Close() }

// socketOf returns a connection without its layer of TLS, whose Close could block.
func socketOf(conn net.Conn) net.Conn {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return conn
}
