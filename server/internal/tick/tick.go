package server

import (
	"context"
	"time"
)

// wait pauses for d. It returns false if ctx ends first.
func wait(ctx context.Context, d time.Duration) bool { return waitOr(ctx, d, nil) }

// untilTick returns the pause of a loop that runs every d. It ends when the clock shows a multiple of d. So the loops of a node
// share their wake-ups, which are most of an idle node's CPU time.
func untilTick(d time.Duration) time.Duration {
	pause := d - time.Duration(time.Now().UnixNano())%d
	if pause < d/8 {
		pause += d
	}
	return pause
}

// waitOr is like wait, but also returns true when early is signaled.
func waitOr(ctx context.Context, d time.Duration, early <-chan struct{}) bool {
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
