package fsm

import (
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// goldenLists applies every kind of operation with every operand, for the golden log. Refusals belong in that log too.
func goldenLists(n *node) {
	goldenEntryOps(n)
	goldenListOps(n)
}

// goldenEntryOps adds operations on entries to the golden log, a recorded log that later releases must replay to the
// same state. So it checks no results, and includes refusals. It creates the lists "whole", "copies" and "moved".
func goldenEntryOps(n *node) {
	const dentist, subtask, finished = 1, 2, 3 // entry IDs; copies of the first two get the same IDs

	// In a batch, ParentOf and IDOf refer to earlier operations by their position.
	more := allFields
	more.Completed, more.Place, more.Parent = 0, todo.Place{}, 0 // the first entry is open, unmoved and at the top
	n.do(todoCommand(
		todo.Op{Kind: todo.Add, List: "whole", Fields: todo.Fields{Title: "Dentist", Date: "2018-12-19", More: &more}},
		todo.Op{Kind: todo.Add, List: "whole", ParentOf: 1, Fields: todo.Fields{Title: "bring the card"}},
		todo.Op{Kind: todo.Patch, List: "whole", IDOf: 2,
			Fields: todo.Fields{Set: todo.FieldNotes, More: &todo.More{Notes: "n"}}}))

	// Undo an add, take the entry out of the trash, and reorder the list.
	addFinished := todo.Op{Kind: todo.Add, List: "whole", Fields: todo.Fields{Title: "done", Done: true}}
	addRev := n.do(todoCommand(addFinished))[0].Rev
	n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: addRev}), todoCommand(untrashOp("whole", finished)))
	n.do(todoCommand(todo.Op{Kind: todo.Arrange, List: "whole", ID: finished, Where: todo.Where{Rel: todo.First}}),
		todoCommand(todo.Op{Kind: todo.Arrange, List: "whole", ID: subtask,
			Where: todo.Where{Rel: todo.Before, Neighbor: dentist}}))

	// Copy an entry, move the copy, and try to edit it at its old place.
	n.do(todoCommand(todo.Op{Kind: todo.Copy, List: "whole", ID: dentist, To: "copies"}),
		todoCommand(moveToListOp("copies", dentist, "moved")),
		todoCommand(titleOp("copies", dentist, "x")))

	// Complete one entry and reopen another. At is the entry's rev from which an operation was computed. It is current
	// for the completion, and outdated for the reopening.
	doneRev := n.do(todoCommand(doneOp("moved", subtask)))[0].Items[0].Entry.Rev
	complete := doneOp("whole", dentist)
	complete.At = addRev - 1 // the first batch
	complete.Next = &todo.Next{Date: "2019-06-19", Repeat: "FREQ=MONTHLY;INTERVAL=6"}
	reopen := todo.Op{Kind: todo.Patch, List: "moved", ID: subtask, At: doneRev - 1,
		Fields: todo.Fields{Set: todo.FieldDone}}
	n.do(todoCommand(complete), todoCommand(reopen))
}

// goldenListOps adds operations on lists to the golden log, a recorded log that later releases must replay to the same
// state. So it checks no results. The lists "whole" and "moved" exist already.
func goldenListOps(n *node) {
	// Rename a list while setting its fields, and create an empty list.
	const sixFields = 1<<6 - 1 // a bit for each field below
	fields := todo.ListMore{Title: "Bob's", Colour: "#3366cc", Archived: true, Sort: "due", TZ: "Europe/Zurich", Props: "{}"}
	n.do(todoCommand(todo.Op{Kind: todo.PatchList, List: "moved", To: "renamed",
		ListFields: &todo.ListFields{Set: sixFields, ListMore: fields}}))
	errands := &todo.ListFields{Set: todo.ListColour, ListMore: todo.ListMore{Colour: "#3366cc", Address: "9f86d081"}}
	n.do(todoCommand(todo.Op{Kind: todo.AddList, List: "Errands", ListFields: errands}))

	// Clear the title. Then send undos for that change and for the one before it.
	clearTitle := todo.Op{Kind: todo.PatchList, List: "renamed", ListFields: &todo.ListFields{Set: todo.ListTitle}}
	rev := n.do(todoCommand(clearTitle))[0].Rev
	n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}), todoCommand(todo.Op{Kind: todo.Undo, Rev: rev - 1}))

	// Send a bulk edit twice with one idempotency key. Choice describes how its entries were selected.
	tag := todo.Op{Kind: todo.Patch, List: "renamed", ID: 2,
		Fields: todo.Fields{Set: todo.FieldTags, More: &todo.More{Tags: []string{"a"}}}}
	bulk := &todo.Command{Batch: true, Zone: "Europe/Zurich", Choice: "all that is done", Ops: []todo.Op{tag}}
	choice := &machine.Command{Type: TypeTodo, Version: 1, Key: "a key of a choice", Payload: EncodeTodo(bulk)}
	again := *choice
	n.do(choice, &again)

	// Purge one entry, and leave another in the trash.
	n.do(todoCommand(deleteOp("whole", 1)), todoCommand(purgeOp("whole", 1)), todoCommand(deleteOp("renamed", 2)))
}
