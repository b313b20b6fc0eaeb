package fsm

import (
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// addTree makes a list whose to-do 1 has 999 subtasks, each with so many bytes of notes.
func (n *node) addTree(list string, notes int) {
	n.want(todo.OK, addCommand(list, "top"))
	child := notesOp(todo.Add, list, 0, strings.Repeat("n", notes))
	child.Fields.More.Parent = 1
	for range 3 {
		n.want(todo.OK, todoCommand(slices.Repeat([]todo.Op{child}, 333)...))
	}
}

// eachID returns the operation for the IDs from first to last.
func eachID(op todo.Op, first, last uint64) (ops []todo.Op) {
	for op.ID = first; op.ID <= last; op.ID++ {
		ops = append(ops, op)
	}
	return ops
}

func undoOf(res Result) *Command { return todoCommand(todo.Op{Kind: todo.Undo, Rev: res.Rev}) }

var copyTree = todo.Op{Kind: todo.Copy, List: "t", ID: 1, To: "u"}

func goldenBounds(n *node) {
	byRoot := func(ops ...todo.Op) *Command {
		c := todoCommand(ops...)
		c.Principal = Root
		return c
	}
	n.want(todo.OK, keyed(byRoot(notesOp(todo.Add, "t", 0, strings.Repeat("n", 16000))), "a key of root"))
	n.want(todo.OK, byRoot(doneOp("t", 1)))
	n.want(todo.TooLarge, byRoot(slices.Repeat([]todo.Op{copyTree}, 140)...))
	n.account(Root, SetSetting{SettingQuota, "1"})
	n.want(OverQuota, byRoot(slices.Repeat([]todo.Op{copyTree}, 70)...))
}

// A batch that is too large, counting subtasks, is refused at once.
func TestBatchesCountSubtasks(t *testing.T) {
	n := newCurrentNode(t)
	n.addTree("t", 1)
	before := n.r.Hash().Set
	if res := n.want(todo.TooMany, todoCommand(slices.Repeat([]todo.Op{copyTree}, 1000)...)); res.At != 1 {
		t.Errorf("refused only at operation %d", res.At)
	}
	n.want(todo.TooMany, todoCommand(addOp("t", "x"), todo.Op{Kind: todo.Move, List: "t", ID: 1, To: "u"}))
	if n.r.Hash().Set != before {
		t.Error("a refused batch changed rows")
	}
	n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(eachID(doneOp("t", 0), 1, 1000)...))))
	n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(eachID(todo.Op{Kind: todo.Move, List: "t", To: "v"}, 2, 1000)...))))
	n.do(todoCommand(copyTree), todoCommand(deleteOp("t", 1)), todoCommand(deleteOp("u", 1)))
	n.want(todo.TooMany, todoCommand(todo.Op{Kind: todo.Purge, List: "t", ID: 1}, todo.Op{Kind: todo.Purge, List: "u", ID: 1}))
}

func TestOneTodoWithSubtasksIsExemptFromTheByteBound(t *testing.T) {
	n := newCurrentNode(t)
	n.addTree("t", 5000)
	n.want(todo.TooLarge, todoCommand(eachID(doneOp("t", 0), 2, 500)...))
	n.want(todo.TooLarge, todoCommand(eachID(notesOp(todo.Patch, "t", 0, ""), 2, 500)...))
	for _, op := range []todo.Op{copyTree, deleteOp("t", 1), {Kind: todo.Move, List: "t", ID: 1, To: "v"}} {
		n.want(todo.OK, undoOf(n.want(todo.OK, todoCommand(op))))
		v := n.view()
		last, _ := v.Entry("t", 1000)
		v.Close()
		if last.More.Get().Parent != 1 {
			t.Fatalf("after the undo of kind %d, the last subtask has parent %d", op.Kind, last.More.Get().Parent)
		}
	}
}

func TestVersion1IsBoundedBeforeProposing(t *testing.T) {
	n := newNode(t)
	n.addTree("t", 1)
	n.addTree("big", 5000)
	exceeds := func(c *Command) bool {
		v := n.view()
		defer v.Close()
		v.As("", testTime+n.elapsed)
		_, exceeds := v.Exceeds(c)
		return exceeds
	}
	copies := keyed(todoCommand(copyTree, copyTree, copyTree), "a key")
	if !exceeds(copies) || exceeds(todoCommand(addOp("t", "a"), addOp("t", "b"))) {
		t.Error("the check is wrong")
	}
	many := n.want(todo.OK, copies) // an older node proposed it
	large := n.want(todo.OK, todoCommand(eachID(todo.Op{Kind: todo.Copy, List: "big", To: "flat"}, 2, 1000)...))
	if exceeds(copies) {
		t.Error("the retry of an applied command is refused")
	}
	n.do(versionCommand(2))
	if !n.want(todo.OK, copies).Replayed {
		t.Error("the retry after the upgrade was not replayed")
	}
	n.want(todo.TooMany, undoOf(many))
	n.want(todo.TooLarge, undoOf(large))
	n.late = true
	n.want(todo.OK, todoCommand(copyTree, copyTree))
}

// BenchmarkVersion1Copies applies a batch that a log of version 1 may hold. It copies 100,000 to-dos.
func BenchmarkVersion1Copies(b *testing.B) {
	n := newNode(b)
	n.addTree("t", 1)
	cpu := cpuTime(b)
	for b.Loop() {
		n.want(todo.OK, todoCommand(slices.Repeat([]todo.Op{copyTree}, 100)...))
		n.do(todoCommand(deleteListOp("u")))
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/1e6/float64(b.N), "cpu-ms/op")
}
