// Package cable simulates the network between the nodes of a cluster on one machine. Each node advertises a proxy in this
// package. Each direction between two nodes can be cut, delayed, limited in bandwidth, stalled as by packet loss, or reset.
package cable

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"time"
)

// Link is the state of one direction between two nodes. The zero value passes everything at once.
type Link struct {
	// Cut holds data back without resetting connections, like total packet loss under TCP. The data arrives once the link is
	// healed.
	Cut bool
	// Delay is added to each piece of data, with up to Jitter more.
	Delay, Jitter time.Duration
	// Stall is the probability that a piece is held up, with all later data, as after a lost TCP packet.
	Stall float64
	// MTU holds up a larger piece, with all later data, until the link changes. 0 means no limit.
	MTU int
	// Rate is the bandwidth in bytes a second, 0 for no limit. All connections of the link wait in one queue.
	Rate int
}

const (
	// maxQueue is how much data a connection may have in the queue of a link with a rate. Home routers hold as much.
	maxQueue = time.Second
	// pieceTime is how long a piece in that queue takes to leave it, unless it is a single packet.
	pieceTime = 20 * time.Millisecond
	packet    = 1500
)

// The retransmission timeout of TCP: Linux starts at 200 ms and doubles it.
const minStall, maxStall = 200 * time.Millisecond, 800 * time.Millisecond

// Net is the network of one cluster. It may be used concurrently.
type Net struct {
	mu      sync.Mutex
	changed *sync.Cond
	plugs   map[string]*proxy
	links   map[[2]string]Link      // from, to
	queues  map[[2]string]time.Time // when the queue of a link is empty
	open    map[net.Conn][2]string
	closed  bool
	begin   []byte // the first bytes that some node sent to another
}

// proxy is the proxy of one node.
type proxy struct {
	name, addr, target string
	pid                func() int
	listener           net.Listener // nil between Pull and Push
}

// New returns a network without nodes.
func New() *Net {
	c := &Net{plugs: map[string]*proxy{}, links: map[[2]string]Link{}, queues: map[[2]string]time.Time{}, open: map[net.Conn][2]string{}}
	c.changed = sync.NewCond(&c.mu)
	return c
}

// Plug starts a proxy on addr for the node that listens on target, and returns the proxy's address, which the node must
// advertise. pid returns the process of the node, or 0. The proxies use it to find out which node a connection comes from.
func (c *Net) Plug(name, addr, target string, pid func() int) (string, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return "", fmt.Errorf("put a proxy before %s: %w", name, err)
	}
	p := &proxy{name: name, addr: l.Addr().String(), target: target, pid: pid, listener: l}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.plugs[name] = p
	go c.accept(l, p)
	return p.addr, nil
}

// Pull closes the listener of a node whose process has exited, so that connections are refused as without a proxy.
func (c *Net) Pull(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.plugs[name]; p != nil && p.listener != nil {
		p.listener.Close()
		p.listener = nil
	}
}

// Move sets the address that a node's proxy uses from the next Push on. Call Pull first.
func (c *Net) Move(name, addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.plugs[name].addr = addr
}

// Push reopens the listener that Pull closed.
func (c *Net) Push(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.plugs[name]
	if p == nil || p.listener != nil || c.closed {
		return nil
	}
	l, err := net.Listen("tcp", p.addr)
	if err != nil {
		return fmt.Errorf("put the proxy before %s back: %w", name, err)
	}
	p.listener = l
	go c.accept(l, p)
	return nil
}

// Set changes the link from one node to another.
func (c *Net) Set(from, to string, l Link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.links[[2]string{from, to}] = l
	c.changed.Broadcast()
}

// Cut cuts all links between two groups of nodes, in both directions.
func (c *Net) Cut(one, other []string) {
	for _, a := range one {
		for _, b := range other {
			if a != b {
				c.Set(a, b, Link{Cut: true})
				c.Set(b, a, Link{Cut: true})
			}
		}
	}
}

// Heal restores all links.
func (c *Net) Heal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.links)
	clear(c.queues)
	c.changed.Broadcast()
}

// Reset resets all connections between a node and others.
func (c *Net) Reset(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for conn, ends := range c.open {
		if ends[0] == name || ends[1] == name {
			abort(conn)
		}
	}
}

// Close closes all listeners and connections.
func (c *Net) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.changed.Broadcast()
	for _, p := range c.plugs {
		if p.listener != nil {
			p.listener.Close()
		}
	}
	for conn := range c.open {
		conn.Close()
	}
}

// Opening returns the first bytes that a node sends when it connects to another, or nil if none has connected yet.
func (c *Net) Opening() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.begin
}

func (c *Net) accept(l net.Listener, p *proxy) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go c.forward(conn, p)
	}
}

// awaitOpen waits until size bytes from one node may reach the other. It returns false if the network was closed.
func (c *Net) awaitOpen(from, to string, size int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.links[[2]string{from, to}].holdsUp(size) && !c.closed {
		c.changed.Wait()
	}
	return !c.closed
}

func (l Link) holdsUp(size int) bool { return l.Cut || l.MTU > 0 && size > l.MTU }

// enqueue puts the start of some data into the queue of a link. It returns how many bytes that is, and when they leave the queue.
func (c *Net) enqueue(from, to string, size int) (l Link, taken int, leaves time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ends := [2]string{from, to}
	if l, leaves = c.links[ends], time.Now(); l.Rate == 0 {
		return l, size, leaves
	}
	if c.queues[ends].After(leaves) {
		leaves = c.queues[ends]
	}
	taken = min(size, max(packet, l.Rate/int(time.Second/pieceTime)))
	c.queues[ends] = leaves.Add(time.Duration(taken) * time.Second / time.Duration(l.Rate))
	return l, taken, c.queues[ends]
}

// nextDelay returns the delay of the next piece.
func (l Link) nextDelay() time.Duration {
	d := l.Delay
	if l.Jitter > 0 {
		d += rand.N(l.Jitter)
	}
	if l.Stall > 0 && rand.Float64() < l.Stall {
		d += minStall + rand.N(maxStall-minStall)
	}
	return d
}

// track registers a connection for Close and Reset.
func (c *Net) track(conn net.Conn, from, to string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		conn.Close()
	}
	c.open[conn] = [2]string{from, to}
}

func (c *Net) closeConn(conn net.Conn) {
	conn.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, conn)
}

func (c *Net) note(b []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.begin == nil {
		c.begin = append([]byte(nil), b...)
	}
}

func (c *Net) owner(socket string) (string, bool) {
	c.mu.Lock()
	plugs := make([]*proxy, 0, len(c.plugs))
	for _, p := range c.plugs {
		plugs = append(plugs, p)
	}
	c.mu.Unlock()
	for _, p := range plugs {
		pid := p.pid()
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		fds, err := os.ReadDir(dir)
		if pid == 0 || err != nil {
			continue
		}
		for _, fd := range fds {
			if name, err := os.Readlink(dir + fd.Name()); err == nil && name == socket {
				return p.name, true
			}
		}
	}
	return "", false
}
