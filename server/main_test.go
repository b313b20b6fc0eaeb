// The simulator shakes hands thousands of times. The post-quantum half of the key exchange would only slow it down.
//go:debug tlsmlkem=0

package server

import (
	"runtime/debug"
	"testing"
)

// The tests collect garbage as rarely as a node does, which saves a tenth of their time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
