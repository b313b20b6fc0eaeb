package importer

import (
	"fmt"
	"strings"

	"todod/fsm/todo"
	"todod/server"
)

// commentWeight is what a comment adds to the size of a part, beside its text. So a part has about todo.MaxBatchComments at most.
const commentWeight = partBytes / todo.MaxBatchComments

// commentBytes returns what the comments of an item add to the size of a part.
func (it *item) commentBytes() (size int) {
	for _, c := range it.source.Comments {
		size += commentWeight + len(c.Text)
	}
	return size
}

// planComments gives a new to-do the comments of its item. An existing one gets none. If an earlier release put them into its
// notes, the notes stay as they are.
func (it *item) planComments(r *server.Reading, op *todo.Op, old *todo.Entry, s *step) {
	if op.Kind == todo.Add {
		for _, c := range it.source.Comments {
			op.Comments = append(op.Comments, todo.Comment{Text: c.Text, Author: c.Author, Time: max(0, c.Time.UnixMilli())})
		}
		return
	}

	if len(it.source.Comments) == 0 {
		return
	}

	stored, _ := r.Comments(it.list, old.ID)
	isStored := map[string]bool{}
	missing := 0
	for _, c := range stored {
		isStored[strings.TrimSpace(c.Text)] = true
		if c.File != nil {
			isStored[c.File.Name] = true
		}
	}

	for _, c := range it.source.Comments {
		switch {
		case isStored[c.Text], c.Attachment != nil: // planFiles handles attachments
		case !strings.Contains(old.More.Get().Notes, c.Text):
			missing++
		default: // the notes have the comment
			op.Fields.Set &^= todo.FieldNotes
		}
	}

	if missing > 0 {
		s.remarks = append(s.remarks, fmt.Sprintf("%d of the comments of %.60q were left out: only a new to-do gets comments",
			missing, old.Title))
	}
}
