// Package logtable puts the Raft logs of several nodes side by side, for todod log and for the lab.
package logtable

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// Column is the log of one node.
type Column struct {
	Name string
	Note string       // what is special about the node, such as "no answer"
	Log  *api.RaftLog // nil if unknown
}

// State is what a log has at an index.
type State string

// The states of a cell.
const (
	Committed   State = "committed"
	Uncommitted State = "uncommitted" // the node does not know the entry to be committed
	Compacted   State = "compacted"   // a snapshot has replaced the entry
	Missing     State = "missing"     // the log ends before the index
	Unknown     State = "unknown"     // the node has not reported the entry
)

// Cell returns what the log has at an index. The entry is set if it is Committed or Uncommitted.
func (c Column) Cell(index uint64) (State, api.RaftEntry) {
	switch {
	case c.Log == nil:
		return Unknown, api.RaftEntry{}
	case index > c.Log.LastIndex:
		return Missing, api.RaftEntry{}
	case index < c.Log.FirstIndex:
		return Compacted, api.RaftEntry{}
	}
	i := slices.IndexFunc(c.Log.Entries, func(e api.RaftEntry) bool { return e.Index == index })
	switch {
	case i < 0:
		return Unknown, api.RaftEntry{}
	case index <= c.Log.Commit:
		return Committed, c.Log.Entries[i]
	}
	return Uncommitted, c.Log.Entries[i]
}

// Indexes returns up to count indexes that begin at from, or the last ones of the longest log if from is 0.
func Indexes(columns []Column, from uint64, count int) (indexes []uint64) {
	var end uint64
	for _, c := range columns {
		if c.Log != nil {
			end = max(end, c.Log.LastIndex)
		}
	}
	if from == 0 {
		from = end - min(end, uint64(count)) + 1
	}
	for index := from; index <= end && len(indexes) < count; index++ {
		indexes = append(indexes, index)
	}
	return indexes
}

// Kind returns a few words about an entry, such as "put", "3 add, other" or "voters n1 n2".
func Kind(e api.RaftEntry) string {
	switch e.Kind {
	case "noop":
		return "no-op"
	case "configuration":
		return "voters " + strings.Join(e.Voters, " ")
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(e.Operations)) {
		if count := e.Operations[name]; count > 1 {
			name = fmt.Sprint(count, " ", name)
		}
		parts = append(parts, name)
	}
	if parts == nil {
		return "other"
	}
	return strings.Join(parts, ", ")
}

// legend explains the marks in cells.
var legend = []struct {
	state State
	text  string
}{
	{Committed, "A cell has the term of an entry: t2 would be term 2."},
	{Uncommitted, "? marks an entry that the node does not know to be committed."},
	{Missing, "- means that the node has no such entry."},
	{Compacted, "snap means that a snapshot has replaced the entry."},
	{Unknown, ". means that the node has not reported the entry."},
}

// Print prints a row for each index, the state of each node, and a legend. kind describes an entry, as Kind does.
func Print(w io.Writer, columns []Column, indexes []uint64, kind func(api.RaftEntry) string) error {
	rows := [][]string{row("INDEX", columns, func(c Column) string { return c.Name }, "KIND")}
	shown := map[State]bool{}
	for _, index := range indexes {
		cell := func(c Column) string {
			state, entry := c.Cell(index)
			shown[state] = true
			return cellText(state, entry)
		}
		rows = append(rows, row(fmt.Sprint(index), columns, cell, kindsAt(columns, index, kind)))
	}
	rows = append(rows, stateRows(columns)...)

	var table, out strings.Builder
	if err := cli.Table(&table, rows); err != nil {
		return err
	}
	for line := range strings.Lines(table.String()) {
		fmt.Fprintln(&out, strings.TrimRight(line, " \n"))
	}
	for _, mark := range legend {
		if shown[mark.state] {
			fmt.Fprintln(&out, mark.text)
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func row(head string, columns []Column, cell func(Column) string, tail string) []string {
	cells := []string{head}
	for _, c := range columns {
		cells = append(cells, cell(c))
	}
	return append(cells, tail)
}

func cellText(state State, entry api.RaftEntry) string {
	switch state {
	case Committed:
		return fmt.Sprintf("t%d", entry.Term)
	case Uncommitted:
		return fmt.Sprintf("t%d?", entry.Term)
	case Compacted:
		return "snap"
	case Missing:
		return "-"
	}
	return "."
}

// kindsAt describes the entries at an index. If the logs differ there, it says which nodes have which entry.
func kindsAt(columns []Column, index uint64, kind func(api.RaftEntry) string) string {
	var entries []api.RaftEntry
	holders := map[uint64][]string{} // by term: entries with the same index and term are equal
	for _, c := range columns {
		state, entry := c.Cell(index)
		if state != Committed && state != Uncommitted {
			continue
		}
		if holders[entry.Term] == nil {
			entries = append(entries, entry)
		}
		holders[entry.Term] = append(holders[entry.Term], c.Name)
	}
	if len(entries) == 1 {
		return kind(entries[0])
	}

	var parts []string
	for _, entry := range entries {
		parts = append(parts, strings.Join(holders[entry.Term], ", ")+": "+kind(entry))
	}
	return strings.Join(parts, "; ")
}

// stateRows returns the rows below the entries.
func stateRows(columns []Column) (rows [][]string) {
	add := func(head string, value func(*api.RaftLog) any) {
		rows = append(rows, row(head, columns, func(c Column) string {
			if c.Log == nil {
				return ""
			}
			return fmt.Sprint(value(c.Log))
		}, ""))
	}
	add("role", func(l *api.RaftLog) any { return l.Role })
	add("term", func(l *api.RaftLog) any { return l.Term })
	add("vote", func(l *api.RaftLog) any { return cmp.Or(l.Vote, "none") })
	add("commit", func(l *api.RaftLog) any { return l.Commit })
	add("last", func(l *api.RaftLog) any { return l.LastIndex })
	if slices.ContainsFunc(columns, func(c Column) bool { return c.Note != "" }) {
		rows = append(rows, row("note", columns, func(c Column) string { return c.Note }, ""))
	}
	return rows
}
