package todo

// The bounds of one command, from version 2. They decide results, so the way of counting is part of that version.
//
// A single operation is about one to-do with its subtasks, at most MaxBatch in all. Its bytes are not bounded, because every
// stored to-do must stay movable and deletable. The same holds for its undo.
const (
	// MaxBatchBytes limits the sum of Entry.Size over the changes of a batch. Any request body of 1 MiB fits.
	MaxBatchBytes = 2 << 20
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
	batch   bool // all bounds apply
	read    int
	changed int // bytes
	extra   int // rows in Txn.Entries that count as no to-do: originals of moved ones, and those shifted to make room
	seen    int // how many of Txn.Entries were counted
}

// CountRead adds to what the command has read. The View calls it with the size of each row that it decodes.
func (tx *Txn) CountRead(bytes int) { tx.cost.read += bytes }

// readTooMuch reports whether a batch is certain to be refused, so that its operation may stop early.
func (tx *Txn) readTooMuch() bool { return tx.cost.batch && tx.cost.read > maxReadBytes }

// checkBounds counts the changes of the operation that just ran.
func (tx *Txn) checkBounds(item *Item) Code {
	c := &tx.cost
	if !c.batch {
		return OK
	}

	c.count(item)
	for i := range tx.also {
		c.count(&tx.also[i])
	}

	for ; c.seen < len(tx.Entries); c.seen++ {
		switch e := &tx.Entries[c.seen]; {
		case !e.Existed || e.Gone:
		case e.Entry.Rev == e.Old.Rev:
			c.extra++
			c.changed += e.Entry.Size()
		default: // removed texts go into the history
			c.changed += max(0, e.Old.Size()-e.Entry.Size())
		}
	}

	switch {
	case len(tx.Entries)-c.extra > MaxBatch, len(tx.Trash) > MaxBatch:
		return TooMany
	case c.changed > MaxBatchBytes, tx.readTooMuch():
		return TooLarge
	}
	return OK
}

func (c *cost) count(it *Item) {
	c.changed += it.Entry.Size()
	if it.Kind == Move && it.Changed {
		c.extra++
	}
	if l := it.ListChange; l != nil {
		c.changed += len(l.From.Props) + len(l.To.Props) + len(l.From.Title) + len(l.To.Title) + len(l.From.Sections) + len(l.To.Sections)
	}
}

// checkUndoBounds refuses the undo of a change that is too large by now, or that version 1 allowed. The bounds are twice those
// of a batch, because a moved to-do is in two lists.
func (tx *Txn) checkUndoBounds(all []netChange, rev uint64) Code {
	switch {
	case !tx.Bounded:
		return OK
	case len(all) > 2*MaxBatch:
		return TooMany
	}

	size, oneTree, tops := 0, true, map[uint64]uint64{} // the top-level entry in each list
	for i := range all {
		num, id := tx.list(all[i].list).Num, all[i].id
		e := tx.lastState(num, id)
		t, _ := tx.view.Trace(num, id, rev)
		was := t.revert(e)
		size += max(e.Size(), was.Size())

		for depth := 1; oneTree && e.More.Get().Parent != 0 && depth < MaxDepth; depth++ {
			e = tx.lastState(num, e.More.Parent)
		}
		if top, ok := tops[num]; e.ID != 0 {
			tops[num] = e.ID
			oneTree = oneTree && (!ok || top == e.ID) && len(tops) <= 2
		}

		if !oneTree && size > 2*MaxBatchBytes {
			return TooLarge
		}
	}
	return OK
}

// lastState returns an entry of a list or of its trash, or the zero value.
func (tx *Txn) lastState(num, id uint64) Entry {
	if e, ok := tx.entry(num, id); ok {
		return e
	}
	t, _ := tx.trashed(num, id)
	return t.Entry
}
