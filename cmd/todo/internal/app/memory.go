package app

import "runtime/debug"

// CollectOften lets garbage grow only to a quarter of the live heap, until restore is called. It is for commands that hold
// all values of a list, whose memory Go's default would double. Other commands start sooner without it.
func CollectOften() (restore func()) {
	const quarter, goDefault = 25, 100
	debug.SetGCPercent(quarter)
	return func() { debug.SetGCPercent(goDefault) }
}
