package fsm

import (
	"math/rand/v2"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// kindLists are the lists of TestSequencesNeverHideOrDestroyAToDo.
var kindLists = []string{"a", "b"}

// Few lists, keys and IDs make the operations meet each other.
func TestSequencesNeverHideOrDestroyAToDo(t *testing.T) {
	dice := testseed.Rand(t, 1)
	outcomes := map[todo.Code]int{}
	for range 20 {
		n := newCurrentNode(t)
		endedTokens := map[todo.Ref]bool{}
		for range 150 {
			before := n.kindEntries()
			_, rev := n.r.Applied()
			op := randomKindOp(dice, before, rev)
			cmd := todo.Command{Ops: []todo.Op{op}, TrashToDos: true}
			if cmd.Check() != nil {
				continue
			}
			outcomes[n.do(new(TodoCommand(&cmd)))[0].Code]++
			n.checkKinds(op, before, endedTokens)
		}
	}

	for _, code := range []todo.Code{todo.OK, todo.OnlyValues, todo.HasLifetime, todo.LifetimeEnded, todo.HasToDo, todo.NotAValue} {
		if outcomes[code] == 0 {
			t.Errorf("no operation had the result %d", code)
		}
	}
}

// kindEntry is an entry as the test judges it, without the predicates of package todo.
type kindEntry struct{ isToDo, hasLifetime bool }

func (n *node) kindEntries() map[todo.Ref]kindEntry {
	v := n.view()
	defer v.Close()
	all := map[todo.Ref]kindEntry{}
	for _, name := range kindLists {
		for id := range v.rows.list(name).LastID + 1 {
			e, ok := v.Entry(name, id)
			if !ok {
				continue
			}
			more := e.More.Get()
			hasFields := e.Title != more.UID || more.Priority != 0 || more.Thread.Len() > 0
			all[todo.Ref{List: name, ID: id}] = kindEntry{hasFields || more.Parent != 0 || v.HasSubtasks(name, id), more.TTL != 0}
		}
	}
	return all
}

// checkKinds compares the entries before an operation with the present ones, and notes the locks that have left their lists.
func (n *node) checkKinds(op todo.Op, before map[todo.Ref]kindEntry, endedTokens map[todo.Ref]bool) {
	after := n.kindEntries()
	v := n.view()
	defer v.Close()

	for at, e := range after {
		if e.isToDo && v.rows.list(at.List).More.Get().Values {
			n.tb.Fatalf("after %+v, the list of values hides the to-do %v", op, at)
		}
		if endedTokens[at] {
			n.tb.Fatalf("after %+v, the key %v with a lifetime has returned", op, at)
		}
	}
	for at, e := range before {
		if _, stays := after[at]; stays {
			continue
		}
		if _, inTrash := v.rows.trashed(v.rows.list(at.List).Num, at.ID); e.isToDo && !inTrash {
			n.tb.Fatalf("%+v has destroyed the to-do %v", op, at)
		}
		endedTokens[at] = e.hasLifetime && !e.isToDo
	}
}

// randomKindOp returns an operation on one of the last entries of a list, or an undo of one of the last revs.
func randomKindOp(dice *rand.Rand, entries map[todo.Ref]kindEntry, rev uint64) todo.Op {
	list, other := kindLists[dice.IntN(2)], kindLists[dice.IntN(2)]
	key := string(rune('k' + dice.IntN(3)))
	highestID := uint64(1)
	for at := range entries {
		if at.List == list {
			highestID = max(highestID, at.ID)
		}
	}
	id := highestID - dice.Uint64N(min(highestID, 4))

	ops := []todo.Op{
		valueOp(list, key, "v", 0),
		valueOp(list, key, "w", 30),
		lockOp(list, key),
		addOp(list, "milk"),
		subtaskOfValue(list, id),
		titleOp(list, id, "Mine"),
		priorityOp(list, id, uint8(dice.IntN(2))),
		commentOp(list, id, "why?"),
		moveToListOp(list, id, other),
		{Kind: todo.Copy, List: list, ID: id, To: other},
		{Kind: todo.Expire, List: list, ID: id, If: todo.Condition{Match: []todo.ETag{todo.AnyETag}}},
		deleteOp(list, id),
		deleteOp(list, id),
		purgeKeyOp(list, key),
		untrashOp(list, id+1),
		undoOp(rev),
		undoOp(rev - min(rev, dice.Uint64N(5))),
		markOp(list, true),
		markOp(list, dice.IntN(2) == 0),
	}
	return ops[dice.IntN(len(ops))]
}
