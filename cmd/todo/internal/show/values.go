package show

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// ErrDescribedValue is the error of CheckEditableNotes.
var ErrDescribedValue = errors.New("the notes only describe a binary or large value, so they cannot be edited: " +
	"'todo put' replaces the value")

// CheckEditableNotes refuses an edit of notes that only describe a value. The edited line would replace the value.
func CheckEditableNotes(e api.Entry) error {
	if e.Bytes != nil {
		return ErrDescribedValue
	}
	return nil
}

// IsValue reports whether an entry without subtasks is a value, by the node's rule.
func IsValue(e *api.Entry) bool {
	more := todo.More{UID: e.UID, Start: e.Start, Priority: e.Priority, Remind: e.Remind, Assignee: e.Assignee, Parent: e.Parent}
	stored := todo.Entry{Title: e.Title, Date: e.Date, More: &more}
	return stored.IsPlainValue() && e.CommentCount+e.AttachmentCount == 0
}

// HiddenValues returns how many values would reach phones if a list got a to-do. Locks do not count.
func HiddenValues(l api.List) uint64 {
	if !l.Values || l.OnlyLocks {
		return 0
	}
	return l.Entries
}

// Reveals returns the sentence that says what a to-do does to a list of values.
func Reveals(l api.List) string {
	return fmt.Sprintf("a to-do makes %s an ordinary list, so that %s phones",
		cli.Safe(l.Name), cli.Count(HiddenValues(l), "value reaches", "values reach"))
}

// Contents counts the entries of a list, as "3 to-dos" or "3 values".
func Contents(l api.List) string {
	if l.Values {
		return cli.Count(l.Entries, "value", "values")
	}
	return cli.Count(l.Entries, "to-do", "to-dos")
}

// Keys writes a table of keys with the size, the lifetime and the time of change of each. It shows no value.
func Keys(w io.Writer, entries []api.Entry, opt Options) error {
	keys := []string{"KEY"}
	rows := [][]string{{"SIZE", "LIFETIME", "CHANGED"}}
	for _, e := range entries {
		size := len(e.Notes)
		if e.Bytes != nil {
			size = e.Bytes.Size
		}
		changed := e.Updated.In(opt.Now.Location()).Format("2006-01-02 15:04:05")
		keys = append(keys, cli.Safe(e.UID))
		rows = append(rows, []string{cli.Count(size, "byte", "bytes"), lifetime(e.TTL), changed})
	}
	var table strings.Builder
	_ = cli.Table(&table, rows) // a Builder never fails
	return writeBesideKeys(w, keys, slices.Collect(strings.Lines(table.String())), opt.Width)
}

// writeBesideKeys writes each line after its key. A key that leaves no room for it gets a line of its own, because keys that were
// cut would often look alike.
func writeBesideKeys(w io.Writer, keys, lines []string, width int) error {
	const gap = 2
	room := width - gap - cli.Width(strings.TrimSpace(lines[len(lines)-1]))
	column := cli.Width(keys[0])
	for _, key := range keys {
		if width == 0 || cli.Width(key) <= room {
			column = max(column, cli.Width(key))
		}
	}

	out := bufio.NewWriter(w) // Flush reports failures
	for i, key := range keys {
		if cli.Width(key) > column {
			fmt.Fprintln(out, key)
			key = ""
		}
		fmt.Fprint(out, cli.Pad(key, column+gap), lines[i])
	}
	return out.Flush()
}

// lifetime formats seconds as --ttl takes them, such as 30s, 15m or 1h30m. It gives "-" for 0.
func lifetime(seconds uint64) string {
	if seconds == 0 {
		return "-"
	}
	text := (time.Duration(seconds) * time.Second).String()
	if seconds%60 == 0 {
		text = strings.TrimSuffix(text, "0s")
	}
	if seconds%3600 == 0 {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
