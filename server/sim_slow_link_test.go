package server

import (
	"net"
	"slices"
	"time"
)

// simLink is one direction of a link with little bandwidth. All connections share its queue, so heartbeats wait in it too.
type simLink struct {
	bytesPerSecond int
	delay          time.Duration
	queueEmptyAt   time.Time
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
	link := &simLink{bytesPerSecond: rate, delay: delay, queueEmptyAt: time.Now()}
	for _, a := range from {
		for _, b := range to {
			s.net.slowLinks[[2]string{raftAddrOf(a), raftAddrOf(b)}] = link
		}
	}
}

// write sends data of the connection c over a link with limited bandwidth. Each packet waits in the link's queue for
// the packets before it. write blocks while the queue holds more than simQueue of sending time. The caller holds
// net.mu, which is released during that wait.
func (l *simLink) write(c *simConn, b []byte) (int, error) {
	for data := range slices.Chunk(b, simPacket) {
		if excess := time.Until(l.queueEmptyAt) - simQueue; excess > 0 {
			c.net.mu.Unlock()
			time.Sleep(excess)
			c.net.mu.Lock()
		}
		if c.closed || c.broken || deadlinePassed(c.writeDeadline) {
			return 0, net.ErrClosed
		}

		const headerBytes = 64
		sendTime := time.Duration(len(data)+headerBytes) * time.Second / time.Duration(l.bytesPerSecond)
		leavesIn := max(time.Until(l.queueEmptyAt), 0) + sendTime // after the packets that are queued already
		l.queueEmptyAt = time.Now().Add(leavesIn)
		c.peer.receive(data, leavesIn+l.delay)
	}
	return len(b), nil
}

const (
	megabit = 1_000_000 / 8 // bytes a second
	mib     = 1 << 20
)
