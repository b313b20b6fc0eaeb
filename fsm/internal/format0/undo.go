package format0

import (
	"slices"

	"todod/fsm/todo"
)

// netChange is the net effect of a rev on one entry.
type netChange struct {
	todo.Ref
	was, is bool     // whether it was in the list before and after the rev
	origin  todo.Ref // where the rev moved it from
	num     uint64
	entry   todo.Entry
	trace   todo.Trace
	trashed todo.Trashed
}

// undo reverses all changes of a rev, or refuses.
func (r *replica) undo(rev uint64) todo.Code {
	var c change
	switch {
	case rev > r.meta.Rev:
		return todo.NoRev
	case rev < r.meta.firstChange || !r.get(key(tabChange, rev), &c):
		return todo.UndoExpired
	case slices.ContainsFunc(c.Items, func(it todo.Item) bool { return it.Kind == todo.PatchList && it.Origin.List != it.List }):
		return todo.Renames
	}

	all, code := r.netChanges(c.Items)
	if code != todo.OK {
		return code
	}

	for _, n := range all {
		n.num = r.List(n.List).Num
		n.entry, _ = r.Entry(n.num, n.ID)
		n.trace, _ = r.newestTrace(n.num, n.ID)
		n.trashed, _ = r.Trashed(n.num, n.ID)
		switch {
		case n.is && n.entry.Rev != rev, !n.is && n.entry.ID != 0:
			return todo.UndoConflict
		case n.was && (n.trace.Rev != rev || !n.is && n.trashed.Rev != rev):
			return todo.UndoExpired
		}
	}

	for _, it := range slices.Backward(c.Items) {
		if it.Kind == todo.PatchList && !r.undoList(r.List(r.currentName(it.List)), it.ListChange) {
			return todo.UndoConflict
		}
	}

	if code := r.undoEntries(all); code != todo.OK {
		return code
	}
	return r.checkUndone()
}

func (r *replica) netChanges(items []todo.Item) (all []*netChange, code todo.Code) {
	known := map[todo.Ref]*netChange{}
	met := func(list string, id uint64, was, is bool) *netChange {
		at := todo.Ref{List: r.currentName(list), ID: id}
		if known[at] == nil {
			known[at] = &netChange{Ref: at, was: was}
			all = append(all, known[at])
		}
		known[at].is = is
		return known[at]
	}

	for _, it := range items {
		switch it.Kind {
		case todo.Add, todo.Copy, todo.Untrash:
			met(it.List, it.Entry.ID, false, true)
		case todo.Put, todo.Patch, todo.Arrange, todo.Delete:
			met(it.List, it.Entry.ID, true, it.Kind != todo.Delete)
		case todo.Move:
			origin := met(it.Origin.List, it.Origin.ID, true, false).Ref
			met(it.List, it.Entry.ID, false, true).origin = origin
		case todo.Purge:
			return nil, todo.UndoExpired
		case todo.DeleteList:
			return nil, todo.Final
		}
	}

	return all, todo.OK
}

// currentName returns the name of the list that has or had a name.
func (r *replica) currentName(name string) string {
	n := names{Now: name}
	r.get(key(tabNames, r.List(name).More.Get().Was), &n)
	return n.Now
}

// undoList restores the fields that a rev changed, and reports whether they were as it left them.
func (r *replica) undoList(l todo.List, c *todo.ListChange) bool {
	f := todo.ListFields{ListMore: c.From}
	for bit := todo.ListTitle; bit <= todo.ListSort; bit <<= 1 {
		if setFields(c.From, bit, c.To) != c.From {
			f.Set |= bit
		}
	}
	return l.Num == c.Num && setFields(l.More.Get(), f.Set, c.To) == l.More.Get() && r.patchList(l, l.Name, &f) == todo.OK
}

// undoEntries restores deleted entries, then old values, and then deletes added entries.
func (r *replica) undoEntries(all []*netChange) todo.Code {
	for _, n := range all {
		if n.was && !n.is {
			if r.List(n.List).Entries >= maxEntries {
				return todo.ListFull
			}
			r.fromTrash(n.List, n.trashed, r.stamped(revert(n.trashed.Entry, n.trace)))
		}
	}

	for _, n := range slices.Backward(all) {
		if e := revert(n.entry, n.trace); n.was && n.is && !e.Same(&n.entry) {
			r.report(todo.Patch, n.List, r.write(n.List, r.stamped(e), false).Entry)
		}
	}

	for _, n := range slices.Backward(all) {
		if t := (todo.Trashed{Kind: todo.Deleted, Entry: n.entry}); !n.was && n.is {
			if n.origin.ID != 0 {
				t.Kind, t.List, t.ID, t.Num = todo.MovedAway, n.origin.List, n.origin.ID, r.List(n.origin.List).Num
			}
			r.toTrash(n.List, t)
			r.report(todo.Delete, n.List, n.entry)
		}
	}

	for _, n := range all {
		if ids, _ := r.subtree(n.num, n.ID); !n.was && n.is && len(ids) > 1 {
			return todo.UndoConflict
		}
	}
	return todo.OK
}

// checkUndone checks the entries that an undo changed against their lists.
func (r *replica) checkUndone() (code todo.Code) {
	for i := 0; i < len(r.also) && code == todo.OK; i++ {
		switch it := &r.also[i]; it.Kind {
		case todo.Untrash:
			code = r.settle(r.List(it.List).Num, &it.Entry)
			r.write(it.List, it.Entry, false)
		case todo.Patch:
			code = r.fits(r.List(it.List).Num, &it.Entry, new(todo.More))
		}
	}
	if len(r.also) == 0 {
		r.also = []todo.Item{{Kind: todo.Undo}}
	}
	return code
}

// revert returns an entry with the values that it had before a change.
func revert(e todo.Entry, t todo.Trace) todo.Entry {
	t.From.Set = t.Changed()
	from, to := t.From.More.Get(), t.To.More.Get()
	return with(e.With(&t.From), func(m *todo.More) {
		if from.Completed != to.Completed {
			m.Completed = from.Completed
		}
		if from.Place != to.Place {
			m.Place = from.Place
		}
	})
}
