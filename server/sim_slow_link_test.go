package server

import (
	"net"
	"slices"
	"time"
)

// simLink is one direction of a link with little bandwidth. All connections share its queue, so heartbeats wait in it too.
type simLink struct {
	rate  int // bytes a second
	delay time.Duration
	empty time.Time // when the queue is empty
}

const (
	simPacket = 3000
	// simQueue is how much data a connection may have in the queue of a link, as in a home router.
	simQueue = time.Second
)

// limitBandwidth sends all data from some nodes to others through one queue.
func (s *sim) limitBandwidth(from, to []string, rate int, delay time.Duration) {
	s.net.mu.Lock()
	defer s.net.mu.Unlock()
	link := &simLink{rate: rate, delay: delay, empty: time.Now()}
	for _, a := range from {
		for _, b := range to {
			s.net.narrow[[2]string{a + ":70", b + ":70"}] = link
		}
	}
}

// write sends data over the link in packets, and blocks while the queue is full. The caller holds net.mu.
func (l *simLink) write(c *simConn, b []byte) (int, error) {
	for data := range slices.Chunk(b, simPacket) {
		if excess := time.Until(l.empty) - simQueue; excess > 0 {
			c.net.mu.Unlock()
			time.Sleep(excess)
			c.net.mu.Lock()
		}
		if c.closed || c.broken || deadlinePassed(c.wrBy) {
			return 0, net.ErrClosed
		}

		const headerBytes = 64
		sendTime := time.Duration(len(data)+headerBytes) * time.Second / time.Duration(l.rate)
		leavesIn := max(time.Until(l.empty), 0) + sendTime // after the packets that are queued already
		l.empty = time.Now().Add(leavesIn)
		c.peer.receive(data, leavesIn+l.delay)
	}
	return len(b), nil
}

const (
	megabit = 1_000_000 / 8 // bytes a second
	mib     = 1 << 20
)
