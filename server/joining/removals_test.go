package joining

import (
	"context"
	"testing"

	"todod/server/datadir"
	"todod/server/peer"
)

// A removed node may lie. Its report is ignored if it has more reports against it than the node it accuses.
func TestReportsFromRemovedNodesAreIgnored(t *testing.T) {
	r := NewRemovals(map[string]datadir.Peer{"n1": {}, "n2": {}, "n4": {}})
	for id, removed := range map[string][]string{"n1": {"n4"}, "n2": {"n4"}, "n4": {"n1", "n2"}} {
		r.recordReport(peer.Identity{Node: id, Folder: id}, removed)
	}
	close(r.asked)
	nothing := func(string) bool { return false }
	for id, want := range map[string]bool{"n1": false, "n2": false, "n3": false, "n4": true} {
		if got := r.Removed(context.Background(), id, nothing); got != want {
			t.Errorf("%s: removed %v", id, got)
		}
	}
	r.recordReport(peer.Identity{Node: "n5", Folder: "n5"}, []string{"n3"})
	if !r.Removed(context.Background(), "n3", nothing) || r.Removed(context.Background(), "n3", func(by string) bool { return by == "n5" }) {
		t.Error("want a member's report to count and a removed node's report to be ignored")
	}
}
