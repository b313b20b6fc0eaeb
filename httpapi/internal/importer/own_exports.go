package importer

import (
	"fmt"
	"strconv"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// Two exports of one to-do differ although nobody has edited either file. So the hashes of one say nothing about the other.

// laterFilled has the fields that a first import may have to leave empty, so that a second one of the same file fills them.
const laterFilled = todo.KeptFields | todo.FieldParent

// exportTimeBase is 2020-01-01 in Unix seconds. Six digits of base 36 reach from there to 2088.
const exportTimeBase = 1_577_836_800

// beyondHistory is the remark on a row whose edited cells cannot be told from its outdated ones.
const beyondHistory = "the history does not reach back to this row: if you have edited it, make the same edit in a new export"

// isArchive reports whether the file is todod's own ZIP.
func (im *Importer) isArchive() bool { return im.job.File != nil }

// exportTime returns the time of change in a row of todod's CSV, in a form that has the length of a hash and sorts by time.
// It is "" for any other row, and if a spreadsheet has reformatted the cell.
func (it *item) exportTime() string {
	at, err := time.Parse(time.RFC3339, it.origin.Updated)
	if err != nil {
		return ""
	}
	digits := fmt.Sprintf("%06s", strconv.FormatInt(max(0, at.Unix()-exportTimeBase), 36))
	return digits[:hashLength]
}

// markExport adds to the hashes of a row which export they are from.
func (it *item) markExport(read, stored hashes) {
	if at := it.exportTime(); at != "" {
		read[exportLetter] = hashOf(it.origin.Updated)
		read[exportTimeLetter] = at
	} else if stored[exportLetter] != "" {
		read[exportLetter] = ""
	}
}

// isOlderExport reports whether a row of todod's CSV shows an earlier state of its to-do, and is not the row that was imported last.
// The caller has ruled out that it shows the present state.
func (it *item) isOlderExport(old *todo.Entry, stored hashes) bool {
	at := it.exportTime()
	if at == "" || stored[exportLetter] == hashOf(it.origin.Updated) {
		return false
	}
	if it.source.Created.UnixMilli() == old.Created {
		return true
	}
	return at < stored[exportTimeLetter] // old is a copy, which follows newer exports of its original
}

// outdatedFields returns the fields in which a file of todod may only show an earlier state of the to-do old. row has the values of
// the file. A field that differs from the exported state was edited in the file, and so is not outdated.
// If that state is unknown, all fields count as outdated, and unsure is true.
func (im *Importer) outdatedFields(r *server.Reading, it *item, old, row *todo.Entry) (outdated todo.FieldSet, unsure bool) {
	const all = ^todo.FieldSet(0)
	if im.isArchive() {
		return all, false
	}
	if !it.isOlderExport(old, storedHashes(old)) {
		return 0, false
	}
	exported, known := im.exportedState(r, it, old)
	if !known {
		return all, true
	}
	outdated = all
	for i := range fields {
		if x := &fields[i]; x.text(row) != x.text(&exported) {
			outdated &^= x.set
		}
	}
	return outdated, false
}

// exportedState returns a to-do as it was when its row was exported. It returns false if the history does not reach back to then.
func (im *Importer) exportedState(r *server.Reading, it *item, old *todo.Entry) (todo.Entry, bool) {
	state, at := *old, it.source.Updated.UnixMilli()
	traces, _, _ := r.History(it.list, old.ID, 0, todo.MaxTraces)
	for i, t := range traces {
		if t.Kind == todo.Add { // the history always ends with it, even if changes have expired, or were made in another list
			return state, t.At == at && i > 0 && im.isFirstChange(r, it.list, old, &traces[i-1])
		}
		if t.At <= at {
			return state, t.At == at
		}
		t.From.Set = t.Changed()
		state = state.With(&t.From)
	}
	return state, false
}

// isFirstChange reports whether the oldest change in the history of a to-do is the first since it was added.
func (im *Importer) isFirstChange(r *server.Reading, list string, e *todo.Entry, oldest *fsm.Trace) bool {
	switch oldest.Count {
	case 1: // the count also starts again when all changes have expired
		return time.UnixMilli(e.Created).After(im.cfg.Options.Now.AddDate(0, 0, -todo.HistoryDays))
	case 2: // a shared list counts the adding too, and shows it only in its activity
		l, _ := r.List(list)
		before, _ := r.Activity(list, "", fsm.ActivityPlace{Rev: oldest.Was, Num: l.Num, ID: e.ID + 1}, 1)
		return len(before) == 1 && before[0].ID == e.ID && before[0].Kind == todo.Add && before[0].At == e.Created
	}
	return false
}

// only returns the hashes of the fields in set.
func (h hashes) only(set todo.FieldSet) hashes {
	some := hashes{}
	for _, f := range fields {
		if hash, has := h[f.letter]; has && f.set&set != 0 {
			some[f.letter] = hash
		}
	}
	return some
}

// adoptZone gives a list that the import of one list has created the time zone that the file names, so that its times keep their
// instants. A list that existed keeps its zone, and the report says so.
func (im *Importer) adoptZone() error {
	if im.job.Split || len(im.job.Lists) != 1 || im.job.Lists[0].TZ == "" {
		return nil
	}
	from := &im.job.Lists[0]
	res, err := im.propose(func(r *server.Reading) []todo.Op { return im.planZone(r, from) })
	if err != nil {
		return err
	}
	if res.Code != todo.OK && res.Code != todo.NoList {
		return problem.Refused(&res, false)
	}
	im.report.recordRev(&res)
	return nil
}

func (im *Importer) planZone(r *server.Reading, from *api.List) []todo.Op {
	l, exists := r.List(im.cfg.List)
	if !exists {
		return nil
	}
	zone := l.More.Get().TZ
	if zone == from.TZ && !from.TZChosen {
		return nil
	}

	op, err := wire.PatchOf(&api.ListPatch{TZ: &from.TZ})
	op.Kind, op.List = todo.PatchList, im.cfg.List
	if err == nil {
		err = propose.Check(&todo.Command{Ops: []todo.Op{op}})
	}
	if err == nil && im.cfg.Identity == 0 {
		return []todo.Op{op}
	}
	if zone != from.TZ {
		im.report.remark(fmt.Sprintf("the file's time zone %.64q was left out: times without a zone are in that of the list", from.TZ))
	}
	return nil
}
