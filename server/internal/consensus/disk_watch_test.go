package consensus

import (
	"testing"
	"time"
)

// The pong of an older node has no RareProbes.
func TestOlderPeerNeedsDiskProbes(t *testing.T) {
	older := &peerState{bootID: "b", lastHeard: time.Now()}
	h := &peerHealth{nodes: map[string]*peerState{"n2": older}}
	if h.needNoProbes() {
		t.Error("probes are rare beside an older node")
	}
	older.down = true
	if !h.needNoProbes() {
		t.Error("probes are frequent for a node that is down")
	}
}
