package peer

import (
	"net"
	"sync"
)

// tlsRecord is the most that one record of TLS carries, in bytes.
const tlsRecord = 16 << 10

// coalescingConn lies under TLS, and sends the records of one long write together. crypto/tls makes a system call for each
// record, and each of them wakes the peer.
type coalescingConn struct {
	net.Conn
	longWrite sync.Mutex // held during a long write

	mu   sync.Mutex
	held *[]byte // the records of the current long write; nil without one
}

var recordBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (c *coalescingConn) NetConn() net.Conn { return c.Conn }

func (c *coalescingConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.held == nil {
		return c.Conn.Write(b)
	}
	*c.held = append(*c.held, b...)
	return len(b), nil
}

// Write sends the records of b in one system call, if this node has dialed.
func (c secureConn) Write(b []byte) (int, error) {
	under, ok := c.NetConn().(*coalescingConn)
	if !ok || len(b) <= tlsRecord {
		return c.Conn.Write(b)
	}
	under.longWrite.Lock()
	defer under.longWrite.Unlock()
	records := recordBuffers.Get().(*[]byte)
	defer recordBuffers.Put(records)
	*records = (*records)[:0]

	under.mu.Lock()
	under.held = records
	under.mu.Unlock()
	n, err := c.Conn.Write(b)

	under.mu.Lock()
	defer under.mu.Unlock()
	under.held = nil
	if err != nil {
		return 0, err
	}
	if _, err := under.Conn.Write(*records); err != nil {
		under.Conn.Close() // TLS does not know that its stream has a gap
		return 0, err
	}
	return n, nil
}
