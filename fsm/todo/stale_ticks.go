package todo

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"todod/fsm/internal/rule"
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

// sawLostRev reports whether a tick names a rev of changes that the cluster has lost.
func (tx *Txn) sawLostRev(op *Op, e *Entry) bool {
	return op.Seen != 0 && op.Seen != e.Rev && tx.follows(rule.LateTicksCountOnce) && tx.view.Skipped(op.Seen)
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

// parentRepeated reports whether a repeating ancestor of subtask e has gone to another occurrence since the user completed
// the subtask. That was at the time op.Made. Without that time, it was before the subtask got its next rev.
func (tx *Txn) parentRepeated(op *Op, listNum uint64, e Entry) bool {
	if e.More.Get().Repeat != "" || e.More.Get().Parent == 0 { // it follows its own repeat, or none
		return false
	}
	firstUnseenRev := uint64(math.MaxUint64)
	if op.Made == 0 {
		if !tx.follows(rule.LateTicksCountOnce) {
			return false
		}
		for t := range tx.tracesSince(listNum, e.ID, op.Seen) {
			firstUnseenRev = t.Rev
		}
	}

	steps := 0 // occurrences forwards minus occurrences back
	for depth := 1; steps == 0 && e.More.Get().Parent != 0 && depth < MaxDepth; depth++ {
		e, _ = tx.entry(listNum, e.More.Parent)
		for t := range tx.tracesSince(listNum, e.ID, op.Seen) { // newest first, back to the rev that the user saw
			afterTick := op.Made != 0 && t.At > op.Made
			if !afterTick && t.Rev < firstUnseenRev {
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
		return tx.completionStep(listNum, id, t)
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

// completionStep returns the direction of a change of the completion time, as occurrenceStep does. A redo may bring back an
// older time, so the dates decide. Only a repeat that counts from its completion may get an earlier date with a tick.
func (tx *Txn) completionStep(listNum, id uint64, t *Trace) int {
	byTime := cmp.Compare(t.To.More.Get().Completed, t.From.More.Get().Completed)
	if !tx.follows(rule.LateTicksCountOnce) {
		return byTime
	}
	if e, _ := tx.entry(listNum, id); e.More.Get().RepeatFrom == FromDone {
		return byTime
	}
	return cmp.Or(cmp.Compare(t.To.Date, t.From.Date), byTime)
}

// tracesSince yields the stored changes of a to-do after a rev, newest first, also those in the lists from which it was moved.
// It ends early at the limits of the search.
func (tx *Txn) tracesSince(listNum, id, after uint64) iter.Seq[Trace] {
	return func(yield func(Trace) bool) {
		at := entryKey{listNum, id}
		e, _ := tx.entry(listNum, id)
		rev := e.Rev
		if i, ok := tx.entryIndex[at]; ok { // the history lacks the changes of this command
			rev = tx.Entries[i].Old.Rev
		}
		for n := 0; n < maxReopenSearch && rev > after && tx.ticks.readBytes < maxTickSearchBytes; n++ {
			t, ok := tx.view.Trace(at.num, at.id, rev)
			if !ok || t.Kind == Untrash {
				if from, moved := tx.movedFrom(at, rev); moved { // its history goes on in the other list
					at = from
					continue
				}
			}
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

// movedFrom returns the place from which a rev moved a to-do, or took it back by an undo. It returns false if the rev did
// neither, or if its changes are gone.
func (tx *Txn) movedFrom(to entryKey, rev uint64) (from entryKey, moved bool) {
	if !tx.follows(rule.LateTicksCountOnce) || tx.changeTooLarge(rev) {
		return from, false
	}
	listOf := func(name string) *List { return new(tx.list(tx.currentName(name))) }
	items, _ := tx.view.Change(rev)
	for i := range items {
		tx.ticks.readBytes += items[i].Entry.Size()
	}

	i := slices.IndexFunc(items, func(item Item) bool {
		arrives := item.Kind == Move || item.Kind == Untrash
		return arrives && item.Entry.ID == to.id && listOf(item.List).Num == to.num
	})
	if i < 0 {
		return from, false
	}
	arrival := &items[i]
	if arrival.Kind == Move {
		return entryKey{listOf(arrival.Origin.List).Num, arrival.Origin.ID}, true
	}

	// An undo of a move deletes the to-do in one list, and restores it with the same UID in another.
	uid := listOf(arrival.List).UID(&arrival.Entry)
	for _, item := range items {
		if item.Kind == Delete && listOf(item.List).UID(&item.Entry) == uid {
			return entryKey{listOf(item.List).Num, item.Entry.ID}, true
		}
	}
	return from, false
}
