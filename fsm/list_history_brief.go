package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// A program may put a value many times a second, and its records would soon push people's changes out of the history.
// So the record of a put that replaces a young value is brief: it has two placeholders in place of the texts. Readers take
// the texts from the rows of tabChange, for as long as those are kept. Brief records of very many keys could still fill the
// history. So once it is half full, a busy key gets none. A program that combines its puts asks
// for no results, and none of its callers can undo one. In a list of values, its busy keys never get a record.
// In both cases, a put by another account than that of the newest record gets one.

const (
	// youngValue is the age in ms below which a value is replaced with a brief record.
	youngValue = 60_000
	// busyKey is the number of changes from which a key counts as busy.
	busyKey = 16
	// The placeholders are part of the format. They differ, so that the record still counts as a change of the notes.
	oldTextGone = "[an earlier value, no longer kept]"
	newTextGone = "[a later value, no longer kept]"
)

// replacesYoungValue reports whether a change is an edit of a value that was written less than youngValue before.
func replacesYoungValue(kind todo.Kind, e *todo.TxnEntry) bool {
	return kind == todo.Patch && e.Entry.HasOnlyValueFields() && e.Entry.Updated-e.Old.Updated < youngValue
}

// dropKeptTexts makes the record of a put brief, if the changes have its texts and that saves room.
func (r *Replica) dropKeptTexts(t *todo.Trace, e *todo.TxnEntry) {
	from, to := t.From.More.Get(), t.To.More.Get()
	savesRoom := len(from.Notes)+len(to.Notes) > len(oldTextGone)+len(newTextGone)
	hasOnlyText := t.Changed()&todo.FieldBytes == 0 // the line that describes bytes must stay with them
	oldChangeIsKept := e.Old.Rev >= r.meta.FirstChange
	if savesRoom && hasOnlyText && oldChangeIsKept {
		setNotes(t, oldTextGone, newTextGone)
	}
}

// omitsBusyKeys reports whether the busy keys of a list that the command changed get no brief records.
func (r *Replica) omitsBusyKeys(cmd *todo.Command, listNum uint64) bool {
	if r.meta.HistoryBytes > r.limits.historyBytes/2 {
		return true
	}
	holdsValues := func(l todo.List) bool { return l.Num == listNum && l.More.Get().Values }
	isCombined := cmd.Minimal && cmd.Batch
	return isCombined && r.follows(rule.BusyValues) && slices.ContainsFunc(r.txn.Lists, holdsValues)
}

// namesSetter reports whether the history names the account of a put without a new record. next is the result of nextTrace.
func (r *Replica) namesSetter(next storedTrace, who string) bool {
	if who == "" || !r.follows(rule.LastSetters) { // without accounts, no record names anybody
		return true
	}
	newest, ok := r.rows().linkedTrace(tracePlace{next.previousRev, next.listNum, next.entryID})
	if !ok { // nextTrace has found it in tabHistory
		key := historyKey(next.listNum, next.entryID, next.count-1)
		newest = r.rows().traceByEntry(key, r.rows().Get(key))
	}
	return authorOf(newest.body) == who
}

// UnrecordedPut returns the put that gave a busy key its present value, if the history has no record of it. newest is the
// first change that History returns. The put names its account for as long as its event is kept.
func (v *View) UnrecordedPut(list string, id uint64, newest *Trace) (put Trace, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	e, ok := v.rows.entry(v.list(list).Num, id)
	if !ok || !e.IsPlainValue() || newest.Kind == todo.Add || newest.Rev == e.Rev {
		return put, false
	}

	put = Trace{Count: newest.Count + 1, Rev: e.Rev, At: e.Updated, Kind: todo.Patch}
	setNotes(&put.Trace, oldTextGone, e.More.Get().Notes)
	if row := v.rows.Get(numKey(tabChange, e.Rev)); row != nil {
		put.Who = decodeChange(e.Rev, row).By
		v.viewer.nameTrace(&put.Trace)
	}
	return put, true
}

func isBrief(t *todo.Trace) bool {
	return t.From.More.Get().Notes == oldTextGone && t.To.More.Get().Notes == newTextGone
}

func setNotes(t *todo.Trace, oldNotes, newNotes string) {
	from, to := *t.From.More.Get(), *t.To.More.Get()
	from.Notes, to.Notes = oldNotes, newNotes
	t.From.More, t.To.More = from.Normalized(), to.Normalized()
}

// textFinder finds the texts of brief records. The zero value is ready to use, for one state of the replica.
type textFinder struct {
	recent []notesOfChange // the records of a batch all need the same two changes
}

// keptChanges is how many decoded changes a textFinder keeps.
const keptChanges = 4

// notesOfChange has the notes that a rev left in the entries of a list, by their IDs.
type notesOfChange struct {
	rev, listNum uint64
	notes        map[uint64]string
}

// fill gives a brief record its texts, and leaves any other record alone. If a text is no longer kept, the record keeps
// both placeholders, and fill returns false.
func (f *textFinder) fill(state rows, t *todo.Trace, listNum, id uint64) (complete bool) {
	if !isBrief(t) {
		return true
	}
	oldNotes, hasOld := f.notesAt(state, t.Was, listNum)[id]
	newNotes, hasNew := f.notesAt(state, t.Rev, listNum)[id]
	if !hasOld || !hasNew {
		return false
	}
	setNotes(t, oldNotes, newNotes)
	return true
}

func (f *textFinder) notesAt(state rows, rev, listNum uint64) map[uint64]string {
	for _, change := range f.recent {
		if change.rev == rev && change.listNum == listNum {
			return change.notes
		}
	}
	notes := state.notesAt(rev, listNum)
	f.recent = slices.Insert(f.recent, 0, notesOfChange{rev, listNum, notes})
	f.recent = f.recent[:min(len(f.recent), keptChanges)]
	return notes
}

// notesAt returns the notes that a rev left in the entries of a list, by their IDs. It has none if the change is not kept.
func (r rows) notesAt(rev, listNum uint64) map[uint64]string {
	names := r.nameHistory(listNum)
	namesTheList := func(name string) bool {
		if names.current == "" { // it was never renamed
			return r.list(name).Num == listNum
		}
		return rev >= names.since && names.has(rev, name)
	}

	notes := map[uint64]string{}
	items, _ := r.change(rev)
	for i := range items { // a batch may change an entry twice, and the last change counts
		item := &items[i]
		if item.Entry.Rev == rev && namesTheList(item.List) {
			notes[item.Entry.ID] = item.Entry.More.Get().Notes
		}
	}
	return notes
}
