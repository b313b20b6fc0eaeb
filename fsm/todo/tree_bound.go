package todo

import "todod/fsm/internal/rule"

// From version 9, a command is refused if the subtasks that it takes along are too large. Apply holds them several times, on
// every node and again after each restart. Their stored sizes decide, so a row beyond the bound is never decoded.

// treeGrowth exceeds what one change adds to the rows of a tree, such as their UIDs in a move. An operation that reverses a
// change may be that much larger, so that an accepted change can always be reversed.
const treeGrowth = 1 << 20

// TakesSubtasksAlong reports whether the operation changes or copies the subtasks of its to-do.
func (op *Op) TakesSubtasksAlong() bool {
	switch op.Kind {
	case Delete, Untrash, Purge, Move, Copy:
		return true
	}
	return op.Next != nil || op.Action == Reopen // a repeating to-do goes to another occurrence
}

// maxTreeBytes returns the stored size of the subtasks that the operation may take along.
func (op *Op) maxTreeBytes() int {
	switch {
	case op.Kind == Undo: // it may reverse one of the next case
		return MaxTreeBytes + 2*treeGrowth
	case op.Kind == Untrash, op.Kind == Purge, op.Action == Reopen:
		return MaxTreeBytes + treeGrowth
	}
	return MaxTreeBytes
}

// takeAlong adds entries of a list or its trash to what the command takes along. If it returns false, the caller must not
// read them, and checkBounds refuses the command.
func (tx *Txn) takeAlong(listNum uint64, ids ...uint64) bool {
	for _, id := range ids {
		tx.cost.treeBytes += tx.unreadBytes(listNum, id)
		if tx.treeTooLarge() {
			return false
		}
	}
	return true
}

// takeAlongIfRoom is takeAlong for an entry that the command may leave alone. It never causes a refusal.
func (tx *Txn) takeAlongIfRoom(listNum, id uint64) bool {
	fits := tx.cost.treeBytes+tx.unreadBytes(listNum, id) <= tx.cost.maxTreeBytes
	return fits && tx.takeAlong(listNum, id)
}

func (tx *Txn) treeTooLarge() bool { return tx.cost.treeBytes > tx.cost.maxTreeBytes }

// unreadBytes returns the stored size of an entry, or 0 if the command holds the entry already.
func (tx *Txn) unreadBytes(listNum, id uint64) int {
	key := entryKey{listNum, id}
	_, isRead := tx.stored[key]
	_, isStaged := tx.entryIndex[key]
	if isRead || isStaged || !tx.follows(rule.BoundedTrees) {
		return 0
	}
	return tx.view.RowSize(listNum, id)
}

// changeTooLarge reports whether the changes of a rev are too large to be read for an undo. Those of a moved tree may hold
// it twice.
func (tx *Txn) changeTooLarge(rev uint64) bool {
	return tx.follows(rule.BoundedTrees) && tx.view.ChangeSize(rev) > 2*tx.cost.maxTreeBytes
}

// undoTooLarge reports whether an undo would take along too much in one list. A moved tree is in two.
func (tx *Txn) undoTooLarge(changes []netChange) bool {
	bytesByList := map[string]int{}
	for i := range changes {
		list := changes[i].list
		bytesByList[list] += tx.unreadBytes(tx.list(list).Num, changes[i].id)
		if bytesByList[list] > tx.cost.maxTreeBytes {
			return true
		}
	}
	return false
}

// shortenRemovals drops the large texts of the deleted and purged entries among the side effects. No reader gets them, and
// an undo takes them from the trash.
func (tx *Txn) shortenRemovals() {
	for i := range tx.sideEffects {
		item := &tx.sideEffects[i]
		if item.Kind == Delete || item.Kind == Purge {
			tx.dropLargeTexts(item)
		}
	}
}

func (tx *Txn) dropLargeTexts(item *Item) {
	if item.Entry.More != nil && tx.follows(rule.BoundedTrees) {
		more := *item.Entry.More
		more.Notes, more.X, more.Bytes = "", "", ""
		item.Entry.More = more.Normalized()
	}
}

// UndoResults returns the items with which an undo answers. The changed entries end after maxUndoBytes, and so do the skipped
// ones. Only the undo of one large tree has more.
func (tx *Txn) UndoResults(changes []Item) []Item {
	if !tx.follows(rule.BoundedTrees) {
		return changes
	}
	results := make([]Item, 0, len(changes))
	var changedBytes, skippedBytes int
	for _, item := range changes {
		used := &skippedBytes
		if item.Changed {
			used = &changedBytes
		}
		if *used <= maxUndoBytes {
			results = append(results, item)
		}
		*used += item.Entry.Size()
	}
	return results
}
