// Package connlimit limits the client connections of an HTTP server, so that file descriptors are left for the files and the
// other connections of the process.
package connlimit

import (
	"container/list"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	// maxConnections bounds the memory that connections take, some 40 KiB for each event stream.
	maxConnections = 10_000
	// reserve is how many file descriptors are kept for files and peers. A node with peers has about 30 open. Unauthenticated
	// callers may take 256 more, and so may clients that have sent nothing yet. A process with few descriptors reserves half of
	// them.
	reserve = 768
	// logEvery is the minimum interval between warnings about the limit.
	logEvery = time.Minute
)

// Default returns how many connections the limit of file descriptors allows.
func Default() int {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return maxConnections
	}
	return int(min(maxConnections, files.Cur-min(files.Cur/2, reserve)))
}

// Limiter limits the connections of a server. At the limit, a new connection evicts the longest idle connection, or else the
// longest silent event stream, whose client reconnects and resumes. Connections with any other request are never closed. If
// nothing can be evicted, the new connection is closed. Unix socket connections are exempt, so an administrator can always
// connect.
type Limiter struct {
	max         int
	log         *slog.Logger
	closedTotal *prometheus.CounterVec

	mu       sync.Mutex
	open     map[net.Conn]*connection
	idle     list.List // of *connection, the longest idle first
	streams  list.List // of *connection, the longest silent first
	warnedAt time.Time
}

type connection struct {
	net.Conn
	queue   *list.List // idle, streams, or nil while it has another request
	element *list.Element
}

// New returns a Limiter for max connections, with metrics.
func New(max int, reg prometheus.Registerer, log *slog.Logger) *Limiter {
	l := &Limiter{max: max, log: log, open: map[net.Conn]*connection{}, closedTotal: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "todod_http_connections_closed_total",
		Help: "Client connections closed because of todod_http_connections_max: idle ones, event streams, and new ones that found no room.",
	},
		[]string{"kind"})}
	for _, kind := range []string{"idle", "stream", "new"} {
		l.closedTotal.WithLabelValues(kind) // exports the series with the value 0
	}
	reg.MustRegister(l.closedTotal,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "todod_http_connections", Help: "Open connections of clients."}, func() float64 {
			l.mu.Lock()
			defer l.mu.Unlock()
			return float64(len(l.open))
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "todod_http_connections_max",
			Help: "The most connections that clients may open.",
		},
			func() float64 { return float64(max) }))
	return l
}

type contextKey struct{}

// Watch limits the connections of a server that has not started.
func (l *Limiter) Watch(s *http.Server) {
	s.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, contextKey{}, conn)
	}
	s.ConnState = l.onStateChange
}

// Sent records that the event stream of a request has just sent an event. It ignores HTTP/2 connections, which carry other
// requests too and must not be evicted.
func (l *Limiter) Sent(r *http.Request) {
	if r.ProtoMajor > 1 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if conn, ok := r.Context().Value(contextKey{}).(net.Conn); ok {
		l.open[conn].moveTo(&l.streams)
	}
}

// onStateChange is the server's ConnState hook. It admits or closes a new connection, and keeps track of which open
// connections are idle and so may be evicted.
// l.open lacks exempt and evicted connections, and moveTo does nothing for the resulting nil.
func (l *Limiter) onStateChange(conn net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch state {
	case http.StateNew:
		if conn.LocalAddr().Network() == "unix" { // exempt, so that an administrator can always connect
			return
		}
		if len(l.open) < l.max || l.makeRoom() {
			c := &connection{Conn: conn}
			l.open[conn] = c
			c.moveTo(&l.idle)
			return
		}

		l.closedTotal.WithLabelValues("new").Inc()
		conn.Close()
	case http.StateActive: // in no queue, so it cannot be evicted
		l.open[conn].moveTo(nil)
	case http.StateIdle:
		l.open[conn].moveTo(&l.idle)
	case http.StateClosed, http.StateHijacked:
		l.open[conn].moveTo(nil)
		delete(l.open, conn)
	}
}

// moveTo puts a connection at the end of an eviction queue, or in none for nil. It ignores a closed connection.
func (c *connection) moveTo(to *list.List) {
	if c == nil {
		return
	}
	if c.queue != nil {
		c.queue.Remove(c.element)
	}
	c.queue = to
	if to != nil {
		c.element = to.PushBack(c)
	}
}

// makeRoom closes the longest idle connection on which no request waits, or else the longest silent event stream.
// It reports whether it closed one. The caller holds mu.
func (l *Limiter) makeRoom() bool {
	if time.Since(l.warnedAt) > logEvery {
		l.warnedAt = time.Now()
		l.log.Warn("too many client connections: closing idle ones", "max", l.max)
	}
	for e := l.idle.Front(); e != nil; e = e.Next() {
		if c := e.Value.(*connection); !hasUnread(c.Conn) {
			l.close(c, "idle")
			return true
		}
	}
	if e := l.streams.Front(); e != nil {
		l.close(e.Value.(*connection), "stream")
		return true
	}
	return false
}

func (l *Limiter) close(c *connection, kind string) {
	l.closedTotal.WithLabelValues(kind).Inc()
	c.moveTo(nil)
	delete(l.open, c.Conn)
	c.Close()
}

// hasUnread reports whether a request has arrived that the server did not read yet.
func hasUnread(conn net.Conn) bool {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	n := 0
	_ = raw.Control(func(fd uintptr) { // an error means that it is closed
		n, _, _ = syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
	})
	return n > 0
}
