package demo

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Network carries the connections of one node of the lab to and from its peers. While it is cut, they are silent in both
// directions, as if a cable were pulled: what is written is lost, and nothing arrives. It needs no privileges.
// Its methods may be called concurrently.
type Network struct {
	trigger atomic.Pointer[func() bool] // see cutWhen

	mu     sync.Mutex
	healed chan struct{} // nil unless the network is cut; closed by heal
	conns  map[*cuttableConn]bool
}

// NewNetwork returns a network that is cut already if cut is set.
func NewNetwork(cut bool) *Network {
	n := &Network{conns: map[*cuttableConn]bool{}}
	if cut {
		n.cut()
	}
	return n
}

// cut silences all connections, and those that are made before heal.
func (n *Network) cut() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.healed == nil {
		n.healed = make(chan struct{})
	}
	for c := range n.conns {
		c.silent.Store(true)
	}
	n.trigger.Store(nil)
}

// cutWhen cuts the network before the first write at which a condition holds.
func (n *Network) cutWhen(holds func() bool) { n.trigger.Store(&holds) }

// heal ends a cut. It closes the silent connections, because they have lost bytes.
func (n *Network) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.healed == nil {
		return
	}
	close(n.healed)
	n.healed = nil
	for c := range n.conns {
		_ = c.Conn.Close() // its user closes it again
	}
	clear(n.conns)
}

// Dial connects to a peer. While the network is cut, it fails when ctx ends or the network heals.
func (n *Network) Dial(ctx context.Context, addr string) (net.Conn, error) {
	n.mu.Lock()
	healed := n.healed
	n.mu.Unlock()
	if healed != nil {
		select {
		case <-healed:
		case <-ctx.Done():
		}
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
	}

	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return n.track(conn), nil
}

// Listen listens for peers.
func (n *Network) Listen(addr string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	return cuttableListener{l, n}, nil
}

func (n *Network) track(conn net.Conn) net.Conn {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := &cuttableConn{Conn: conn, network: n}
	c.silent.Store(n.healed != nil)
	n.conns[c] = true
	return c
}

type cuttableListener struct {
	net.Listener
	network *Network
}

func (l cuttableListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.network.track(conn), nil
}

// cuttableConn is a connection of a Network. Once it is silent, it stays so.
type cuttableConn struct {
	net.Conn
	network *Network
	silent  atomic.Bool
}

// silentPause is the time between reads of a silent connection whose peer has closed it.
const silentPause = 20 * time.Millisecond

// Read discards what arrives at a silent connection, including its end. Only a deadline or Close ends such a read.
func (c *cuttableConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		switch {
		case !c.silent.Load():
			return n, err
		case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, net.ErrClosed):
			return 0, err
		case err != nil:
			time.Sleep(silentPause)
		}
	}
}

func (c *cuttableConn) Write(b []byte) (int, error) {
	if holds := c.network.trigger.Load(); holds != nil && (*holds)() {
		c.network.cut()
	}
	if !c.silent.Load() {
		return c.Conn.Write(b)
	}
	if _, err := c.Conn.Write(nil); errors.Is(err, net.ErrClosed) {
		return 0, err
	}
	return len(b), nil
}

func (c *cuttableConn) Close() error {
	c.network.mu.Lock()
	delete(c.network.conns, c)
	c.network.mu.Unlock()
	return c.Conn.Close()
}
