package importer

import (
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server"
)

// A row of todod's CSV names the version of the to-do that it was exported from, the original. A cell that differs from that
// version was edited in the file. It applies if its field has not changed since. Any other cell replaces no edit. It only lets a
// copy of the to-do follow its original.

// beyondHistory is the remark on a row whose edited cells cannot be told from its outdated ones.
const beyondHistory = "the history does not reach back to this row: if you have edited it, make the same edit in a new export"

// version is a to-do after one of its changes.
type version struct {
	todo.Entry
	changed todo.FieldSet // by that change
	undated bool          // it may also have later changes, which have expired
}

// versions returns the versions of a to-do that its history has, newest first.
func (im *Importer) versions(r *server.Reading, list string, e *todo.Entry) []version {
	state, all := *e, []version{{Entry: *e}}
	traces, _, _ := r.History(list, e.ID, 0, todo.MaxTraces)
	for i, t := range traces {
		state.Updated = t.At
		if t.Kind == todo.Add { // the history always ends with it, even if changes have expired, or were made in another list
			return append(all, version{state, ^todo.FieldSet(0), i == 0 || !im.isFirstChange(r, list, e, &traces[i-1])})
		}
		t.From.Set = t.Changed()
		all = append(all, version{Entry: state, changed: t.From.Set})
		state = state.With(&t.From)
	}
	return all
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

// oldestWith returns the oldest of the versions that fits, or nil.
func oldestWith(versions []version, fits func(v *version) bool) *version {
	for i := range slices.Backward(versions) {
		if fits(&versions[i]) {
			return &versions[i]
		}
	}
	return nil
}

// isExportOf reports whether the row of an item has exactly the time of change of a to-do.
func (it *item) isExportOf(e *todo.Entry) bool {
	return it.source.Updated.UnixMilli() == e.Updated && it.source.Reflects(it.source.Updated)
}

// exportedIn returns the version that the row of an item shows, or nil. A time that a spreadsheet has rounded may fit several.
func (it *item) exportedIn(versions []version) *version {
	created := it.source.Created
	if len(versions) == 0 || created.Nanosecond() != 0 && created.UnixMilli() != versions[0].Created {
		return nil
	}
	if v := oldestWith(versions, func(v *version) bool { return !v.undated && it.isExportOf(&v.Entry) }); v != nil {
		return v
	}
	return oldestWith(versions, func(v *version) bool { return !v.undated && it.source.Reflects(time.UnixMilli(v.Updated)) })
}

// The search for originals looks at maxOriginalLists lists, and for at most maxOriginalSearches rows of a file.
const maxOriginalLists, maxOriginalSearches = 1000, 20

// findOriginal returns the versions of the to-do in another list that a row was exported from, or nil.
func (im *Importer) findOriginal(r *server.Reading, it *item) []version {
	in := func(list string) []version {
		e, ok := entryByUID(r, list, it.uid)
		if !ok || list == it.list {
			return nil
		}
		if versions := im.versions(r, list, &e); it.exportedIn(versions) != nil {
			return versions
		}
		return nil
	}

	if im.originals != "" {
		if versions := in(im.originals); versions != nil {
			return versions
		}
	}

	if im.searches++; im.searches > maxOriginalSearches {
		return nil
	}
	lists, _ := r.Lists("", "", maxOriginalLists)
	for _, l := range lists {
		if versions := in(l.Name); versions != nil {
			im.originals = l.Name
			return versions
		}
	}
	return nil
}

// hashesOf returns the hashes that the unedited row of a version has.
func hashesOf(v *version) hashes {
	h := hashes{}
	for i := range fields {
		h[fields[i].letter] = hashOf(fields[i].text(&v.Entry))
	}
	return h
}

// ownRow is a row of todod's CSV, with what is known about its export and its to-do.
type ownRow struct {
	mark, last   exportMark // of the row, and of the newest export that was imported
	read, stored hashes
	own          []version // of the to-do, newest first

	exported hashes        // the row as it was exported; nil if that is unknown
	previous hashes        // the same for the export last
	first    hashes        // the first row of this export that was imported, if any
	follows  bool          // the to-do may lag behind the row, as a copy does
	touched  todo.FieldSet // the fields that were changed after the export
}

// readOwnRow looks up the export of a row for the to-do old.
func (im *Importer) readOwnRow(r *server.Reading, it *item, old *todo.Entry, read hashes) *ownRow {
	row := &ownRow{mark: it.exportMark(), read: read, stored: storedHashes(old), own: im.versions(r, it.list, old)}
	row.last = row.stored.exportMark()
	original := row.own
	if it.exportedIn(original) == nil {
		_, err := time.Parse(time.RFC3339, it.origin.Updated) // a spreadsheet may have cut the time
		if row.follows = err != nil || it.source.Created.UnixMilli() != old.Created; row.follows {
			original = im.findOriginal(r, it)
		}
	}

	at := it.source.Updated.UnixMilli()
	if v := it.exportedIn(original); v != nil {
		row.exported, at = hashesOf(v), v.Updated
	}
	row.first, row.previous = row.firstImport(row.mark), row.firstImport(row.last)
	isLast := func(v *version) bool { return !v.undated && sortableTime(time.UnixMilli(v.Updated)) == row.last.time }
	if v := oldestWith(original, isLast); v != nil {
		row.previous = hashesOf(v)
	}
	row.touched = row.changedAfter(at)
	return row
}

// firstImport returns the hashes that the first import of an export has stored, or nil.
func (row *ownRow) firstImport(mark exportMark) hashes {
	v := oldestWith(row.own, func(v *version) bool { return storedHashes(&v.Entry)[exportLetter] == mark.id })
	if v == nil || mark.id == "" {
		return nil
	}
	return storedHashes(&v.Entry)
}

// changedAfter returns the fields that were changed after a time in Unix milliseconds. Imports of the row's export do not count.
// Nor do those of earlier exports in a copy, which only let it catch up.
func (row *ownRow) changedAfter(at int64) (set todo.FieldSet) {
	for _, v := range row.own {
		if v.Updated <= at {
			break
		}
		mark := storedHashes(&v.Entry).exportMark()
		catchesUp := mark.id == row.mark.id || row.follows && mark.before(row.mark)
		if v.changed&todo.FieldImported == 0 || !catchesUp {
			set |= v.changed
		}
	}
	return set
}

// unsure reports whether edited cells may have passed for outdated ones.
func (row *ownRow) unsure() bool {
	return row.exported == nil && row.first == nil && !(row.follows && row.last.before(row.mark))
}

// applies reports whether the cell of a field replaces the value of the to-do.
func (row *ownRow) applies(x *field) bool {
	cell, now := row.read[x.letter], hashOf(x.text(&row.own[0].Entry))
	last, known := row.stored[x.letter]
	untouched := row.touched&x.set == 0
	switch {
	case known && last == cell && row.last.id == row.mark.id: // it was imported before
		return false
	case row.isEdited(x):
		return untouched || row.exported != nil && now == row.exported[x.letter]
	case !row.follows || !untouched:
		return false
	case !known:
		mayFill := !row.mark.before(row.last) || x.set&laterFilled != 0
		return mayFill && now == "" && x.set != todo.FieldDone
	}
	previous, sure := row.previous[x.letter]
	return row.last.before(row.mark) && row.isAsImported(x) && (!sure || previous == last)
}

// isEdited reports whether somebody has edited a cell. If the export is unknown, the cell must differ from its first import and from
// what the to-do had before that.
func (row *ownRow) isEdited(x *field) bool {
	cell := row.read[x.letter]
	if row.exported != nil {
		return cell != row.exported[x.letter]
	}
	first, known := row.first[x.letter]
	oldest := &row.own[len(row.own)-1].Entry
	return known && cell != first && cell != hashOf(x.text(oldest)) && row.isAsImported(x)
}

// isAsImported reports whether a field still has the value that was imported last.
func (row *ownRow) isAsImported(x *field) bool {
	if x.letter != parentLetter {
		return hashOf(x.text(&row.own[0].Entry)) == row.stored[x.letter]
	}
	// The file has the ids of another list.
	return !slices.ContainsFunc(row.own, func(v version) bool { return v.changed&(x.set|todo.FieldImported) == x.set })
}

// keeps returns the fields whose cells do not apply.
func (row *ownRow) keeps() (keep todo.FieldSet) {
	for i := range fields {
		if x := &fields[i]; !row.applies(x) {
			keep |= x.set
		}
	}
	return keep
}
