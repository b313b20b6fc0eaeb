package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"todod/fsm/todo"
)

// Random batches on subtasks, with accounts and small pools. The expected hashes are from this test at release 4997859.
func TestVersion1KeepsItsHashes(t *testing.T) {
	n, random := newNode(t), rand.New(rand.NewPCG(1, 2))
	n.r.limits.keys, n.r.limits.historyBytes = 100, 20_000
	n.addPeople("ann", "bob")
	n.do(as("bob", shareOp("0", "ann", todo.Write)), as("bob", shareOp("1", "ann", todo.Write)))
	kinds := []todo.Kind{todo.Add, todo.Add, todo.Add, todo.Patch, todo.Patch, todo.Put, todo.Delete, todo.Untrash, todo.Move, todo.Copy, todo.Arrange}
	last := map[string]uint64{}
	for i := range 10_000 {
		ops := make([]todo.Op, 1+random.IntN(4))
		for j := range ops {
			list := fmt.Sprint("bob/", random.IntN(2))
			recent := func() uint64 { return max(last[list], 10) - random.Uint64N(10) }
			more := []*todo.More{nil, {Parent: recent()}, {Parent: recent()}, {UID: fmt.Sprint(i / 20)}, {Above: fmt.Sprint(i/20 + 1)}}[random.IntN(5)]
			ops[j] = todo.Op{Kind: kinds[random.IntN(len(kinds))], List: list, ID: recent(), To: fmt.Sprint("bob/", random.IntN(2)),
				Where: todo.Where{Rel: todo.Last}, Fields: todo.Fields{Set: todo.FieldParent, Title: "x", More: more}}
		}
		if _, rev := n.r.Applied(); random.IntN(8) == 0 {
			ops = []todo.Op{{Kind: todo.Undo, Rev: rev - random.Uint64N(2)}}
		}
		n.elapsed += random.Int64N(1400)
		for _, it := range n.do(keyed(as([]string{"ann", "bob"}[i%2], ops...), fmt.Sprint(i)))[0].Items {
			last[it.List] = max(last[it.List], it.Entry.ID)
		}
	}
	if got, want := revAndHashes(n), "3852 df92c2d3c3bd6d30 b355a4b2b04a2dbf"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
