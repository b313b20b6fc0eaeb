package peer

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// A frame is: length of the rest (4 bytes), call number (8 bytes), kind (1 byte; 0 for a reply), body.
const (
	lengthSize = 4
	frameHead  = lengthSize + 8 + 1
	kindReply  = 0
	// maxFrame bounds a message. A batch of 1,000 results with long titles takes 5 MB.
	maxFrame = 16 << 20
	// writeTimeout is how long a write may block before the connection is closed.
	writeTimeout = 2 * time.Second
)

// wire is a connection that carries frames. Any goroutine may write to it.
type wire struct {
	net.Conn
	in        *bufio.Reader
	writeLock chan struct{} // held while a frame is written, which may take long on a slow link
}

func newWire(conn net.Conn) *wire {
	return &wire{Conn: conn, in: bufio.NewReaderSize(conn, 64<<10), writeLock: make(chan struct{}, 1)}
}

// send writes one frame: length | call number | kind | body. If pacedBy is not nil, the frame goes out at the pace of
// that client's link, and ctx may interrupt it. After a write error, send closes the connection, since part of the
// frame may have been sent.
func (w *wire) send(ctx context.Context, pacedBy *Client, call uint64, kind uint8, body []byte) (err error) {
	if len(body) > maxFrame-frameHead {
		return fmt.Errorf("message of %d bytes: more than %d", len(body), maxFrame)
	}

	frame := make([]byte, 0, frameHead+len(body))
	frame = binary.BigEndian.AppendUint32(frame, uint32(frameHead-lengthSize+len(body)))
	frame = binary.BigEndian.AppendUint64(frame, call)
	frame = append(frame, kind)
	frame = append(frame, body...)

	w.writeLock <- struct{}{}
	defer func() { <-w.writeLock }()
	if pacedBy == nil {
		w.SetWriteDeadline(time.Now().Add(writeTimeout))
		_, err = w.Write(frame)
	} else {
		_, err = pacedBy.writePaced(ctx, w.Conn, frame, func(piece []byte) (int, error) {
			w.SetWriteDeadline(time.Now().Add(streamTimeout))
			return w.Write(piece)
		})
	}
	if err != nil {
		w.Close()
	}
	return err
}

// receive reads one frame: length of the rest (4 bytes) | call number (8) | kind (1) | body.
func (w *wire) receive() (call uint64, kind uint8, body []byte, err error) {
	var head [frameHead]byte
	if _, err = io.ReadFull(w.in, head[:]); err != nil {
		return 0, 0, nil, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < frameHead-lengthSize || size > maxFrame {
		return 0, 0, nil, fmt.Errorf("frame of %d bytes", size)
	}
	body = make([]byte, size-(frameHead-lengthSize))
	_, err = io.ReadFull(w.in, body)
	return binary.BigEndian.Uint64(head[4:]), head[12], body, err
}

// callConn is the calling side of a connection.
type callConn struct {
	*wire
	peer  Identity
	begun time.Time
	heard atomic.Int64 // when the last bytes came

	mu      sync.Mutex
	next    uint64
	waiting map[uint64]chan []byte
	ended   chan struct{}
}

func newCallConn(conn net.Conn, peer Identity) *callConn {
	c := &callConn{peer: peer, begun: time.Now(), waiting: map[uint64]chan []byte{}, ended: make(chan struct{})}
	c.wire = newWire(&activityConn{conn, c})
	return c
}

// activityConn records when bytes arrive, so that a long reply on a slow link does not count as a stall.
type activityConn struct {
	net.Conn
	c *callConn
}

func (n *activityConn) Read(b []byte) (int, error) {
	got, err := n.Conn.Read(b)
	if got > 0 {
		n.c.heard.Store(int64(time.Since(n.c.begun)))
	}
	return got, err
}

func (n *activityConn) NetConn() net.Conn { return n.Conn }

// stalledSince reports whether since is at least stallTimeout ago and nothing has arrived after it.
func (c *callConn) stalledSince(since time.Time) bool {
	return time.Since(since) >= stallTimeout && c.lastHeard().Before(since)
}

func (c *callConn) lastHeard() time.Time { return c.begun.Add(time.Duration(c.heard.Load())) }

// read passes replies to their callers until the connection ends.
func (c *callConn) read() {
	defer close(c.ended)
	defer c.Close()
	for {
		call, kind, body, err := c.receive()
		if err != nil || kind != kindReply {
			return
		}
		c.mu.Lock()
		ch := c.waiting[call]
		delete(c.waiting, call)
		c.mu.Unlock()
		if ch != nil { // else the caller has given up
			ch <- body
		}
	}
}

func (c *callConn) begin() (uint64, chan []byte) {
	ch := make(chan []byte, 1)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next++
	c.waiting[c.next] = ch
	return c.next, ch
}

func (c *callConn) forget(call uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.waiting, call)
}

func (c *callConn) alive() bool {
	select {
	case <-c.ended:
		return false
	default:
		return true
	}
}
