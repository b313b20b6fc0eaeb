package tasks

import (
	"context"
	"sync"
)

// Gate admits callers until it is closed, for example to replace a resource that they use.
type Gate struct {
	mu      sync.Mutex
	callers int
	empty   chan struct{} // created by Close, closed by the last caller that leaves; nil while the gate is open
}

// Enter lets a caller in. It returns false if the gate is closed.
func (g *Gate) Enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.empty != nil {
		return false
	}
	g.callers++
	return true
}

// Leave releases a successful Enter.
func (g *Gate) Leave() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.callers--
	if g.callers == 0 && g.empty != nil {
		close(g.empty)
	}
}

// Close refuses new callers and waits until the others have left. It returns false if ctx ends first. Only one goroutine at a
// time may close the gate.
func (g *Gate) Close(ctx context.Context) bool {
	g.mu.Lock()
	empty := make(chan struct{})
	g.empty = empty
	if g.callers == 0 {
		close(empty)
	}
	g.mu.Unlock()
	select {
	case <-empty:
		return true
	case <-ctx.Done():
		return false
	}
}

// Open lets callers in again.
func (g *Gate) Open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.empty = nil
}
