package peer

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// raftLayer is Raft's stream layer on a port.
type raftLayer struct {
	port   *Port
	accept chan net.Conn
	closed chan struct{}
	once   sync.Once
}

var _ raft.StreamLayer = (*raftLayer)(nil)

// RaftLayer returns the stream layer for a new Raft. It gets all streams that peers open from now on. The address of a
// node in Raft's configuration is its ID.
func (p *Port) RaftLayer() raft.StreamLayer {
	l := &raftLayer{port: p, accept: make(chan net.Conn), closed: make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.raft = l
	return l
}

// toRaft hands a stream that a peer has opened to Raft's Accept. It closes the stream if Raft does not run.
func (p *Port) toRaft(conn net.Conn, from Identity) {
	inbound := &inboundStream{Conn: conn, port: p, from: from}
	p.mu.Lock()
	layer := p.raft
	p.streams[inbound] = true
	p.mu.Unlock()
	if layer == nil {
		inbound.Close()
		return
	}
	select {
	case layer.accept <- inbound:
	case <-layer.closed:
		inbound.Close()
	case <-p.ctx.Done():
		inbound.Close()
	}
}

// RaftStreams returns how many streams of another process this node's Raft has not read to the end. Once it is 0 for a
// dead process, everything that it sent is in the log or lost.
func (p *Port) RaftStreams(boot string) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for t := range p.streams {
		if t.from.Boot == boot {
			n++
		}
	}
	return n
}

// HangUp closes the streams that a node has opened to this node's Raft.
func (p *Port) HangUp(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for t := range p.streams {
		if t.from.Node == id {
			t.Conn.Close() // not t.Close: the stream stays in p.streams until Raft stops reading it
		}
	}
}

// inboundStream is an inbound Raft connection. Closing it unregisters it from the port.
type inboundStream struct {
	net.Conn
	port *Port
	from Identity
	once sync.Once
}

func (t *inboundStream) Close() error {
	t.once.Do(func() {
		t.port.drop(t.Conn)
		t.port.mu.Lock()
		defer t.port.mu.Unlock()
		delete(t.port.streams, t)
	})
	return nil
}

func (l *raftLayer) Accept() (net.Conn, error) {
	select {
	case conn := <-l.accept:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *raftLayer) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Dial opens a Raft stream to a node, whose address in Raft's configuration is its ID.
func (l *raftLayer) Dial(id raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(l.port.ctx, min(timeout, dialTimeout))
	defer cancel()
	s, err := l.port.dial(ctx, streamRaft, string(id))
	if err != nil {
		return nil, err
	}
	if !l.port.register(s.Conn, s.peer) {
		return nil, net.ErrClosed
	}
	if refused := l.port.cfg.Admit(ctx, s.peer, outboundConn); refused != nil { // the peer may have been removed since the handshake
		l.port.drop(s.Conn)
		return nil, refused
	}
	return &dialled{Conn: s.Conn, port: l.port, to: l.port.Client(string(id))}, nil
}

// dialled is an outbound Raft connection. It closes with the port, since peers wait for a dead leader's streams to end. It also
// closes when the port forgets the node. Raft would otherwise pool three connections for every former member.
type dialled struct {
	net.Conn
	port  *Port
	to    *Client
	limit time.Duration // that Raft gave the current message
}

// streamTimeout is how long a write to a Raft stream may block. Raft has no deadline for a pipeline. Its deadline for a snapshot
// grows by 10 s for each 256 KiB, which may be hours after a machine lost power.
const streamTimeout = 10 * time.Second

func (d *dialled) SetDeadline(t time.Time) error {
	d.limit = time.Until(t)
	return d.Conn.SetDeadline(t)
}

// Write paces a large write. Raft's time limit for the message begins again with each piece.
func (d *dialled) Write(b []byte) (int, error) {
	if len(b) <= largeWrite {
		return d.write(b)
	}
	return d.to.writePaced(d.port.ctx, d.Conn, b, func(piece []byte) (int, error) {
		d.Conn.SetDeadline(time.Now().Add(max(d.limit, streamTimeout)))
		return d.write(piece)
	})
}

func (d *dialled) write(b []byte) (int, error) {
	stuck := time.AfterFunc(streamTimeout, func() { d.Conn.Close() })
	defer stuck.Stop()
	return d.Conn.Write(b)
}

func (d *dialled) Close() error {
	d.port.drop(d.Conn)
	return nil
}

func (l *raftLayer) Addr() net.Addr { return address(l.port.cfg.Self().Node) }

// address is a net.Addr that returns its text unchanged.
type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }
