package format

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/intake"
)

// slot is a column of a file.
type slot struct {
	index   int
	heading string
	forms   []string // see headingForms
	values  int      // cells that are not empty
	samples []string
	largest float64 // of the plain numbers

	hasExtremes bool // it has Highest or Lowest
	fromZero    bool // it has P0

	headingRecurs bool // a row that differs from the header has the heading as its value

	column       *column // nil if it is left out
	mappedByUser bool    // the caller chose the column
	remark       string
}

// sample records a cell of the column as evidence for choosing its field and its scale. It keeps the first maxSamples
// values, and as many distinct later ones.
func (s *slot) sample(cell string) {
	if cell == "" {
		return
	}
	s.values++
	const maxSampleBytes = 200
	clipped := cell[:min(len(cell), maxSampleBytes)]
	if len(s.samples) < maxSamples {
		s.samples = append(s.samples, strings.Clone(clipped))
	} else {
		cell = clipped
		if len(s.samples) < 2*maxSamples && !slices.Contains(s.samples, cell) {
			s.samples = append(s.samples, strings.Clone(cell)) // a sorted column has other values further down
		}
	}

	// These tell the scale of priorities and of percentages.
	s.hasExtremes = s.hasExtremes || strings.EqualFold(cell, "highest") || strings.EqualFold(cell, "lowest")
	s.fromZero = s.fromZero || strings.EqualFold(cell, "p0")
	if n, ok := intake.ParseDecimal(cell); ok {
		s.largest = max(s.largest, n)
	}
}

// slot returns the first column of the file that holds a field, or nil.
func (t *table) slot(field string) *slot {
	for _, s := range t.slots {
		if s.column != nil && s.column.name == field {
			return s
		}
	}
	return nil
}

// The shares of a column's values that must fit a field: see table.match.
const (
	headingSuffices = 0
	anyValueFits    = 0.001
	halfFit         = 0.5
)

// assign gives each slot, a column of the file, its field: first as the user has mapped it, then by programColumns, the
// rules of the program that wrote the file, then by headings and values. It fails if no column holds the titles.
func (t *table) assign(programColumns []*column) error {
	t.addSlots()
	for _, s := range t.slots {
		s.forms = headingForms(s.heading)
	}

	if err := t.assignMapped(slices.Concat(programColumns, columns)); err != nil {
		return err
	}

	for _, c := range programColumns {
		t.match(c, strings.Fields(c.aliases), headingSuffices)
	}
	for _, minShare := range []float64{halfFit, anyValueFits} { // a column in which few values fit is better than none
		for _, c := range columns {
			overridden := slices.ContainsFunc(programColumns, func(o *column) bool { return o.name == c.name })
			if !overridden || c.repeatable {
				t.match(c, c.headings(), minShare)
			}
			if c.name == "title" {
				// A heading such as "Description" holds the titles only if no better column does.
				t.match(c, t.vagueTitles(), minShare)
			}
		}
	}

	if t.slot("date") != nil && t.slot("start") == nil { // beside a date, a column "Start" may hold the time of day
		t.match(&startTime, startTime.headings(), halfFit)
	}
	// A heading that todod exports gets its field even if no value fits, so that each bad value gets a remark.
	// "Completed" is excepted. It is also a heading for the field done.
	for _, c := range columns {
		if c.write != nil && c.name != "completed" {
			t.match(c, []string{foldHeading(c.name)}, headingSuffices)
		}
	}

	t.doubtHeader()
	if t.slot("title") == nil && len(t.slots) > 0 {
		return t.noTitlesFault()
	}

	t.lacks = todo.AllFields // the import leaves the fields without a column unchanged
	for _, s := range t.slots {
		if s.column != nil {
			t.lacks &^= s.column.field
			t.active = append(t.active, s)
		}
	}

	// Columns that depend on others are read last. All others have the index -1.
	slices.SortStableFunc(t.active, func(a, b *slot) int {
		return cmp.Compare(slices.Index(applyLast, a.column.name), slices.Index(applyLast, b.column.name))
	})
	if t.isJSON { // a missing key means an empty field
		t.lacks = 0
	}
	return nil
}

// noTitlesFault returns the refusal of a table in which no column holds the titles.
func (t *table) noTitlesFault() error {
	advice := fmt.Sprintf("name one of %s with map=COLUMN=title (todo import --map)", t.headings())
	if t.mayLackHeadings { // a mapping would lose the first to-do
		advice = "add a row of headings if this line is a to-do, or else " + advice
	}
	return needing("map", noTable(t.header.line, "no column clearly holds the titles: %s", advice))
}

// noTable returns the fault for a file or sheet that is not a table of to-dos.
func noTable(line int, format string, args ...any) error {
	return &Fault{Line: line, Reason: fmt.Sprintf(format, args...), End: true, noTodos: true}
}

func (t *table) headings() string {
	names := make([]string, len(t.slots))
	for i, s := range t.slots {
		names[i] = fmt.Sprintf("%.40q", s.heading)
	}
	return fmt.Sprintf("%.500s", strings.Join(names, ", "))
}

// assignMapped gives each column in Job.Map the field that the user chose for it. It fails for an unknown column or field.
func (t *table) assignMapped(all []*column) error {
	for _, heading := range slices.Sorted(maps.Keys(t.in.Job.Map)) {
		field := t.in.Job.Map[heading]
		s := t.named(heading)
		if s == nil && t.in.severalMembers { // another table of the file may have it
			continue
		}
		if s == nil {
			return fatalFault(t.header.line, "the file has no column %.100q to map: its columns are %s", heading, t.headings())
		}

		s.mappedByUser = true
		if field == "" { // the user wants the column left out
			continue
		}

		i := slices.IndexFunc(all, func(c *column) bool { return c.name == field })
		if i < 0 {
			return fatalFault(t.header.line, "%.40q is no field: map a column to one of %s", field, strings.Join(Fields(), ", "))
		}
		if other := t.slot(field); other != nil && !all[i].repeatable {
			return fatalFault(t.header.line, "%.100q and %.100q are both mapped to %s: choose one", other.heading, s.heading, field)
		}
		s.column = all[i]
	}
	return nil
}

// named returns the column that a key of Job.Map means, or nil.
func (t *table) named(heading string) *slot {
	for _, same := range []func(s *slot) bool{
		func(s *slot) bool { return s.heading == heading },
		func(s *slot) bool { return heading == "#"+strconv.Itoa(s.index+1) },
		func(s *slot) bool { return strings.EqualFold(intake.Excerpt(s.heading), heading) },
	} {
		if i := slices.IndexFunc(t.slots, same); i >= 0 {
			return t.slots[i]
		}
	}
	return nil
}

// match gives a field to the unassigned column of the file with the earliest of these headings, if at least minShare of
// its values fit the field. A repeatable field, such as tags, takes all such columns.
// A slot is a column of the file, and its forms are the spellings of its heading. With the minShare headingSuffices, the
// values are not tested.
func (t *table) match(field *column, headings []string, minShare float64) {
	if field.onlyTodod && !t.in.exportedByTodod() {
		return
	}
	for _, name := range headings {
		for _, s := range t.slots {
			free := s.column == nil && !s.mappedByUser
			if !free || !slices.Contains(s.forms, name) {
				continue
			}
			if !field.repeatable && t.slot(field.name) != nil { // another column has the field already
				continue
			}
			if minShare == headingSuffices || t.fit(field, s) >= minShare {
				s.column, s.remark = field, ""
			} else if s.remark == "" && s.values > 0 {
				s.remark = "its values do not fit the field " + field.name
			}
		}
	}
}

// fit returns how well s, a column of the file, fits a field, from 0 to 1. That is usually the share of its sampled
// values that the field accepts.
func (t *table) fit(field *column, s *slot) float64 {
	isTitle := field.name == "title"
	isStatus := field.name == "done" || field.name == "status"
	holdsAmounts := s.largest > 1 && s.largest < intake.MinSerial // neither booleans nor a spreadsheet's dates
	switch {
	case t.buffered.n == 0, isTitle && s.forms[0] == "title": // no rows to judge by, or a heading beyond doubt
		return 1
	case isTitle && s.values == 0, isStatus && holdsAmounts:
		return 0
	case s.values == 0: // a filled column is the better choice
		return 0.1
	}

	// Try the field's reader on each sample. Any order of day and month will do, so that 5/6/2026 counts as a date.
	probe := table{in: t.in, order: intake.DayFirst}
	accepted := 0
	for _, cell := range s.samples {
		var fits bool
		if isTitle {
			fits = isText(cell)
		} else {
			fits = field.read(&record{table: &probe, slot: s}, &Entry{}, unguard(cell))
		}
		if fits {
			accepted++
		}
	}
	return float64(accepted) / float64(len(s.samples))
}

// isText reports whether a cell holds more than a number, a date, a truth value or links to pages of Notion.
func isText(cell string) bool {
	_, link, _ := strings.Cut(cell, " (")
	if strings.Contains(link, "%20") && !strings.HasPrefix(link, "http") || withoutLinks(cell) != cell {
		return false
	}
	_, _, isDate := parseLeniently(cell, unknownOrder)
	_, err := strconv.ParseBool(cell)
	return !isDate && (err != nil || len(cell) == 1) &&
		strings.ContainsFunc(cell, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsSymbol(r) })
}

// vagueTitles returns the headings that may name the titles if no column has a clear heading.
func (t *table) vagueTitles() []string {
	if len(t.slots) == 0 || t.hasUnknownText() {
		return nil
	}
	if s := t.slots[0]; s.forms[0] == "projectname" && len(slices.Compact(slices.Sorted(slices.Values(s.samples)))) == len(s.samples) {
		return s.forms // each row is a project
	}
	return strings.Fields(vagueTitles)
}

// hasUnknownText reports whether a column with an unknown heading holds text and stands before all columns that may hold titles.
// Such a column may be the real title, so a vague heading such as "Description" must not be taken for it.
func (t *table) hasUnknownText() bool {
	for _, s := range t.slots {
		known := s.mappedByUser
		for _, form := range s.forms {
			mayNameTitles, ok := knownHeadings()[form]
			if mayNameTitles && slices.ContainsFunc(s.samples, isText) {
				return false
			}
			known = known || ok
		}
		if !known && slices.ContainsFunc(s.samples, isText) {
			return true
		}
	}
	return false
}

// mayBeChoices reports whether a table looks like the values of drop-down lists. It has no dates, a column of people's names might
// hold the titles, and no status or priority comes twice.
func (t *table) mayBeChoices() (likely bool) {
	if title := t.slot("title"); title == nil || !intake.Among("|name|nom|nombre|", title.forms[0]) || t.slot("date") != nil {
		return false
	}
	for _, s := range []*slot{t.slot("status"), t.slot("priority")} {
		if s != nil && len(slices.Compact(slices.Sorted(slices.Values(s.samples)))) != s.values {
			return false
		}
		likely = likely || s != nil && s.values > 1
	}
	return likely
}

// columns describes the columns for the report.
func (t *table) columns() (all []api.ImportColumn) {
	for _, s := range t.slots {
		c := api.ImportColumn{Name: intake.Excerpt(s.heading), Position: s.index + 1, Values: s.values, Remark: s.remark}
		if s.values > 0 {
			c.Example = intake.Excerpt(strings.ToValidUTF8(s.samples[0], ""))
		}
		if s.column != nil {
			c.Field = s.column.name
		}
		if c.Field == "percent" {
			alternative := ""
			if s.doneValue() == 1 { // the column holds fractions
				alternative = " or 100%"
			}
			c.Remark = fmt.Sprintf("%g%s means done; less progress is not kept", s.doneValue(), alternative)
		}
		if s.values > 0 || !isBlank(t.header.cells[s.index]) {
			all = append(all, c)
		}
	}
	return all
}

// doneValue returns the number that means done in a column of percentages, which may be written as fractions.
func (s *slot) doneValue() float64 {
	if s.largest > 1 {
		return 100
	}
	return 1
}
