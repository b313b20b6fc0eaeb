package consensus

import (
	"testing"
	"time"

	"todod/server/peer"
)

// A node answers pings before its log is open, and does not name the end of its log until then.
func TestOldCopyThatAnsweredEarlyIsRefused(t *testing.T) {
	g := &Group{peers: &peerHealth{progress: map[string]Progress{}}}
	g.peers.recordProgress("key", "first", 39)
	g.peers.recordProgress("key", "second", 33)
	if r := g.AdmitProcess(peer.Identity{Node: "n2", Folder: "key", Boot: "second", Last: 33}, true); r == nil || r.Reason != peer.Older {
		t.Errorf("a log that ends at 33 after 39 was applied: got %v, want a refusal", r)
	}
	// An intact folder has a replica that lags, and later passes the end that its log had at the start.
	for _, applied := range []uint64{30, 50} {
		g.peers.recordProgress("key", "third", applied)
		if r := g.AdmitProcess(peer.Identity{Node: "n2", Folder: "key", Boot: "third", Last: 39}, true); r != nil {
			t.Errorf("an intact folder at %d: %v", applied, r)
		}
	}
}

// A node that is behind may still hear the old member. A refusal as its copy would stop the healthy replacement.
func TestReplacementIsNoCopy(t *testing.T) {
	old := &peerState{folder: "old key", bootID: "first", lastHeard: time.Now()}
	g := &Group{peers: &peerHealth{progress: map[string]Progress{}, nodes: map[string]*peerState{"n2": old}}}
	g.peers.recordProgress("old key", "first", 900)
	if r := g.AdmitProcess(peer.Identity{Node: "n2", Folder: "new key", Boot: "second", Last: 64}, true); r != nil {
		t.Errorf("a replacement with a new folder was refused: %v", r)
	}
}
