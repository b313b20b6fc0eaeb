//go:build !chaos

package main

import (
	"time"

	"todod/server"
)

// machineClock returns the wall clock of this machine. A build for deploy/chaos can shift it.
func machineClock() time.Time { return time.Now() }

// chaosHooks does nothing, except in a build for deploy/chaos.
func chaosHooks(*server.Config) error { return nil }
