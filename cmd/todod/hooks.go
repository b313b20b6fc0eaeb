//go:build !chaos

package main

import "todod/server"

// chaosHooks does nothing, except in a build for deploy/chaos.
func chaosHooks(*server.Config) error { return nil }
