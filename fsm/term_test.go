package fsm

import (
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A command that a leader batched in one Raft term is refused if it is logged in another. Another leader may have
// ordered the writes to its list in between.
func TestCommandsOfAnotherTermAreRefused(t *testing.T) {
	n := newNode(t)
	entry := func(index, logged, batched uint64) []Result {
		data := machine.EncodeLogEntry(machine.EntryHeader{Term: batched, Time: testTime}, []*machine.Command{addCommand("bob", "x")})
		return n.r.Apply(&raft.Log{Index: index, Term: logged, Data: data}).([]Result)
	}
	for i, c := range []struct {
		logged, batched uint64
		want            todo.Code
	}{
		{logged: 3, batched: 3, want: todo.OK},
		{logged: 4, batched: 3, want: machine.StaleTerm},
		{logged: 4, batched: 5, want: machine.StaleTerm},
		{logged: 4, batched: 0, want: todo.OK}, // not bound to a term
	} {
		index := uint64(i + 1)
		before := n.r.Hash()
		res := entry(index, c.logged, c.batched)
		if len(res) != 1 || res[0].Code != c.want {
			t.Errorf("batched in %d, logged in %d: got %+v, want code %d", c.batched, c.logged, res, c.want)
		}

		after := n.r.Hash()
		onlyIndexAdvanced := after.Set == before.Set && after.Chain == before.Chain && after.Index == index
		if c.want != todo.OK && !onlyIndexAdvanced {
			t.Errorf("a refused entry changed the state: %v, %v", before, after)
		}
	}
}
