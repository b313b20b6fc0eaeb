package todo

// A new subtask does not change the rev of its parent. So a delete that was chosen from a view names the rev of that view.

// checkSubtasksAsOf validates Op.SubtasksAsOf.
func (op *Op) checkSubtasksAsOf() error {
	if op.SubtasksAsOf != 0 && op.Kind != Delete {
		return invalid("subtasks-as-of", "belongs to a delete")
	}
	return nil
}

// checkSubtasks refuses a Delete that would take an open subtask along, if any of the subtasks has changed since
// Op.SubtasksAsOf. The code is Outdated if the receiving node has chosen the to-do, so that it chooses again.
func (tx *Txn) checkSubtasks(op *Op, listNum, id uint64) Code {
	if op.SubtasksAsOf == 0 {
		return OK
	}
	ids, _, _ := tx.descendantIDs(listNum, id) // the delete itself refuses a tree that is too large

	anyOpen, anyChanged := false, false
	for _, id := range ids {
		subtask, _ := tx.entry(listNum, id)
		anyOpen = anyOpen || !subtask.Done
		anyChanged = anyChanged || subtask.Rev > op.SubtasksAsOf
	}

	switch {
	case !anyOpen || !anyChanged:
		return OK
	case op.At != 0:
		return Outdated
	}
	return Precondition
}
