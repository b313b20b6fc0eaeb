package fsm

import "todod/fsm/todo"

// addOp adds an entry that is due on 19 December 2018.
func addOp(list, title string) todo.Op {
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: "2018-12-19"}}
}

// putKeyOp creates or replaces the entry with a key.
func putKeyOp(list, key, title string) todo.Op {
	return todo.Op{Kind: todo.Put, List: list, Key: key, Fields: todo.Fields{Title: title}}
}

// titleOp changes the title of an entry.
func titleOp(list string, id uint64, title string) todo.Op {
	return todo.Op{Kind: todo.Patch, List: list, ID: id, Fields: todo.Fields{Set: todo.FieldTitle, Title: title}}
}

// notesOp returns an operation of the given kind that sets an entry's notes. A new entry gets the title "x".
func notesOp(kind todo.Kind, list string, id uint64, notes string) todo.Op {
	return todo.Op{Kind: kind, List: list, ID: id,
		Fields: todo.Fields{Set: todo.FieldNotes, Title: "x", More: (&todo.More{Notes: notes}).Normalized()}}
}

// doneOp marks an entry as done.
func doneOp(list string, id uint64) todo.Op {
	return todo.Op{Kind: todo.Patch, List: list, ID: id, Fields: todo.Fields{Set: todo.FieldDone, Done: true}}
}

// assignOp assigns an entry to a person.
func assignOp(list string, id uint64, person string) todo.Op {
	return todo.Op{Kind: todo.Patch, List: list, ID: id,
		Fields: todo.Fields{Set: todo.FieldAssignee, More: &todo.More{Assignee: person}}}
}

// moveToListOp moves an entry to another list.
func moveToListOp(list string, id uint64, to string) todo.Op {
	return todo.Op{Kind: todo.Move, List: list, ID: id, To: to}
}

// deleteOp moves an entry to the trash.
func deleteOp(list string, id uint64) todo.Op {
	return todo.Op{Kind: todo.Delete, List: list, ID: id}
}

// untrashOp brings an entry back from the trash.
func untrashOp(list string, id uint64) todo.Op {
	return todo.Op{Kind: todo.Untrash, List: list, ID: id}
}

// purgeOp permanently deletes an entry from the trash.
func purgeOp(list string, id uint64) todo.Op { return todo.Op{Kind: todo.Purge, List: list, ID: id} }

// deleteAndPurgeOps moves an entry to the trash, and then deletes it permanently.
func deleteAndPurgeOps(list string, id uint64) []todo.Op {
	return []todo.Op{deleteOp(list, id), {Kind: todo.Purge, List: list, ID: id}}
}

// shareOp sets a person's right to a list.
func shareOp(list, with string, may todo.Right) todo.Op {
	return todo.Op{Kind: todo.Share, List: list, To: with, May: may}
}

// renameListOp renames a list.
func renameListOp(list, to string) todo.Op { return todo.Op{Kind: todo.PatchList, List: list, To: to} }

// deleteListOp moves a list to the trash.
func deleteListOp(list string) todo.Op { return todo.Op{Kind: todo.DeleteList, List: list} }

// untrashListOp brings a list back from the trash. Unless to is "", it is the list's new name.
func untrashListOp(list, to string) todo.Op {
	return todo.Op{Kind: todo.UntrashList, List: list, To: to}
}

// addReminderOp adds an entry that is due on the day after testTime, with a reminder at its due time and any further
// ones.
func addReminderOp(list, title string, further ...string) todo.Op {
	more := &todo.More{Remind: append([]string{"PT0S"}, further...)}
	return todo.Op{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: "2023-11-15", More: more}}
}

// choreOp adds a daily entry with a reminder and an assignee. The people in rotation take turns.
func choreOp(list, title, assignee string, rotation ...string) todo.Op {
	op := addReminderOp(list, title)
	op.Fields.More.Repeat = "FREQ=DAILY"
	op.Fields.More.Assignee = assignee
	op.Fields.More.Rotation = rotation
	return op
}
