// Package tasks provides a goroutine group and a gate. Both can be closed safely while callers still try to enter.
package tasks

import "sync"

// Group is a WaitGroup that refuses new goroutines once closed.
type Group struct {
	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

// Go runs f in a goroutine. It returns false, without running f, once the group is closed.
func (c *Group) Go(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.wg.Go(f)
	return true
}

// Close refuses new goroutines and waits for the running ones.
func (c *Group) Close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.wg.Wait()
}
