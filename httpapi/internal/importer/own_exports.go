package importer

import (
	"fmt"
	"slices"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
	"todod/server/calendar/plan"
)

// laterFilled has the fields that a first import may have to leave empty, so that a second one of the same file fills them.
const laterFilled = todo.KeptFields | todo.FieldParent

// isArchive reports whether the file is todod's own ZIP.
func (im *Importer) isArchive() bool { return im.job.File != nil }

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

// outdatedFields returns the fields in which a row may only be out of date, or lack what its format cannot hold. The row is from
// one of todod's exports that name no version of their to-do, such as todo.txt. after is old with the row's values.
func (im *Importer) outdatedFields(r *server.Reading, it *item, old, after *todo.Entry) (outdated todo.FieldSet) {
	all := importsOf(old)
	isFirstOfFormat := len(all.from(it.from)) == 0
	isOlderExport := it.isOlderExport(old)
	versions := im.versions(r, it.list, old)
	omitted := map[string]int{}
	im.format.CountOmitted(old, omitted)

	for i := range fields {
		f := &fields[i]
		current := f.text(old)
		isFormerValue := hadValue(versions, f, hashOf(f.text(after)))
		isAsImported := current == "" || hashOf(current) == all.baseline(it.from)[f.letter]
		switch {
		case isOlderExport, isFormerValue && isEditedInTodod(versions, f):
			outdated |= f.set
		case isFirstOfFormat && (isFormerValue || !isAsImported || omitted[f.name] > 0):
			outdated |= f.set
		}
	}
	return outdated
}

// isEditedInTodod reports whether the last change of a field was neither an import nor an undo.
func isEditedInTodod(versions []version, f *field) bool {
	for _, v := range versions {
		if v.changed&f.set != 0 {
			return v.changed&todo.FieldImported == 0 && !v.isUndo
		}
	}
	return false
}

// adoptProperties gives a list that the import of one list has created the properties that the file names. With the time
// zone, its times keep their instants. A list that existed keeps its own.
func (im *Importer) adoptProperties() error {
	// With Split, each list gets them when it is created. Several lists that go into one have no single zone or title.
	if im.job.Split || len(im.job.Lists) != 1 {
		return nil
	}
	from := &im.job.Lists[0]
	if from.TZ+from.Title+from.Colour+from.Sort == "" {
		return nil
	}
	res, err := im.writePlanned(func(r *server.Reading) []todo.Op {
		return slices.Concat(im.planZone(r, from), im.planLook(r, from))
	})
	if err != nil {
		return err
	}
	// A list that was deleted meanwhile needs no zone.
	if res.Code != todo.OK && res.Code != todo.NoList {
		return problem.Refused(&res, false)
	}
	im.report.recordRev(&res)
	return nil
}

// planZone returns the operation that gives the list the time zone of the file, if this import has created the list.
// Otherwise it returns nil, and reports a zone that differs.
func (im *Importer) planZone(r *server.Reading, fileList *api.List) []todo.Op {
	l, exists := r.List(im.cfg.List)
	if !exists || fileList.TZ == "" {
		return nil
	}
	zone := l.More.Get().TZ
	// TZChosen says that a person chose the zone. Setting an equal zone then still records that choice.
	if zone == fileList.TZ && !fileList.TZChosen {
		return nil
	}

	op, err := wire.PatchOf(&api.ListPatch{TZ: &fileList.TZ})
	op.Kind, op.List = todo.PatchList, im.cfg.List
	if err == nil {
		err = plan.Check(&todo.Command{Ops: []todo.Op{op}})
	}
	if err == nil && im.cfg.Identity == 0 { // the list did not exist before the import
		return []todo.Op{op}
	}
	if zone != fileList.TZ {
		im.report.remark(fmt.Sprintf("the file's time zone %.64q was left out: times without a zone are in that of the list", fileList.TZ))
	}
	return nil
}

// planLook returns the operation that gives the list the title, colour and sort of the file, if this import has created the list.
// Under another name it gets no title, which would hide the name that the person has chosen.
func (im *Importer) planLook(r *server.Reading, fileList *api.List) []todo.Op {
	_, exists := r.List(im.cfg.List)
	if !exists || im.cfg.Identity != 0 || im.job.Program != "todod" {
		return nil
	}
	patch := api.ListPatch{Colour: &fileList.Colour, Sort: &fileList.Sort, Title: new("")}
	if _, name := todo.CutOwner(fileList.Name); name == im.cfg.List {
		patch.Title = &fileList.Title
	}
	if *patch.Title+*patch.Colour+*patch.Sort == "" {
		return nil
	}

	op, err := wire.PatchOf(&patch)
	op.Kind, op.List = todo.PatchList, im.cfg.List
	if err == nil {
		err = plan.Check(&todo.Command{Ops: []todo.Op{op}})
	}
	if err != nil {
		im.report.remark(fmt.Sprintf("the title, colour and sort of the list were left out: %s", err))
		return nil
	}
	return []todo.Op{op}
}
