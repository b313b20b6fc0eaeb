package plan

import "todod/fsm/todo"

// trashView is implemented by a View that has the trash.
type trashView interface {
	Trashed(list string, id uint64) (todo.Trashed, bool)
}

// restore makes the to-dos that an Untrash brings back known to the later operations of the command.
func (p *planner) restore(op *todo.Op) {
	if e := p.target(op); e != nil { // the command itself has deleted it
		p.keys.restore(op.List, e)
		return
	}
	view, ok := p.view.(trashView) // a View need not have the trash
	if !ok {
		return
	}
	root, ok := view.Trashed(op.List, op.ID)
	if !ok || root.Kind != todo.Deleted { // not in the trash, or only the pointer that a move left
		return
	}

	p.keys.restore(op.List, p.remember(op.List, root.Entry))
	for _, id := range root.With { // the subtasks that were deleted with it
		if p.readBytes > todo.MaxBatchBytes {
			return // Apply refuses the batch
		}
		subtask, ok := view.Trashed(op.List, id)
		sameDeletion := ok && subtask.Root == op.ID && subtask.Rev == root.Rev
		if sameDeletion {
			p.keys.restore(op.List, p.remember(op.List, subtask.Entry))
		}
	}
}

// restore gives a to-do its key back. k may be nil.
func (k *keys) restore(list string, e *state) {
	if k != nil {
		delete(k.removed, e)
		k.assign(list, e)
	}
}
