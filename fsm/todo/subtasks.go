package todo

import (
	"slices"

	"todod/fsm/internal/rule"
)

// checkParent checks whether e may become a subtask of parent: the parent exists, no cycle arises, and the tree stays
// within MaxDepth and MaxDescendants. If e existed before, its descendants count too.
func (tx *Txn) checkParent(listNum uint64, e *Entry, parent uint64, existed bool) Code {
	depth := 1       // the level of e
	rootID := parent // its top-level ancestor
	for id := parent; id != 0; depth++ {
		rootID = id
		if id == e.ID {
			return Cycle
		}
		if depth == MaxDepth {
			return TooDeep
		}
		ancestor, ok := tx.entry(listNum, id)
		if !ok && id == parent {
			return NoParent
		}
		id = ancestor.More.Get().Parent
	}

	subtreeSize := 1
	if existed {
		subtaskIDs, height, code := tx.descendantIDs(listNum, e.ID)
		if code != OK {
			return code
		}
		if depth+height > MaxDepth {
			return TooDeep
		}
		subtreeSize += len(subtaskIDs)
	}

	// Count the other descendants of the new root. The counts are cached within a command, but a cached count may
	// include e if e was a subtask already.
	current, live := tx.entry(listNum, e.ID)
	if tx.follows(rule.UndoCountsOnce) { // from version 2; older log entries must keep their results
		existed = live // an undo has put the entry back already, so it must not be counted twice
	}
	key := entryKey{listNum, rootID}
	hadParent := existed && current.More.Get().Parent != 0
	count, cached := tx.descendantCounts[key]
	if !cached || hadParent {
		count = tx.countDescendants(listNum, rootID, e.ID)
	}
	if count+subtreeSize > MaxDescendants {
		return TooManyDescendants
	}

	if hadParent {
		clear(tx.descendantCounts) // the tree that e leaves has shrunk
	} else {
		tx.descendantCounts[key] = count + subtreeSize
	}
	return OK
}

// countDescendants counts the descendants of id, excluding the subtree rooted at without. It stops above MaxDescendants.
func (tx *Txn) countDescendants(listNum, id, without uint64) int {
	count := 0
	for level := []uint64{id}; len(level) > 0 && count <= MaxDescendants; {
		var next []uint64
		for _, parent := range level {
			for _, child := range tx.children(listNum, parent, MaxDescendants+1-count) {
				if child != without {
					next = append(next, child)
					count++
				}
			}
		}
		level = next
	}
	return count
}

// descendants returns all descendants of id, level by level, for an operation that takes them along. The code is that of
// descendantIDs, or TreeTooLarge.
func (tx *Txn) descendants(listNum, id uint64) ([]Entry, Code) {
	ids, _, code := tx.descendantIDs(listNum, id)
	if code != OK {
		return nil, code
	}
	if !tx.takeAlong(listNum, ids...) {
		return nil, TreeTooLarge
	}
	found := make([]Entry, len(ids))
	for i, id := range ids {
		found[i], _ = tx.entry(listNum, id)
	}
	return found, OK
}

// descendantIDs returns the IDs of all descendants of id, level by level, and the number of levels. The code is TooMany if
// they and the entry itself are more than MaxBatch.
func (tx *Txn) descendantIDs(listNum, id uint64) (found []uint64, height int, code Code) {
	for level := []uint64{id}; height < MaxDepth; height++ {
		var next []uint64
		for _, parent := range level {
			next = append(next, tx.children(listNum, parent, MaxBatch-len(found)-len(next))...)
			if len(found)+len(next) >= MaxBatch {
				return nil, 0, TooMany
			}
		}
		if len(next) == 0 {
			break
		}
		for _, id := range next {
			if tx.readTooMuch() { // the batch has used up its budget of bytes to read
				return nil, 0, TooLarge
			}
			if !tx.follows(rule.BoundedTrees) { // older batches count each row as read
				tx.entry(listNum, id)
			}
		}
		found = append(found, next...)
		level = next
	}
	return found, height, OK
}

// children returns the IDs of up to limit direct subtasks of parent, including the changes of this command. The result
// is valid until an entry gets or loses that parent.
func (tx *Txn) children(listNum, parent uint64, limit int) []uint64 {
	ids, ok := tx.subtasks[entryKey{listNum, parent}]
	if !ok {
		ids = tx.view.Children(listNum, parent, MaxEntries)
		tx.subtasks[entryKey{listNum, parent}] = ids
	}
	tx.cost.readBytes += idBytes
	return ids[:min(len(ids), limit)]
}

// relink moves an entry's ID from the sorted subtask IDs of the parent from to those of the parent to. 0 stands for no
// parent.
func (tx *Txn) relink(listNum, id, from, to uint64) {
	if from == to {
		return
	}
	if from != 0 {
		ids := tx.children(listNum, from, MaxEntries)
		if i, ok := slices.BinarySearch(ids, id); ok {
			tx.subtasks[entryKey{listNum, from}] = slices.Delete(ids, i, i+1)
		}
	}
	if to != 0 {
		ids := tx.children(listNum, to, MaxEntries)
		i, _ := slices.BinarySearch(ids, id)
		tx.subtasks[entryKey{listNum, to}] = slices.Insert(ids, i, id)
	}
}

// resolveParent resolves an entry's pending parent UID (More.Above) to an ID, if the parent is in the list. It returns the
// resolved UID, or "" if it changed nothing.
func (tx *Txn) resolveParent(list *List, e *Entry) string {
	above := e.More.Get().Above
	if above == "" {
		return ""
	}
	id := tx.idByUID(list, above, e.ID)
	if id == 0 {
		return ""
	}
	m := *e.More
	m.Parent, m.Above = id, ""
	e.More = &m
	return above
}

// checkResolvedParent is checkEntry for an entry after resolveParent. If the parent is not allowed, the entry goes to the
// top level and keeps the parent's UID. Refusing it would make CalDAV clients retry forever.
func (tx *Txn) checkResolvedParent(list *List, e, old *Entry, parentUID string) Code {
	code := tx.checkEntry(list, e, old)
	parentRefused := code == Cycle || code == TooDeep || code == TooManyDescendants || code == TooMany
	if parentUID == "" || !parentRefused {
		return code
	}
	m := *e.More
	m.Parent, m.Above = 0, parentUID
	e.More = &m
	return tx.checkEntry(list, e, old)
}

// adoptWaiting makes subtasks of the entries that named parent by its UID, in More.Above, before it was in the list.
// CalDAV clients may send a subtask before its parent. An entry that would break a rule or a limit keeps waiting.
func (tx *Txn) adoptWaiting(list *List, parent *Entry, now int64, rev uint64) {
	uid := list.UID(parent)
	tx.adopt(list, uid, tx.view.Waiting(list.Num, uid), now, rev)
}

// adopt attaches those of the entries with the given IDs that still wait for the parent with a UID.
func (tx *Txn) adopt(list *List, uid string, ids []uint64, now int64, rev uint64) {
	for _, id := range ids {
		if tx.readTooMuch() {
			return // the batch will be refused anyway
		}
		if !tx.takeAlongIfRoom(list.Num, id) {
			continue
		}
		old, ok := tx.entry(list.Num, id)
		// The stored index lacks this command's changes, so check that the entry still waits.
		if !ok || old.More.Get().Above != uid || tx.exceedsBatch(1) {
			continue
		}
		e := old // resolveParent replaces its Above by the parent's ID, and returns "" if it cannot
		if above := tx.resolveParent(list, &e); above == "" || tx.checkEntry(list, &e, &old) != OK {
			continue
		}
		e.Rev, e.Updated = rev, now
		tx.setEntry(list.Num, e, old, wasInList)
		tx.sideEffects = append(tx.sideEffects, Item{Kind: Patch, List: list.Name, Entry: e, Changed: true})
	}
}
