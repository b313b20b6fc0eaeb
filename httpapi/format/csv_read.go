package format

import (
	"bufio"
	"bytes"
	"compress/flate"
	"io"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/fold"
	"todod/fsm/todo/quick"
)

type csvDecoder struct {
	r       csvReader
	order   orders    // of day and month, 0 if it never matters
	now     time.Time // reference time for dates without a year
	columns []*column // in file order; nil for unknown columns
	lacks   todo.FieldSet
}

func decodeCSV(r *source, opt Options, take yieldFunc) error {
	d := &csvDecoder{r: csvReader{source: r, line: 1}, order: orderNames[opt.DateOrder], now: opt.Now}
	unknown, err := d.readHeader()
	if err != nil {
		return err
	}
	if unknown != nil && !take(nil, unknown) {
		return io.EOF
	}
	for {
		cells, line, err := d.r.record()
		if err != nil {
			return err
		}
		e := d.entry(cells, line)
		if e.Title+e.Date+e.Notes != "" && !take(e, nil) { // spreadsheets fill empty rows with FALSE
			return io.EOF
		}
	}
}

// readHeader finds and reads the header row. Some files have other text above it.
func (d *csvDecoder) readHeader() (unknown, err error) {
	for n := range maxPreamble {
		cells, line, err := d.r.record()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
		if d.columns = matchColumns(cells, n == 0); d.columns == nil {
			continue
		}
		d.lacks = allFields()
		var odd []string
		for i, c := range d.columns {
			if c != nil {
				d.lacks &^= c.field
			} else if cells[i] != "" {
				odd = append(odd, strconv.Quote(cells[i]))
			}
		}
		if odd != nil {
			unknown = skippedFault(line, "columns that have no place here were left out: %.500s", strings.Join(odd, ", "))
		}
		return unknown, d.findOrder()
	}
	return nil, fatalFault(1, "the first line must name the columns, and one of them must be title")
}

// dateOrderClues collects clues about the order of day and month in a file.
type dateOrderClues struct {
	seen     orders // the orders of unambiguous dates
	weekdays orders // the orders that the weekday column confirms
	date     string // the first ambiguous date
	line     int
}

// findOrder reads ahead to infer the order of day and month. It buffers the input in compressed form, so that the decoder can
// read it again. It stops when the buffer reaches maxAhead bytes.
func (d *csvDecoder) findOrder() error {
	if d.order != 0 {
		return nil
	}
	var kept bytes.Buffer
	pack, err := flate.NewWriter(&kept, flate.BestSpeed)
	if err != nil {
		return err
	}
	ahead := csvReader{source: &source{Reader: bufio.NewReader(io.TeeReader(d.r.Reader, pack))}, line: d.r.line, comma: d.r.comma}
	var found dateOrderClues
	for kept.Len() < maxAhead {
		cells, line, err := ahead.record()
		if _, isFault := err.(*Fault); isFault || err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		found.add(d.columns, cells, line)
	}
	if err := pack.Close(); err != nil {
		return err
	}
	d.r.Reader = bufio.NewReaderSize(io.MultiReader(flate.NewReader(&kept), d.r.Reader), 32<<10)
	switch {
	case found.seen == dayFirst || found.seen == monthFirst:
		d.order = found.seen
	case found.weekdays == dayFirst || found.weekdays == monthFirst:
		d.order = found.weekdays
	case found.date != "":
		return fatalFault(found.line, "the date %.40q can be read as day/month and as month/day: say which with date_order=dmy or date_order=mdy (todo import --date-order)", found.date)
	}
	return nil
}

func (v *dateOrderClues) add(columns []*column, cells []string, line int) {
	weekday := ""
	for i, c := range columns {
		if c != nil && c.name == "weekday" && i < len(cells) {
			weekday = cells[i]
		}
	}
	for i, c := range columns {
		if c == nil || i >= len(cells) || !c.dated() {
			continue
		}
		first, can, ok := parseWall(cells[i], dayFirst)
		if !ok || can == 0 {
			continue
		}
		if can != eitherFirst {
			v.seen |= can
			continue
		}
		if v.date == "" && c.field != 0 {
			v.date, v.line = cells[i], line
		}
		second, _, _ := parseWall(cells[i], monthFirst)
		if a, b := weekdayOf(first.date), weekdayOf(second.date); c.name == "date" && a != b {
			switch weekday {
			case a:
				v.weekdays |= dayFirst
			case b:
				v.weekdays |= monthFirst
			}
		}
	}
}

func (d *csvDecoder) entry(cells []string, line int) *Entry {
	e := &Entry{Line: line, Lacks: d.lacks}
	for i, cell := range cells {
		var c *column
		if i < len(d.columns) {
			c = d.columns[i]
		}
		switch {
		case cell == "" || strings.TrimSpace(cell) == "" && (c == nil || c.name != "notes"):
		case i >= len(d.columns):
			e.remark("%.100q was left out: it stands in no column", cell)
		case c != nil && !c.in(d, e, unguard(cell)):
			e.lost(c.name, cell, nil)
		}
	}
	if d.lacks&todo.FieldUID != 0 && e.Date != "" && e.Start >= e.Date { // other programs default the start to the due date
		e.Start = ""
	}
	return e
}

func (d *csvDecoder) date(e *Entry, cell string) bool {
	w, can, ok := parseWall(cell, d.order)
	if !ok {
		return d.relativeDate(e, cell)
	}
	if can == eitherFirst && d.order == 0 {
		return false
	}
	if can != 0 && can&d.order == 0 && d.order != 0 {
		e.remark("the date %.40q was read as %s", cell, w.date)
	}
	e.Date = w.date
	if w.time != "" && w.time != "00:00" {
		e.Time, e.TZ = w.time, w.tz
	}
	return true
}

// relativeDate parses a word such as tomorrow, or a date without a year such as Excel's 21-Dec. It picks the next matching day.
func (d *csvDecoder) relativeDate(e *Entry, cell string) bool {
	typed := quick.Options{At: d.now, Order: map[orders]string{dayFirst: DayFirst, monthFirst: MonthFirst}[d.order]}
	date, clock, ok := quick.ParseDate(inEnglish(cell), typed)
	if !ok || d.now.IsZero() {
		return false
	}
	e.Date, e.Time = date, clock
	e.remark("the date %.40q has no year and was read as %s", cell, date)
	return true
}

// instant parses an exported timestamp, even if a spreadsheet reformatted it. It returns the zero time on failure.
func (d *csvDecoder) instant(cell string) time.Time {
	if t, err := time.Parse(time.RFC3339Nano, cell); err == nil {
		return t.UTC()
	}
	w, _, _ := parseWall(cell, d.order)
	if w.time == "" {
		w.time = "00:00"
	}
	t, _ := time.Parse("2006-01-02 15:04", w.date+" "+w.time)
	return t
}

// The folded words that mark a to-do as done or open.
const (
	doneWords = "|true|1|2|yes|y|x|✓|✔|☑|done|completed|complete|finished|closed|checked|100%|100|wahr|ja|erledigt|abgeschlossen|fertig|vrai|oui|termine|terminee|fait|faite|acheve|achevee|"
	openWords = "|false|0|no|n|open|not started|in progress|doing|waiting|to do|todo|pending|0%|falsch|nein|offen|nicht begonnen|in bearbeitung|in arbeit|faux|non|a faire|en cours|pas commence|non commence|non commencee|"
)

// done reads a boolean, a status, a percentage or the date of completion.
func (d *csvDecoder) done(e *Entry, cell string) bool {
	text := "|" + strings.TrimSpace(fold.String(cell)) + "|"
	if e.Done = strings.Contains(doneWords, text); e.Done || strings.Contains(openWords, text) || strings.HasSuffix(text, "%|") {
		return true
	}
	if _, _, e.Done = parseWall(cell, d.order); e.Done {
		at := d.instant(cell)
		e.Completed = &at
	}
	return e.Done
}

// priorityWords maps folded words to priorities.
var priorityWords = map[string]uint8{"highest": 1, "urgent": 1, "high": 1, "hoch": 1, "dringend": 1, "haute": 1, "elevee": 1, "medium": 5, "mittel": 5, "moyenne": 5,
	"normal": 0, "normale": 0, "none": 0, "keine": 0, "aucune": 0, "low": 9, "lowest": 9, "niedrig": 9, "gering": 9, "basse": 9, "faible": 9}

func parsePriority(_ *csvDecoder, e *Entry, cell string) bool {
	text := strings.TrimPrefix(strings.TrimSpace(fold.String(cell)), "p")
	var known bool
	if e.Priority, known = priorityWords[text]; known {
		return true
	}
	n, err := strconv.ParseUint(strings.TrimSuffix(text, ".0"), 10, 8)
	e.Priority = uint8(n)
	return err == nil
}

func parseNumber(s string, n *uint64) bool {
	var err error
	*n, err = strconv.ParseUint(strings.TrimSuffix(strings.TrimSpace(s), ".0"), 10, 64) // some programs write 7 as 7.0
	return err == nil
}

func parseTags(_ *csvDecoder, e *Entry, cell string) bool {
	for tag := range strings.SplitSeq(cell, ",") {
		e.addTag(tag)
	}
	return true
}
