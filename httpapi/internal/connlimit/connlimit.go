// Package connlimit limits the client connections of an HTTP server and the bytes of its requests in progress. That leaves
// memory and file descriptors for the rest of the process.
package connlimit

import (
	"cmp"
	"container/list"
	"context"
	"log/slog"
	"math"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	// grace is how long a client may take to begin or continue a request before its connection is closed to make room.
	grace = 250 * time.Millisecond
	// maxWait is how long a new connection waits for room. The next ones wait in the kernel meanwhile.
	maxWait = 4 * grace
	// retryEvery is the pause between two attempts to find that room.
	retryEvery = time.Millisecond
	// crowdedFor is how long the server counts as crowded after it was at its limit.
	crowdedFor = time.Second
	// logEvery is the minimum interval between warnings about the limit.
	logEvery = time.Minute
)

// Limiter limits the connections of a server. At the limit, a new connection evicts the longest idle connection, or else the
// longest unfinished body of a stranger, or else the longest silent event stream, whose client reconnects and resumes.
// If nothing can be evicted within maxWait, the new connection is closed. Unix socket connections are exempt, so an
// administrator can always connect.
type Limiter struct {
	Requests Requests

	max          int
	log          *slog.Logger
	closedTotal  *prometheus.CounterVec
	crowdedUntil atomic.Pointer[time.Time] // nil until the limit is first reached

	mu         sync.Mutex
	open       map[net.Conn]*connection
	idle       list.List // of *connection, the longest idle first
	streams    list.List // of *connection, the longest silent first
	freeMemory int64     // of Sizes.Memory
	warnedAt   time.Time
}

type connection struct {
	net.Conn
	memory  int64      // bytes that it counts
	queue   *list.List // idle, streams, or nil while it has another request
	element *list.Element
	since   time.Time // when it joined the queue
}

// New returns a Limiter with metrics.
func New(sizes Sizes, reg prometheus.Registerer, log *slog.Logger) *Limiter {
	l := &Limiter{max: sizes.Connections, log: log, open: map[net.Conn]*connection{}}
	l.freeMemory = cmp.Or(sizes.Memory, math.MaxInt64)
	l.Requests.max = sizes.RequestBytes
	l.closedTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "todod_http_connections_closed_total",
		Help: "Client connections closed because of todod_http_connections_max: idle ones, event streams, and new ones that found no room.",
	},
		[]string{"kind"})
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
			func() float64 { return float64(l.max) }))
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

// IsCrowded reports whether the server has just been at its limit. Answers should then close their connections, because
// the eviction of an idle connection can cross its client's next request.
func (l *Limiter) IsCrowded(now time.Time) bool {
	until := l.crowdedUntil.Load()
	return until != nil && now.Before(*until)
}

// MaxConnections returns the limit.
func (l *Limiter) MaxConnections() int { return l.max }

// Sent records that the event stream of a request has just sent an event.
func (l *Limiter) Sent(r *http.Request) { l.enqueue(r, &l.streams) }

// Dismiss lets the connection of a request be evicted as if it were idle. Call it when the last answer has been sent.
func (l *Limiter) Dismiss(r *http.Request) { l.enqueue(r, &l.idle) }

// enqueue puts the connection of a request at the end of a queue. It ignores HTTP/2 connections, which carry other
// requests too and must not be evicted.
func (l *Limiter) enqueue(r *http.Request, to *list.List) {
	if r.ProtoMajor > 1 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if conn, ok := r.Context().Value(contextKey{}).(net.Conn); ok {
		l.open[conn].moveTo(to)
	}
}

// onStateChange is the server's ConnState hook. It admits or closes a new connection, and keeps track of which open
// connections are idle and so may be evicted.
func (l *Limiter) onStateChange(conn net.Conn, state http.ConnState) {
	if state == http.StateNew {
		l.admit(conn)
		return
	}

	meter, _ := socketOf(conn).(*meteredConn)
	meter.expectHeader(state == http.StateIdle)

	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.open[conn] // nil for an exempt or evicted connection
	switch state {
	case http.StateActive: // in no queue, so it cannot be evicted
		c.moveTo(nil)
	case http.StateIdle:
		c.moveTo(&l.idle)
	case http.StateClosed, http.StateHijacked:
		if c != nil {
			l.remove(c)
		}
	}
}

// admit waits until there is room for a new connection, or closes it. The server accepts no other connection meanwhile.
func (l *Limiter) admit(conn net.Conn) {
	if conn.LocalAddr().Network() == "unix" { // exempt, so that an administrator can always connect
		return
	}
	startMeter(conn, &l.Requests)

	c := &connection{Conn: conn, memory: memoryOf(conn)}
	deadline := time.Now().Add(maxWait)
	for !l.add(c) {
		isLate := time.Now().After(deadline)
		if l.makeRoom(isLate) {
			continue
		}
		if isLate {
			l.closedTotal.WithLabelValues("new").Inc()
			socketOf(conn).Close()
			return
		}
		time.Sleep(retryEvery)
	}
}

// add counts a new connection, unless the server is at its limit.
func (l *Limiter) add(c *connection) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.open) < l.max && c.memory <= l.freeMemory {
		l.open[c.Conn] = c
		l.freeMemory -= c.memory
		c.moveTo(&l.idle)
		return true
	}

	l.crowdedUntil.Store(new(time.Now().Add(crowdedFor)))
	if time.Since(l.warnedAt) > logEvery {
		l.warnedAt = time.Now()
		l.log.Warn("too many client connections: closing idle ones", "max", l.max)
	}
	return false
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
		c.since = time.Now()
	}
}

// makeRoom closes a connection, and reports whether its room is free. It spares event streams while another connection will
// soon give way, unless the new connection is late.
func (l *Limiter) makeRoom(isLate bool) bool {
	victim, hasIdle := l.takeIdle()
	if victim != nil {
		l.close(victim, "idle")
		return true
	}
	hasStranger := l.Requests.dropStranger()
	if (hasIdle || hasStranger) && !isLate {
		return false
	}

	victim = l.takeStream()
	if victim != nil {
		l.close(victim, "stream")
	}
	return victim != nil
}

// takeIdle removes the longest idle connection that is past its grace, and on which no request waits. Without one,
// hasIdle reports whether there are other idle connections.
func (l *Limiter) takeIdle() (victim *connection, hasIdle bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for e := l.idle.Front(); e != nil; e = e.Next() {
		c := e.Value.(*connection)
		if time.Since(c.since) < grace {
			break
		}
		if !hasUnread(socketOf(c.Conn)) {
			return l.remove(c), true
		}
	}
	return nil, l.idle.Len() > 0
}

// takeStream removes the longest silent event stream. It returns nil if there is none.
func (l *Limiter) takeStream() *connection {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.streams.Front(); e != nil {
		return l.remove(e.Value.(*connection))
	}
	return nil
}

// remove stops counting a connection, and returns it. The caller holds mu.
func (l *Limiter) remove(c *connection) *connection {
	c.moveTo(nil)
	delete(l.open, c.Conn)
	l.freeMemory += c.memory
	return c
}

func (l *Limiter) close(c *connection, kind string) {
	l.closedTotal.WithLabelValues(kind).Inc()
	socketOf(c.Conn).Close()
}

// hasUnread reports whether a request has arrived that the server did not read yet.
func hasUnread(conn net.Conn) bool {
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
