package consensus

import (
	"fmt"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
)

// A node that does not answer counts for no side, and an index that no majority confirms does not count as agreed.
func TestMissingHashIsNotAgreement(t *testing.T) {
	a, b, c := fsm.Hash{Index: 9, Chain: "a"}, fsm.Hash{Index: 9, Chain: "b"}, fsm.Hash{Index: 9, Chain: "c"}
	cases := []struct {
		voters int
		said   []fsm.Hash // hashes of n1, n2...; zero for no answer
		right  fsm.Hash   // zero if undecided
	}{
		{1, []fsm.Hash{a}, a},
		{2, []fsm.Hash{a}, fsm.Hash{}},
		{2, []fsm.Hash{a, b}, fsm.Hash{}},
		{2, []fsm.Hash{a, a}, a},
		{3, []fsm.Hash{a}, fsm.Hash{}},
		{3, []fsm.Hash{a, b}, fsm.Hash{}},
		{3, []fsm.Hash{a, b, b}, b},
		{3, []fsm.Hash{b, b}, b},
		{4, []fsm.Hash{a, a, b, b}, fsm.Hash{}},
		{5, []fsm.Hash{a, a, b, b, c}, fsm.Hash{}},
		{5, []fsm.Hash{a, a}, fsm.Hash{}},
		{3, []fsm.Hash{a, b, c, c, c}, fsm.Hash{}}, // non-voters do not count
	}
	for _, c := range cases {
		var conf raft.Configuration
		said := map[string]fsm.Hash{}
		for i := range max(c.voters, len(c.said)) {
			id, suffrage := fmt.Sprintf("n%d", i+1), raft.Voter
			if i >= c.voters {
				suffrage = raft.Nonvoter
			}
			conf.Servers = append(conf.Servers, raft.Server{ID: raft.ServerID(id), Suffrage: suffrage})
			if i < len(c.said) {
				said[id] = c.said[i]
			}
		}
		if right, decided := majorityHash(conf, said); right != c.right || decided != (c.right != fsm.Hash{}) {
			t.Errorf("%d voters, %v: %v, %v", c.voters, c.said, right, decided)
		}
	}
	withCluster(t, 3, func(t *testing.T, s *sim) {
		d := s.leader().divergence
		d.conclude(a, map[string]fsm.Hash{s.leader().id: a}, false)
		if d.lastAgreedIndex.Load() != 0 || d.undecided.Load() != nil {
			t.Error("a mark without answers counted as agreed or diverged")
		}
	})
}
