package peer

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// All connections to a peer share the queue in front of a slow link. TCP fills that queue, and heartbeats then wait in it for longer
// than an election timeout. So large writes go out in pieces, and a probe follows a piece: an empty call on the connection for
// calls. Its answer shows that the piece has left the queue, and how long that took. The bytes in flight are limited to what the
// link carries in one round trip and queueTarget, as in LEDBAT (RFC 6817). Every release answers a call that it does not know.
const (
	// largeWrite is the size above which a write is paced. Smaller ones never wait, and few of them are in flight at a time.
	largeWrite = 4 << 10
	// queueTarget is how long a heartbeat may wait behind large writes. Together with the round trip, it must stay well below
	// the election timeout.
	queueTarget = 75 * time.Millisecond
	// firstWindow takes about queueTarget at 1 Mbit/s. A larger window shrinks to it within windowMemory of idle time.
	firstWindow  = 8 << 10
	windowMemory = time.Second
	// A window has windowPieces pieces of minPiece to maxPiece bytes, and at least two.
	windowPieces       = 8
	minPiece, maxPiece = 2 << 10, 128 << 10
	// A window is at most lanWindow plus one round trip at maxRate bytes a second. That much is queued if a fast link turns slow.
	lanWindow, maxRate = 256 << 10, 64 << 20
	// probeGap is the time after which even a short piece gets a probe.
	probeGap = 20 * time.Millisecond
	// basePeriod is how often the queue is drained, to measure the round trip without it. That happens on multiples of the clock,
	// so that all senders who share a link drain it together.
	basePeriod = 5 * time.Second
	// minPause is the shortest pause between pieces that is worth a timer.
	minPause = 2 * time.Millisecond

	// callProbe is the kind of a probe. Never change it.
	callProbe = 255
)

var errNoProgress = errors.New("the peer has not confirmed any data in time")

// pacer limits the bytes of large writes that are in flight to one peer. The zero value is ready to use.
type pacer struct {
	mu          sync.Mutex
	window      int
	inFlight    int           // bytes that no answer has confirmed
	unprobed    int           // those of them that no probe follows yet
	openProbes  int           // without an answer
	baseRTT     time.Duration // the shortest round trip of this period
	period      time.Time
	measured    bool          // baseRTT is of this period
	doubted     bool          // the last measurement was much longer than baseRTT, and is repeated
	nextPieceAt time.Time     // when the next piece is due
	probedAt    time.Time     // when the last probe was due
	activeAt    time.Time     // when the last piece was due, or the last probe ended
	answeredAt  time.Time     // when the last answer came
	changed     chan struct{} // closed when a probe ends; nil unless a writer waits
}

// piece is the permission to write size bytes. If probeBytes is not 0, a probe for that many bytes must follow.
type piece struct {
	size, probeBytes int
	inFlight         int // including this piece
}

// writePaced passes b in pieces to write, which writes to conn. It fails if ctx ends, or if the peer answers no probe
// for streamTimeout. The pieces are paced, so that heartbeats do not queue behind b on a slow link. A probe is an empty
// call whose answer confirms the pieces before it.
func (c *Client) writePaced(ctx context.Context, conn net.Conn, b []byte, write func([]byte) (int, error)) (n int, err error) {
	for began := time.Now(); n < len(b) && err == nil; {
		c.pacer.awaitKernel(conn) // a probe must not overtake pieces that TCP still holds back
		var next piece
		if next, err = c.pacer.await(ctx, len(b)-n, began); err != nil {
			break
		}
		var wrote int
		wrote, err = write(b[n : n+next.size])
		n += wrote
		if next.probeBytes > 0 {
			c.probe(ctx, next)
		}
	}
	return n, err
}

// probe sends a probe before it returns, so that no later piece gets in front of it. A goroutine waits for the answer.
func (c *Client) probe(ctx context.Context, after piece) {
	sent, err := c.start(ctx, nil, callProbe, nil)
	if err != nil || !c.port.spawn(func() {
		ctx, cancel := context.WithTimeout(c.port.ctx, streamTimeout)
		defer cancel()
		_, err := sent.await(ctx)
		c.pacer.confirm(after, time.Since(sent.began), err == nil)
	}) {
		c.pacer.confirm(after, 0, false)
	}
}

// awaitKernel waits for up to a round trip while TCP holds back earlier pieces. Probes would overtake them and show an empty queue,
// and TCP would later send them at its own pace. A short round trip leaves enough time for that.
func (p *pacer) awaitKernel(conn net.Conn) {
	const polls = 16
	p.mu.Lock()
	pause := p.baseRTT / polls
	maxUnsent := max(p.window/windowPieces, minPiece)
	p.mu.Unlock()
	for i := 0; i < polls && pause >= minPause && unsentBytes(conn) > maxUnsent; i++ {
		time.Sleep(pause)
	}
}

// await waits until a piece of up to want bytes may be written. It fails with errNoProgress once streamTimeout has
// passed since both began, the start of the write, and the peer's last answer.
func (p *pacer) await(ctx context.Context, want int, began time.Time) (piece, error) {
	for {
		p.mu.Lock()
		remaining := streamTimeout - min(time.Since(began), time.Since(p.answeredAt))
		if remaining <= 0 {
			p.mu.Unlock()
			return piece{}, errNoProgress
		}

		next, pause := p.reserve(want, time.Now())
		if next.size > 0 {
			p.mu.Unlock()
			return next, nil
		}

		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed := p.changed
		p.mu.Unlock()

		select {
		case <-changed:
		case <-time.After(min(pause, remaining)):
		case <-ctx.Done():
			return piece{}, ctx.Err()
		}
	}
}

// reserve takes the next piece of up to want bytes from the send window, and decides whether a probe follows it. A
// probe is an empty call whose answer confirms the bytes before it. If nothing may be sent yet, reserve returns an
// empty piece and how long to wait at most. The caller holds mu.
func (p *pacer) reserve(want int, now time.Time) (next piece, pause time.Duration) {
	period := now.Truncate(basePeriod)
	if p.openProbes == 0 {
		p.resume(now, period)
	}
	windowShare := max(p.window/windowPieces, minPiece)
	isFastLink := p.baseRTT < minPause && p.window >= lanWindow
	if isFastLink { // it needs few probes, and each costs as much CPU as 32 KiB
		windowShare = p.window / 2
	}
	size := min(want, windowShare, maxPiece)
	windowFull := p.inFlight+size > p.window
	mustDrain := !period.Equal(p.period)               // each period measures the round trip with an empty queue
	if p.openProbes > 0 && (windowFull || mustDrain) { // the end of a probe cuts this wait short
		return piece{}, streamTimeout
	}
	if pause = p.nextPieceAt.Sub(now); pause > minPause {
		return piece{}, pause
	}

	// Spread a window over a round trip. Written at once, all of it would be in the queue.
	p.nextPieceAt = now.Add(max(pause, 0) + p.baseRTT*time.Duration(size)/time.Duration(p.window))
	p.activeAt = now
	p.inFlight += size
	p.unprobed += size

	next = piece{size: size, inFlight: p.inFlight}
	if p.unprobed >= windowShare || now.Sub(p.probedAt) >= probeGap {
		next.probeBytes = p.unprobed
		p.unprobed = 0
		p.probedAt = now
		p.openProbes++
	}
	return next, 0
}

// resume adjusts the pacer to the time that the link was idle, because old measurements may no longer hold. The window
// is how many bytes may be in flight. period is the start of the current period of measurement. The caller holds mu,
// and no probe of the round trip awaits its answer.
func (p *pacer) resume(now, period time.Time) {
	idle := now.Sub(p.activeAt)
	switch {
	case p.window == 0: // the first write
		p.window = firstWindow
	case p.window > firstWindow: // the window decays over windowMemory of idle time
		p.window = max(firstWindow, scale(p.window, max(windowMemory-idle, 0), windowMemory))
	}
	if idle > p.baseRTT+queueTarget { // all that was sent has had time to arrive
		p.inFlight, p.unprobed = 0, 0
	}
	p.activeAt = now
	if !period.Equal(p.period) {
		p.period = period
		p.measured = false // the base round trip is measured again in each period
	}
}

// confirm records the outcome of the probe that followed a piece, wakes waiting writers and resizes the send window.
// The window halves if the probe got no answer, shrinks if the round trip rtt shows more queueing than queueTarget, and
// otherwise may grow. A probe is an empty call that measures the round trip, and the window is how many bytes may be in
// flight.
func (p *pacer) confirm(probed piece, rtt time.Duration, answered bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.openProbes--
	p.inFlight -= probed.probeBytes
	p.activeAt = time.Now()
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
	if !answered {
		p.window = max(p.window/2, 2*minPiece)
		return
	}
	p.answeredAt = p.activeAt
	p.measure(rtt)
	targetRTT := p.baseRTT + queueTarget
	idealWindow := scale(probed.inFlight, targetRTT, max(rtt, time.Microsecond)) // the bytes that the link carries in targetRTT
	if rtt > targetRTT {
		// Shrink at most in proportion: with little in flight idealWindow is unreliable, as the delay may be on the return path.
		proportional := scale(p.window, targetRTT, rtt)
		p.window = max(min(p.window, idealWindow), proportional, 2*minPiece)
	} else {
		// The bytes in flight are whole pieces, so a small window could not grow without the extra minPiece.
		grown := min(idealWindow+minPiece, p.window+probed.probeBytes)
		maxWindow := lanWindow + scale(maxRate, p.baseRTT, time.Second) // bounds the queue if a fast link turns slow
		p.window = min(max(p.window, grown), maxWindow)
	}
}

// measure updates baseRTT. One delayed answer would allow a longer queue for a whole period, so a rise must be measured twice.
// The caller holds mu.
func (p *pacer) measure(trip time.Duration) {
	switch {
	case p.measured:
		p.baseRTT = min(p.baseRTT, trip)
	case p.baseRTT > 0 && trip > p.baseRTT+queueTarget/3 && !p.doubted:
		p.doubted = true
		p.period = time.Time{} // forces a new measurement
	default:
		p.doubted = false
		p.baseRTT = trip
	}
	p.measured = true
}

// scale returns bytes * a / b, and at most 1 GiB.
func scale(bytes int, a, b time.Duration) int {
	return int(min(float64(bytes)*float64(a)/float64(b), 1<<30))
}
