package cable

import (
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// forward proxies an incoming connection to the node behind a plug.
func (c *Net) forward(in net.Conn, to *proxy) {
	c.track(in, "", to.name)
	defer c.closeConn(in)
	from, known := c.caller(in)
	if !known || !c.awaitOpen(from, to.name, 0) {
		return // the caller has exited, or the network is closed
	}
	out, err := net.Dial("tcp", to.target)
	if err != nil {
		return
	}
	c.track(in, from, to.name)
	c.track(out, from, to.name)
	defer c.closeConn(out)
	var both sync.WaitGroup
	both.Go(func() { c.pump(in, out, from, to.name) })
	both.Go(func() { c.pump(out, in, to.name, from) })
	both.Wait()
}

// piece is the result of one read: data, or the error that ended the connection.
type piece struct {
	data []byte
	due  time.Time
	end  error
}

// maxPieces is how many pieces may be in transit in one direction of a connection. The sender blocks beyond that.
const maxPieces = 64

// pump copies one direction in order. The end of a connection is delayed like data, so a node behind a cut does not notice
// that the other process has exited.
func (c *Net) pump(src, dst net.Conn, from, to string) {
	pieces := make(chan piece, maxPieces)
	gone := make(chan struct{}) // closed when dst accepts no more data
	go c.read(src, from, to, pieces, gone)
	defer close(gone)

	for p := range pieces {
		if wait := time.Until(p.due); wait > 0 {
			time.Sleep(wait)
		}
		if !c.awaitOpen(from, to, len(p.data)) {
			return
		}

		switch {
		case p.end == nil:
			if _, err := dst.Write(p.data); err != nil {
				// The other direction notices a closed connection and reports it.
				return
			}
		case errors.Is(p.end, io.EOF):
			dst.(*net.TCPConn).CloseWrite()
		default:
			abort(dst)
		}
	}
}

// read reads pieces until the connection ends.
func (c *Net) read(src net.Conn, from, to string, pieces chan<- piece, gone <-chan struct{}) {
	defer close(pieces)
	var due time.Time

	send := func(data []byte, end error) (rest []byte, ok bool) {
		link, n, leaves := c.enqueue(from, to, len(data))
		if at := leaves.Add(link.nextDelay()); at.After(due) { // a piece never overtakes an earlier one
			due = at
		}

		select {
		case pieces <- piece{slices.Clone(data[:n]), due, end}:
		case <-gone:
			return nil, false
		}

		time.Sleep(time.Until(leaves) - maxQueue)
		return data[n:], true
	}

	buf := make([]byte, 64<<10)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			c.note(buf[:n])
		}

		for rest, ok := buf[:n], true; len(rest) > 0; {
			if rest, ok = send(rest, nil); !ok {
				return
			}
		}
		if err != nil {
			send(nil, err)
			return
		}
	}
}

// abort resets a connection.
func abort(conn net.Conn) {
	_ = conn.(*net.TCPConn).SetLinger(0) // on failure, Close sends FIN instead of RST
	conn.Close()
}
