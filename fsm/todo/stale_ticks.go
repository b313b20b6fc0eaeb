package todo

// maxTickSearchBytes limits the history that the ticks of one command read. Beyond it they count, so the search refuses no batch.
const maxTickSearchBytes = 8 << 20

// staleTicks is the state of dropsTick within one command.
type staleTicks struct {
	dropped map[entryKey]bool
	read    int // bytes of history
}

// checkSeen validates Op.Seen of operation i. The proposer cannot know whether the tick will count, so no other operation may
// name its to-do.
func (c *Command) checkSeen(i int) error {
	op := &c.Ops[i]
	if op.Seen == 0 {
		return nil
	}
	if op.Kind != Patch || op.Action != 0 || op.Fields.Set != FieldDone || !op.Fields.Done || op.IDOf|op.ParentOf != 0 {
		return invalid("seen_rev", "belongs to a patch that has an id and only sets done to true")
	}
	for j := range c.Ops {
		if other := &c.Ops[j]; j != i && other.ID == op.ID && other.List == op.List {
			return invalid("seen_rev", "must be in the only command of a batch for its to-do")
		}
	}
	return nil
}

// dropsTick reports whether a tick of an open to-do has no effect, because the to-do was completed, reopened or skipped after Op.Seen.
// The ticks of its subtasks that follow in the batch are dropped with it.
func (tx *Txn) dropsTick(op *Op, num uint64, e *Entry) bool {
	if op.Seen == 0 || e.Done {
		return false
	}
	if !tx.ticks.dropped[entryKey{num, e.More.Get().Parent}] && !tx.toggledSince(num, e, op.Seen) && !tx.parentRepeated(op, num, *e) {
		return false
	}
	if tx.ticks.dropped == nil {
		tx.ticks.dropped = map[entryKey]bool{}
	}
	tx.ticks.dropped[entryKey{num, e.ID}] = true
	return true
}

// parentRepeated reports whether a repeating to-do above a subtask was completed after a late tick was made. The history of the
// subtask does not show that, and its rev may be the same.
func (tx *Txn) parentRepeated(op *Op, num uint64, e Entry) bool {
	if op.Made == 0 || e.More.Get().Repeat != "" { // see reopen
		return false
	}
	for depth := 1; e.More.Get().Parent != 0 && depth < MaxDepth; depth++ {
		e, _ = tx.entry(num, e.More.Parent)
		if m := e.More.Get(); !e.Done && e.Rev > op.Seen && m.Completed > op.Made {
			return true
		}
	}
	return false
}

// toggledSince reports whether the history of a to-do shows a completion, a reopening or a skip after a rev. It reports false if
// that part of the history is gone.
func (tx *Txn) toggledSince(num uint64, e *Entry, seen uint64) bool {
	rev := e.Rev
	if i, ok := tx.entryAt[entryKey{num, e.ID}]; ok { // the history lacks the changes of this command
		rev = tx.Entries[i].Old.Rev
	}
	for n := 0; n < maxReopenSearch && rev > seen && tx.ticks.read < maxTickSearchBytes; n++ {
		t, ok := tx.view.Trace(num, e.ID, rev)
		if !ok {
			break
		}
		from, to := t.From.More.Get(), t.To.More.Get()
		// A repeating to-do stays open, and only its time of completion changes. Removing the repeat clears that time too.
		if t.Action == Skip || t.From.Done != t.To.Done || from.Completed != to.Completed && (from.Repeat == "") == (to.Repeat == "") {
			return true
		}
		tx.ticks.read += (&Entry{More: from}).Size() + (&Entry{More: to}).Size()
		rev = t.Was
	}
	return false
}
