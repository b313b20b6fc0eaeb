package consensus

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
)

// A node that does not answer counts for no side, and an index that no majority confirms does not count as agreed.
func TestMissingHashIsNotAgreement(t *testing.T) {
	// Three different hashes of the data at one log index.
	a, b, c := fsm.Hash{Index: 9, Chain: "a"}, fsm.Hash{Index: 9, Chain: "b"}, fsm.Hash{Index: 9, Chain: "c"}
	var undecided fsm.Hash
	cases := []struct {
		voters   int
		reported []fsm.Hash // by n1, n2...; the remaining voters do not answer
		want     fsm.Hash   // the hash of a majority of the voters
	}{
		{1, []fsm.Hash{a}, a},
		{2, []fsm.Hash{a}, undecided},
		{2, []fsm.Hash{a, b}, undecided},
		{2, []fsm.Hash{a, a}, a},
		{3, []fsm.Hash{a}, undecided},
		{3, []fsm.Hash{a, b}, undecided},
		{3, []fsm.Hash{a, b, b}, b},
		{3, []fsm.Hash{b, b}, b},
		{4, []fsm.Hash{a, a, b, b}, undecided},
		{5, []fsm.Hash{a, a, b, b, c}, undecided},
		{5, []fsm.Hash{a, a}, undecided},
		{3, []fsm.Hash{a, b, c, c, c}, undecided}, // non-voters do not count
	}
	for _, c := range cases {
		var conf raft.Configuration
		reported := map[string]fsm.Hash{}
		for i := range max(c.voters, len(c.reported)) {
			id, suffrage := fmt.Sprintf("n%d", i+1), raft.Voter
			if i >= c.voters {
				suffrage = raft.Nonvoter
			}
			conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(id), Suffrage: suffrage})
			if i < len(c.reported) {
				reported[id] = c.reported[i]
			}
		}

		got, decided := majorityHash(conf, reported)
		wantDecided := c.want != undecided
		if got != c.want || decided != wantDecided {
			t.Errorf("%d voters report %v: got %v, decided %v, want %v", c.voters, c.reported, got, decided, c.want)
		}
	}

	// A leader that has only its own hash records neither an agreement nor a disagreement.
	withCluster(t, 3, func(t *testing.T, s *sim) {
		d := s.leader().divergence
		const inMajority = false
		// conclude records the result of one comparison from the node's own hash and all hashes that were reported.
		d.conclude(a, map[string]fsm.Hash{s.leader().id: a}, inMajority)
		if d.lastAgreedIndex.Load() != 0 || d.undecided.Load() != nil {
			t.Error("a mark without answers counted as agreed or diverged")
		}
	})
}
