//go:build !chaos

package serve

import (
	"time"

	"todod/server"
)

// MachineClock returns the wall clock of this machine. A build for deploy/chaos can shift it.
func MachineClock() time.Time { return time.Now() }

// chaosHooks does nothing, except in a build for deploy/chaos.
func chaosHooks(*server.Config) error { return nil }
