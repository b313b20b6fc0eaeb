package joining

import (
	"context"
	"testing"

	"todod/server/datadir"
	"todod/server/raft/peer"
)

// A removed node may lie. Its report is ignored if it has more reports against it than the node it accuses.
func TestReportsFromRemovedNodesAreIgnored(t *testing.T) {
	r := NewRemovals(map[string]datadir.Peer{"n1": {}, "n2": {}, "n4": {}})

	// n1 and n2 report the removal of n4, and n4 reports theirs.
	for id, removed := range map[string][]string{"n1": {"n4"}, "n2": {"n4"}, "n4": {"n1", "n2"}} {
		r.recordReport(peer.Identity{Node: id, Folder: id}, removed)
	}
	close(r.asked)                                       // all peers have been asked, so Removed does not wait
	knowsNoRemoval := func(string) bool { return false } // the caller's own record of removals
	for id, want := range map[string]bool{"n1": false, "n2": false, "n3": false, "n4": true} {
		if got := r.Removed(context.Background(), id, knowsNoRemoval); got != want {
			t.Errorf("Removed(%s) = %v, want %v", id, got, want)
		}
	}

	// A single report counts, unless the caller knows that the reporter was removed.
	r.recordReport(peer.Identity{Node: "n5", Folder: "n5"}, []string{"n3"})
	knowsN5Removed := func(reporter string) bool { return reporter == "n5" }
	if !r.Removed(context.Background(), "n3", knowsNoRemoval) || r.Removed(context.Background(), "n3", knowsN5Removed) {
		t.Error("want a member's report to count and a removed node's report to be ignored")
	}
}
