package kv

import (
	"context"
	"sync"

	"todod/httpapi/api"
)

// abandonedWrites tracks the writes whose callers have left, while their request is still retried for other callers.
// Such a write could arrive after its caller's next write of the key, and undo that.
type abandonedWrites struct {
	ended sync.Map // by key: a channel that is closed when all such requests have ended
}

// add records an abandoned write of a key. requestEnded is closed when its request has ended.
func (a *abandonedWrites) add(key string, requestEnded <-chan struct{}) {
	allEnded := make(chan struct{})
	earlier, hasEarlier := a.ended.Swap(key, allEnded)
	go func() {
		<-requestEnded
		if hasEarlier {
			<-earlier.(chan struct{})
		}
		a.ended.CompareAndDelete(key, allEnded)
		close(allEnded)
	}()
}

// await waits until the abandoned writes of a key have ended. It fails if ctx ends first.
func (a *abandonedWrites) await(ctx context.Context, key string) error {
	allEnded, ok := a.ended.Load(key)
	if !ok {
		return nil
	}
	select {
	case <-allEnded.(chan struct{}):
		return nil
	case <-ctx.Done():
		return endedError(ctx, api.NotApplied)
	}
}
