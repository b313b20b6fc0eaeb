package fsm

import (
	"maps"
	"slices"

	"todod/fsm/todo"
)

// undo is the model of undoing a rev. It reverts that rev's changes, except in entries that were changed since.
// It reports false if the rev cannot be undone, or if it skips entries and reverts none.
func (m *trashModel) undo(rev uint64) bool {
	r, known := m.revs[rev]
	if i := m.newestDeleted(r.deletedList); i >= 0 && m.deletedLists[i].rev == rev { // the rev deleted a list
		return m.untrashList(r.deletedList, r.deletedList) == todo.OK
	}
	if !known || r.permanent { // the rev does not exist, purged something, or deleted a list that cannot come back
		return false
	}

	skipped := map[todo.Ref]bool{}
	for _, ref := range r.touched {
		skipped[ref] = m.blocksUndo(ref, &r, rev)
	}

	// Try the undo on a copy. If it would leave a subtask without its parent, skip more entries and try again.
	for {
		next := m.clone()
		changed := false
		for _, ref := range r.touched {
			if skipped[ref] {
				continue
			}
			untouchedSince := m.unchangedSince(ref, m.live[ref].rev, rev)
			reverted := next.undoOne(ref, &r, untouchedSince)
			changed = changed || reverted
		}
		newConflict := false
		for _, ref := range next.conflicts(&r) {
			newConflict = newConflict || !skipped[ref]
			skipped[ref] = true
		}
		if !newConflict {
			*m = *next
			anySkipped := slices.Contains(slices.Collect(maps.Values(skipped)), true)
			return changed || !anySkipped
		}
	}
}

// blocksUndo reports whether a later change keeps an entry out of the undo of a rev. r holds the entries that were live
// before and after that rev. An entry that is not live is in the trash, or does not exist.
func (m *trashModel) blocksUndo(ref todo.Ref, r *modelRev, rev uint64) bool {
	before, liveBefore := r.before[ref]
	after, liveAfter := r.after[ref]
	now, liveNow := m.live[ref]
	if liveAfter != liveNow { // it was deleted or restored since
		return true
	}
	if !liveAfter { // it must still be in the trash as the rev left it
		return liveBefore && !m.unchangedSince(ref, m.trash[ref].deletedRev, rev)
	}

	// An edit can be undone as long as each field that it changed has kept its new value.
	titleKept := before.title == after.title || now.title == after.title
	doneKept := before.done == after.done || now.done == after.done
	parentKept := before.parent == after.parent || now.parent == after.parent
	if liveBefore && titleKept && doneKept && parentKept {
		return false
	}

	// The rev added or restored the entry, or one of its edits was overwritten. Then any later change blocks the undo.
	return !m.unchangedSince(ref, now.rev, rev)
}

// undoOne resets an entry to what it was before the rev whose changes are r, and reports whether that changes it.
// exact says that the entry has had no other change since that rev, so the undo restores its earlier state in full.
func (m *trashModel) undoOne(ref todo.Ref, r *modelRev, exact bool) bool {
	before, liveBefore := r.before[ref]
	after, liveAfter := r.after[ref]
	now := m.live[ref]
	switch {
	case liveBefore && liveAfter: // the rev edited it: reset only the fields that the rev changed
		e := now
		if before.title != after.title {
			e.title = before.title
		}
		if before.done != after.done {
			e.done = before.done
		}
		if before.parent != after.parent {
			e.parent = before.parent
		}
		if e == now {
			return false
		}
		e.rev = m.rev
		m.live[ref] = e
	case liveBefore: // the rev deleted it
		delete(m.trash, ref)
		before.rev = m.rev
		exact = true // the whole earlier state comes back
		m.live[ref] = before
	case liveAfter: // the rev added or restored it
		m.discard(ref, 0)
	default: // it was live neither before nor after the rev
		return false
	}
	if exact { // the entry is back in its earlier state, so the rev before can be undone too
		m.revertedTo[entryAtRev{ref, m.rev}] = r.priorRev[ref]
	}
	return true
}

// conflicts looks for subtasks that have no parent after m has tried to undo a rev. r holds the entries that were live
// before and after that rev. It returns the entries that the undo must skip to avoid such orphans. A subtask that the
// undo has restored is no conflict: it moves to the top level instead.
func (m *trashModel) conflicts(r *modelRev) (refs []todo.Ref) {
	for ref, e := range m.live {
		parent := todo.Ref{List: ref.List, ID: e.parent}
		if _, there := m.live[parent]; e.parent == 0 || there {
			continue
		}
		before, liveBefore := r.before[ref]
		after, liveAfter := r.after[ref]
		switch {
		case liveBefore && !liveAfter: // the undo has restored the subtask
			e.parent = 0
			m.live[ref] = e
			delete(m.revertedTo, entryAtRev{ref, m.rev}) // without its parent, it no longer counts as fully reverted
		case liveBefore && before.parent == e.parent && after.parent != e.parent: // the undo gave it a deleted parent
			refs = append(refs, ref)
		default: // the undo has deleted the parent
			refs = append(refs, parent)
		}
	}
	return refs
}
