package machine_test

import (
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// A command that a leader batched in one Raft term is refused if it is logged in another. Another leader may have
// ordered other writes in between.
func TestCommandsOfAnotherTermAreRefused(t *testing.T) {
	n := newNode(t)
	entry := func(index, logged, batched uint64) []string {
		data := machine.EncodeLogEntry(machine.EntryHeader{Term: batched}, []*machine.Command{put("k", "x")})
		return n.Apply(&raft.Log{Index: index, Term: logged, Data: data}).([]string)
	}
	stale := refused(machine.StaleTerm)
	for i, c := range []struct {
		logged, batched uint64
		want            string
	}{
		{logged: 3, batched: 3, want: ""},
		{logged: 4, batched: 3, want: stale},
		{logged: 4, batched: 5, want: stale},
		{logged: 4, batched: 0, want: "x"}, // not bound to a term
	} {
		index := uint64(i + 1)
		before := n.Hash()
		res := entry(index, c.logged, c.batched)
		if len(res) != 1 || res[0] != c.want {
			t.Errorf("batched in %d, logged in %d: got %q, want %q", c.batched, c.logged, res, c.want)
		}

		after := n.Hash()
		onlyIndexAdvanced := after.Set == before.Set && after.Chain == before.Chain && after.Index == index
		if c.want == stale && !onlyIndexAdvanced {
			t.Errorf("a refused entry changed the state: %v, %v", before, after)
		}
	}
}

// After a restart, Raft may apply log entries again that the replica's file already holds. They must give no results,
// and leave the state alone.
func TestReplayedEntriesAreSkipped(t *testing.T) {
	n := newNode(t)
	n.putMany(40)
	n.do(put("k", "one"))
	before := n.Hash()
	n.flushAndCheck()
	n.crash()
	for i, res := range n.ApplyBatch(n.log) {
		if results, ok := res.([]string); !ok || len(results) != 0 {
			t.Fatalf("replayed entry %d: got %v, want no results", i, res)
		}
	}
	if n.Hash() != before {
		t.Error("the state changed")
	}
	n.flushAndCheck()
}
