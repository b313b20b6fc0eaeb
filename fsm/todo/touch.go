package todo

import "todod/fsm/internal/rule"

// A subtask belongs to the occurrence of its repeating parent. An open subtask without a date looks the same in each one, so
// a late tick could not say which it means. Such a subtask is therefore touched: it gets a new rev, and nothing else changes.

// IsTouch reports whether the change only gave a subtask a new rev. People are not shown such a change.
func (t *Trace) IsTouch() bool { return t.Kind == Patch && t.As != 0 && t.As == t.Was }

// touchSubtasks touches the unchanged subtasks of each to-do that the command has taken to another occurrence. It returns
// those changes.
func (tx *Txn) touchSubtasks(rev uint64) (touched []Item) {
	if !tx.follows(rule.LateTicksCountOnce) {
		return nil
	}
	for _, parent := range tx.Entries { // it does not visit the entries that are staged below
		if parent.Gone || parent.Entry.More.Get().Repeat == "" {
			continue
		}
		change, edited := parent.Trace(rev)
		if !edited || tx.occurrenceStep(parent.Num, parent.Entry.ID, &change) == 0 {
			continue
		}

		subtasks, _ := tx.descendants(parent.Num, parent.Entry.ID) // none if they are too many or too large
		for _, old := range subtasks {
			followsParent := old.More.Get().Repeat == ""
			if old.Rev != rev && followsParent && len(tx.Entries) < MaxBatch {
				touched = append(touched, tx.touch(parent.Num, old, rev))
			}
		}
	}
	return touched
}

// touch gives an entry a new rev. The command must have changed its list.
func (tx *Txn) touch(listNum uint64, old Entry, rev uint64) Item {
	e := old
	e.Rev = rev
	tx.setEntry(listNum, e, old, wasInList)
	tx.staged(listNum, e.ID).As = old.Rev // so an earlier change can still be undone

	item := Item{Kind: Patch, Entry: e, Changed: true}
	for i := range tx.Lists {
		if tx.Lists[i].Num == listNum {
			item.List = tx.Lists[i].Name
		}
	}
	return item
}

// isTouchOf reports whether an item of a rev's changes is a touch, which an undo need not reverse.
func (tx *Txn) isTouchOf(item *Item, rev uint64) bool {
	if item.Kind != Patch || !tx.follows(rule.LateTicksCountOnce) {
		return false
	}
	change, _ := tx.view.Trace(tx.list(tx.currentName(item.List)).Num, item.Entry.ID, rev)
	return change.IsTouch()
}
