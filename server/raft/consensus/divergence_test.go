package consensus

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// A node that does not answer counts for no side, and an index that no majority confirms does not count as agreed.
func TestMissingHashIsNotAgreement(t *testing.T) {
	// Three different hashes of the data at one log index.
	a, b, c := machine.Hash{Index: 9, Chain: "a"}, machine.Hash{Index: 9, Chain: "b"}, machine.Hash{Index: 9, Chain: "c"}
	var undecided machine.Hash
	cases := []struct {
		voters   int
		reported []machine.Hash // by n1, n2...; the remaining voters do not answer
		want     machine.Hash   // the hash of a majority of the voters
	}{
		{1, []machine.Hash{a}, a},
		{2, []machine.Hash{a}, undecided},
		{2, []machine.Hash{a, b}, undecided},
		{2, []machine.Hash{a, a}, a},
		{3, []machine.Hash{a}, undecided},
		{3, []machine.Hash{a, b}, undecided},
		{3, []machine.Hash{a, b, b}, b},
		{3, []machine.Hash{b, b}, b},
		{4, []machine.Hash{a, a, b, b}, undecided},
		{5, []machine.Hash{a, a, b, b, c}, undecided},
		{5, []machine.Hash{a, a}, undecided},
		{3, []machine.Hash{a, b, c, c, c}, undecided}, // non-voters do not count
	}
	for _, c := range cases {
		var conf raft.Configuration
		reported := map[string]machine.Hash{}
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
		d.conclude(a, map[string]machine.Hash{s.leader().id: a}, inMajority)
		if d.lastAgreedIndex.Load() != 0 || d.undecided.Load() != nil {
			t.Error("a mark without answers counted as agreed or diverged")
		}
	})
}
