package fsm

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/fsm/todo"
)

// A large subtask has 112,000 bytes of texts and under 100 others. So 187 of them are below 20 MiB, and 188 above.
const fittingSubtasks = 187

// addLargeTree makes a list whose to-do 1 repeats daily. It has so many large subtasks, which are due with it.
func (n *node) addLargeTree(list string, subtasks int) {
	n.tb.Helper()
	top := addOp(list, "top")
	top.Fields.Date = "2030-01-01"
	top.Fields.More = &todo.More{Repeat: "FREQ=DAILY"}
	n.want(todo.OK, todoCommand(top))

	child := notesOp(todo.Add, list, 0, strings.Repeat("n", 16_000))
	child.Fields.Date = "2030-01-01"
	child.Fields.More.X = `{"a":"` + strings.Repeat("x", 96_000-8) + `"}`
	child.Fields.More.Parent = 1
	for part := range slices.Chunk(slices.Repeat([]todo.Op{child}, subtasks), 16) {
		n.want(todo.OK, todoCommand(part...))
	}
}

// tickTreeOp completes the top of a large tree.
func (n *node) tickTreeOp(list string) todo.Op {
	op := doneOp(list, 1)
	op.At = n.entryFor("", list, 1).Rev
	op.Next = &todo.Next{Date: "2030-01-02", Repeat: "FREQ=DAILY", Shift: 24 * 60 * 60}
	return op
}

// wantTooLargeUnread checks that a command is refused, and that Apply allocates less than a quarter of the bound for it.
func (n *node) wantTooLargeUnread(ops ...todo.Op) {
	n.tb.Helper()
	n.flush() // so that no flush allocates meanwhile
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	n.want(todo.TreeTooLarge, todoCommand(ops...))
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 5<<20 {
		n.tb.Fatalf("the refusal of kind %d allocated %d bytes, want at most 5 MiB", ops[0].Kind, allocated)
	}
}

func (n *node) wantSubtasks(list string, id uint64, want int) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	ids := v.Subtasks(list, id)
	if len(ids) != want {
		n.tb.Fatalf("to-do %d of %s has %d subtasks, want %d", id, list, len(ids), want)
	}
	if last, _ := v.Entry(list, ids[want-1]); last.Size() < 112_000 {
		n.tb.Fatalf("the last subtask has %d bytes, want all its texts", last.Size())
	}
}

func TestTooLargeTreeIsChangedInParts_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	n := newCurrentNode(t)
	n.addLargeTree("t", fittingSubtasks+1)
	renameUID := todo.Op{Kind: todo.Patch, List: "t", ID: 1, Fields: todo.Fields{Set: todo.FieldUID, More: &todo.More{UID: "u"}}}
	purgingDelete := todo.Op{Kind: todo.Delete, List: "t", ID: 1, Purge: true}
	for _, op := range []todo.Op{deleteOp("t", 1), purgingDelete, moveToListOp("t", 1, "u"), copyTree, n.tickTreeOp("t"), renameUID} {
		n.wantTooLargeUnread(op)
	}
	n.wantTooLargeUnread(deleteAndPurgeOps("t", 1)...)
	n.want(todo.TooLarge, todoCommand(n.tickTreeOp("t"), addOp("t", "a batch")))

	// Changes that leave the subtasks alone pass, also that of the parent.
	n.want(todo.OK, todoCommand(titleOp("t", 1, "renamed")))
	above := n.want(todo.OK, addCommand("t", "above")).Items[0].Entry.ID
	setParent := todo.Fields{Set: todo.FieldParent, More: &todo.More{Parent: above}}
	n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Patch, List: "t", ID: 1, Fields: setParent}))))

	n.want(todo.OK, todoCommand(deleteOp("t", 2)))
	n.want(todo.OK, todoCommand(deleteAndPurgeOps("t", 1)...))
	if got := n.titles("t"); !strings.Contains(got, "above") || strings.Contains(got, "renamed") {
		t.Errorf("the list has %.100s, want only the to-do above", got)
	}
}

func TestLargestTreeComesBack_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	n := newCurrentNode(t)
	n.addLargeTree("t", fittingSubtasks)
	// This subtask takes the tree to within 100 bytes of the bound, which its rows exceed in the trash or after a move.
	treeBytes := 0
	v := n.view()
	for _, id := range v.Subtasks("t", 1) {
		treeBytes += v.StoredSize(&todo.Op{List: "t", ID: id})
	}
	v.Close()
	filler := addOp("t", "filler")
	filler.Fields.More = &todo.More{Parent: 1, X: strings.Repeat("x", 20<<20-treeBytes-100)}
	n.want(todo.OK, todoCommand(filler))
	wantWhole := func() {
		t.Helper()
		if got := n.entryFor("", "t", 1+fittingSubtasks); got.Size() < 112_000 || got.More.Parent != 1 {
			t.Fatalf("the last large subtask has %d bytes, want it whole below its parent", got.Size())
		}
	}

	n.want(todo.OK, todoCommand(deleteOp("t", 1)))
	restored := n.want(todo.OK, todoCommand(untrashOp("t", 1)))
	undone := n.want(todo.OK, undoOf(n.want(todo.OK, undoOf(restored))))
	wantWhole()
	if size := len(AppendResult(nil, &undone)); size > 5<<20 {
		t.Errorf("the result of the undo has %d bytes, want about 4 MiB", size)
	}

	n.want(todo.OK, todoCommand(deleteOp("t", 2+fittingSubtasks))) // the filler, since each change lengthens the rows
	for _, op := range []func() todo.Op{
		func() todo.Op { return moveToListOp("t", 1, "u") },
		func() todo.Op { return n.tickTreeOp("t") },
	} {
		n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(op()))))
		wantWhole()
	}
}

// Version 8 takes any tree to the trash. Afterwards it is restored or purged in parts, and it expires in steps.
func TestTooLargeTreeInTheTrash_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const subtasks, part = 220, 40
	n := newNode(t)
	n.do(versionCommand(8))
	var deleted Result
	for _, list := range []string{"restored", "purged", "expired"} {
		n.addLargeTree(list, subtasks)
		deleted = n.want(todo.OK, todoCommand(deleteOp(list, 1)))
	}
	n.do(versionCommand(MaxVersion))

	n.want(todo.TreeTooLarge, undoOf(deleted))
	n.wantTooLargeUnread(untrashOp("restored", 1))
	n.wantTooLargeUnread(purgeOp("purged", 1))
	for id := uint64(2); id < 2+part; id++ {
		n.want(todo.OK, todoCommand(untrashOp("restored", id)))
		n.want(todo.OK, todoCommand(purgeOp("purged", id)))
	}
	n.want(todo.OK, todoCommand(untrashOp("restored", 1)))
	v := n.view()
	list, _ := v.List("restored")
	attached := len(v.Subtasks("restored", 1)) // those that returned first are attached again, as far as the limit allows
	v.Close()
	if list.Entries != 1+subtasks || attached <= subtasks-part || attached == subtasks {
		t.Errorf("%d to-dos are back with %d subtasks, want all, and some of the %d early ones attached", list.Entries, attached, part)
	}
	n.wantSubtasks("restored", 1, attached)
	n.want(todo.OK, todoCommand(purgeOp("purged", 1)))

	// A step ends after 4 MiB, which is 38 subtasks.
	n.passTime(31 * dayMS)
	steps := 0
	for ; len(n.keysOf(string(tabTrash))) > 0 && steps < 100; steps++ {
		n.do(purgeCommand(1000))
	}
	if steps != 6 {
		t.Errorf("the trash expired in %d steps, want 6", steps)
	}
}

// Each tree has 5.6 MB. A small change passes behind the first, and the second is taken with the next log entry.
func TestLogEntryTakesOneLargeTree(t *testing.T) {
	n := newCurrentNode(t)
	n.addLargeTree("a", 50)
	n.addLargeTree("b", 50)
	second := keyed(todoCommand(deleteOp("b", 1)), "the key of the second")
	results := n.do(todoCommand(deleteOp("a", 1)), second, addCommand("a", "small"))
	for i, want := range []todo.Code{todo.OK, LogEntryFull, todo.OK} {
		if results[i].Code != want {
			t.Errorf("command %d got code %d, want %d", i, results[i].Code, want)
		}
	}
	n.wantSubtasks("b", 1, 50)
	n.want(todo.OK, second)
}
