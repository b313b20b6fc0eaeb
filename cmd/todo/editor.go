package main

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"todod/httpapi/api"
)

// In the editor, a to-do has one line per field, then this separator, then the notes.

const notesBelow = "--- notes below this line ---"

func entryText(e api.Entry) string {
	var b strings.Builder
	for _, f := range settable {
		if f.label != "" {
			b.WriteString(strings.TrimRight(f.label+": "+f.have(e), " ") + "\n")
		}
	}
	b.WriteString(notesBelow + "\n")
	if e.Notes != "" {
		b.WriteString(e.Notes + "\n")
	}
	return b.String()
}

// readEntry parses the edited text and returns a patch against before. A missing line leaves its field unchanged.
func (a *app) readEntry(before api.Entry, text string, typed typedSchedule) (p api.EntryPatch, err error) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	head, notes, hasNotes := strings.Cut("\n"+text+"\n", "\n"+notesBelow+"\n") // so the lines count from 1
	for n, row := range strings.Split(head, "\n") {
		if strings.TrimSpace(row) == "" || strings.HasPrefix(row, "#") {
			continue
		}

		name, value, ok := strings.Cut(row, ":")
		i := slices.IndexFunc(settable, func(f field) bool {
			return ok && f.label != "" && strings.EqualFold(strings.TrimSpace(name), f.label)
		})
		if i < 0 {
			return p, fmt.Errorf("line %d is not a field like \"Title: Milk\"; notes go below the line of dashes", n)
		}

		f := settable[i]
		value = strings.TrimSpace(value)
		if value == strings.TrimSpace(f.have(before)) {
			continue
		}
		typed[f.name] = value
		if err := f.setFor(a, &p, value, before.Date); err != nil {
			return p, fmt.Errorf("line %d: %s: %w", n, strings.ToLower(f.label), err)
		}
	}

	notes = strings.TrimRight(notes, "\n")
	if hasNotes && notes != strings.TrimRight(before.Notes, "\n") {
		p.Notes = &notes
	}
	return p, nil
}

// isEmptyPatch reports whether a patch changes nothing.
func isEmptyPatch(p api.EntryPatch) bool { return reflect.ValueOf(p).IsZero() }
