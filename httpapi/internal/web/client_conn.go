package web

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

// connKey is the key of a request's connection in its context.
type connKey struct{}

// rememberConns makes the connections of a server known to its requests, without their layer of TLS.
func rememberConns(hs *http.Server) {
	connContext := hs.ConnContext
	hs.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		ctx = connContext(ctx, conn)
		if secure, ok := conn.(*tls.Conn); ok {
			conn = secure.NetConn() // closing TLS could block
		}
		return context.WithValue(ctx, connKey{}, conn)
	}
}

// longAgo is a deadline that ends a read or a write at once.
var longAgo = time.Unix(1, 0)

// clientConn implements budget.Client and connlimit.Client.
type clientConn struct{ req *Request }

// conn returns the connection, or nil if the request did not come through HTTPServer.
func (c clientConn) conn() net.Conn {
	conn, _ := c.req.HTTP.Context().Value(connKey{}).(net.Conn)
	return conn
}

func (c clientConn) LastSent() (time.Duration, bool) { return lastSent(c.conn()) }

func (c clientConn) StopReading() { _ = c.req.Control().SetReadDeadline(longAgo) }

func (c clientConn) Interrupt() {
	c.StopReading()
	_ = c.req.Control().SetWriteDeadline(longAgo)
}

func (c clientConn) Disconnect() {
	if conn := c.conn(); conn != nil {
		go conn.Close() // it waits for a running read or write
	}
}
