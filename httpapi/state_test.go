package httpapi

import (
	"sync"
	"sync/atomic"
	"testing"

	"todod/httpapi/internal/web"
)

func TestEachServerHasItsOwnState(t *testing.T) {
	newCounter := func(*web.Server) *atomic.Int64 { return new(atomic.Int64) }
	counter := web.NewState(newCounter)
	busy, idle := &web.Server{}, &web.Server{}

	var users sync.WaitGroup
	for range 20 {
		users.Go(func() { counter.Of(busy).Add(1) })
	}
	users.Wait()

	if got := counter.Of(busy).Load(); got != 20 {
		t.Errorf("concurrent first uses counted to %d, want 20", got)
	}
	if got := counter.Of(idle).Load(); got != 0 {
		t.Errorf("another server has the count %d, want 0", got)
	}
	if got := web.NewState(newCounter).Of(busy).Load(); got != 0 {
		t.Errorf("another state of the same type has the count %d, want 0", got)
	}
}
