package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// simNet is a network in memory for tests in virtual time. A failed link behaves as a real one: sent data waits, and nobody
// is notified until the kernel gives the connection up.
type simNet struct {
	mu         sync.Mutex
	changed    *sync.Cond          // signals changes of listeners and links; each connection end has its own Cond
	names      map[string][]string // the results of lookup
	moved      map[string]string   // address -> the node that now answers there, "" for none
	listeners  map[string]*simListener
	dead       map[string]bool        // addresses that cannot dial until they listen again
	cut        map[[2]string]bool     // from, to: one direction
	refuse     map[[2]string]bool     // from, to: dials are refused
	narrow     map[[2]string]*simLink // from, to
	conns      map[*simConn]bool
	healed     int                  // number of heals
	latency    func() time.Duration // the current latency; nil for none
	trip       atomic.Int64         // the round trip in ns, which heal keeps
	beforeSend func(addr string)    // called before an address sends; optional
}

// newSimNet returns a network without listeners or faults.
func newSimNet() *simNet {
	n := &simNet{names: map[string][]string{}, moved: map[string]string{}, listeners: map[string]*simListener{}, dead: map[string]bool{}, cut: map[[2]string]bool{}, refuse: map[[2]string]bool{}, conns: map[*simConn]bool{},
		narrow: map[[2]string]*simLink{}}
	n.changed = sync.NewCond(&n.mu)
	return n
}

type simListener struct {
	net    *simNet
	addr   string
	queue  []*simConn
	closed bool
}

// listen opens a listener at an address, which then no longer counts as killed.
func (n *simNet) listen(addr string) *simListener {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &simListener{net: n, addr: addr}
	n.listeners[addr] = l
	delete(n.dead, addr)
	return l
}

func (l *simListener) Accept() (net.Conn, error) {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	for len(l.queue) == 0 && !l.closed {
		l.net.changed.Wait()
	}
	if l.closed {
		return nil, net.ErrClosed
	}
	c := l.queue[0]
	l.queue = l.queue[1:]
	return c, nil
}

// Close resets the connections that were not accepted yet, as the kernel does.
func (l *simListener) Close() error {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	for _, c := range l.queue {
		c.reset()
	}
	l.queue, l.closed = nil, true
	if l.net.listeners[l.addr] == l {
		delete(l.net.listeners, l.addr)
	}
	l.net.changed.Broadcast()
	return nil
}

func (l *simListener) Addr() net.Addr { return simAddr(l.addr) }

type simAddr string

func (simAddr) Network() string  { return "sim" }
func (a simAddr) String() string { return string(a) }

// lookup resolves an address to itself, unless a test has set other results. A client port resolves to the peer port.
func (n *simNet) lookup(ctx context.Context, addr string) ([]string, error) {
	if host, ok := strings.CutSuffix(addr, ":80"); ok {
		addr = host + ":70"
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if to := n.names[addr]; to != nil {
		return to, nil
	}
	return []string{addr}, nil
}

// reroute routes an address to another node. With "", dials to it get no response.
func (n *simNet) reroute(addr, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.moved[addr] = to
}

// dial connects two addresses. It is refused if nobody listens, and blocks if the link has failed.
func (n *simNet) dial(ctx context.Context, from, addr string) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.changed.Broadcast()
	})
	defer stop()
	time.Sleep(n.roundTrip()) // TCP's handshake
	n.mu.Lock()
	if link := n.narrow[[2]string{from, addr}]; link != nil { // TCP's handshake
		trip := 2*link.delay + max(time.Until(link.empty), 0)
		n.mu.Unlock()
		time.Sleep(trip)
		n.mu.Lock()
	}
	defer n.mu.Unlock()
	to, moved := n.moved[addr]
	if !moved {
		to = addr
	}
	for (to == "" || n.cut[[2]string{from, to}] || n.cut[[2]string{to, from}]) && ctx.Err() == nil && !n.dead[from] {
		n.changed.Wait()
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	l := n.listeners[to]
	if l == nil || n.dead[from] || n.refuse[[2]string{from, to}] {
		return nil, &net.OpError{Op: "dial", Net: "sim", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	a, b := n.conn(from, to), n.conn(to, from)
	a.peer, b.peer, a.dialled = b, a, addr
	n.conns[a], n.conns[b] = true, true
	l.queue = append(l.queue, b)
	n.changed.Broadcast()
	return a, nil
}

func (n *simNet) conn(local, remote string) *simConn {
	return &simConn{net: n, local: local, remote: remote, changed: sync.NewCond(&n.mu)}
}

// wakeAll wakes all waiting goroutines. The caller holds mu.
func (n *simNet) wakeAll() {
	n.changed.Broadcast()
	for c := range n.conns {
		c.changed.Broadcast()
	}
}

// cutOff fails every link of an address in both directions.
func (n *simNet) cutOff(addr string, others []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, o := range others {
		n.cut[[2]string{addr, o}], n.cut[[2]string{o, addr}] = true, true
	}
	n.timeOutCutConns()
}

// cutOneWay fails a link in one direction.
func (n *simNet) cutOneWay(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]string{from, to}] = true
	n.timeOutCutConns()
}

// timeOutCutConns closes the connections over failed links after the kernel's timeout, unless the links are repaired before. The
// caller holds mu.
func (n *simNet) timeOutCutConns() {
	healed := n.healed
	for c := range n.conns {
		if c.deadAfter > 0 && (n.cut[[2]string{c.local, c.remote}] || n.cut[[2]string{c.remote, c.local}]) {
			time.AfterFunc(c.deadAfter, func() {
				n.mu.Lock()
				defer n.mu.Unlock()
				if n.healed == healed {
					c.reset()
				}
			})
		}
	}
}

// closeStreams closes every stream between two addresses, "" for any. Both sides may dial again.
func (n *simNet) closeStreams(addr, other string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if c.local == addr && (other == "" || c.remote == other) {
			c.reset()
		}
	}
}

// stall blocks every open stream, as if a firewall had forgotten them, until the kernel notices. New streams work.
func (n *simNet) stall() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		c.stalled = true
		if c.deadAfter > 0 {
			time.AfterFunc(c.deadAfter, func() {
				n.mu.Lock()
				defer n.mu.Unlock()
				c.reset()
			})
		}
	}
}

// refuseDials makes dials from one address to another fail, as if nobody listened.
func (n *simNet) refuseDials(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refuse[[2]string{from, to}] = true
}

// acceptDials undoes each refuseDials.
func (n *simNet) acceptDials() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.refuse)
}

// setLatency sets the latency of all data sent from now on.
func (n *simNet) setLatency(latency func() time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.latency = latency
}

// closeListener closes the listener of an address. Its connections stay open.
func (n *simNet) closeListener(addr string) {
	n.mu.Lock()
	l := n.listeners[addr]
	n.mu.Unlock()
	_ = l.Close()
}

// heal ends all cuts, refused dials, bandwidth limits and the latency of setLatency.
func (n *simNet) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
	clear(n.refuse)
	clear(n.narrow)
	n.latency = nil
	n.healed++
	n.wakeAll()
}

// kill closes everything that an address has open, as the end of its process would.
func (n *simNet) kill(addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dead[addr] = true
	if l := n.listeners[addr]; l != nil {
		l.closed = true
		delete(n.listeners, addr)
	}
	for c := range n.conns {
		if c.local == addr {
			c.closed = true
			c.wake()
			delete(n.conns, c)
		}
	}
	n.changed.Broadcast()
}

// killed reports whether an address was killed and has not listened since.
func (n *simNet) killed(addr string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.dead[addr]
}

// simConn is one end of a connection. buf has the data that can be read.
type simConn struct {
	net           *simNet
	peer          *simConn
	local, remote string
	dialled       string // the address by which the remote end was reached, at the end that dialled

	// guarded by net.mu
	buf           []byte
	inFlight      []packet // in flight to this end
	closed        bool
	broken        bool          // reset by the network
	stalled       bool          // silently delivers nothing
	deadAfter     time.Duration // the kernel's timeout for a dead path; 0 for none
	readBy, wrBy  time.Time
	readT, writeT *time.Timer
	changed       *sync.Cond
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

// receive is called when the other end sends data. The caller holds net.mu.
func (c *simConn) receive(b []byte, latency time.Duration) {
	latency += c.net.roundTrip() / 2
	if c.net.latency != nil {
		latency += c.net.latency()
	}
	if latency == 0 && len(c.inFlight) == 0 {
		c.buf = append(c.buf, b...)
		c.wake()
		return
	}
	at := time.Now().Add(latency)
	if n := len(c.inFlight); n > 0 && at.Before(c.inFlight[n-1].at) {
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

func (c *simConn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for {
		link := !c.net.cut[[2]string{c.remote, c.local}] && !c.stalled
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case c.broken:
			return 0, syscall.ECONNRESET
		case deadlinePassed(c.readBy):
			return 0, os.ErrDeadlineExceeded
		case link && len(c.buf) > 0:
			n := copy(b, c.buf)
			c.buf = c.buf[n:]
			c.wake()
			return n, nil
		case link && c.peer.closed && len(c.inFlight) == 0:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

// simBuffer is how much data a connection holds before writers block.
const simBuffer = 1 << 20

func (c *simConn) Write(b []byte) (int, error) {
	if hook := c.net.beforeSend; hook != nil {
		hook(c.local)
	}
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for len(c.peer.buf) > simBuffer && !c.closed && !c.broken && !c.peer.closed && !deadlinePassed(c.wrBy) {
		c.changed.Wait()
	}
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.broken:
		return 0, syscall.ECONNRESET
	case deadlinePassed(c.wrBy):
		return 0, os.ErrDeadlineExceeded
	case c.peer.closed && !c.net.cut[[2]string{c.local, c.remote}]:
		return 0, syscall.EPIPE
	}
	if link := c.net.narrow[[2]string{c.local, c.remote}]; link != nil {
		return link.write(c, b)
	}
	c.peer.receive(b, 0)
	return len(b), nil
}

// deadlinePassed reports whether a deadline is set and has been reached.
func deadlinePassed(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

func (c *simConn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.closed {
		return errors.New("closed twice")
	}
	c.closed = true
	delete(c.net.conns, c)
	for _, t := range []*time.Timer{c.readT, c.writeT} {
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
	c.setDeadline(&c.readBy, &c.readT, t)
	return nil
}

func (c *simConn) SetWriteDeadline(t time.Time) error {
	c.setDeadline(&c.wrBy, &c.writeT, t)
	return nil
}

func (c *simConn) setDeadline(at *time.Time, timer **time.Timer, t time.Time) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	*at = t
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
