package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// Client makes calls to one peer over a connection that it opens when needed. It may be used concurrently.
type Client struct {
	port  *Port
	id    string
	bulk  *Client // has a second connection for long messages, so that short ones do not wait behind them; nil in itself
	pacer pacer

	mu      sync.Mutex
	conn    *callConn
	dialing *dialing
	closed  bool
}

// dialing is an attempt to connect, shared by all callers that wait for it.
type dialing struct {
	done chan struct{}
	conn *callConn
	err  error
}

// unsent is the error of a call that cannot have arrived.
type unsent struct{ error }

func (e unsent) Unwrap() error { return e.error }

// Sent reports whether a failed call may have arrived.
func Sent(err error) bool {
	_, isUnsent := errors.AsType[unsent](err)
	return !isUnsent
}

// ErrBroken is returned when the connection ends while a call waits for its reply.
var ErrBroken = errors.New("the connection to the peer broke")

// Call sends a request and returns the reply. After an error, Sent tells whether the request may have arrived. The
// error wraps a *Refused if the peer refused this node.
func (c *Client) Call(ctx context.Context, kind uint8, body []byte) ([]byte, error) {
	via := c
	var pacedBy *Client
	if len(body) > largeWrite { // a long request is paced on a second connection, so that short calls do not wait
		via = c.bulk
		pacedBy = c
	}
	sent, err := via.start(ctx, pacedBy, kind, body)
	if err != nil {
		return nil, err
	}
	return sent.await(ctx)
}

// Download is Call for a short request with a long reply. It takes as long as the link needs, and fails after 10 s in which
// nothing arrives.
func (c *Client) Download(ctx context.Context, kind uint8, body []byte) ([]byte, error) {
	sent, err := c.bulk.start(ctx, nil, kind, body)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // cancels the wait after streamTimeout of silence
		defer cancel()
		for remaining := streamTimeout; remaining > 0; remaining = streamTimeout - time.Since(sent.conn.lastHeard()) {
			select {
			case <-time.After(remaining):
			case <-ctx.Done():
				return
			}
		}
	}()
	return sent.await(ctx)
}

// sentCall is a call that waits for its reply.
type sentCall struct {
	conn   *callConn
	number uint64
	reply  chan []byte
	began  time.Time
}

// start sends a request. A long request is sent in pieces, at the rate that paced has measured for the link. paced is nil
// for a short request.
func (c *Client) start(ctx context.Context, paced *Client, kind uint8, body []byte) (sentCall, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return sentCall{}, unsent{err}
	}
	s := sentCall{conn: conn, began: time.Now()}
	s.number, s.reply = conn.begin()
	if err := conn.send(ctx, paced, s.number, kind, body); err != nil {
		conn.forget(s.number)
		return sentCall{}, fmt.Errorf("%w: %v", ErrBroken, err)
	}
	return s, nil
}

// await waits for the reply to a call. It fails with ErrBroken if the connection ends first, or with the error of ctx.
func (s sentCall) await(ctx context.Context) ([]byte, error) {
	select {
	case b := <-s.reply:
		return b, nil
	case <-s.conn.ended:
		select { // the reply may have come just before the end
		case b := <-s.reply:
			return b, nil
		default:
			return nil, ErrBroken
		}
	case <-ctx.Done():
		s.conn.forget(s.number)
		// TCP takes minutes to detect a dead peer or path. Later calls must not wait for that.
		if s.conn.stalledSince(s.began) {
			s.conn.Close()
		}
		return nil, ctx.Err()
	}
}

// Peer returns the identity of the newest connection's peer, and whether the connection is still open.
func (c *Client) Peer() (peer Identity, connected bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == nil {
		return Identity{}, false
	}
	return c.conn.peer, c.conn.alive()
}

// connect returns the client's open connection, or dials a new one. Concurrent callers share one attempt.
func (c *Client) connect(ctx context.Context) (*callConn, error) {
	c.mu.Lock()
	if c.conn != nil && c.conn.alive() {
		defer c.mu.Unlock()
		return c.conn, nil
	}
	if c.closed {
		c.mu.Unlock()
		return nil, net.ErrClosed
	}

	attempt := c.dialing
	if attempt == nil {
		attempt = &dialing{done: make(chan struct{})}
		c.dialing = attempt
		if !c.port.spawn(func() { c.dial(attempt) }) { // the port is closed
			c.dialing = nil
			c.mu.Unlock()
			return nil, net.ErrClosed
		}
	}
	c.mu.Unlock()

	select {
	case <-attempt.done:
		return attempt.conn, attempt.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// dial connects to the peer, and starts the goroutine that reads replies. It stores the result in attempt, and wakes
// the callers that wait for it.
func (c *Client) dial(attempt *dialing) {
	ctx, cancel := context.WithTimeout(c.port.ctx, dialTimeout)
	defer cancel()
	opened, err := c.port.dial(ctx, streamCalls, c.id)
	c.mu.Lock()
	c.dialing = nil
	switch {
	case err != nil:
		attempt.err = err
	case c.closed:
		opened.Close()
		attempt.err = net.ErrClosed
	default:
		attempt.conn = newCallConn(opened.Conn, opened.peer)
		c.conn = attempt.conn
	}
	c.mu.Unlock()
	if attempt.conn != nil && !c.port.spawn(func() { c.serve(attempt.conn) }) {
		attempt.conn.Close()
		attempt.conn, attempt.err = nil, net.ErrClosed
	}
	close(attempt.done)
}

// serve reads replies until the connection ends, and then reports that.
func (c *Client) serve(conn *callConn) {
	stop := context.AfterFunc(c.port.ctx, func() { conn.Close() })
	defer stop()
	conn.read()
	if c.port.cfg.Lost != nil {
		c.port.cfg.Lost(conn.peer)
	}
}

func (c *Client) close() {
	if c.bulk != nil {
		c.bulk.close()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.conn != nil {
		c.conn.Close()
	}
}

const (
	// dialTimeout bounds an attempt to connect, with its handshake.
	dialTimeout = 2 * time.Second
	// stallTimeout is the silence after which a timed-out call closes its connection.
	stallTimeout = 900 * time.Millisecond
)
