package consensus

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// pipes is a network in memory. The data of an address that is cut off waits until the network heals.
type pipes struct {
	mu        sync.Mutex
	healed    *sync.Cond
	cut       map[string]bool
	listeners map[string]*listener
	delay     atomic.Int64 // of all data, in nanoseconds
}

// packet is data on its way.
type packet struct {
	data    []byte
	arrives time.Time // in virtual time
}

func (p packet) waitForArrival() { time.Sleep(time.Until(p.arrives)) }

func newPipes() *pipes {
	p := &pipes{cut: map[string]bool{}, listeners: map[string]*listener{}}
	p.healed = sync.NewCond(&p.mu)
	return p
}

type listener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l *listener) Addr() net.Addr { return &net.TCPAddr{} }
func (l *listener) Close() error   { close(l.closed); return nil }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) listen(addr string) net.Listener {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.listeners[addr] = &listener{make(chan net.Conn), make(chan struct{})}
	return p.listeners[addr]
}

// dialFrom returns the dial function of the node at an address. Each connection is two pipes with a relay between them,
// which delays or holds the data.
func (p *pipes) dialFrom(from string) func(context.Context, string) (net.Conn, error) {
	return func(_ context.Context, to string) (net.Conn, error) {
		p.mu.Lock()
		l := p.listeners[to]
		p.mu.Unlock()
		if l == nil { // no node has ever listened there
			return nil, syscall.EHOSTUNREACH
		}

		client, relayToClient := net.Pipe()
		relayToServer, server := net.Pipe()
		select {
		case l.conns <- server: // the listener has accepted
		case <-l.closed:
			return nil, syscall.ECONNREFUSED
		}
		go p.relay(relayToClient, relayToServer, from, to)
		go p.relay(relayToServer, relayToClient, from, to)
		return client, nil
	}
}

// relay copies one direction of a connection between two addresses from in to out, until in is closed. It delays the
// data by the network's latency, and holds it while either address is cut off. A queue keeps the sender from blocking.
func (p *pipes) relay(in, out net.Conn, addr1, addr2 string) {
	defer out.Close()
	queue := make(chan packet, 4096)
	go func() {
		defer close(queue)
		b := make([]byte, 32<<10)
		for {
			n, err := in.Read(b)
			if err != nil {
				return
			}
			arrives := time.Now().Add(time.Duration(p.delay.Load()))
			queue <- packet{slices.Clone(b[:n]), arrives}
		}
	}()

	// Deliver each packet after its delay, and only while neither end is cut off.
	for next := range queue {
		next.waitForArrival()
		p.mu.Lock()
		for p.cut[addr1] || p.cut[addr2] {
			p.healed.Wait()
		}
		p.mu.Unlock()
		_, _ = out.Write(next.data) // if the receiver has closed, the relay of the other direction tells the sender
	}
}

// waitForData waits until the data on its way has arrived.
func (p *pipes) waitForData() { time.Sleep(time.Duration(p.delay.Load())) }

func (p *pipes) cutOff(addr string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut[addr] = true
}

func (p *pipes) heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.cut)
	p.healed.Broadcast()
}
