package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"todod/fsm/todo"
)

// A fixed random log at cluster version 1 must always give the same state, or old and new nodes would diverge. The log
// has batches on subtasks, with accounts and small limits. The expected hashes are from this test at release 4997859.
func TestVersion1KeepsItsHashes(t *testing.T) {
	n, random := newNode(t), rand.New(rand.NewPCG(1, 2))
	n.r.limits.keys, n.r.limits.historyBytes = 100, 20_000
	n.addPeople("ann", "bob")
	n.do(as("bob", shareOp("0", "ann", todo.Write)), as("bob", shareOp("1", "ann", todo.Write)))
	kinds := []todo.Kind{todo.Add, todo.Add, todo.Add, todo.Patch, todo.Patch, todo.Put,
		todo.Delete, todo.Untrash, todo.Move, todo.Copy, todo.Arrange}

	highestID := map[string]uint64{} // by list
	for i := range 10_000 {
		// Each operation gets all operands, whatever its kind. Refusals are part of the log.
		ops := make([]todo.Op, 1+random.IntN(4))
		for j := range ops {
			list := fmt.Sprint("bob/", random.IntN(2))
			recent := func() uint64 { return max(highestID[list], 10) - random.Uint64N(10) } // one of the last ten IDs
			choices := []*todo.More{
				nil, {Parent: recent()}, {Parent: recent()},
				{UID: fmt.Sprint(i / 20)},     // the same for 20 commands, so UIDs collide
				{Above: fmt.Sprint(i/20 + 1)}, // waits for a parent with the next UID
			}
			more := choices[random.IntN(len(choices))]
			ops[j] = todo.Op{Kind: kinds[random.IntN(len(kinds))], List: list, ID: recent(),
				To: fmt.Sprint("bob/", random.IntN(2)), Where: todo.Where{Rel: todo.Last},
				Fields: todo.Fields{Set: todo.FieldParent, Title: "x", More: more}}
		}
		if _, rev := n.r.Applied(); random.IntN(8) == 0 { // undo one of the last two revs instead
			ops = []todo.Op{{Kind: todo.Undo, Rev: rev - random.Uint64N(2)}}
		}

		n.elapsed += random.Int64N(1400)
		sender := []string{"ann", "bob"}[i%2]
		res := n.do(keyed(as(sender, ops...), fmt.Sprint(i)))[0]
		for _, it := range res.Items {
			highestID[it.List] = max(highestID[it.List], it.Entry.ID)
		}
	}

	if got, want := revAndHashes(n), "3852 df92c2d3c3bd6d30 b355a4b2b04a2dbf"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
