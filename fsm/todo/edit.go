package todo

import "todod/fsm/internal/rule"

// add appends an entry, and creates the list if it does not exist. The cost does not depend on the size of the list.
func (tx *Txn) add(op *Op, now int64, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if !tx.conditionHolds(op.If, list.exists(), list.Rev) {
		return Item{}, Precondition
	}
	if list.Entries >= MaxEntries {
		return Item{}, ListFull
	}
	if tx.isReserved(&list) {
		return Item{}, NoList
	}

	tx.createIfMissing(&list)
	list.LastID++
	list.Entries++
	if !op.Fields.Done {
		list.Open++
	}
	list.Rev = rev

	e := Added(Entry{ID: list.LastID, Done: op.Fields.Done, Rev: rev, Created: now, Updated: now}, &op.Fields)
	e.More = tx.withSentZone(op, &list, &Entry{}, &e)
	e.More = tx.followSection(&list, op, e.More, "") // uses the section's present name and spelling
	// An open repeating to-do may bring the time at which its previous occurrence was completed.
	hasLastCompletion := op.Derived != nil && e.More.Get().Repeat != "" && op.Derived.More.Get().Completed > 0
	if e.Done {
		e.More = e.More.completedBy(tx.By)
	} else if hasLastCompletion && tx.follows(rule.AddKeepsLastCompletion) { // older log entries ignore that time
		e.More = e.More.withCompleted(op.Derived.More.Completed).completedBy(tx.By)
	}

	if code := tx.checkPeople(&list, &e, nil); code != OK { // assigned people must have the right to write the list
		return Item{}, code
	}
	e.More = tx.withDefaultReminder(op, &list, &e, nil)
	if code := tx.importComments(list.Num, &e, op.Comments); code != OK {
		return Item{}, code
	}

	parentUID := tx.resolveParent(&list, &e) // a CalDAV client names the parent by its UID
	if code := tx.checkResolvedParent(&list, &e, nil, parentUID); code != OK {
		return tx.conflictItem(code, Item{}, &list, &e), code
	}
	if code := tx.checkValuesStay(&list, &e, &Entry{}); code != OK {
		return Item{}, code
	}

	tx.setList(list)
	tx.setEntry(list.Num, e, Entry{}, newInList)
	if e.More.Get().UID != "" { // subtasks that arrived earlier may be waiting for this UID
		tx.adoptWaiting(&list, &e, now, rev)
	}
	return Item{Kind: Add, List: op.List, Entry: e, Changed: true}, OK
}

// Added returns e, a new entry, with the fields of an Add.
func Added(e Entry, f *Fields) Entry {
	e.Title, e.Date, e.More = f.Title, f.Date, f.More
	if completed := e.More.Get().Completed; !e.Done {
		e.More = e.More.withCompleted(0)
	} else if completed == 0 {
		e.More = e.More.withCompleted(e.Created)
	}
	return e
}

// change runs a Put or a Patch on the entry old. Completing a repeating to-do takes it to its next occurrence, and
// reopens its subtasks. If the entry stays the same, it takes no rev.
// The node that received the request has computed op.Next and op.Derived beforehand. Outdated makes it do so again.
func (tx *Txn) change(op *Op, list List, old Entry, now int64, rev uint64) (Item, Code) {
	e := Changed(op, &old, now)
	if op.isMeantAsValue() && tx.follows(rule.PutsKeepTitles) {
		e.Title = old.Title
	}
	e.More = tx.withSentZone(op, &list, &old, &e)
	item := Item{Kind: op.Kind, List: op.List, Entry: old}
	if tx.unplanned && tx.needsPlan(op, &old, &e) {
		return item, Outdated // the receiving node expected no calendar data, and must compute the operation again
	}
	if op.setsTTL() && !tx.isValue(list.Num, &old) {
		return item, NotAValue // only a plain value may expire, never a person's to-do
	}
	if tx.keepsTTL(op, list.Num, &e, &old) {
		e.More = e.More.set(FieldTTL, old.More)
	}
	if op.MayComplete() && tx.reopened[entryKey{list.Num, e.ID}] {
		return item, OK // the command completed a repeating ancestor, which reopens this entry
	}

	if code := tx.checkPeople(&list, &e, &old); code != OK {
		return item, code
	}
	e.More = tx.followSection(&list, op, e.More, old.More.Get().Section) // the section may have been renamed
	e.More = e.More.withTurn(op.Action, old.More.Get())                  // a HandOver remembers whose turn it was
	if e.Done && !old.Done && op.Action != Skip {
		e.More = e.More.completedBy(tx.By)
	}

	completed := e // keeps the old date, from which the subtasks are shifted
	completesOccurrence := e.Done && !old.Done && e.More.Get().Repeat != ""
	if completesOccurrence {
		if op.Next == nil { // it did not repeat yet when the command was computed
			return item, Outdated
		}
		e = e.nextOccurrence(op.Next)
		if !e.Done && op.Action != Skip {
			e.More = tx.passTurn(&list, e.More) // assigns the next person of the rotation
		}
	}
	if op.Derived != nil { // further fields that the receiving node computed
		e = e.With(op.Derived)
	}
	if e.More.Get().replacesBytesWithDescription(old.More.Get()) {
		return item, OtherBytes
	}

	e.More = tx.withDefaultReminder(op, &list, &e, &old)
	parentUID := tx.resolveParent(&list, &e) // a CalDAV client names the parent by its UID
	if e.Same(&old) && !op.setsTTL() {       // renewing a TTL counts as a change
		return item, OK
	}

	if code := tx.checkResolvedParent(&list, &e, &old, parentUID); code != OK {
		return tx.conflictItem(code, item, &list, &e), code
	}
	if code := tx.checkValuesStay(&list, &e, &old); code != OK {
		return item, code
	}
	if list.UID(&e) != list.UID(&old) {
		if code := tx.renameUID(&list, &e, &old, now, rev); code != OK {
			return item, code
		}
	}

	e.Rev, e.Updated = rev, now
	list.recount(&old, &e)
	list.Rev = rev
	tx.setEntry(list.Num, e, old, wasInList)
	tx.noteAction(list.Num, e.ID, op.Action)      // for the history
	tx.adoptAfterCycle(&list, &old, &e, now, rev) // e's new parent may allow a link that was a cycle before
	if completesOccurrence && !e.Done {
		if code := tx.reopenSubtasks(&list, &completed, op.Next, now, rev); code != OK {
			return item, code
		}
	}

	tx.setList(list)
	item.Entry, item.Changed = e, true
	return item, OK
}

// Changed returns an entry after a Put or a Patch at a time (Unix ms). It does not take a completed repeating to-do to
// its next date.
func Changed(op *Op, old *Entry, now int64) Entry {
	f := op.Fields
	if op.Kind == Put {
		f.Set = AllFields | f.Set&laterFields // fields newer than version 1 are replaced only if the Put names them
		if f.More.Get().UID == "" {           // a Put without a UID keeps the stored one
			f.Set &^= FieldUID
		}
	}

	e := old.With(&f)
	if !op.setsTTL() { // Txn.change decides whether the old TTL stays
		e.More = e.More.withoutTTL()
	}

	// Completing sets the time of completion, and reopening clears it. A Skip completes nothing.
	if e.Done != old.Done && op.Action != Skip {
		completed := int64(0)
		if e.Done {
			completed = op.MadeAt(old, now) // now, or earlier for a change that was made offline
			if given := f.More.Get().Completed; f.Set&FieldCompleted != 0 && given != 0 {
				completed = given
			}
		}
		e.More = e.More.withCompleted(completed)
	}
	if !e.Done && e.More.Get().Repeat == "" { // an open entry has no completion time unless it repeats
		e.More = e.More.withCompleted(0)
	}
	return e
}
