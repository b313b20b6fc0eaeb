// The simulator shakes hands thousands of times. The post-quantum half of the key exchange would only slow it down.
// Without that half, Go would choose P-384, which costs far more than X25519.
//go:debug tlsmlkem=0
//go:debug tlsdemote256ecc=0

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
