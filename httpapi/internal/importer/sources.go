package importer

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"todod/fsm/todo"
)

// A row is compared with the last row from the same source, so the import of an export never makes another file look edited.
// The files of all other programs are one source. todod's CSV, JSON and ZIP are one, and each of its other formats is one.

// source identifies a source by the hash of its name.
type source string

const otherPrograms source = ""

var ownTables = source(hashOf("table"))

// sourceOf returns the source of an item.
func (im *Importer) sourceOf(it *item) source {
	switch {
	case !it.origin.Own:
		return otherPrograms
	case it.origin.Updated != "" || im.isArchive():
		return ownTables
	}
	return source(hashOf(im.format.Name))
}

// source returns the source that the hashes are from. A mark of an export alone stands for ownTables.
func (h hashes) source() source {
	if h[sourceLetter] == "" && h[exportLetter] != "" {
		return ownTables
	}
	return source(h[sourceLetter])
}

// imports has the hashes of the last import from each source, newest first. They are stored with spaces between them.
type imports []hashes

func importsOf(e *todo.Entry) (all imports) {
	for text := range strings.FieldsSeq(e.More.Get().Imported) {
		all = append(all, parseHashes(text))
	}
	return all
}

// String returns the stored form. If that is too long, it leaves out the oldest imports of todod's exports.
func (all imports) String() string {
	var texts []string
	for _, h := range all {
		texts = append(texts, h.String())
	}
	for i := len(all) - 1; i > 0 && len(strings.Join(texts, " ")) > todo.MaxImported; i-- {
		if all[i].source() != otherPrograms {
			texts = slices.Delete(texts, i, i+1)
		}
	}
	if len(strings.Join(texts, " ")) > todo.MaxImported {
		return texts[0]
	}
	return strings.Join(texts, " ")
}

// from returns the hashes of a source. They are empty if it has none.
func (all imports) from(s source) hashes {
	for _, h := range all {
		if h.source() == s {
			return h
		}
	}
	return hashes{}
}

// newest returns the hashes that changed last.
func (all imports) newest() hashes {
	if len(all) == 0 {
		return hashes{}
	}
	return all[0]
}

// baseline returns the hashes with which a row is compared. The first export of a to-do that has come straight from another
// program is compared with that program's file.
func (all imports) baseline(s source) hashes {
	if len(all) == 1 && all[0].source() == otherPrograms {
		return all[0]
	}
	return all.from(s)
}

// hadField reports whether the file of any source has had a field.
func (all imports) hadField(f *field) bool {
	return slices.ContainsFunc(all, func(h hashes) bool {
		_, had := h[f.letter]
		return had
	})
}

// storeHashes makes f add h to the hashes that old has from the source of the item. It reports whether that changes them.
func (it *item) storeHashes(f *todo.Fields, old *todo.Entry, h hashes) (changed bool) {
	all := importsOf(old)
	before := all.from(it.from)
	after := maps.Clone(before)
	maps.Copy(after, h)
	changed = !maps.Equal(before, after)

	more := *f.More.Get()
	more.Imported = old.More.Get().Imported
	if changed {
		after[readerLetter] = ""
		if after.source() != it.from {
			after[sourceLetter] = string(it.from)
		}
		others := slices.DeleteFunc(all, func(h hashes) bool { return h.source() == it.from })
		if old.ID == 0 {
			others = it.carriedHashes()
		}
		more.Imported = append(imports{after}, others...).String()
	}
	f.Set |= todo.FieldImported
	f.More = more.Normalized()
	return changed
}

// HashesToExport returns the hashes of the last file of another program that a to-do was imported from, or "". An export as
// JSON carries them, so that the edits in a newer file of that program apply to a copy too.
func HashesToExport(e *todo.Entry) string { return importsOf(e).from(otherPrograms).String() }

// hashesForm matches the stored form of hashes.
var hashesForm = regexp.MustCompile(`^([A-Z]|[a-z][\w-]{6})+$`)

// carriedHashes returns the result of HashesToExport that the row of an item has, unless it is damaged.
func (it *item) carriedHashes() imports {
	h := parseHashes(it.source.Imported)
	if !hashesForm.MatchString(it.source.Imported) || h.source() != otherPrograms {
		return nil
	}
	return imports{h}
}
