package consensus

import (
	"testing"

	"todod/server/peer"
)

// A node answers pings before its log is open, and does not name the end of its log until then.
func TestOldCopyThatAnsweredEarlyIsRefused(t *testing.T) {
	g := &Group{peers: &peerHealth{progress: map[string]progress{}}}
	g.peers.recordProgress("n2", "first", 39)
	g.peers.recordProgress("n2", "second", 33)
	if r := g.AdmitProcess(peer.Identity{Node: "n2", Boot: "second", Last: 33}, true); r == nil || r.Reason != peer.Older {
		t.Errorf("a log that ends at 33 after 39 was applied: got %v, want a refusal", r)
	}
	// An intact folder has a replica that lags, and later passes the end that its log had at the start.
	for _, applied := range []uint64{30, 50} {
		g.peers.recordProgress("n2", "third", applied)
		if r := g.AdmitProcess(peer.Identity{Node: "n2", Boot: "third", Last: 39}, true); r != nil {
			t.Errorf("an intact folder at %d: %v", applied, r)
		}
	}
}
