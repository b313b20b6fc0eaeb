package importer

import (
	"cmp"
	"slices"

	"todod/fsm/todo"
	"todod/server"
)

// match is the entry that an item stands for.
type match struct {
	todo.Entry
	inList  bool           // it is in the list
	removal todo.TrashKind // how it left the list; 0 if it did not
}

func (m *match) found() bool { return m.inList || m.removal != 0 }

// maxNamesakes limits the to-dos with one title and date that a search looks at.
const maxNamesakes = 200

// match finds the stored entry that an item of the file stands for. An item without a UID has one derived from its
// content. If the item gets another UID, match stores it in the item. pending has the hashes of the batch's later items.
func (im *Importer) match(r *server.Reading, it *item, parent uint64, pending map[uint64]bool) match {
	m := im.lookUp(r, it, it.uid)
	// An earlier file may have had this series under the UID of its template, as Taskwarrior's does.
	if uid := it.origin.Template; uid != "" && !m.found() && !im.taken(uid) {
		if m = im.lookUp(r, it, uid); m.found() {
			it.uid, it.fields.More.UID = uid, uid
		}
	}
	if it.source.UID != "" { // a UID from the file is never ambiguous
		return m
	}
	// Rows with the same title and date (namesakes) get numbered UIDs, which shift when rows are added or removed. So the
	// UID may belong to another row, or to a to-do from another section.
	claimant := im.takenBy[im.hashIn(it.list, it.uid)]
	takenByOther := claimant != 0 && claimant != it.hash
	switch {
	case takenByOther, m.found() && !im.samePlace(it, &m.Entry, parent):
		return im.findNamesake(r, it, parent, pending)
	case m.found():
		return m
	}
	// An earlier import may have derived another UID from the same row.
	return im.findFormer(r, it, parent)
}

// lookUp finds the entry with a UID in the list of an item. It also searches the trash, so that a deleted to-do stays
// deleted, unless the import overwrites.
func (im *Importer) lookUp(r *server.Reading, it *item, uid string) match {
	if e, exists := entryByUID(r, it.list, uid); exists {
		return match{Entry: e, inList: true}
	}
	if im.cfg.Overwrite {
		return match{}
	}
	l, _ := r.List(it.list)
	trashedIDs, cached := im.trash[l.Num]
	if !cached && l.Num != 0 { // index the trash of an existing list once
		trashedIDs = map[uint64]uint64{}
		r.TrashedUIDs(it.list, func(uid string, id uint64) { trashedIDs[im.hashIn("", uid)] = id })
		im.trash[l.Num] = trashedIDs
	}
	if id := trashedIDs[im.hashIn("", uid)]; id != 0 {
		if t, ok := r.Trashed(it.list, id); ok {
			return match{Entry: t.Entry, removal: t.Kind}
		}
	}
	return match{}
}

// samePlace reports whether an entry with the derived UID of an item may have come from the same row of the file.
// It has not if the two stood under different sections. parent is the ID of the item's parent.
func (im *Importer) samePlace(it *item, e *todo.Entry, parent uint64) bool {
	stored, origin := e.More.Get(), &it.origin
	if stored.Imported != "" { // the last import has stored hashes
		sectionHash := importsOf(e).from(otherPrograms)[headingLetter]
		return sectionHash == "" || origin.Section == "" || sectionHash == hashOf(origin.Section)
	}
	// The item's parent had to take another UID, because a second to-do has its title. An entry below another parent then
	// belongs to that second to-do.
	if im.renamed[it.parentHash] && stored.Parent != 0 && stored.Parent != parent {
		return false
	}
	// Without hashes, only a tag (origin.Tag) records the section. If the entry lacks that tag, any tag that the item
	// does not have may name another section.
	inFile := it.fields.More.Get()
	sameSection := stored.Section != "" && stored.Section == inFile.Section
	if origin.Tag == "" || slices.Contains(stored.Tags, origin.Tag) || sameSection {
		return true
	}
	return !slices.ContainsFunc(stored.Tags, func(tag string) bool { return !slices.Contains(inFile.Tags, tag) })
}

// findNamesake handles an item whose derived UID belongs to another to-do with the same title and date. It gives the item
// the UID of such a to-do that stood in the same section, or else a free UID. pending has the batch's later items.
func (im *Importer) findNamesake(r *server.Reading, it *item, parent uint64, pending map[uint64]bool) (m match) {
	uid, firstFree := "", ""
	for candidate := range it.source.NamesakeUIDs(it.derivedUID, maxNamesakes) {
		hash := im.hashIn(it.list, candidate)
		_, inFile := im.known[hash]
		claimant := im.takenBy[hash]
		takenByOther := claimant != 0 && claimant != it.hash
		// A UID that was derived for another row is still available if that row is yet to be matched, or took another
		// UID.
		usedByEarlierRow := inFile && hash != it.hash && !pending[hash] && !im.renamed[hash]
		if takenByOther || usedByEarlierRow {
			continue
		}
		m = im.lookUp(r, it, candidate)
		if !m.found() {
			firstFree = cmp.Or(firstFree, candidate) // a purge leaves gaps, so the search goes on
		} else if im.samePlace(it, &m.Entry, parent) {
			uid = candidate
			break
		}
	}
	if uid == "" {
		// If all candidates are in use, the section makes the UID distinct.
		uid = cmp.Or(firstFree, hashOf(it.origin.Section)+"-"+it.derivedUID)
		m = im.lookUp(r, it, uid)
	}
	// Claim the UID against later rows, and release the derived one.
	im.takenBy[im.hashIn(it.list, uid)] = it.hash
	im.renamed[it.hash] = true
	it.uid, it.fields.More.UID = uid, uid
	return m
}

// formerUIDs returns the uids that an earlier import may have derived for the nth to-do like an item.
func (im *Importer) formerUIDs(it *item, n int) []string {
	uids := slices.DeleteFunc(it.source.MisdatedUIDs(n), func(uid string) bool {
		_, otherRow := im.known[im.hashIn(it.list, uid)]
		return otherRow
	})
	if uid := it.source.FormerUID(n); uid != "" {
		uids = append(uids, uid)
	}
	return uids
}

// findFormer finds a to-do below parent for which an earlier import derived another UID, and gives the item that UID.
// To-dos with equal content are numbered, so it tries each number until one has no to-do.
func (im *Importer) findFormer(r *server.Reading, it *item, parent uint64) match {
	for n, foundAny := 1, true; foundAny && n <= maxNamesakes; n++ {
		foundAny = false
		for _, uid := range im.formerUIDs(it, n) {
			old := im.lookUp(r, it, uid)
			if !old.found() {
				continue
			}
			foundAny = true
			// A parent that is new or gone has no id, and its subtask must not take a to-do of the top level.
			oldParent := old.More.Get().Parent
			wasSubtask, isSubtask := oldParent != 0, it.source.Parent != 0
			sameParent := oldParent == parent && wasSubtask == isSubtask
			goneWithParent := wasSubtask && old.removal != 0 && parent == 0
			parentFits := sameParent || goneWithParent
			hash := im.hashIn(it.list, uid)
			if parentFits && im.takenBy[hash] == 0 && im.samePlace(it, &old.Entry, parent) {
				im.takenBy[hash] = it.hash
				it.uid, it.fields.More.UID = uid, uid
				return old
			}
		}
	}
	return match{}
}
