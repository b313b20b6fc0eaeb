package importer

import (
	"fmt"
	"slices"
	"strings"

	"todod/fsm/todo"
)

// notedRemark is the remark with which the reader says that it has added the words of unread cells to the notes.
const notedRemark = "the notes have these words"

// keepUnread prepares a row of todod's CSV that has cells that were not understood, for the existing to-do old.
// The reader has added their words to the notes, which only a new to-do needs. It returns the remark that names the
// fields that stay.
func (it *item) keepUnread(old *todo.Entry) (remark string) {
	more := *it.fields.More.Get()
	switch {
	case !slices.Contains(it.line.Remarks, notedRemark): // the reader has added nothing
	case importsOf(old).baseline(it.from)[notesLetter] == hashOf(more.Notes): // this row has added the to-do, and the notes have the words
		it.set &^= todo.FieldNotes
	default: // use the notes as the file has them
		more.Notes = it.origin.Notes
		it.fields.More = more.Normalized()
	}
	// Drop the remarks that are untrue for an existing to-do: its notes get no words, and it keeps its date.
	it.line.Remarks = slices.DeleteFunc(it.line.Remarks, func(remark string) bool {
		lacksDate := it.origin.Unread&todo.FieldDate != 0 && strings.HasSuffix(remark, "it needs a date")
		return remark == notedRemark || lacksDate
	})

	var names []string
	for _, f := range fields {
		if f.set&it.origin.Unread != 0 {
			names = append(names, f.name)
		}
	}
	return fmt.Sprintf("unchanged in %.60q, because a cell was not understood: %s", old.Title, strings.Join(names, ", "))
}
