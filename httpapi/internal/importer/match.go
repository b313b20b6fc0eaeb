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
	there bool           // it is in the list
	left  todo.TrashKind // how it left the list; 0 if it did not
}

func (m *match) found() bool { return m.there || m.left != 0 }

// maxNamesakes limits the to-dos with one title and date that a search looks at.
const maxNamesakes = 200

// match finds the entry of an item. If the item gets another uid than the derived one, match stores it in the item. pending has the
// hashes of the later items of the part.
func (im *Importer) match(r *server.Reading, it *item, parent uint64, pending map[uint64]bool) match {
	m := im.lookUp(r, it, it.uid)
	if uid := it.origin.Template; uid != "" && !m.found() && !im.taken(uid) {
		if m = im.lookUp(r, it, uid); m.found() {
			it.uid, it.fields.More.UID = uid, uid
		}
	}
	if it.source.UID != "" {
		return m
	}
	owner := im.takenBy[im.hashIn(it.list, it.uid)]
	switch {
	case owner != 0 && owner != it.hash, m.found() && !im.samePlace(it, &m.Entry, parent):
		return im.findNamesake(r, it, parent, pending)
	case m.found():
		return m
	}
	return im.findFormer(r, it, parent)
}

// lookUp finds a uid in the list of an item, or in its trash unless the item overwrites.
func (im *Importer) lookUp(r *server.Reading, it *item, uid string) match {
	if e, there := entryByUID(r, it.list, uid); there {
		return match{Entry: e, there: true}
	}
	if im.overwrites(it) {
		return match{}
	}
	l, _ := r.List(it.list)
	ids, read := im.trash[l.Num]
	if !read && l.Num != 0 {
		ids = map[uint64]uint64{}
		r.TrashedUIDs(it.list, func(uid string, id uint64) { ids[im.hashIn("", uid)] = id })
		im.trash[l.Num] = ids
	}
	if id := ids[im.hashIn("", uid)]; id != 0 {
		if t, ok := r.Trashed(it.list, id); ok {
			return match{Entry: t.Entry, left: t.Kind}
		}
	}
	return match{}
}

// samePlace reports whether an entry with the derived uid of an item may have come from the same row. It did not if both stood under
// different sections. For an entry without hashes, its tags say under which section it stood.
func (im *Importer) samePlace(it *item, e *todo.Entry, parent uint64) bool {
	m, origin := e.More.Get(), &it.origin
	if m.Imported != "" {
		stood := storedHashes(e)[headingLetter]
		return stood == "" || origin.Section == "" || stood == hashOf(origin.Section)
	}
	if im.renamed[it.above] && m.Parent != 0 && m.Parent != parent {
		return false
	}
	read := it.fields.More.Get()
	if origin.Tag == "" || slices.Contains(m.Tags, origin.Tag) || m.Section != "" && m.Section == read.Section {
		return true
	}
	return !slices.ContainsFunc(m.Tags, func(tag string) bool { return !slices.Contains(read.Tags, tag) })
}

// findNamesake gives an item the uid of an entry with its title and date that stood in the same place, or else a free uid.
func (im *Importer) findNamesake(r *server.Reading, it *item, parent uint64, pending map[uint64]bool) (m match) {
	uid, free := "", ""
	for candidate := range it.source.NamesakeUIDs(it.derived, maxNamesakes) {
		hash := im.hashIn(it.list, candidate)
		_, read := im.known[hash]
		if owner := im.takenBy[hash]; owner != 0 && owner != it.hash || read && hash != it.hash && !pending[hash] && !im.renamed[hash] {
			continue
		}
		if m = im.lookUp(r, it, candidate); !m.found() {
			free = cmp.Or(free, candidate) // a purge leaves gaps, so the search goes on
		} else if im.samePlace(it, &m.Entry, parent) {
			uid = candidate
			break
		}
	}
	if uid == "" {
		uid = cmp.Or(free, hashOf(it.origin.Section)+"-"+it.derived)
		m = im.lookUp(r, it, uid)
	}
	im.takenBy[im.hashIn(it.list, uid)], im.renamed[it.hash] = it.hash, true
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

// findFormer finds a to-do below this parent for which an earlier import derived another uid, and gives the item that uid.
func (im *Importer) findFormer(r *server.Reading, it *item, parent uint64) match {
	for n, more := 1, true; more && n <= maxNamesakes; n++ {
		more = false
		for _, uid := range im.formerUIDs(it, n) {
			old := im.lookUp(r, it, uid)
			if !old.found() {
				continue
			}
			more = true
			// A parent that is new or gone has no id, and its subtask must not take a to-do of the top level.
			was := old.More.Get().Parent
			below := was == parent && (was != 0) == (it.source.Parent != 0) || was != 0 && old.left != 0 && parent == 0
			if hash := im.hashIn(it.list, uid); below && im.takenBy[hash] == 0 && im.samePlace(it, &old.Entry, parent) {
				im.takenBy[hash] = it.hash
				it.uid, it.fields.More.UID = uid, uid
				return old
			}
		}
	}
	return match{}
}
