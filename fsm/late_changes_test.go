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

// goldenLateChanges adds changes that were made offline and sent late to the golden log, with other actions on a chore
// whose assignees take turns. ida already shares the list "chores" with jon, and its to-do 1 repeats daily.
func goldenLateChanges(n *node) {
	const longAgo = 1 // Unix ms
	const noAction = 0
	// lateTick returns an old completion of the chore. It has the next date, and the rev on which that is based.
	lateTick := func(action todo.Action) todo.Op {
		op := doneOp("chores", 1)
		op.At = n.entryFor("ida", "chores", 1).Rev
		op.Next = &todo.Next{Date: "2023-11-17", Repeat: "FREQ=DAILY"}
		op.Action = action
		op.Made = longAgo
		return op
	}

	// ida completes the chore, jon takes that completion back, and ida skips the occurrence.
	n.elapsed += 1000
	n.want(todo.OK, as("ida", lateTick(noAction)))
	// A reopening names the completion that it takes back by its time.
	last := &todo.More{Completed: n.entryFor("ida", "chores", 1).More.Completed}
	reopen := todo.Op{Kind: todo.Patch, List: "ida/chores", ID: 1, Action: todo.Reopen, Fields: todo.Fields{More: last}}
	n.want(todo.OK, as("jon", reopen))
	n.want(todo.OK, as("ida", lateTick(todo.Skip)))

	// ida takes over the turn. Then a to-do arrives for a section that has been renamed since.
	lateAdd := addToSectionOp("chores", "B")
	lateAdd.Made = longAgo
	for _, op := range []todo.Op{
		{Kind: todo.Patch, List: "chores", ID: 1, Action: todo.HandOver,
			Fields: todo.Fields{Set: todo.FieldAssignee, More: &todo.More{Assignee: "ida"}}},
		placeSectionOp("chores", "A", "", ""),
		placeSectionOp("chores", "B", "", ""),
		placeSectionOp("chores", "B", "A", ""), // before A
		renameSectionOp("chores", "B", "C"),
		lateAdd,
		{Kind: todo.Copy, List: "chores", ID: 2, To: "plain"}, // to a list without sections
	} {
		n.want(todo.OK, as("ida", op))
	}
}

// In the golden steps, ida takes over jon's turn at a chore, and renames section B to C. A node remembers both after a
// crash, and so does a node that restores the backup.
func TestHandedTurnsAndFormerSectionsSurviveCrashAndRestore(t *testing.T) {
	n := newCurrentNode(t)
	goldenTurns(n)
	goldenLateChanges(n)

	b := n.backup()
	n.crash()
	other := newCurrentNode(t)
	code := other.restoreAs(Root, b)
	if code != todo.OK {
		t.Fatalf("restore: got code %d, want OK", code)
	}
	other.signInAgain("ida")

	for _, n := range []*node{n, other} {
		if m := n.entryFor("ida", "chores", 1).More; m.Assignee != "ida" || m.InsteadOf() != "jon" {
			t.Errorf("%s has the turn instead of %q, want ida instead of jon", m.Assignee, m.InsteadOf())
		}
		late := addToSectionOp("chores", "B")
		late.Made = 1 // Unix ms: made offline, before the rename
		added := n.want(todo.OK, as("ida", late)).Items[0].Entry
		if got := added.More.Section; got != "C" {
			t.Errorf("a late to-do is in section %q, want C", got)
		}
	}
}

// At cluster version 2, a list does not remember the former name of a section. A moved to-do keeps its section even if
// the new list has none of that name.
func TestSectionRulesOfVersion2(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(2))
	n.do(todoCommand(addToSectionOp("shop", "Ideas")), todoCommand(sectionsOp("shop", "A", "")))
	items := n.want(todo.OK, todoCommand(renameSectionOp("shop", "A", "B"))).Items
	if len(items) != 1 || items[0].ListChange.To.Former != "" {
		t.Errorf("the rename gave %+v, want one item without a former name", items)
	}
	moved := n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Move, List: "shop", ID: 1, To: "other"}))
	if got := moved.Items[0].Entry.More.Section; got != "Ideas" {
		t.Errorf("the moved to-do is in section %q, want Ideas", got)
	}
}
