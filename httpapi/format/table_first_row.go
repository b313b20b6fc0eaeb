package format

import (
	"slices"
	"strings"

	"todod/httpapi/internal/intake"
)

// A table without headings would lose its first to-do, if a word in that row passed for a heading.

// emptyHeader returns the header for a table that has none. It is as wide as the widest of the first rows.
func emptyHeader(first []row) row {
	width := 0
	for _, r := range first {
		width = max(width, len(r.cells))
	}
	return row{line: first[0].line, cells: make([]string, min(width, maxCells))}
}

// mayBeToDo reports whether a header has a date, or no known heading but a word such as "Done".
func mayBeToDo(header row) bool {
	isDoneWord := func(cell string) bool { return intake.Among(doneWords, foldHeading(cell)) }
	others := row{cells: slices.DeleteFunc(slices.Clone(header.cells), isDoneWord)}
	return scoreHeader(others, nil).known == 0 || slices.ContainsFunc(header.cells, isWrittenDate)
}

// doubtHeader takes the titles from their column if the header is like the rows below it, unless the user has mapped
// columns. The table is then refused.
func (t *table) doubtHeader() {
	title := t.slot("title")
	if t.isJSON || t.knownProgram || title == nil {
		return
	}
	isDateAboveDates := func(s *slot) bool {
		return isWrittenDate(s.heading) && slices.ContainsFunc(s.samples, isWrittenDate)
	}
	hasDates := slices.ContainsFunc(t.slots, isDateAboveDates)
	if len(t.in.Job.Map) == 0 && (hasDates || title.headingRecurs) {
		t.mayLackHeadings = true
		title.column = nil
	}

	// The user may have mapped the titles to another column. The report then names the row.
	for _, s := range t.slots {
		mayNameTitles := knownHeadings()[s.forms[0]]
		if s.headingRecurs && mayNameTitles {
			t.mayLackHeadings = true
		}
	}
}

// isWrittenDate reports whether a cell is a date with digits. A plain number is none, because it may be a year or an amount.
func isWrittenDate(cell string) bool {
	cell = strings.TrimSpace(cell)
	if _, isNumber := intake.ParseDecimal(cell); isNumber || !strings.ContainsAny(cell, "0123456789") {
		return false
	}
	_, _, isDate := parseLeniently(cell, unknownOrder)
	return isDate
}

// resembles reports whether two rows have the same cells, apart from case and the spaces around them.
func (r row) resembles(other row) bool {
	return slices.EqualFunc(r.cells[:r.width()], other.cells[:other.width()], func(a, b string) bool {
		return strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b))
	})
}
