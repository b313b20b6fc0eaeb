package main

import (
	"testing"

	"todod/httpapi/api"
)

// join gives its advice, and configures keepalived, from the state of a node that may still be applying the log.
func TestHasCaughtUp(t *testing.T) {
	for _, c := range []struct {
		name    string
		applied uint64
		members []api.Member
		want    bool
	}{
		{"no log yet", 0, nil, false},
		{"the configuration is logged, the rows are not applied", 2, []api.Member{{ID: "n1", Applied: 9}, {ID: "n3", Applied: 2}}, false},
		{"the leader has not answered", 2, []api.Member{{ID: "n1"}, {ID: "n3", Applied: 2}}, false},
		{"the configuration lacks the node", 9, []api.Member{{ID: "n1", Applied: 9}}, false},
		{"level with the leader", 9, []api.Member{{ID: "n1", Applied: 9}, {ID: "n2"}, {ID: "n3", Applied: 9}}, true},
		{"past the leader's last answer", 40, []api.Member{{ID: "n1", Applied: 9}, {ID: "n3", Applied: 40}}, true},
	} {
		if got := hasCaughtUp(api.Cluster{ID: "n3", Leader: "n1", Applied: c.applied, Members: c.members}); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
