package server

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"
)

// skipInShort leaves a long test out of 'make race': the race detector takes four times as long, and others run the same code.
func skipInShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("left out of the short run")
	}
}

// first returns the first of two results.
func first[A, B any](a A, _ B) A { return a }

// lockedRand is a source of random numbers for many goroutines.
type lockedRand struct {
	mu sync.Mutex
	r  *rand.Rand
}

// intN returns a random number from 0 to below-1.
func (l *lockedRand) intN(below int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.r.IntN(below)
}

// lockedBuffer is a buffer for the logs of several nodes.
type lockedBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

// String returns all that was written so far.
func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.String()
}
