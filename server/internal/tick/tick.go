// Package tick paces the loops of a node.
package tick

import (
	"context"
	"time"
)

// Wait pauses for d. It returns false if ctx ends first.
func Wait(ctx context.Context, d time.Duration) bool { return WaitOr(ctx, d, nil) }

// Until returns the pause of a loop that runs every d. It ends when the clock shows a multiple of d. So the loops of a node
// share their wake-ups, which are most of an idle node's CPU time.
func Until(d time.Duration) time.Duration {
	pause := d - time.Duration(time.Now().UnixNano())%d
	if pause < d/8 {
		pause += d
	}
	return pause
}

// WaitOr is like Wait, but also returns true when early is signaled.
func WaitOr(ctx context.Context, d time.Duration, early <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-early:
		return true
	case <-ctx.Done():
		return false
	}
}
