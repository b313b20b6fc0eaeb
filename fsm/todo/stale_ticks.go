package todo

import (
	"cmp"
	"iter"
)

// maxTickSearchBytes limits the history that the ticks of one command read. Beyond it they count, so the search refuses no batch.
const maxTickSearchBytes = 8 << 20

// staleTicks is the state of dropsTick within one command.
type staleTicks struct {
	dropped   map[entryKey]bool
	readBytes int // bytes of history
}

// checkSeen validates Op.Seen of operation i: the rev at which the user saw the to-do that they completed. Apply may
// drop such a completion as stale. The receiving node cannot foresee that, so no other operation may name the to-do.
func (c *Command) checkSeen(i int) error {
	op := &c.Ops[i]
	if op.Seen == 0 {
		return nil
	}
	onlyCompletes := op.Kind == Patch && op.Action == 0 && op.Fields.Set == FieldDone && op.Fields.Done
	namedByID := op.IDOf == 0 && op.ParentOf == 0 && op.Key == ""
	if !onlyCompletes || !namedByID {
		return invalid("seen_rev", "belongs to a patch that has an id and only sets done to true")
	}
	if c.hasKeyIn(op.List) { // a key might name the same to-do
		return invalid("seen_rev", "must not be in a batch that names a to-do of its list by key")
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
func (tx *Txn) dropsTick(op *Op, listNum uint64, e *Entry) bool {
	if op.Seen == 0 || e.Done {
		return false
	}
	parentDropped := tx.ticks.dropped[entryKey{listNum, e.More.Get().Parent}]
	if !parentDropped && !tx.toggledSince(listNum, e, op.Seen) && !tx.parentRepeated(op, listNum, *e) {
		return false
	}
	if tx.ticks.dropped == nil {
		tx.ticks.dropped = map[entryKey]bool{}
	}
	tx.ticks.dropped[entryKey{listNum, e.ID}] = true
	return true
}

// parentRepeated reports whether a repeating ancestor of subtask e has gone to another occurrence since op.Made, the
// time at which the user completed the subtask offline. The subtask's own history and rev need not show that.
func (tx *Txn) parentRepeated(op *Op, listNum uint64, e Entry) bool {
	if op.Made == 0 || e.More.Get().Repeat != "" { // not sent late, or the subtask follows its own repeat
		return false
	}
	steps := 0 // occurrences forwards minus occurrences back
	for depth := 1; steps == 0 && e.More.Get().Parent != 0 && depth < MaxDepth; depth++ {
		e, _ = tx.entry(listNum, e.More.Parent)
		for t := range tx.tracesSince(listNum, e.ID, op.Seen) { // newest first, back to the rev that the user saw
			if t.At <= op.Made {
				break
			}
			steps += tx.occurrenceStep(listNum, e.ID, &t)
		}
	}
	return steps != 0
}

// toggledSince reports whether the history of a to-do shows a completion, a reopening or a skip after a rev. It reports false if
// that part of the history is gone.
func (tx *Txn) toggledSince(listNum uint64, e *Entry, seen uint64) bool {
	for t := range tx.tracesSince(listNum, e.ID, seen) {
		if t.From.Done != t.To.Done || tx.occurrenceStep(listNum, e.ID, &t) != 0 {
			return true
		}
	}
	return false
}

// occurrenceStep returns 1 if a change took a repeating to-do to its next occurrence, -1 if it took it back, and otherwise 0.
// t is the change's row in the history. Its From and To hold only the values that changed.
func (tx *Txn) occurrenceStep(listNum, id uint64, t *Trace) int {
	switch from, to := t.From.More.Get(), t.To.More.Get(); {
	case t.Action == Skip:
		return 1
	case t.From.Done != t.To.Done:
		return 0 // a to-do that goes to another occurrence stays open
	// Completing an occurrence raises the completion time, and reopening lowers it. Removing the repeat also clears
	// that time, but is no step.
	case from.Completed != to.Completed && (from.Repeat == "") == (to.Repeat == ""):
		return cmp.Compare(to.Completed, from.Completed)
	case t.From.Date == t.To.Date:
		return 0
	}
	// The date changed. That is a step only if it undoes or redoes a Skip, so search the history for a Skip between the
	// same two dates. Any other new date is a postponement.
	for old := range tx.tracesSince(listNum, id, 0) {
		sameDates := t.From.Date == old.From.Date && t.To.Date == old.To.Date
		swappedDates := t.From.Date == old.To.Date && t.To.Date == old.From.Date
		if old.Action == Skip && (sameDates || swappedDates) {
			return cmp.Compare(t.To.Date, t.From.Date)
		}
	}
	return 0
}

// tracesSince yields the stored changes of a to-do after a rev, newest first. It ends early at the limits of the search.
func (tx *Txn) tracesSince(listNum, id, after uint64) iter.Seq[Trace] {
	return func(yield func(Trace) bool) {
		e, _ := tx.entry(listNum, id)
		rev := e.Rev
		if i, ok := tx.entryIndex[entryKey{listNum, id}]; ok { // the history lacks the changes of this command
			rev = tx.Entries[i].Old.Rev
		}
		for n := 0; n < maxReopenSearch && rev > after && tx.ticks.readBytes < maxTickSearchBytes; n++ {
			t, ok := tx.view.Trace(listNum, id, rev)
			if !ok {
				return
			}
			tx.ticks.readBytes += (&Entry{More: t.From.More}).Size() + (&Entry{More: t.To.More}).Size()
			if !yield(t) {
				return
			}
			rev = t.Was // the rev of the previous change
		}
	}
}
