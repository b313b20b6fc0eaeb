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

// clientConn implements budget.Client.
type clientConn struct{ req *Request }

// conn returns the connection, or nil if the request did not come through HTTPServer.
func (c clientConn) conn() net.Conn {
	conn, _ := c.req.HTTP.Context().Value(connKey{}).(net.Conn)
	return conn
}

func (c clientConn) LastSent() (time.Duration, bool) { return lastSent(c.conn()) }

func (c clientConn) Interrupt() {
	past := time.Unix(1, 0)
	_ = c.req.Control().SetReadDeadline(past)
	_ = c.req.Control().SetWriteDeadline(past)
}

func (c clientConn) Disconnect() {
	if conn := c.conn(); conn != nil {
		conn.Close()
	}
}
