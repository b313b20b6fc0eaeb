package fsm

import (
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// addCopiesOfLargestValue gives the list app so many values of 512 KiB, with IDs from 1. The trash holds 512 of them.
func (n *node) addCopiesOfLargestValue(count int) {
	n.want(todo.OK, todoCommand(bytesOp("app", "k", randomBytes(512<<10))))
	n.want(todo.OK, todoCommand(slices.Repeat([]todo.Op{{Kind: todo.Copy, List: "app", ID: 1, To: "app"}}, count-1)...))
}

// countInTrash returns how many of the entries first to last of the list app are in its trash.
func (n *node) countInTrash(first, last uint64) (count int) {
	v := n.view()
	defer v.Close()
	for id := first; id <= last; id++ {
		if _, ok := v.Trashed("app", id); ok {
			count++
		}
	}
	return count
}

func TestDeleteOfMoreValuesThanTheTrashHolds(t *testing.T) {
	n := newCurrentNode(t)
	n.addCopiesOfLargestValue(513)
	n.want(TrashTooSmall, todoCommand(eachID(deleteOp("app", 0), 1, 513)...))
	n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(eachID(deleteOp("app", 0), 1, 512)...))))

	purged := n.want(todo.OK, todoCommand(eachID(todo.Op{Kind: todo.Delete, List: "app", Purge: true}, 1, 513)...))
	if titles, trashed := n.titles("app"), n.countInTrash(1, 513); titles != "" || trashed != 0 {
		t.Errorf("the list has %.50q and its trash %d values, want both empty", titles, trashed)
	}
	n.want(todo.UndoExpired, undoOf(purged))
	n.outlastQueue()
	n.wantStoredValues(0)
}

func TestVersion8DeletesMoreValuesThanTheTrashHolds(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(8))
	n.addCopiesOfLargestValue(513)
	n.want(todo.OK, todoCommand(eachID(deleteOp("app", 0), 1, 513)...))
	if got := n.countInTrash(1, 513); got != 512 {
		t.Errorf("the trash has %d values, want 512", got)
	}
}

// Both deletes have the same time, and the second has the lower IDs.
func TestEarlierTrashGivesWayToADelete(t *testing.T) {
	n := newCurrentNode(t)
	n.addCopiesOfLargestValue(600)
	n.want(todo.OK, todoCommand(eachID(deleteOp("app", 0), 301, 600)...))
	n.want(todo.OK, todoCommand(eachID(deleteOp("app", 0), 1, 300)...))
	if later, earlier := n.countInTrash(1, 300), n.countInTrash(301, 600); later != 300 || earlier != 212 {
		t.Errorf("the trash has %d later and %d earlier values, want 300 and 212", later, earlier)
	}
	n.checkBytes()
}

// A sweep for room leaves the newest 4 MiB of released bytes, which are 7 of the largest values with their rows.
func TestSweepForRoom(t *testing.T) {
	n := newCurrentNode(t)
	for fill := range byte(20) {
		n.want(todo.OK, todoCommand(bytesOp("app", "k", slices.Repeat([]byte{fill}, 512<<10))))
	}
	n.finishSweeps()
	n.wantStoredValues(20)
	for n.r.CanSweepForRoom() {
		n.do(new(Sweep{Rows: 1000, ForRoom: true}.Command()))
	}
	n.wantStoredValues(1 + 7)
}

// A permanent deletion must free room, so its change holds no copy of the notes.
func TestPermanentDeletionStoresNoNotes(t *testing.T) {
	n := newCurrentNode(t)
	add := notesOp(todo.Add, "a", 0, strings.Repeat("n", 16_000))
	n.want(todo.OK, todoCommand(add, add, add))
	n.want(todo.OK, todoCommand(deleteOp("a", 3)))

	for name, ops := range map[string][]todo.Op{
		"a delete with purge":  {{Kind: todo.Delete, List: "a", ID: 1, Purge: true}},
		"a delete and a purge": deleteAndPurgeOps("a", 2),
		"a purge":              {purgeOp("a", 3)},
	} {
		rev := n.want(todo.OK, todoCommand(ops...)).Rev
		v := n.view()
		size := len(v.rows.Get(numKey(tabChange, rev)))
		v.Close()
		if size == 0 || size > 1000 {
			t.Errorf("the change of %s has %d bytes, want at most 1,000", name, size)
		}
	}
}

// goldenPurgingDelete deletes a to-do permanently in one operation, and sweeps for room.
func goldenPurgingDelete(n *node) {
	n.wantOKFromRoot(addOp("purging", "x"), todo.Op{Kind: todo.Delete, List: "purging", ID: 1, Purge: true})
	n.do(new(Sweep{Rows: 10, ForRoom: true}.Command()))
}
