package server

import (
	"context"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// simNet is a network in memory for tests in virtual time. A failed link behaves as a real one: sent data waits, and nobody
// is notified until the kernel gives the connection up.
type simNet struct {
	mu          sync.Mutex
	changed     *sync.Cond          // signals changes of listeners and links; each connection end has its own Cond
	names       map[string][]string // the results of lookup
	moved       map[string]string   // address -> the node that now answers there, "" for none
	listeners   map[string]*simListener
	killedAddrs map[string]bool        // addresses that cannot dial until they listen again
	cut         map[[2]string]bool     // from, to: one direction
	refuse      map[[2]string]bool     // from, to: dials are refused
	slowLinks   map[[2]string]*simLink // from, to
	conns       map[*simConn]bool
	healed      int                  // number of heals
	latency     func() time.Duration // the current latency; nil for none
	trip        atomic.Int64         // the round trip in ns, which heal keeps
	beforeSend  func(addr string)    // called before an address sends; optional
}

// newSimNet returns a network without listeners or faults.
func newSimNet() *simNet {
	n := &simNet{
		names:       map[string][]string{},
		moved:       map[string]string{},
		listeners:   map[string]*simListener{},
		killedAddrs: map[string]bool{},
		cut:         map[[2]string]bool{},
		refuse:      map[[2]string]bool{},
		slowLinks:   map[[2]string]*simLink{},
		conns:       map[*simConn]bool{},
	}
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
	delete(n.killedAddrs, addr)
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
		addr = raftAddrOf(host)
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

// dial opens a simulated connection from one address to another. It blocks while the link has failed or the address
// leads nowhere, until ctx ends. It is refused if nobody listens, if the caller was killed, or if a test refuses dials
// on this link.
func (n *simNet) dial(ctx context.Context, from, addr string) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { // wakes the wait below
		n.mu.Lock()
		defer n.mu.Unlock()
		n.changed.Broadcast()
	})
	defer stop()

	// TCP's handshake takes a round trip. On a link with little bandwidth, it also waits for the queue.
	time.Sleep(n.roundTrip())
	n.mu.Lock()
	if link := n.slowLinks[[2]string{from, addr}]; link != nil {
		trip := 2*link.delay + max(time.Until(link.queueEmptyAt), 0)
		n.mu.Unlock()
		time.Sleep(trip)
		n.mu.Lock()
	}
	defer n.mu.Unlock()

	// The address may have moved to another node, or to none ("").
	to, moved := n.moved[addr]
	if !moved {
		to = addr
	}
	unreachable := func() bool { return to == "" || n.isCut(from, to) || n.isCut(to, from) }
	for unreachable() && ctx.Err() == nil && !n.killedAddrs[from] {
		n.changed.Wait()
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	l := n.listeners[to]
	if l == nil || n.killedAddrs[from] || n.refuse[[2]string{from, to}] {
		return nil, &net.OpError{Op: "dial", Net: "sim", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}

	// Create both ends, and queue the server's end for Accept.
	client, server := n.conn(from, to), n.conn(to, from)
	client.peer, server.peer = server, client
	client.dialled = addr
	n.conns[client], n.conns[server] = true, true
	l.queue = append(l.queue, server)
	n.changed.Broadcast()
	return client, nil
}

func (n *simNet) conn(local, remote string) *simConn {
	return &simConn{net: n, local: local, remote: remote, changed: sync.NewCond(&n.mu)}
}

// isCut reports whether the link from one address to another has failed. The caller holds mu.
func (n *simNet) isCut(from, to string) bool { return n.cut[[2]string{from, to}] }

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
		if c.deadAfter > 0 && (n.isCut(c.local, c.remote) || n.isCut(c.remote, c.local)) {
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
	clear(n.slowLinks)
	n.latency = nil
	n.healed++
	n.wakeAll()
}

// kill closes the listener and the connection ends of an address, as the end of its process would. The address cannot
// dial until it listens again.
func (n *simNet) kill(addr string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.killedAddrs[addr] = true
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
	return n.killedAddrs[addr]
}
