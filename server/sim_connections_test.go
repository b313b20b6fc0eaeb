package server

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// simConn is one end of a connection. buf has the data that can be read.
type simConn struct {
	net           *simNet
	peer          *simConn
	local, remote string
	dialled       string // the address by which the remote end was reached, at the end that dialled

	// guarded by net.mu
	buf                         []byte
	inFlight                    []packet // in flight to this end
	closed                      bool
	broken                      bool          // reset by the network
	stalled                     bool          // silently delivers nothing
	deadAfter                   time.Duration // the kernel's timeout for a dead path; 0 for none
	readDeadline, writeDeadline time.Time
	readTimer, writeTimer       *time.Timer
	changed                     *sync.Cond
}

// packet is the data of one Write.
type packet struct {
	at   time.Time
	data []byte
}

// deliver delivers data to this end, in order, once its delay is over. The caller holds net.mu.
func (c *simConn) deliver() {
	for len(c.inFlight) > 0 && !time.Now().Before(c.inFlight[0].at) {
		c.buf = append(c.buf, c.inFlight[0].data...)
		c.inFlight = c.inFlight[1:]
	}
}

// receive makes data from the other end readable after the given latency plus that of the network. The caller holds
// net.mu.
func (c *simConn) receive(b []byte, latency time.Duration) {
	latency += c.net.roundTrip() / 2
	if c.net.latency != nil { // a test has added a latency, which may vary
		latency += c.net.latency()
	}
	if latency == 0 && len(c.inFlight) == 0 { // no timer is needed
		c.buf = append(c.buf, b...)
		c.wake()
		return
	}

	at := time.Now().Add(latency)
	if n := len(c.inFlight); n > 0 && at.Before(c.inFlight[n-1].at) { // data must not overtake earlier data
		at = c.inFlight[n-1].at
	}
	c.inFlight = append(c.inFlight, packet{at, slices.Clone(b)})
	time.AfterFunc(time.Until(at), func() {
		c.net.mu.Lock()
		defer c.net.mu.Unlock()
		c.deliver()
		c.wake()
	})
}

// SetKeepAliveConfig enables the kernel's timeout.
func (c *simConn) SetKeepAliveConfig(k net.KeepAliveConfig) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.deadAfter = k.Idle + time.Duration(k.Count)*k.Interval
	return nil
}

// reset closes both ends. The caller holds net.mu.
func (c *simConn) reset() {
	c.broken, c.peer.broken = true, true
	c.wake()
}

// wake wakes both ends. The caller holds net.mu.
func (c *simConn) wake() {
	c.changed.Broadcast()
	c.peer.changed.Broadcast()
}

// Read blocks until there is data, the connection ends or the deadline passes. A failed link holds back both data and
// EOF.
func (c *simConn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for {
		linkWorks := !c.net.isCut(c.remote, c.local) && !c.stalled
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case c.broken:
			return 0, syscall.ECONNRESET
		case deadlinePassed(c.readDeadline):
			return 0, os.ErrDeadlineExceeded
		case linkWorks && len(c.buf) > 0:
			n := copy(b, c.buf)
			c.buf = c.buf[n:]
			c.wake() // a writer may wait for room in the buffer
			return n, nil
		case linkWorks && c.peer.closed && len(c.inFlight) == 0:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

// simBuffer is how much data a connection holds before writers block.
const simBuffer = 1 << 20

// Write sends data to the other end of a simulated connection. It blocks while that end's buffer is full, until the
// connection ends or the deadline passes.
func (c *simConn) Write(b []byte) (int, error) {
	if hook := c.net.beforeSend; hook != nil { // the simulator may crash the sender here
		hook(c.local)
	}
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	isOpen := func() bool { return !c.closed && !c.broken && !c.peer.closed }
	for len(c.peer.buf) > simBuffer && isOpen() && !deadlinePassed(c.writeDeadline) {
		c.changed.Wait()
	}
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.broken:
		return 0, syscall.ECONNRESET
	case deadlinePassed(c.writeDeadline):
		return 0, os.ErrDeadlineExceeded
	case c.peer.closed && !c.net.isCut(c.local, c.remote): // a failed link hides the close
		return 0, syscall.EPIPE
	}
	if link := c.net.slowLinks[[2]string{c.local, c.remote}]; link != nil { // the bandwidth is limited
		return link.write(c, b)
	}
	const noExtraLatency = 0
	c.peer.receive(b, noExtraLatency)
	return len(b), nil
}

// deadlinePassed reports whether a deadline is set and has been reached.
func deadlinePassed(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

// Close closes this end, stops the timers of its deadlines, and wakes blocked reads and writes.
func (c *simConn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.closed {
		return errors.New("closed twice")
	}
	c.closed = true
	delete(c.net.conns, c)
	for _, t := range []*time.Timer{c.readTimer, c.writeTimer} {
		if t != nil {
			t.Stop()
		}
	}
	c.wake()
	return nil
}

func (c *simConn) LocalAddr() net.Addr  { return simAddr(c.local) }
func (c *simConn) RemoteAddr() net.Addr { return simAddr(cmp.Or(c.dialled, c.remote)) }

func (c *simConn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *simConn) SetReadDeadline(t time.Time) error {
	c.setDeadline(&c.readDeadline, &c.readTimer, t)
	return nil
}

func (c *simConn) SetWriteDeadline(t time.Time) error {
	c.setDeadline(&c.writeDeadline, &c.writeTimer, t)
	return nil
}

// setDeadline stores t as the read or write deadline, and replaces the timer that wakes blocked calls at that time. The
// zero time means no deadline.
func (c *simConn) setDeadline(deadline *time.Time, timer **time.Timer, t time.Time) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	*deadline = t
	if *timer != nil {
		(*timer).Stop()
		*timer = nil
	}
	if !t.IsZero() && !c.closed {
		*timer = time.AfterFunc(time.Until(t), func() {
			c.net.mu.Lock()
			defer c.net.mu.Unlock()
			c.wake()
		})
	}
	c.wake()
}
