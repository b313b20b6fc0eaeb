package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// seenTick completes an entry for a client that last saw it at the rev seen.
func seenTick(list string, id, seen uint64) todo.Op {
	op := doneOp(list, id)
	op.Seen = seen
	return op
}

// untickOp reopens an entry.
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

// A late completion (tick) is dropped if the history shows that the to-do or its parent was reopened after the user saw
// it. Butter has the subtask Salted. Each case changes the list after the user saw it, and then ticks Butter, Salted
// and Jam in one batch.
func TestStaleTicks(t *testing.T) {
	const butterID, saltedID, jamID = 1, 2, 3
	tick, untick := doneOp("shop", butterID), untickOp("shop", butterID)
	title := func(text string) todo.Op { return titleOp("shop", butterID, text) }
	for name, c := range map[string]struct {
		meanwhile      []todo.Op
		traces         uint64 // how many changes the history of a to-do keeps; 0: as usual
		butter, salted bool   // whether they are done in the end; Jam always is
	}{
		"nothing":              {butter: true, salted: true},
		"a new title":          {meanwhile: []todo.Op{title("Ghee")}, butter: true, salted: true},
		"completed":            {meanwhile: []todo.Op{tick}, butter: true, salted: true},
		"reopened":             {meanwhile: []todo.Op{tick, untick}},
		"completed and undone": {meanwhile: []todo.Op{tick, {Kind: todo.Undo, Rev: 2}}}, // rev 2 is the tick
		"reopened and changed": {meanwhile: []todo.Op{tick, untick, title("Ghee"), commentOp("shop", butterID, "Two"),
			deleteOp("shop", butterID), untrashOp("shop", butterID)}},
		"the subtask was reopened": {
			meanwhile: []todo.Op{doneOp("shop", saltedID), untickOp("shop", saltedID)}, butter: true,
		},
		"the history was trimmed": { // so the reopening is forgotten
			meanwhile: []todo.Op{tick, untick, title("Ghee"), title("Lard")}, traces: 2, butter: true, salted: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			if c.traces != 0 {
				n.r.limits.tracesPerEntry = c.traces
			}
			salted := addOp("shop", "Salted")
			salted.ParentOf = 1 // the first operation of the batch
			seen := n.want(todo.OK, todoCommand(addOp("shop", "Butter"), salted, addOp("shop", "Jam"))).Rev
			for _, op := range c.meanwhile {
				n.want(todo.OK, todoCommand(op))
			}

			for _, attempt := range []string{"first attempt", "retry"} {
				batch := todoCommand(
					seenTick("shop", butterID, seen), seenTick("shop", saltedID, seen), seenTick("shop", jamID, seen))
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

// Two clients complete (tick) the same occurrence of a daily to-do. It advances only once, because the second tick
// names a rev from before the first. Removing the repeat, however, does not make an earlier tick stale.
func TestStaleTickOfARepeat(t *testing.T) {
	n := newCurrentNode(t)
	// seen is the rev that the client saw, and at is the rev from which the next date was computed.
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
		t.Errorf("a second tick of the occurrence gave %+v, want no change", again)
	}

	// A tick from before the repeat was removed still completes the to-do.
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Patch, List: "home", ID: 1, Fields: todo.Fields{Set: todo.FieldRepeat}}))
	if last := n.want(todo.OK, todoCommand(seenTick("home", 1, ticked))).Items[0]; !last.Entry.Done {
		t.Error("removing the repeat counted as reopening")
	}
}

// Bins repeats, and has the subtask Paper with the subtask Boxes. Bins is completed or skipped, and then a delayed
// completion (tick) arrives. If the user made it before that change, it must not reach the next occurrence.
func TestStaleTickOfAPastOccurrence(t *testing.T) {
	const binsID, paperID, boxesID = 1, 2, 3
	const complete todo.Action = 0
	const before, after = -1, 1
	for name, c := range map[string]struct {
		action  todo.Action // of the change to Bins
		id      uint64      // that is ticked
		made    int64       // ms after that change
		changed bool        // whether the tick takes effect
	}{
		"skipped":                        {todo.Skip, binsID, before, false},
		"the parent was completed later": {complete, paperID, before, false},
		"so was the parent's parent":     {complete, boxesID, before, false},
		"the parent was skipped later":   {todo.Skip, paperID, before, false},
		"made after that skip":           {todo.Skip, paperID, after, true},
		"made after that completion":     {complete, paperID, after, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newCurrentNode(t)
			bins, paper, boxes := addOp("home", "Bins"), addOp("home", "Paper"), addOp("home", "Boxes")
			bins.Fields.Date, bins.Fields.More = "2023-11-16", &todo.More{Repeat: "FREQ=DAILY"}
			paper.ParentOf, boxes.ParentOf = 1, 2 // the positions of their parents in the batch
			seen := n.want(todo.OK, todoCommand(bins, paper, boxes)).Rev

			// Bins advances to its next occurrence. Next is the new date, and At is the rev from which it was computed.
			first := doneOp("home", binsID)
			first.Action, first.At, first.Next = c.action, seen, &todo.Next{Date: "2023-11-17", Repeat: "FREQ=DAILY"}
			res := n.want(todo.OK, todoCommand(first))

			// The delayed tick arrives.
			late := seenTick("home", c.id, seen)
			late.Made = res.Time + c.made
			if c.id == binsID { // the tick of a repeating to-do carries its next date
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
	n.want(todo.OK, todoCommand(moveToListOp("shop", 1, "market"), moveToListOp("shop", 2, "market")))
	n.want(todo.OK, todoCommand(untickOp("market", 1)))
	items := n.want(todo.OK, todoCommand(seenTick("market", 1, seen), seenTick("market", 2, seen))).Items
	if items[0].Entry.Done || !items[1].Entry.Done {
		t.Errorf("got %+v, want Butter open and Jam done", items)
	}
}
