package consensus

import (
	"testing"
	"time"

	"todod/server/raft/peer"
)

// A node that restarts on an old copy of its data folder is refused, because its log ends before an entry that it had
// applied. That also holds if the new process has reported its lower applied index in a ping before its log was open.
func TestOldCopyThatAnsweredEarlyIsRefused(t *testing.T) {
	const inbound = true
	g := &Group{peers: &peerHealth{progress: map[string]Progress{}}}

	// Two processes run on the folder "key" in turn. The first reports the applied index 39, and the second only 33.
	g.peers.recordProgress("key", "first", 39)
	g.peers.recordProgress("key", "second", 33)
	oldCopy := peer.Identity{Node: "n2", Folder: "key", Boot: "second", Last: 33}
	if r := g.AdmitProcess(oldCopy, inbound); r == nil || r.Reason != peer.Older {
		t.Errorf("a log that ends at 33 after 39 was applied: got %v, want a refusal", r)
	}

	// A third process starts with a log that does end at 39. It is admitted whether its replica still lags (30), or has
	// passed that end by now (50).
	for _, applied := range []uint64{30, 50} {
		g.peers.recordProgress("key", "third", applied)
		if r := g.AdmitProcess(peer.Identity{Node: "n2", Folder: "key", Boot: "third", Last: 39}, inbound); r != nil {
			t.Errorf("an intact folder at %d: %v", applied, r)
		}
	}
}

// A node that is behind may still hear the old member. A refusal as its copy would stop the healthy replacement.
func TestReplacementIsNoCopy(t *testing.T) {
	const inbound = true
	old := &peerState{folder: "old key", bootID: "first", lastHeard: time.Now()}
	g := &Group{peers: &peerHealth{progress: map[string]Progress{}, nodes: map[string]*peerState{"n2": old}}}
	g.peers.recordProgress("old key", "first", 900)
	if r := g.AdmitProcess(peer.Identity{Node: "n2", Folder: "new key", Boot: "second", Last: 64}, inbound); r != nil {
		t.Errorf("a replacement with a new folder was refused: %v", r)
	}
}
