package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func addWithMore(list, title string, more todo.More) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, More: &more}}
}

// goldenReturns restores a subtask before its parent, whose section was renamed meanwhile.
func goldenReturns(n *node) {
	const list = "returns"
	for _, op := range []todo.Op{
		addWithMore(list, "parent", todo.More{Section: "Fruit"}), addWithMore(list, "subtask", todo.More{Parent: 1}),
		sectionsOp(list, "Fruit", ""), deleteOp(list, 2), deleteOp(list, 1), renameSectionOp(list, "Fruit", "Produce"),
		untrashOp(list, 2), untrashOp(list, 1),
	} {
		n.wantOKFromRoot(op)
	}
}

// doEach applies each operation as a command, which must succeed. It returns the rev of the last.
func (n *node) doEach(ops ...todo.Op) (rev uint64) {
	n.tb.Helper()
	for _, op := range ops {
		rev = n.want(todo.OK, todoCommand(op)).Rev
	}
	return rev
}

func (n *node) moreOf(list string, id uint64) todo.More {
	v := n.view()
	defer v.Close()
	e, _ := v.Entry(list, id)
	return *e.More.Get()
}

func TestRestoredToDoFollowsItsSection(t *testing.T) {
	t.Parallel()
	rename := func(from, to string) todo.Op { return renameSectionOp("shop", from, to) }
	for name, c := range map[string]struct {
		before, after []todo.Op // the deletion
		want          string
	}{
		"unchanged":      {after: []todo.Op{rename("Dairy", "Cheese")}, want: "Fruit"},
		"renamed":        {after: []todo.Op{rename("Fruit", "Produce")}, want: "Produce"},
		"renamed twice":  {after: []todo.Op{rename("Fruit", "Produce"), rename("Produce", "Fresh")}, want: "Fresh"},
		"deleted":        {after: []todo.Op{rename("Fruit", "")}, want: ""},
		"made again":     {after: []todo.Op{rename("Fruit", ""), sectionsOp("shop", "Fruit", "")}, want: "Fruit"},
		"deleted before": {before: []todo.Op{rename("Fruit", "")}, want: "Fruit"},
	} {
		for _, byUndo := range []bool{false, true} {
			n := newCurrentNode(t)
			n.doEach(addOp("shop", "Milk"), sectionsOp("shop", "Fruit\nDairy", ""))
			n.doEach(c.before...)
			deletion := n.doEach(addWithMore("shop", "Kiwi", todo.More{Section: "Fruit"}), deleteOp("shop", 2))
			n.doEach(c.after...)
			if byUndo {
				n.doEach(undoOp(deletion))
			} else {
				n.doEach(untrashOp("shop", 2))
			}
			if got := n.moreOf("shop", 2).Section; got != c.want {
				t.Errorf("%s, by undo %v: got the section %q, want %q", name, byUndo, got, c.want)
			}
		}
	}
}

func TestSubtaskThatIsRestoredFirstReturnsToItsParent(t *testing.T) {
	t.Parallel()
	const parent, subtask, other = 1, 2, 3
	putBack := func(id uint64) todo.Op { return untrashOp("l", id) }
	moveBelow := func(id uint64) todo.Op {
		return todo.Op{Kind: todo.Patch, List: "l", ID: subtask, Fields: todo.Fields{Set: todo.FieldParent, More: &todo.More{Parent: id}}}
	}
	for name, c := range map[string]struct {
		story func(n *node, parentDeleted uint64)
		want  uint64
	}{
		"one by one":   {func(n *node, _ uint64) { n.doEach(putBack(subtask), putBack(parent)) }, parent},
		"in one batch": {func(n *node, _ uint64) { n.want(todo.OK, todoCommand(putBack(subtask), putBack(parent))) }, parent},
		"by an undo":   {func(n *node, rev uint64) { n.doEach(putBack(subtask), undoOp(rev)) }, parent},
		"alone":        {func(n *node, _ uint64) { n.doEach(putBack(subtask)) }, 0},
		"moved since":  {func(n *node, _ uint64) { n.doEach(putBack(subtask), moveBelow(other), putBack(parent)) }, other},
		"undone again": {func(n *node, _ uint64) { n.doEach(undoOp(n.doEach(putBack(subtask), putBack(parent)))) }, 0},
	} {
		n := newCurrentNode(t)
		n.doEach(addOp("l", "parent"), addWithMore("l", "subtask", todo.More{Parent: parent}), addOp("l", "other"))
		c.story(n, n.doEach(deleteOp("l", subtask), deleteOp("l", parent)))
		if got := n.moreOf("l", subtask).Parent; got != c.want {
			t.Errorf("%s: the subtask has the parent %d, want %d", name, got, c.want)
		}
		n.flushAndCheck()
	}
}
