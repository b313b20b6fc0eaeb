package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func placeSectionOp(list, name, before, after string) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list, Listing: &todo.SectionPlace{Name: name, Before: before, After: after}}
}

func addToSectionOp(list, section string) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: "Butter", More: &todo.More{Section: section}}}
}

// goldenLateChanges ticks late, reopens, skips, hands over, and adds to a renamed section. It goes on from goldenTurns.
func goldenLateChanges(n *node) {
	next := func(op todo.Op, action todo.Action) todo.Op {
		op.At, op.Next = n.entryFor("ida", "chores", 1).Rev, &todo.Next{Date: "2023-11-17", Repeat: "FREQ=DAILY"}
		op.Action, op.Made = action, 1
		return op
	}
	n.elapsed += 1000
	n.want(todo.OK, as("ida", next(doneOp("chores", 1), 0)))
	last := &todo.More{Completed: n.entryFor("ida", "chores", 1).More.Completed}
	n.want(todo.OK, as("jon", todo.Op{Kind: todo.Patch, List: "ida/chores", ID: 1, Action: todo.Reopen, Fields: todo.Fields{More: last}}))
	n.want(todo.OK, as("ida", next(doneOp("chores", 1), todo.Skip)))
	late := addToSectionOp("chores", "B")
	late.Made = 1
	for _, op := range []todo.Op{
		{Kind: todo.Patch, List: "chores", ID: 1, Action: todo.HandOver, Fields: todo.Fields{Set: todo.FieldAssignee, More: &todo.More{Assignee: "ida"}}},
		placeSectionOp("chores", "A", "", ""), placeSectionOp("chores", "B", "", ""), placeSectionOp("chores", "B", "A", ""),
		renameSectionOp("chores", "B", "C"), late, {Kind: todo.Copy, List: "chores", ID: 2, To: "plain"},
	} {
		n.want(todo.OK, as("ida", op))
	}
}

func TestHandedTurnsAndFormerSectionsSurviveCrashAndRestore(t *testing.T) {
	n := newCurrentNode(t)
	goldenTurns(n)
	goldenLateChanges(n)
	b := n.backup()
	n.crash()
	other := newCurrentNode(t)
	if code := other.restoreAs(Root, b); code != todo.OK {
		t.Fatalf("restore: code %d", code)
	}
	other.signInAgain("ida")
	for _, n := range []*node{n, other} {
		if m := n.entryFor("ida", "chores", 1).More; m.Assignee != "ida" || m.InsteadOf() != "jon" {
			t.Errorf("%s has the turn instead of %q, want ida instead of jon", m.Assignee, m.InsteadOf())
		}
		late := addToSectionOp("chores", "B")
		late.Made = 1
		if got := n.want(todo.OK, as("ida", late)).Items[0].Entry.More.Section; got != "C" {
			t.Errorf("a late to-do is in section %q, want C", got)
		}
	}
}

// Version 2 remembers no rename, and a move keeps any section.
func TestSectionRulesOfVersion2(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(2))
	n.do(todoCommand(addToSectionOp("shop", "Ideas")), todoCommand(sectionsOp("shop", "A", "")))
	if c := n.want(todo.OK, todoCommand(renameSectionOp("shop", "A", "B"))).Items; len(c) != 1 || c[0].ListChange.To.Former != "" {
		t.Errorf("the rename gave %+v", c)
	}
	moved := n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Move, List: "shop", ID: 1, To: "other"}))
	if got := moved.Items[0].Entry.More.Section; got != "Ideas" {
		t.Errorf("the moved to-do is in section %q, want Ideas", got)
	}
}
