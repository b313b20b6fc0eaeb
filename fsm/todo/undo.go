package todo

import "todod/fsm/internal/rule"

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

	all, at, code := tx.planUndo(items, op.Rev)
	if code != OK {
		return Item{}, code
	}

	for range undoRounds {
		tx.keepTogether(all, at)
		tx.reset()
		kept := tx.undoLists(items, rev)
		if !tx.undoEntries(all, now, rev) {
			continue // start again without the entries that did not fit
		}
		if code := tx.returnThreads(all, op.Rev); code != OK {
			return Item{}, code
		}
		return tx.undoOutcome(all, kept)
	}
	return Item{}, UndoConflict
}

// undoOutcome returns the outcome of an undo. kept are lists whose fields were changed since.
func (tx *Txn) undoOutcome(all []netChange, kept []Item) (Item, Code) {
	if len(tx.also) == 0 {
		return nothingUndone(all, kept)
	}

	for i := range all {
		if n := &all[i]; n.skipped() {
			kept = append(kept, Item{Kind: Undo, List: n.list, Entry: tx.skippedEntry(n)})
		}
	}
	first := tx.also[0]
	tx.also = append(tx.also[1:], kept...)
	return first, OK
}

// nothingUndone returns the outcome of an undo that changed nothing. The first skipped entry gives the reason.
func nothingUndone(all []netChange, kept []Item) (Item, Code) {
	for i := range all {
		if n := &all[i]; n.skipped() {
			return n.other, n.stays
		}
	}
	if len(kept) > 0 {
		return Item{Kind: Undo}, UndoConflict
	}
	return Item{Kind: Undo}, OK // the rev had no net effect
}

// skippedEntry returns a skipped entry as the result shows it.
func (tx *Txn) skippedEntry(n *netChange) Entry {
	num := tx.list(n.list).Num
	if e, live := tx.entry(num, n.id); live {
		return e
	}
	t, inTrash := tx.trashed(num, n.id)
	if t.Kind != Deleted && tx.follows(rule.UndoHidesTitles) {
		return Entry{ID: n.id} // it was moved or purged, perhaps before the sender could read the list
	}
	if inTrash {
		return t.Entry
	}
	return Entry{ID: n.id, Title: n.trace.From.Title}
}

// undoLists reverses the changes of a rev to the fields of lists, the last one first. It returns the lists in which it
// skipped fields because they were changed again.
func (tx *Txn) undoLists(items []Item, rev uint64) (kept []Item) {
	for i := len(items) - 1; i >= 0; i-- {
		item := &items[i]
		if item.ListChange == nil {
			continue
		}
		complete := tx.undoList(item.ListChange, item.List, rev)
		if !complete {
			kept = append(kept, Item{Kind: Undo, List: item.List, Entry: Entry{Rev: tx.list(item.List).Rev}})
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
		n := &all[i]
		if n.skipped() {
			continue
		}
		n.other, n.stays = tx.checkUndone(n)
		if n.skipped() {
			done = false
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
	if n.skipped() || !n.removed() {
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
	if n.skipped() || !n.edited() {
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
	if n.skipped() || !n.added() {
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
		t.Kind = MovedAway
		t.List = back.List
		t.ID = back.ID
		t.Num = tx.list(back.List).Num
	}

	tx.toTrash(&list, t)
	tx.setList(list)
	tx.report(n, Delete, e)
}

// checkUndone checks an entry against its list after the undo. An entry with subtasks cannot be removed, because they
// would be deleted too. A restored entry may move to the top level.
func (tx *Txn) checkUndone(n *netChange) (Item, Code) {
	list := tx.list(n.list)
	if n.added() && len(tx.children(list.Num, n.id, 1)) > 0 {
		t, _ := tx.trashed(list.Num, n.id)
		return Item{Kind: Undo, List: n.list, Entry: t.Entry}, UndoConflict
	}
	if !n.was || n.change < 0 {
		return Item{}, OK
	}

	item := &tx.also[n.change]
	fits := *item
	var code Code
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
