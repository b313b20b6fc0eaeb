package importer

import (
	"slices"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server"
)

// A row of todod's CSV or JSON names the version of the to-do that it was exported from, the original. A cell that differs from
// it was edited in the file. It applies if its field has not changed since. Any other cell replaces no edit. It only lets a
// copy of the to-do follow its original.

// beyondHistory is the remark on a row whose edited cells cannot be told from its outdated ones.
const beyondHistory = "the history does not reach back to this row: if you have edited it, make the same edit in a new export"

// version is a to-do after one of its changes.
type version struct {
	todo.Entry
	changed todo.FieldSet // by that change
	undated bool          // it may also have later changes, which have expired
	isUndo  bool
}

// beforeOmittedPuts makes the fields that a put sets unknown. No cell has these values.
var beforeOmittedPuts = todo.Fields{Set: todo.FieldTitle | todo.FieldNotes, Title: "\x00", More: &todo.More{Notes: "\x00"}}

// versions returns the versions of a to-do that its history has, newest first.
func (im *Importer) versions(r *server.Reading, list string, e *todo.Entry) []version {
	state, all := *e, []version{{Entry: *e}}
	traces, _, _ := r.History(list, e.ID, 0, todo.MaxTraces)
	rev := e.Rev // of state
	for i, t := range traces {
		if t.Kind != todo.Add && t.Rev != rev && state.HasOnlyValueFields() { // the history leaves out the puts of a busy key
			all = append(all, version{Entry: state, changed: beforeOmittedPuts.Set, undated: true})
			state = state.With(&beforeOmittedPuts)
		}
		rev = t.Was

		state.Updated = t.At
		if t.Kind == todo.Add { // the history always ends with it, even if changes have expired, or were made in another list
			undated := i == 0 || !im.isFirstChange(r, list, e, &traces[i-1])
			return append(all, version{Entry: state, changed: ^todo.FieldSet(0), undated: undated})
		}
		t.From.Set = t.Changed()
		all = append(all, version{Entry: state, changed: t.From.Set, isUndo: t.As != 0})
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

// hadValue reports whether a field has the value with a hash in any of the versions.
func hadValue(versions []version, f *field, hash string) bool {
	return slices.ContainsFunc(versions, func(v version) bool { return hashOf(f.text(&v.Entry)) == hash })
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
	versionsIn := func(list string) []version {
		e, ok := entryByUID(r, list, it.uid)
		if !ok || list == it.list {
			return nil
		}
		if versions := im.versions(r, list, &e); it.exportedIn(versions) != nil {
			return versions
		}
		return nil
	}

	if im.originalList != "" { // try the list of the previous rows first
		if versions := versionsIn(im.originalList); versions != nil {
			return versions
		}
	}

	// A search looks into many lists, so only a few rows of a file may start one.
	im.searches++
	if im.searches > maxOriginalSearches {
		return nil
	}
	lists, _ := r.Lists("", "", maxOriginalLists)
	for _, l := range lists {
		if versions := versionsIn(l.Name); versions != nil {
			im.originalList = l.Name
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
	mark, lastMark exportMark // of the row, and of the newest export that was imported
	cells, stored  hashes
	imports        imports
	versions       []version // of the to-do, newest first

	exported hashes        // the row as it was exported; nil if that is unknown
	previous hashes        // the same for the export last
	first    hashes        // the first row of this export that was imported, if any
	isCopy   bool          // the to-do may lag behind the row, as a copy does
	touched  todo.FieldSet // the fields that were changed after the export
}

// readOwnRow collects what is needed to merge a row of todod's own CSV into the to-do old: the values that the row had
// when it was exported, and the fields that have changed in todod since. cells has the hashes of the row's values.
func (im *Importer) readOwnRow(r *server.Reading, it *item, old *todo.Entry, cells hashes) *ownRow {
	row := &ownRow{mark: it.exportMark(), cells: cells, imports: importsOf(old), versions: im.versions(r, it.list, old)}
	row.stored = row.imports.baseline(ownTables)
	row.lastMark = row.stored.exportMark()
	// The row's time of change names the version in the history that was exported. exportedIn finds that version.
	original := row.versions
	if it.exportedIn(original) == nil { // the row may come from a to-do in another list
		// Another time of creation shows that old is a copy. If a spreadsheet has reformatted the times, it may be one.
		_, err := time.Parse(time.RFC3339, it.origin.Updated)
		row.isCopy = err != nil || it.source.Created.UnixMilli() != old.Created
		if row.isCopy {
			original = im.findOriginal(r, it)
		}
	}

	exportedAt := it.source.Updated.UnixMilli()
	if v := it.exportedIn(original); v != nil {
		row.exported = hashesOf(v)
		exportedAt = v.Updated
	}
	// first has the row as this export was first imported. previous has the row of the export that was imported last:
	// from the original's history if that reaches back far enough, or else as it was first imported.
	row.first = row.firstImport(row.mark)
	row.previous = row.firstImport(row.lastMark)
	isLast := func(v *version) bool {
		return !v.undated && sortableTime(time.UnixMilli(v.Updated)) == row.lastMark.time
	}
	if v := oldestWith(original, isLast); v != nil {
		row.previous = hashesOf(v)
	}
	row.touched = row.changedAfter(exportedAt)
	return row
}

// firstImport returns the hashes that the first import of an export has stored, or nil.
func (row *ownRow) firstImport(mark exportMark) hashes {
	v := oldestWith(row.versions, func(v *version) bool { return importsOf(&v.Entry).from(ownTables)[exportLetter] == mark.id })
	if v == nil || mark.id == "" {
		return nil
	}
	return importsOf(&v.Entry).from(ownTables)
}

// changedAfter returns the fields that were changed after a time in Unix milliseconds. Imports of the row's export do not count.
// Nor do those of earlier exports in a copy, which only let it catch up.
func (row *ownRow) changedAfter(at int64) (set todo.FieldSet) {
	for _, v := range row.versions {
		if v.Updated <= at {
			break
		}
		mark := importsOf(&v.Entry).newest().exportMark()
		catchesUp := mark.id == row.mark.id || row.isCopy && mark.before(row.mark)
		if v.changed&todo.FieldImported == 0 || !catchesUp {
			set |= v.changed
		}
	}
	return set
}

// unsure reports whether edited cells may have passed for outdated ones.
func (row *ownRow) unsure() bool {
	return row.exported == nil && row.first == nil && !(row.isCopy && row.lastMark.before(row.mark))
}

// applies reports whether a cell of a re-imported CSV row replaces the to-do's value. It compares hashes. A cell that was
// edited in the file applies unless the field was also changed in todod. Other cells only let a copy follow its original.
// A copy is a to-do that was imported from the export of another to-do, its original. row.mark identifies the export of
// this row, and row.lastMark the newest export that was imported before.
func (row *ownRow) applies(f *field) bool {
	cell := row.cells[f.letter]
	current := hashOf(f.text(&row.versions[0].Entry))
	lastImported, wasImported := row.stored[f.letter]
	untouched := row.touched&f.set == 0
	switch {
	// The same cell of the same export was imported before, and must not undo later changes.
	case wasImported && lastImported == cell && row.lastMark.id == row.mark.id:
		return false
	case row.isEdited(f):
		asExported := row.exported != nil && current == row.exported[f.letter]
		return untouched || asExported && !row.wasTakenBack(f)
	// An unedited cell can only update a copy, and never replaces a change that was made in todod.
	case !row.isCopy || !untouched:
		return false
	// An empty field may be filled. An older export fills only what a first import may have to leave empty, such as the
	// assignee (laterFilled). "Open" is not empty, because somebody may have reopened the to-do.
	case !wasImported:
		mayFill := !row.mark.before(row.lastMark) || f.set&laterFilled != 0
		return mayFill && !row.imports.hadField(f) && current == "" && f.set != todo.FieldDone
	}
	// A newer export replaces the last imported value, unless that was an edit in the earlier file.
	previous, previousKnown := row.previous[f.letter]
	return row.lastMark.before(row.mark) && row.isAsImported(f) && (!previousKnown || previous == lastImported)
}

// wasTakenBack reports whether a field got the value of its cell after the export, and an edit has replaced it.
func (row *ownRow) wasTakenBack(f *field) bool {
	gotCell := slices.ContainsFunc(row.versions, func(v version) bool {
		isLater := sortableTime(time.UnixMilli(v.Updated)) > row.mark.time
		return isLater && v.changed&f.set != 0 && hashOf(f.text(&v.Entry)) == row.cells[f.letter]
	})
	return gotCell && isEditedInTodod(row.versions, f)
}

// isEdited reports whether somebody has edited a cell. If the export is unknown, the cell must differ from its first import and from
// what the to-do had before that.
func (row *ownRow) isEdited(x *field) bool {
	cell := row.cells[x.letter]
	if row.exported != nil {
		return cell != row.exported[x.letter]
	}
	first, known := row.first[x.letter]
	oldest := &row.versions[len(row.versions)-1].Entry
	return known && cell != first && cell != hashOf(x.text(oldest)) && row.isAsImported(x)
}

// isAsImported reports whether a field still has the value that was imported last.
func (row *ownRow) isAsImported(x *field) bool {
	if x.letter != parentLetter {
		return hashOf(x.text(&row.versions[0].Entry)) == row.stored[x.letter]
	}
	// The file has the ids of another list.
	return !slices.ContainsFunc(row.versions, func(v version) bool { return v.changed&(x.set|todo.FieldImported) == x.set })
}

// fieldsToKeep returns the fields whose cells do not apply.
func (row *ownRow) fieldsToKeep() (keep todo.FieldSet) {
	for i := range fields {
		if x := &fields[i]; !row.applies(x) {
			keep |= x.set
		}
	}
	return keep
}
