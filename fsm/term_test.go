package fsm

import (
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/todo"
)

// A command batched in one term is refused if it is logged in another. Its list process may have a successor by then.
func TestCommandsOfAnotherTermAreRefused(t *testing.T) {
	n := newNode(t)
	entry := func(index, logged, batched uint64) []Result {
		return n.r.Apply(&raft.Log{Index: index, Term: logged,
			Data: EncodeLogEntry(EntryHeader{Term: batched, Time: testTime}, []*Command{addCommand("bob", "x")})}).([]Result)
	}
	for i, c := range []struct {
		logged, batched uint64
		want            todo.Code
	}{{3, 3, todo.OK}, {4, 3, StaleTerm}, {4, 5, StaleTerm}, {4, 0, todo.OK}} {
		before := n.r.Hash()
		res := entry(uint64(i+1), c.logged, c.batched)
		if len(res) != 1 || res[0].Code != c.want {
			t.Errorf("batched in %d, logged in %d: %+v", c.batched, c.logged, res)
		}
		if after := n.r.Hash(); c.want != todo.OK && (after.Set != before.Set || after.Chain != before.Chain || after.Index != uint64(i+1)) {
			t.Errorf("a refused entry changed the state: %v, %v", before, after)
		}
	}
}
