package fsm

import (
	"testing"

	"todod/fsm/todo"
)

func seenTick(list string, id, seen uint64) todo.Op {
	op := doneOp(list, id)
	op.Seen = seen
	return op
}

func untickOp(list string, id uint64) todo.Op {
	return todo.Op{Kind: todo.Patch, List: list, ID: id, Fields: todo.Fields{Set: todo.FieldDone}}
}

// goldenStaleTick sends a tick that is dropped, and one that counts.
func goldenStaleTick(n *node) {
	seen := n.want(todo.OK, as("ida", addOp("ticks", "Butter"), addOp("ticks", "Jam"))).Rev
	n.want(todo.OK, as("ida", doneOp("ticks", 1)))
	n.want(todo.OK, as("ida", untickOp("ticks", 1)))
	n.want(todo.OK, as("ida", seenTick("ticks", 1, seen), seenTick("ticks", 2, seen)))
}

// Butter has the subtask Salted. Each case changes the list after the user saw it, and then ticks Butter, Salted and Jam in one batch.
func TestStaleTicks(t *testing.T) {
	tick, untick := doneOp("shop", 1), untickOp("shop", 1)
	title := func(text string) todo.Op {
		return todo.Op{Kind: todo.Patch, List: "shop", ID: 1, Fields: todo.Fields{Set: todo.FieldTitle, Title: text}}
	}
	for name, c := range map[string]struct {
		meanwhile      []todo.Op
		traces         uint64 // that the history of a to-do keeps; 0: as usual
		butter, salted bool   // whether they are done in the end
	}{
		"nothing":              {nil, 0, true, true},
		"a new title":          {[]todo.Op{title("Ghee")}, 0, true, true},
		"completed":            {[]todo.Op{tick}, 0, true, true},
		"reopened":             {[]todo.Op{tick, untick}, 0, false, false},
		"completed and undone": {[]todo.Op{tick, {Kind: todo.Undo, Rev: 2}}, 0, false, false},
		"reopened and changed": {[]todo.Op{tick, untick, title("Ghee"), commentOp("shop", 1, "Two"), deleteOp("shop", 1),
			{Kind: todo.Untrash, List: "shop", ID: 1}}, 0, false, false},
		"the subtask was reopened": {[]todo.Op{doneOp("shop", 2), untickOp("shop", 2)}, 0, true, false},
		"the history was trimmed":  {[]todo.Op{tick, untick, title("Ghee"), title("Lard")}, 2, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			if c.traces != 0 {
				n.r.limits.tracesPerEntry = c.traces
			}
			salted := addOp("shop", "Salted")
			salted.ParentOf = 1
			seen := n.want(todo.OK, todoCommand(addOp("shop", "Butter"), salted, addOp("shop", "Jam"))).Rev
			for _, op := range c.meanwhile {
				n.want(todo.OK, todoCommand(op))
			}
			for _, attempt := range []string{"first attempt", "retry"} {
				batch := todoCommand(seenTick("shop", 1, seen), seenTick("shop", 2, seen), seenTick("shop", 3, seen))
				items := n.want(todo.OK, keyed(batch, "the key of the ticks")).Items
				for i, want := range []bool{c.butter, c.salted, true} {
					if e := items[i].Entry; e.Done != want {
						t.Errorf("%s: %s is done: got %v, want %v", attempt, e.Title, e.Done, want)
					}
				}
			}
		})
	}
}

func TestStaleTickOfARepeat(t *testing.T) {
	n := newCurrentNode(t)
	tick := func(seen, at uint64) Result {
		op := seenTick("home", 1, seen)
		op.At, op.Next = at, &todo.Next{Date: "2023-11-17", Repeat: "FREQ=DAILY"}
		return n.want(todo.OK, todoCommand(op))
	}
	cat := addOp("home", "Cat")
	cat.Fields.Date, cat.Fields.More = "2023-11-16", &todo.More{Repeat: "FREQ=DAILY"}
	added := n.want(todo.OK, todoCommand(cat)).Rev
	ticked := tick(added, added).Rev
	if again := tick(added, added).Items[0]; again.Changed || again.Entry.Date != "2023-11-17" {
		t.Errorf("a second tick of the occurrence gave %+v", again)
	}
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Patch, List: "home", ID: 1, Fields: todo.Fields{Set: todo.FieldRepeat}}))
	if last := n.want(todo.OK, todoCommand(seenTick("home", 1, ticked))).Items[0]; !last.Entry.Done {
		t.Error("removing the repeat counted as reopening")
	}
}

// Bins repeats, and has the subtask Paper with the subtask Boxes. A late tick must not reach the next occurrence of any of them.
func TestStaleTickOfAPastOccurrence(t *testing.T) {
	for name, c := range map[string]struct {
		action  todo.Action // of the change to Bins
		id      uint64      // that is ticked
		made    int64       // ms after that change
		changed bool
	}{
		"skipped":                        {todo.Skip, 1, -1, false},
		"the parent was completed later": {0, 2, -1, false},
		"so was the parent's parent":     {0, 3, -1, false},
		"the parent was skipped later":   {todo.Skip, 2, -1, false},
		"made after that skip":           {todo.Skip, 2, 1, true},
		"made after that completion":     {0, 2, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			bins, paper, boxes := addOp("home", "Bins"), addOp("home", "Paper"), addOp("home", "Boxes")
			bins.Fields.Date, bins.Fields.More = "2023-11-16", &todo.More{Repeat: "FREQ=DAILY"}
			paper.ParentOf, boxes.ParentOf = 1, 2
			seen := n.want(todo.OK, todoCommand(bins, paper, boxes)).Rev
			first := doneOp("home", 1)
			first.Action, first.At, first.Next = c.action, seen, &todo.Next{Date: "2023-11-17", Repeat: "FREQ=DAILY"}
			res := n.want(todo.OK, todoCommand(first))
			late := seenTick("home", c.id, seen)
			late.Made = res.Time + c.made
			if c.id == 1 {
				late.At, late.Next = res.Rev, &todo.Next{Date: "2023-11-18", Repeat: "FREQ=DAILY"}
			}
			if got := n.want(todo.OK, todoCommand(late)).Items[0]; got.Changed != c.changed {
				t.Errorf("the tick gave %+v, want changed to be %v", got, c.changed)
			}
		})
	}
}

// A move starts a new history. Butter was reopened after the move, so an older tick leaves it open. Jam takes that tick.
func TestStaleTickAfterAMove(t *testing.T) {
	n := newCurrentNode(t)
	seen := n.want(todo.OK, todoCommand(addOp("shop", "Butter"), addOp("shop", "Jam"))).Rev
	n.want(todo.OK, todoCommand(doneOp("shop", 1)))
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Move, List: "shop", ID: 1, To: "market"}, todo.Op{Kind: todo.Move, List: "shop", ID: 2, To: "market"}))
	n.want(todo.OK, todoCommand(untickOp("market", 1)))
	items := n.want(todo.OK, todoCommand(seenTick("market", 1, seen), seenTick("market", 2, seen))).Items
	if items[0].Entry.Done || !items[1].Entry.Done {
		t.Errorf("got %+v, want Butter open and Jam done", items)
	}
}
