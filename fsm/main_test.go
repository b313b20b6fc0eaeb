package fsm

import (
	"runtime/debug"
	"testing"
)

// The tests collect garbage as rarely as a node does, which saves a tenth of their time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
