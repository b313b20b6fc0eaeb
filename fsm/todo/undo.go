package todo

import (
	"slices"

	"todod/fsm/internal/rule"
)

// undoRounds limits how often an undo restarts after finding another entry to skip. Each round moves up at least one
// level of subtasks.
const undoRounds = 2 * MaxDepth

// undo reverses a rev, as a normal change with a new rev. It skips entries that were changed again since, and reports
// them with Changed false. If it skips everything, the undo is refused.
func (tx *Txn) undo(op *Op, now int64, rev uint64) (Item, Code) {
	if tx.view.Skipped(op.Rev) {
		return Item{}, SkippedRev
	}
	if op.Rev >= rev { // the rev to undo has not happened yet
		return Item{}, NoRev
	}
	if tx.changeTooLarge(op.Rev) {
		return Item{}, TreeTooLarge
	}
	items, ok := tx.view.Change(op.Rev)
	if !ok {
		return Item{}, UndoExpired
	}
	if item, code, ok := tx.undoWholeList(items, op.Rev, now, rev); ok {
		return item, code
	}

	items = slices.DeleteFunc(items, func(item Item) bool { return tx.isTouchOf(&item, op.Rev) })
	changes, indexOf, code := tx.planUndo(items, op.Rev)
	if code != OK {
		return Item{}, code
	}

	// Some conflicts show only once the changes are staged, and skipping one entry may force others to be skipped.
	for range undoRounds {
		tx.keepTogether(changes, indexOf) // both ends of a move are skipped, or neither
		tx.reset()                        // drops the changes of the previous round
		skippedLists := tx.undoLists(items, rev)
		if !tx.undoEntries(changes, now, rev) {
			continue // start again without the entries that did not fit
		}
		if code := tx.returnThreads(changes, op.Rev); code != OK { // comments follow entries that move back
			return Item{}, code
		}
		tx.adoptAfterUndo(changes, now, rev)
		tx.markAgain(items, rev)
		return tx.undoOutcome(changes, skippedLists)
	}
	return Item{}, UndoConflict
}

// undoOutcome returns the outcome of an undo. kept are lists whose fields were changed since.
func (tx *Txn) undoOutcome(changes []netChange, kept []Item) (Item, Code) {
	if len(tx.sideEffects) == 0 {
		return nothingUndone(changes, kept)
	}

	for i := range changes {
		if n := &changes[i]; n.skipped() {
			kept = append(kept, Item{Kind: Undo, List: n.list, Entry: tx.skippedEntry(n)})
		}
	}
	first := tx.sideEffects[0]
	tx.sideEffects = append(tx.sideEffects[1:], kept...)
	return first, OK
}

// nothingUndone returns the outcome of an undo that changed nothing. The first skipped entry gives the reason.
func nothingUndone(all []netChange, kept []Item) (Item, Code) {
	for i := range all {
		if n := &all[i]; n.skipped() {
			return n.conflict, n.skipReason
		}
	}
	if len(kept) > 0 {
		return Item{Kind: Undo}, UndoConflict
	}
	return Item{Kind: Undo}, OK // the rev had no net effect
}

// skippedEntry returns a skipped entry as the result shows it.
func (tx *Txn) skippedEntry(n *netChange) Entry {
	listNum := tx.list(n.list).Num
	if e, live := tx.entry(listNum, n.id); live {
		return e
	}
	t, inTrash := tx.trashed(listNum, n.id)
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

// undoList restores the fields of a list that c changed. Fields that were changed again since then stay. It reports
// whether it could restore all.
func (tx *Txn) undoList(c *ListChange, name string, rev uint64) bool {
	list := tx.list(name)
	if list.Num != c.Num { // the list is gone, or another list has its name now
		return false
	}
	current := list.More.Get()
	more, complete := c.revert(current)
	if _, code := tx.checkMark(&list, &more); code != OK { // the list has got a to-do since
		more.Values = false
		complete = false
	}
	if more != current {
		list.More = more.orNil()
		list.Rev = rev
		tx.ZoneChanged = tx.ZoneChanged || more.TZ != current.TZ
		tx.setList(list)
		tx.sideEffects = append(tx.sideEffects, Item{
			Kind:       PatchList,
			List:       name,
			Entry:      Entry{Rev: rev},
			Origin:     Ref{List: name},
			Changed:    true,
			ListChange: &ListChange{Num: list.Num, From: current, To: more},
		})
	}
	return complete
}

// undoEntries reverses the changes to all entries that are not skipped. It restores deleted entries, then reverts
// edits, then removes added entries. An entry that then breaks a rule of its list is marked as skipped. In that case
// done is false, and the caller must start again.
func (tx *Txn) undoEntries(changes []netChange, now int64, rev uint64) (done bool) {
	for i := range changes {
		changes[i].effectIndex = noEffect
		tx.undoDelete(&changes[i], now, rev)
	}
	for i := len(changes) - 1; i >= 0; i-- {
		tx.undoFields(&changes[i], now, rev)
	}
	for i := len(changes) - 1; i >= 0; i-- {
		tx.undoAdd(&changes[i], now, rev)
	}

	done = true
	for i := range changes {
		change := &changes[i]
		if change.skipped() {
			continue
		}
		change.conflict, change.skipReason = tx.checkUndone(change)
		if change.skipped() {
			done = false
		}
	}
	return done
}

// recordUndone records an undone entry among the command's changes.
func (tx *Txn) recordUndone(n *netChange, kind Kind, e Entry) {
	if n.unchanged {
		tx.staged(tx.list(n.list).Num, n.id).As = n.trace.Was
	}
	n.effectIndex = len(tx.sideEffects)
	tx.sideEffects = append(tx.sideEffects, Item{Kind: kind, List: n.list, Entry: e, Changed: true})
}

// undoDelete takes an entry that the rev deleted out of the trash, with its values from before the rev.
func (tx *Txn) undoDelete(change *netChange, now int64, rev uint64) {
	if change.skipped() || !change.removed() { // the entry is in conflict, or the rev did not remove it
		return
	}
	list := tx.list(change.list)
	if list.Entries >= MaxEntries {
		change.skipReason = ListFull
		return
	}

	list.Rev = rev
	e := change.trace.revert(restoredEntry(&change.trashed, now, rev)) // the rev may also have edited it
	tx.fromTrash(&list, change.trashed, e)
	tx.setList(list)
	tx.recordUndone(change, Untrash, e)
}

// undoFields gives an entry that the undone rev edited its old values, from the history row change.trace. It does
// nothing for an entry that is skipped because of a conflict, or that the rev added or removed.
func (tx *Txn) undoFields(change *netChange, now int64, rev uint64) {
	if change.skipped() || !change.edited() {
		return
	}
	list := tx.list(change.list)
	old, _ := tx.entry(list.Num, change.id)
	e := change.trace.revert(old)
	if e.Same(&old) { // the rev had no net effect on the entry
		return
	}
	change.skipReason = tx.checkValuesStay(&list, &e, &old)
	if change.skipped() {
		return
	}

	e.Rev, e.Updated = rev, now
	list.Rev = rev
	list.recount(&old, &e) // updates the number of open entries
	tx.setList(list)
	tx.setEntry(list.Num, e, old, wasInList)
	tx.recordUndone(change, Patch, e)
}

// undoAdd moves an entry into the trash if the undone rev added it, restored it or moved it here. The row of a moved
// entry points to the place to which the entry returns.
func (tx *Txn) undoAdd(change *netChange, now int64, rev uint64) {
	if change.skipped() || !change.added() {
		return
	}
	list := tx.list(change.list)
	e, _ := tx.entry(list.Num, change.id)
	list.Rev = rev

	createdByRev := change.trace.Rev == 0 // a restore would have left a row in the history
	// Rows that are marked Undone are the first to leave a full trash.
	row := Trashed{Kind: Deleted, Rev: rev, At: now, Entry: e, Undone: createdByRev}
	returnsTo := change.home                // where it was before the rev's first move
	if !tx.follows(rule.UndoFollowsMoves) { // log entries before version 4 must keep their results
		returnsTo = change.origin // where it was before the last move, which may be a copy that points here
	}
	if returnsTo != (Ref{}) {
		row.Kind = MovedAway
		row.List = returnsTo.List
		row.ID = returnsTo.ID
		row.Num = tx.list(returnsTo.List).Num
	}

	tx.toTrash(&list, row)
	tx.setList(list)
	tx.recordUndone(change, Delete, e)
}

// checkUndone checks an entry against its list after all changes of an undo are staged. If the entry must be skipped,
// it returns the entry in conflict and the reason. A restored entry whose parent is invalid moves to the top level.
func (tx *Txn) checkUndone(change *netChange) (Item, Code) {
	list := tx.list(change.list)
	// The undo removes an entry that the rev added. That is refused if the entry still has subtasks.
	if change.added() && len(tx.children(list.Num, change.id, 1)) > 0 {
		t, _ := tx.trashed(list.Num, change.id)
		return Item{Kind: Undo, List: change.list, Entry: t.Entry}, UndoConflict
	}
	if !change.existedBefore || change.effectIndex == noEffect { // nothing was restored or reverted
		return Item{}, OK
	}

	item := &tx.sideEffects[change.effectIndex] // the undo's change to this entry
	checked := *item
	var code Code
	if item.Kind == Untrash {
		checked, code = tx.checkRestored(&list, checked)
	} else {
		code = tx.checkEntry(&list, &checked.Entry, &Entry{}) // checks the UID and the parent as if they were new
	}
	if code != OK {
		return checked, code
	}

	if !checked.Entry.Same(&item.Entry) {
		// As names the earlier rev whose state was restored. No rev fits, because the entry has lost its parent.
		tx.staged(list.Num, change.id).As = 0
	}
	*item = checked
	tx.setEntry(list.Num, item.Entry, Entry{}, wasInList) // Old is recorded already
	return Item{}, OK
}
