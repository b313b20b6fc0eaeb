package budget

import (
	"errors"
	"io"
	"time"
)

const (
	// StallLimit is how long a client must have made no progress before it may be evicted. It outlasts a lost packet,
	// and is shorter than the time for which clients retry.
	StallLimit = 2 * time.Second
	// interruptGrace is how long an interrupted call may take to return before its connection is closed.
	interruptGrace = time.Second
)

// ErrEvicted ends the transfer of a client that has stalled while its room was needed.
var ErrEvicted = errors.New("the client has stalled")

// Client is the connection of a request. Its methods are called from other goroutines, and only while the request is
// in a read or a write. They must not block.
type Client interface {
	// LastSent returns how long ago the connection last sent data, if that is known. A write may block for long although
	// the client reads, because the socket's buffer has to empty first.
	LastSent() (ago time.Duration, known bool)
	// Interrupt makes the read or write fail.
	Interrupt()
	// Disconnect closes the connection. With HTTP/2, Interrupt has no effect while the whole connection is blocked.
	Disconnect()
}

// blockedCall is a read from a client, or a write to it, that has not returned.
type blockedCall struct {
	since   time.Time
	isWrite bool
}

// evict interrupts the client that has stalled longest. It returns a channel that is closed once its room is free, or
// nil if all clients make progress.
func (b *Budget) evict() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	victim := b.longestStalled()
	if victim == nil {
		return nil
	}

	victim.ended = make(chan struct{})
	victim.client.Interrupt()
	time.AfterFunc(interruptGrace, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if _, isBlocked := b.blocked[victim]; isBlocked {
			victim.client.Disconnect()
		}
	})
	return victim.ended
}

// longestStalled returns the share that evict chooses, or nil. The caller holds mu.
func (b *Budget) longestStalled() (victim *Share) {
	longest := StallLimit
	for s, call := range b.blocked {
		stalled := time.Since(call.since)
		if stalled < longest || s.ended != nil {
			continue
		}
		if ago, known := s.client.LastSent(); known && call.isWrite {
			stalled = min(stalled, ago)
		}
		if stalled >= longest {
			victim = s
			longest = stalled
		}
	}
	return victim
}

// watch runs a read or a write during which the share may be evicted.
func (s *Share) watch(isWrite bool, call func([]byte) (int, error), p []byte) (n int, err error) {
	b := s.budget
	b.mu.Lock()
	b.blocked[s] = blockedCall{since: time.Now(), isWrite: isWrite}
	b.mu.Unlock()

	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.blocked, s)
		if s.ended != nil {
			err = ErrEvicted
		}
	}()
	return call(p)
}

type watchedReader struct {
	share *Share
	from  io.Reader
}

func (r watchedReader) Read(p []byte) (int, error) {
	const isWrite = false
	return r.share.watch(isWrite, r.from.Read, p)
}

type watchedWriter struct {
	share *Share
	to    io.Writer
}

func (w watchedWriter) Write(p []byte) (int, error) {
	const isWrite = true
	return w.share.watch(isWrite, w.to.Write, p)
}
