package format

import (
	"cmp"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"todod/fsm/todo"
)

// A table is a CSV file, a sheet, or a JSON array of flat objects. It is read in three passes. The first samples the columns, which
// then get their fields. The second finds the order of day and month and the parents. The third makes the to-dos. So a table that
// is unclear is refused before anything is stored.

// row is a row of a table.
type row struct {
	line  int
	cells []string
	fault string // why the row is unreadable, if it is
}

// width returns the number of cells up to the last one that is filled.
func (r row) width() int {
	n := len(r.cells)
	for n > 0 && isBlank(r.cells[n-1]) {
		n--
	}
	return n
}

// text returns the filled cells for a remark.
func (r row) text() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(r.cells), isBlank), ", ")
}

// rowSource returns the next row, or io.EOF. The cells are valid until the next call.
type rowSource func() (row, error)

type table struct {
	in     *input
	header row
	above  []row // captions
	ahead  spool
	next   rowSource // the rows after those in ahead
	err    error     // why next ended

	slots  []*slot // by position
	active []*slot // those with a field, in the order in which they are applied
	lacks  todo.FieldSet
	order  orders            // of day and month, 0 if it never matters
	rows   map[uint64]rowRef // possible parents, by the hash of an id or title

	json     bool // the rows are JSON objects
	instants bool // a time at midnight UTC is a time, not a plain date
}

func decodeCSV(r *source, opt Options, take yieldFunc) error {
	head, _ := r.Peek(headBytes)
	comma, _, _ := findSeparator(head, opt.Job.Map)
	rows := csvReader{source: r, line: 1, comma: comma}
	return readTable(&input{Options: opt, src: r, take: take}, rows.row)
}

// readTable finds the header and reads the table by the rules of the program that wrote it.
func readTable(in *input, next rowSource) error {
	first, err := firstRows(next)
	if len(first) == 0 {
		if err == io.EOF {
			err = noTable(1, "the first line must name the columns, and one of them must be title")
		}
		return err
	}
	at, found := findHeader(first, in.Job.Map)
	in.table = &table{in: in, header: first[at], above: first[:at], next: next, err: err}
	for _, r := range first[at+1:] {
		in.table.sample(r)
	}
	return in.run(cmp.Or(found.reader, &anyTable))
}

// anyTable reads the table of an unknown program.
var anyTable = reader{read: func(in *input) error { return in.table.read() }}

// read reads a table that has a to-do in each row. See records for own.
func (t *table) read(own ...*column) error {
	for r := range t.records(own...) {
		t.in.emit(r.entry())
	}
	return t.err
}

// records assigns the columns and yields the rows that are not empty. The program's own columns take precedence over the usual
// ones. Afterwards t.err says why the rows ended.
func (t *table) records(own ...*column) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		if err := t.prepare(own); err != nil {
			t.err = err
			return
		}
		for r := range t.all {
			switch {
			case t.in.stopped:
				return
			case r.fault != "":
				t.in.report(fault(r.line, "%s", r.fault))
			case r.width() == 0:
			case !t.json && t.isDecoration(r):
				t.in.skip(r.line, "the row %.100q is no to-do and was left out", r.text())
			case !yield(&record{t: t, row: r}):
				return
			}
		}
	}
}

// all yields the rows below the header.
func (t *table) all(yield func(row) bool) {
	for r := range t.ahead.rows {
		if !yield(r) {
			return
		}
	}
	for t.err == nil {
		var r row
		if r, t.err = t.next(); t.err == nil && !yield(r) {
			return
		}
	}
}

// isDecoration reports whether a row repeats the header, or is a code fence or a rule of Markdown.
func (t *table) isDecoration(r row) bool {
	cells := r.cells[:r.width()]
	if len(cells) == 1 {
		return isFence(cells[0])
	}
	rule := !slices.ContainsFunc(cells, func(cell string) bool { return strings.Trim(cell, "-=:+ ") != "" })
	return rule || slices.Equal(cells, t.header.cells[:t.header.width()])
}

// prepare makes the first two passes.
func (t *table) prepare(own []*column) error {
	for t.err == nil && !t.ahead.full() {
		var r row
		if r, t.err = t.next(); t.err == nil {
			t.sample(r)
		}
	}
	if _, isFault := t.err.(*Fault); t.err != nil && t.err != io.EOF && !isFault || t.json && len(t.header.cells) == 0 && t.ahead.n == 0 {
		return t.err
	}
	if t.err != nil && !t.in.several {
		t.in.Job.Total.Store(int64(t.ahead.n))
	}
	err := t.assign(own)
	if err == nil {
		err = t.survey()
	}
	if err != nil {
		silent := input{Options: t.in.Options, stopped: true}
		silent.describe(t.header.line, "", t.columns())
		return err
	}
	for _, r := range t.above {
		t.in.skip(r.line, "the text %.100q above the table was left out", r.text())
	}
	t.in.describe(t.header.line, "columns", t.columns())
	return nil
}

// sample adds a row to the first pass.
func (t *table) sample(r row) {
	if r.width() == 0 && r.fault == "" {
		return
	}
	t.ahead.add(r)
	if t.addSlots(); !t.json && t.isDecoration(r) {
		return
	}
	for i, cell := range r.cells[:min(len(r.cells), len(t.slots))] {
		t.slots[i].sample(strings.TrimSpace(cell))
	}
}

// addSlots adds a slot for each new heading. The header of JSON grows with the keys that the rows have.
func (t *table) addSlots() {
	for i := len(t.slots); i < len(t.header.cells); i++ {
		t.slots = append(t.slots, &slot{at: i, heading: cmp.Or(strings.TrimSpace(t.header.cells[i]), "#"+strconv.Itoa(i+1))})
	}
}

// rowRef describes a row that others may name as their parent.
type rowRef struct {
	id    uint64
	title uint64 // its hash
	list  string
}

// survey makes the second pass.
func (t *table) survey() error {
	t.order = orderNames[t.in.DateOrder]
	if s := t.slot("parent"); s != nil && s.values > 0 && !t.in.src.own {
		t.rows = map[uint64]rowRef{}
	}
	var clues dateOrderClues
	for r := range t.ahead.rows {
		if err := t.in.Job.Err(); err != nil {
			return err
		}
		rec := &record{t: t, row: r}
		if t.order == 0 {
			clues.add(rec)
		}
		if t.rows != nil && len(t.rows) < maxParents {
			ref := rowRef{rec.id(), hash(rec.get("title")), strings.Clone(clip(withoutLinks(rec.get("list"))))}
			if t.rows[ref.id] = ref; t.rows[ref.title].id == 0 {
				t.rows[ref.title] = ref
			}
		}
	}
	var err error
	if t.order == 0 {
		t.order, err = clues.order()
	}
	return err
}
