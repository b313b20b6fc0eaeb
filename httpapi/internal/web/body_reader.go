package web

import (
	"io"
	"os"
	"time"
)

// bodyReader reads the body of a request. From its first read to its end, the request may be evicted. The deadline of a
// person's body grows by a second for each bytesPerSecond that have arrived.
type bodyReader struct {
	req        *Request
	deadline   time.Time
	credit     int  // bytes that have not extended the deadline yet
	isAwaited  bool // the request is in a queue of unfinished bodies
	isComplete bool
}

// begin sets the deadline of a request that began at a time.
func (b *bodyReader) begin(req *Request, began time.Time) {
	b.req = req
	b.deadline = began.Add(req.Server.Cfg.BodyTimeout)
	b.isComplete = req.HTTP.ContentLength == 0
	if !b.isComplete {
		// Also for a body that no handler reads, because net/http skips it to reach the next request.
		_ = req.Control().SetReadDeadline(b.deadline)
	}
}

func (b *bodyReader) Read(p []byte) (int, error) {
	if b.credit >= bytesPerSecond && !b.isComplete && !b.req.hold.IsStranger {
		b.extendDeadline()
	}
	if b.req.hold.Evicted() { // after extendDeadline, which may have replaced the deadline of the eviction
		return 0, os.ErrDeadlineExceeded
	}
	b.await()

	n, err := b.req.HTTP.Body.Read(p)
	b.credit += n
	if err == nil {
		return n, nil
	}

	b.endWait()
	b.isComplete = err == io.EOF
	if b.req.hold.Evicted() {
		return n, os.ErrDeadlineExceeded
	}
	return n, err
}

// extendDeadline turns the credit into time, for the body and for the answer after it.
func (b *bodyReader) extendDeadline() {
	b.deadline = b.deadline.Add(time.Duration(b.credit/bytesPerSecond) * time.Second)
	b.credit %= bytesPerSecond
	_ = b.req.Control().SetReadDeadline(b.deadline)
	_ = b.req.Control().SetWriteDeadline(b.deadline.Add(b.req.Server.answerTimeout()))
}

// discard reads the rest of the body, within the deadline that is set.
func (b *bodyReader) discard() {
	if !b.req.isRefused { // a refusal has no room to give up
		b.await()
	}
	_, err := io.Copy(io.Discard, b.req.HTTP.Body)
	b.endWait()
	b.isComplete = err == nil
}

func (b *bodyReader) await() {
	if !b.isAwaited && !b.isComplete {
		b.isAwaited = true
		b.req.Server.Requests.AwaitBody(&b.req.hold)
	}
}

func (b *bodyReader) endWait() {
	if b.isAwaited {
		b.isAwaited = false
		b.req.Server.Requests.EndWait(&b.req.hold)
	}
}
