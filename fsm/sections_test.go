package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// sectionsOp sets a list's view and its sections, with one name on each line.
func sectionsOp(list, names, view string) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list,
		ListFields: &todo.ListFields{Set: todo.ListSections | todo.ListView,
			ListMore: todo.ListMore{Sections: names, View: view}}}
}

func renameSectionOp(list, from, to string) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list, Section: &todo.SectionChange{From: from, To: to}}
}

func goldenSections(n *node) {
	for _, op := range []todo.Op{{Kind: todo.AddList, List: "board"}, sectionsOp("board", "A\nB\nC\nD", todo.Board),
		renameSectionOp("board", "A", "E"), renameSectionOp("board", "B", "D"), renameSectionOp("board", "C", "")} {
		c := todoCommand(op)
		c.Principal = Root
		n.want(todo.OK, c)
	}
}

// A list's sections can be renamed, merged and removed, and each change can be undone.
func TestSectionsOfList(t *testing.T) {
	n := newCurrentNode(t)
	want := func(list, names, view string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		if l, _ := v.List(list); l.More.Get().Sections != names || l.More.Get().View != view {
			t.Errorf("got %+v, want the sections %q and the view %q", l.More, names, view)
		}
	}
	n.do(addCommand("shop", "Milk"), todoCommand(sectionsOp("shop", "Fruit\nDairy\nBread", todo.Board)))

	for _, step := range []struct{ from, to, want string }{
		{"Dairy", "Cheese", "Fruit\nCheese\nBread"},
		{"Fruit", "Bread", "Dairy\nBread"}, // merges the two
		{"Bread", "", "Fruit\nDairy"},      // removes it
	} {
		rev := n.do(todoCommand(renameSectionOp("shop", step.from, step.to)))[0].Rev
		want("shop", step.want, todo.Board)
		n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}))
		want("shop", "Fruit\nDairy\nBread", todo.Board)
	}

	// Renaming an unknown section, or a section to its own name, changes nothing.
	for _, op := range []todo.Op{renameSectionOp("shop", "Fish", "Meat"), renameSectionOp("shop", "Fruit", "Fruit")} {
		if res := n.do(todoCommand(op))[0]; res.Code != todo.OK || res.Items[0].Changed {
			t.Errorf("%+v: got %+v, want no change", op.Section, res)
		}
	}

	// The sections and the view survive the trash, a restore of a backup and a crash.
	n.do(todoCommand(deleteListOp("shop")), todoCommand(todo.Op{Kind: todo.UntrashList, List: "shop", To: "market"}))
	backup := n.backup()
	n.do(todoCommand(sectionsOp("market", "", "")))
	want("market", "", "")
	n.stageBackup(backup)
	n.do(restoreCommand(backup, restoredEpoch))
	n.flushAndCheck()
	n.crash()
	want("market", "Fruit\nDairy\nBread", todo.Board)
}

func TestSectionsNeedVersion2(t *testing.T) {
	addWith := func(m todo.ListMore) todo.Op {
		return todo.Op{Kind: todo.AddList, List: "a", ListFields: &todo.ListFields{Set: todo.ListTitle, ListMore: m}}
	}
	for _, op := range []todo.Op{
		sectionsOp("a", "", ""), renameSectionOp("a", "A", ""),
		addWith(todo.ListMore{Sections: "A"}), addWith(todo.ListMore{View: todo.Board}),
	} {
		if c := todoCommand(op); c.Version != 2 {
			t.Errorf("%+v has version %d, want 2", op, c.Version)
		}
	}
}
