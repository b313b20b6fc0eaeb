package todo

import "todod/fsm/internal/rule"

// The bounds of one command, from version 2. They decide results, so the way of counting is part of that version.
//
// A single operation is about one to-do with its subtasks, at most MaxBatch in all. Only tree_bound.go bounds its bytes, and those
// of its undo.
const (
	// MaxBatchBytes limits the sum of Entry.Size over the changes of a batch. Any request body of 1 MiB fits.
	MaxBatchBytes = 2 << 20
	// maxUndoBytes limits the same for the undo of a batch. A moved to-do is in two lists.
	maxUndoBytes = 2 * MaxBatchBytes
	// maxReadBytes limits what a batch reads to decide. A row counts with its size.
	maxReadBytes = 32 << 20
	// rowBytes is the size of a row without its texts, and idBytes the cost of visiting a subtask.
	rowBytes, idBytes = 128, 16
)

// Size returns about how many bytes the entry takes.
func (e *Entry) Size() int {
	size := rowBytes + len(e.Title)
	if e.More == nil {
		return size
	}
	for i := range FieldTable {
		switch v := FieldTable[i].Of(e.More).(type) {
		case *string:
			size += len(*v)
		case *[]string:
			for _, text := range *v {
				size += len(text)
			}
		}
	}
	return size
}

// cost is what a command has used of its bounds.
type cost struct {
	isBatch      bool // all bounds apply
	readBytes    int
	changedBytes int // bytes
	exemptRows   int // rows in Txn.Entries that count as no to-do: originals of moved ones, and those shifted to make room
	countedRows  int // how many of Txn.Entries were counted

	treeBytes    int // see takeAlong
	maxTreeBytes int // for the current operation
}

// isBatch reports whether all bounds apply to a command.
func (tx *Txn) isBatch(cmd *Command) bool {
	if tx.follows(rule.BoundedTrees) && cmd.isDeleteAndPurge() {
		return false
	}
	return tx.Bounded && len(cmd.Ops) > 1
}

// CountRead adds to what the command has read. The View calls it with the size of each row that it decodes.
func (tx *Txn) CountRead(bytes int) { tx.cost.readBytes += bytes }

// ReadBytes returns the size of the rows that the command has decoded.
func (tx *Txn) ReadBytes() int { return tx.cost.readBytes }

// readTooMuch reports whether a batch is certain to be refused, so that its operation may stop early.
func (tx *Txn) readTooMuch() bool { return tx.cost.isBatch && tx.cost.readBytes > maxReadBytes }

// checkBounds adds the changes of the operation that just ran to the cost of its batch. item is the operation's result.
// It returns TooMany or TooLarge once the batch exceeds a bound. A single operation can only get TreeTooLarge.
func (tx *Txn) checkBounds(item *Item) Code {
	used := &tx.cost
	if !used.isBatch {
		if tx.treeTooLarge() {
			return TreeTooLarge
		}
		return OK
	}

	used.count(item) // adds the size of the item's entry to changedBytes
	for i := range tx.sideEffects {
		effect := &tx.sideEffects[i]
		countedAsDelete := effect.Kind == Purge && item.Kind == Delete
		if !countedAsDelete {
			used.count(effect)
		}
	}

	// tx.Entries has the changed rows of the whole batch. Look at those that this operation added.
	for ; used.countedRows < len(tx.Entries); used.countedRows++ {
		switch e := &tx.Entries[used.countedRows]; {
		case !e.Existed || e.Gone: // added and removed entries were counted with their items above
		case e.Entry.Rev == e.Old.Rev: // only shifted in the order, to make room for another entry
			used.exemptRows++ // the row does not count against MaxBatch
			used.changedBytes += e.Entry.Size()
		default: // removed texts go into the history
			used.changedBytes += max(0, e.Old.Size()-e.Entry.Size())
		}
	}

	switch {
	case len(tx.Entries)-used.exemptRows > MaxBatch, len(tx.Trash) > MaxBatch:
		return TooMany
	case used.changedBytes > MaxBatchBytes, tx.readTooMuch(), tx.treeTooLarge():
		return TooLarge
	}
	return OK
}

// count adds the cost of one change. A move stages two rows, which count as one to-do.
func (c *cost) count(it *Item) {
	c.changedBytes += it.Entry.Size()
	if it.Kind == Move && it.Changed {
		c.exemptRows++
	}
	if l := it.ListChange; l != nil {
		c.changedBytes += len(l.From.Props) + len(l.To.Props) +
			len(l.From.Title) + len(l.To.Title) +
			len(l.From.Sections) + len(l.To.Sections)
	}
}

// checkUndoBounds refuses the undo of a rev if it would change too many entries or bytes. The bounds are twice those of
// a batch, because a moved to-do is in two lists. One to-do with its subtasks may be as large as in any
// operation, so that its move or deletion can be undone.
func (tx *Txn) checkUndoBounds(changes []netChange, rev uint64) Code {
	switch {
	case !tx.Bounded: // commands of version 1 have no bounds
		return OK
	case len(changes) > 2*MaxBatch:
		return TooMany
	case tx.undoTooLarge(changes):
		return TreeTooLarge
	}

	size := 0
	oneTree := true                   // all changes so far are in one tree of subtasks, which may have moved between two lists
	rootByList := map[uint64]uint64{} // the ID of the top-level entry, by list number
	for i := range changes {
		listNum := tx.list(changes[i].list).Num
		id := changes[i].id
		e := tx.lastState(listNum, id)
		trace, _ := tx.view.Trace(listNum, id, rev)
		reverted := trace.revert(e)
		size += max(e.Size(), reverted.Size()) // the larger of the states before and after the undo

		// Climb to the top-level entry.
		for depth := 1; oneTree && e.More.Get().Parent != 0 && depth < MaxDepth; depth++ {
			e = tx.lastState(listNum, e.More.Parent)
		}
		if e.ID != 0 { // the entry is still in the list or its trash
			root, listSeen := rootByList[listNum]
			sameRoot := !listSeen || root == e.ID
			rootByList[listNum] = e.ID
			oneTree = oneTree && sameRoot && len(rootByList) <= 2
		}

		if !oneTree && size > maxUndoBytes {
			return TooLarge
		}
	}
	return OK
}

// lastState returns an entry of a list or of its trash, or the zero value.
func (tx *Txn) lastState(listNum, id uint64) Entry {
	if e, ok := tx.entry(listNum, id); ok {
		return e
	}
	t, _ := tx.trashed(listNum, id)
	return t.Entry
}
