package fsm

import (
	"maps"
	"slices"

	"todod/fsm/todo"
)

// undo resets what a rev changed, except entries that were changed since. It fails if nothing is left.
func (m *trashModel) undo(rev uint64) bool {
	r, known := m.revs[rev]
	if i := m.newestDeleted(r.deleted); i >= 0 && m.deletedLists[i].rev == rev {
		return m.untrashList(r.deleted, r.deleted) == todo.OK
	}
	if !known || r.permanent {
		return false
	}
	stays := map[todo.Ref]bool{}
	for _, ref := range r.touched {
		before, was := r.before[ref]
		after, is := r.after[ref]
		now, live := m.live[ref]
		shows := was && is && (before.title == after.title || now.title == after.title) && (before.done == after.done || now.done == after.done) &&
			(before.parent == after.parent || now.parent == after.parent)
		stays[ref] = is != live || is && !shows && !m.unchangedSince(ref, now.rev, rev) || was && !is && !m.unchangedSince(ref, m.trash[ref].deletedRev, rev)
	}
	for {
		next := m.clone()
		changed := false
		for _, ref := range r.touched {
			changed = !stays[ref] && next.undoOne(ref, &r, m.unchangedSince(ref, m.live[ref].rev, rev)) || changed
		}
		found := false
		for _, ref := range next.conflicts(&r) {
			found = found || !stays[ref]
			stays[ref] = true
		}
		if !found {
			*m = *next
			return changed || !slices.Contains(slices.Collect(maps.Values(stays)), true)
		}
	}
}

// undoOne resets an entry to what it was before a rev, and reports whether that changes it.
func (m *trashModel) undoOne(ref todo.Ref, r *modelRev, exact bool) bool {
	before, was := r.before[ref]
	after, is := r.after[ref]
	now := m.live[ref]
	switch {
	case was && is:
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
	case was:
		delete(m.trash, ref)
		before.rev, exact = m.rev, true
		m.live[ref] = before
	case is:
		m.discard(ref, 0)
	default:
		return false
	}
	if exact {
		m.revertedTo[entryAtRev{ref, m.rev}] = r.prior[ref]
	}
	return true
}

// conflicts returns the entries that an undo must skip because they have subtasks or their parent is gone. A restored entry
// moves to the top level instead.
func (m *trashModel) conflicts(r *modelRev) (refs []todo.Ref) {
	for ref, e := range m.live {
		above := todo.Ref{List: ref.List, ID: e.parent}
		if _, there := m.live[above]; e.parent == 0 || there {
			continue
		}
		_, was := r.before[ref]
		switch _, is := r.after[ref]; {
		case was && !is:
			e.parent = 0
			m.live[ref] = e
			delete(m.revertedTo, entryAtRev{ref, m.rev})
		case was && r.before[ref].parent == e.parent && r.after[ref].parent != e.parent:
			refs = append(refs, ref)
		default:
			refs = append(refs, above)
		}
	}
	return refs
}
