package raftlog

import (
	"sync"
	"sync/atomic"
)

// TermLock holds a term, and keeps it from changing while locked. The zero value is unlocked.
//
// The lock is held during a disk write. Its callers wait on a channel, because a wait for a mutex would stop
// the virtual time of tests.
type TermLock struct {
	sync.Mutex // taken after the channel; it only excludes programs that lock this field directly

	now     atomic.Uint64
	created sync.Once
	held    chan struct{} // has a value while locked
}

// Load returns the term.
func (t *TermLock) Load() uint64 { return t.now.Load() }

// Lock waits until the lock is free, and takes it.
func (t *TermLock) Lock() {
	t.channel() <- struct{}{}
	t.Mutex.Lock()
}

// TryLock takes the lock if it is free, and reports whether it did.
func (t *TermLock) TryLock() bool {
	select {
	case t.channel() <- struct{}{}:
	default:
		return false
	}

	if !t.Mutex.TryLock() {
		<-t.channel()
		return false
	}
	return true
}

// Unlock frees the lock.
func (t *TermLock) Unlock() {
	t.Mutex.Unlock()
	<-t.channel()
}

func (t *TermLock) channel() chan struct{} {
	t.created.Do(func() { t.held = make(chan struct{}, 1) })
	return t.held
}
