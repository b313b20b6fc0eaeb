package todo

import (
	"cmp"

	"todod/fsm/internal/rule"
)

// netChange is the net effect of a rev on one entry.
type netChange struct {
	list    string
	id      uint64
	was, is bool    // whether it was in the list before and after the rev
	origin  Ref     // where the rev moved it from
	home    Ref     // where it was before the rev, which may have moved it several times; zero if the rev added it
	trace   Trace   // if it was in the list before
	trashed Trashed // if it was in the list before, but not after
	exact   bool    // all fields are as the rev left them, not only those that it changed
	change  int     // the index of its change in Txn.also; -1 for none

	stays Code // why the undo skips the entry; OK if it is not skipped
	other Item // with stays: the entry in conflict, if there is one
}

// netChanges returns the net effect of a rev on each entry, in the order of their first changes, and the index of each entry.
func netChanges(items []Item) (all []netChange, at map[Ref]int, code Code) {
	at = map[Ref]int{}
	met := func(entry Ref, was, is bool) *netChange {
		n, ok := at[entry]
		if !ok {
			n = len(all)
			at[entry] = n
			all = append(all, netChange{list: entry.List, id: entry.ID, was: was})
		}
		all[n].is = is
		return &all[n]
	}
	for i := range items {
		item := &items[i]
		switch entry := (Ref{item.List, item.Entry.ID}); item.Kind {
		case Add, Copy, Untrash:
			met(entry, false, true)
		case Put, Patch, Arrange:
			met(entry, true, true)
		case Delete:
			met(entry, true, false)
		case Move:
			from := *met(item.Origin, true, false)
			if from.was {
				from.home = item.Origin
			}
			to := met(entry, false, true)
			to.origin, to.home = item.Origin, from.home
		case Purge:
			return nil, nil, UndoExpired
		case PatchList: // see undoLists
		default:
			return nil, nil, Final
		}
	}
	return all, at, OK
}

// undoRounds limits how often an undo restarts after finding another entry to skip. Each round moves up at least one
// level of subtasks.
const undoRounds = 2 * MaxDepth

// undo reverses a rev, as a normal change with a new rev. It skips entries that were changed again since, and reports
// them with Changed false. If it skips everything, the undo is refused.
func (tx *Txn) undo(op *Op, now int64, rev uint64) (Item, Code) {
	if op.Rev >= rev {
		return Item{}, NoRev
	}
	items, ok := tx.view.Change(op.Rev)
	if !ok {
		return Item{}, UndoExpired
	}
	if is, code, ok := tx.undoWhole(items, op.Rev, now, rev); ok {
		return is, code
	}
	for i := range items {
		if items[i].Left().List != "" && items[i].Kind == PatchList {
			return Item{}, Renames
		}
		items[i].List, items[i].Origin.List = tx.currentName(items[i].List), tx.currentName(items[i].Origin.List)
	}
	all, at, code := netChanges(items)
	if code == OK {
		code = tx.checkUndoBounds(all, op.Rev)
	}
	if code != OK {
		return Item{}, code
	}
	if tx.follows(rule.UndoFollowsMoves) {
		tx.pairReturned(items, all, at)
	}
	for i := range all {
		all[i].other, all[i].stays = tx.checkUndo(&all[i], op.Rev)
	}
	for range undoRounds {
		tx.keepTogether(all, at)
		tx.reset()
		kept := tx.undoLists(items, rev)
		if tx.undoEntries(all, now, rev) {
			if code := tx.returnThreads(all, op.Rev); code != OK {
				return Item{}, code
			}
			return tx.undoOutcome(all, kept)
		}
	}
	return Item{}, UndoConflict
}

// undoOutcome returns the outcome of an undo. kept are lists whose fields were changed since.
func (tx *Txn) undoOutcome(all []netChange, kept []Item) (Item, Code) {
	changed, code := len(tx.also) > 0, OK
	if len(kept) > 0 {
		code = UndoConflict
	}
	for i := range all {
		n := &all[i]
		if n.stays == OK {
			continue
		}
		if !changed {
			return n.other, n.stays
		}
		e, ok := tx.entry(tx.list(n.list).Num, n.id)
		if !ok {
			e = Entry{ID: n.id, Title: n.trace.From.Title}
			if t, ok := tx.trashed(tx.list(n.list).Num, n.id); tx.follows(rule.UndoHidesTitles) && t.Kind != Deleted {
				e.Title = "" // it was moved or purged, perhaps before the sender could read the list
			} else if ok {
				e = t.Entry
			}
		}
		kept = append(kept, Item{Kind: Undo, List: n.list, Entry: e})
	}
	if !changed {
		return Item{Kind: Undo}, code // OK: the changes had no net effect
	}
	first := tx.also[0]
	tx.also = append(tx.also[1:], kept...)
	return first, OK
}

// pairReturned finds the moves that a rev undid or made again, so that its undo is a move too. Its items name each as a restore
// and a deletion. If the copy that links them is gone, the UID tells which restored entries must stay.
func (tx *Txn) pairReturned(items []Item, all []netChange, at map[Ref]int) {
	pair := func(to, from Ref) {
		if i, ok := at[to]; ok && to.List != from.List && all[i].is && !all[i].was && all[i].origin == (Ref{}) {
			all[i].origin, all[i].home = from, from
		}
	}
	type identity struct {
		created int64
		uid     string // "" for an entry in its first list, which may be gone: only that knows the UID
	}
	gone := map[identity]Ref{}
	for i := range items {
		from := Ref{items[i].List, items[i].Entry.ID}
		if items[i].Kind != Delete || !all[at[from]].was || all[at[from]].is {
			continue
		}
		if t, ok := tx.trashed(tx.list(from.List).Num, from.ID); !ok {
			gone[identity{items[i].Entry.Created, items[i].Entry.More.Get().UID}] = from
		} else if t.Kind == MovedAway {
			pair(Ref{cmp.Or(tx.nameOf(t.Num), t.List), t.ID}, from)
		}
	}
	for i := range items {
		if items[i].Kind != Untrash || len(gone) == 0 {
			continue
		}
		e, list := &items[i].Entry, tx.list(items[i].List)
		from, ok := gone[identity{e.Created, list.UID(e)}]
		if !ok && e.More.Get().UID != "" {
			from, ok = gone[identity{e.Created, ""}]
		}
		if ok {
			pair(Ref{items[i].List, e.ID}, from)
		}
	}
}

// keepTogether skips a moved entry if its original cannot be restored, or if its moved parent is skipped.
func (tx *Txn) keepTogether(all []netChange, at map[Ref]int) {
	stay := func(n, with *netChange) {
		if n.stays == OK && with.stays != OK {
			n.stays, n.other = with.stays, with.other
		}
	}
	for i := range all { // parents come before their subtasks
		n := &all[i]
		if n.origin == (Ref{}) {
			continue
		}
		e, _ := tx.view.Entry(tx.view.List(n.list).Num, n.id)
		if above, ok := at[Ref{n.list, e.More.Get().Parent}]; ok && all[above].origin != (Ref{}) {
			stay(n, &all[above])
		}
		stay(n, &all[at[n.origin]])
	}
	for i := len(all) - 1; i >= 0; i-- {
		if n := &all[i]; n.origin != (Ref{}) {
			stay(&all[at[n.origin]], n)
		}
	}
}

// currentName returns the current name of a list given a former name.
func (tx *Txn) currentName(name string) string {
	l := tx.list(name)
	if was := l.More.Get().Was; l.Num == 0 && was != 0 {
		return cmp.Or(tx.nameOf(was), name)
	}
	return name
}

// undoLists reverses the changes of a rev to the fields of lists, the last one first. It returns the lists in which it
// skipped fields because they were changed again.
func (tx *Txn) undoLists(items []Item, rev uint64) (kept []Item) {
	for i := len(items) - 1; i >= 0; i-- {
		if c := items[i].ListChange; c != nil && !tx.undoList(c, items[i].List, rev) {
			kept = append(kept, Item{Kind: Undo, List: items[i].List, Entry: Entry{Rev: tx.list(items[i].List).Rev}})
		}
	}
	return kept
}

// undoList restores the fields of a list that c changed, and reports whether all of them were as c left them.
func (tx *Txn) undoList(c *ListChange, name string, rev uint64) bool {
	list := tx.list(name)
	if list.Num != c.Num {
		return false
	}
	was := list.More.Get()
	more, complete := c.revert(was)
	if more != was {
		list.More, list.Rev = more.orNil(), rev
		tx.ZoneChanged = tx.ZoneChanged || more.TZ != was.TZ
		tx.setList(list)
		tx.also = append(tx.also, Item{Kind: PatchList, List: name, Entry: Entry{Rev: rev}, Origin: Ref{List: name}, Changed: true,
			ListChange: &ListChange{Num: list.Num, From: was, To: more}})
	}
	return complete
}

// checkUndo checks that an entry is still as the rev left it, and that the data for the undo still exists. Changes of
// other fields do not matter.
func (tx *Txn) checkUndo(n *netChange, rev uint64) (Item, Code) {
	num := tx.list(n.list).Num
	e, live := tx.entry(num, n.id)
	is := Item{}
	if live {
		is = Item{Kind: Undo, List: n.list, Entry: e}
	}
	trace, traced := tx.view.Trace(num, n.id, rev)
	n.trace, n.exact = trace, !n.is || live && tx.unchangedSince(num, n.id, e.Rev, rev)
	if n.is != live || !n.exact && !(n.was && traced && trace.stillIn(&e)) {
		return is, UndoConflict
	}
	if n.was && !traced {
		return is, UndoExpired
	}
	if n.is || !n.was {
		return is, OK
	}
	t, ok := tx.trashed(num, n.id)
	if !ok || t.Erased() || !tx.unchangedSince(num, n.id, t.Rev, rev) {
		return is, UndoExpired
	}
	n.trashed = t
	return is, OK
}

// unchangedSince reports whether an entry, last changed by the rev last, is in the state in which rev left it. That is so if
// all later changes were undone.
func (tx *Txn) unchangedSince(num, id, last, rev uint64) bool {
	for range MaxTraces {
		if last <= rev {
			break
		}
		t, _ := tx.view.Trace(num, id, last)
		last = t.As
	}
	return last == rev
}

// undoEntries reverses the changes to all entries that are not skipped. It returns false if it finds more to skip.
func (tx *Txn) undoEntries(all []netChange, now int64, rev uint64) (done bool) {
	for i := range all {
		all[i].change = -1
		tx.undoDelete(&all[i], now, rev)
	}
	for i := len(all) - 1; i >= 0; i-- {
		tx.undoFields(&all[i], now, rev)
	}
	for i := len(all) - 1; i >= 0; i-- {
		tx.undoAdd(&all[i], now, rev)
	}
	done = true
	for i := range all {
		if n := &all[i]; n.stays == OK {
			n.other, n.stays = tx.checkUndone(n)
			done = done && n.stays == OK
		}
	}
	return done
}

// report records an undone entry among the command's changes.
func (tx *Txn) report(n *netChange, kind Kind, e Entry) {
	if n.exact {
		tx.staged(tx.list(n.list).Num, n.id).As = n.trace.Was
	}
	n.change = len(tx.also)
	tx.also = append(tx.also, Item{Kind: kind, List: n.list, Entry: e, Changed: true})
}

// undoDelete takes an entry that the rev deleted out of the trash, with its values from before the rev.
func (tx *Txn) undoDelete(n *netChange, now int64, rev uint64) {
	if n.stays != OK || !n.was || n.is {
		return
	}
	list := tx.list(n.list)
	if list.Entries >= MaxEntries {
		n.stays = ListFull
		return
	}
	list.Rev = rev
	e := n.trace.revert(restoredEntry(&n.trashed, now, rev))
	tx.fromTrash(&list, n.trashed, e)
	tx.setList(list)
	tx.report(n, Untrash, e)
}

// undoFields restores the old values of an entry.
func (tx *Txn) undoFields(n *netChange, now int64, rev uint64) {
	if n.stays != OK || !n.was || !n.is {
		return
	}
	list := tx.list(n.list)
	old, _ := tx.entry(list.Num, n.id)
	e := n.trace.revert(old)
	if e.Same(&old) {
		return
	}
	e.Rev, e.Updated = rev, now
	list.Rev = rev
	list.recount(&old, &e)
	tx.setList(list)
	tx.setEntry(list.Num, e, old, true)
	tx.report(n, Patch, e)
}

// undoAdd moves an entry into the trash if the rev added it or restored it.
func (tx *Txn) undoAdd(n *netChange, now int64, rev uint64) {
	if n.stays != OK || n.was || !n.is {
		return
	}
	list := tx.list(n.list)
	e, _ := tx.entry(list.Num, n.id)
	list.Rev = rev
	t := Trashed{Kind: Deleted, Rev: rev, At: now, Entry: e, Undone: n.trace.Rev == 0}
	back := n.home
	if !tx.follows(rule.UndoFollowsMoves) {
		back = n.origin // which may be a copy that points here
	}
	if back != (Ref{}) {
		t.Kind, t.List, t.ID, t.Num = MovedAway, back.List, back.ID, tx.list(back.List).Num
	}
	tx.toTrash(&list, t)
	tx.setList(list)
	tx.report(n, Delete, e)
}

// checkUndone checks an entry against its list after the undo. An entry with subtasks cannot be removed, because they
// would be deleted too. A restored entry may move to the top level.
func (tx *Txn) checkUndone(n *netChange) (Item, Code) {
	list := tx.list(n.list)
	if !n.was {
		if n.is && len(tx.children(list.Num, n.id, 1)) > 0 {
			t, _ := tx.trashed(list.Num, n.id)
			return Item{Kind: Undo, List: n.list, Entry: t.Entry}, UndoConflict
		}
		return Item{}, OK
	}
	if n.change < 0 {
		return Item{}, OK
	}
	item, code := &tx.also[n.change], OK
	fits := *item
	if item.Kind == Untrash {
		fits, code = tx.checkRestored(&list, fits)
	} else {
		code = tx.checkEntry(&list, &fits.Entry, &Entry{}) // checks the UID and the parent as if they were new
	}
	if code != OK {
		return fits, code
	}
	if !fits.Entry.Same(&item.Entry) {
		tx.staged(list.Num, n.id).As = 0 // its parent changed
	}
	*item = fits
	tx.setEntry(list.Num, item.Entry, Entry{}, true) // Old is recorded already
	return Item{}, OK
}
