package format

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

// CSV (RFC 4180) is for spreadsheets. An export begins with a byte order mark, without which Excel reads UTF-8 as the local code
// page. Text that a spreadsheet would read as a formula, a number or a date gets a leading '. The weekday column distinguishes
// day/month from month/day after a spreadsheet has reformatted the dates.

const crlf = "\r\n"

const byteOrderMark = "\ufeff"

// column maps a CSV column to a field of a to-do.
type column struct {
	name  string
	other string                                          // names that other programs use, folded and without spaces, best first
	field todo.FieldSet                                   // the settable field it holds, if any
	out   func(e *Entry) string                           // nil if the column is not exported
	in    func(d *csvDecoder, e *Entry, cell string) bool // false: the cell was not understood
}

// textColumn returns the column for a text field. Invalid values are repaired later.
func textColumn(name, other string, field todo.FieldSet, at func(e *Entry) *string) *column {
	return &column{name, other, field, func(e *Entry) string { return *at(e) }, func(_ *csvDecoder, e *Entry, s string) bool { *at(e) = s; return true }}
}

// plainColumn is the column of a plain field of todo.Table.
func plainColumn(f *todo.Field) *column {
	value := func(e *Entry) *string { return api.Field(&e.More, f.Name).(*string) }
	c := &column{name: f.Name, other: plainNames[f.Name], field: f.Set, out: func(e *Entry) string { return *value(e) }}
	c.in = func(d *csvDecoder, e *Entry, cell string) bool {
		if *value(e) = cell; !f.Day {
			return true
		}
		w, can, ok := parseWall(cell, d.order)
		*value(e) = w.date
		return ok && (can != eitherFirst || d.order != 0)
	}
	return c
}

// plainNames are the names that other programs use for plain fields.
var plainNames = map[string]string{"start": "startdate starton begin startdatum beginn beginntam startam debut datededebut"}

func plainColumns() (all []*column) {
	for _, f := range todo.Plain() {
		all = append(all, plainColumn(f))
	}
	return all
}

// dated reports whether a column may hold dates.
func (c *column) dated() bool {
	return slices.ContainsFunc(todo.Plain(), func(f *todo.Field) bool { return f.Day && f.Set == c.field }) ||
		strings.Contains(" date done created updated completed ", " "+c.name+" ")
}

// columns lists the columns in export order. If a heading matches two columns, the first wins.
var columns = append([]*column{
	{"id", "nr", 0, func(e *Entry) string { return number(e.ID) }, func(_ *csvDecoder, e *Entry, s string) bool { return parseNumber(s, &e.ID) }},
	textColumn("title", `task taskname tasktitle subject summary item todo what name titel aufgabe aufgabenname betreff bezeichnung titre tache objet nom intitule
		tasks todos aufgaben taches content text description beschreibung notes`, todo.FieldTitle, func(e *Entry) *string { return &e.Title }),
	{"done", `completed complete iscompleted isdone finished checked erledigt abgeschlossen fertig terminee termine fait faite acheve achevee status state etat statut
		%complete percentcomplete %erledigt %abgeschlossen %acheve completedat datecompleted completedon completiondate erledigtam abgeschlossenam dateachevement`,
		todo.FieldDone, func(e *Entry) string { return strconv.FormatBool(e.Done) }, (*csvDecoder).done},
	{"date", `duedate due dueon dueby deadline datedue fallig falligkeitsdatum falligam falligkeit falligbis faelligkeitsdatum faelligam termin datum
		echeance datedecheance dateecheance datelimite when`, todo.FieldDate, func(e *Entry) string { return e.Date }, (*csvDecoder).date},
	textColumn("time", "duetime uhrzeit zeit heure", todo.FieldTime, func(e *Entry) *string { return &e.Time }),
	textColumn("tz", "timezone zeitzone fuseauhoraire", todo.FieldTZ, func(e *Entry) *string { return &e.TZ }),
	{"priority", "prio importance urgency prioritat wichtigkeit priorite", todo.FieldPriority, func(e *Entry) string { return number(uint64(e.Priority)) }, parsePriority},
	{"tags", "tag label labels category categories kategorie kategorien schlagworter categorie etiquette etiquettes", todo.FieldTags, func(e *Entry) string { return strings.Join(e.Tags, ", ") }, parseTags},
	textColumn("notes", `note description comment comments details content body notiz notizen beschreibung kommentar bemerkung bemerkungen remarque remarques
		commentaire commentaires`, todo.FieldNotes, func(e *Entry) *string { return &e.Notes }),
	{"parent", "parentid", todo.FieldParent, func(e *Entry) string { return number(e.Parent) }, func(_ *csvDecoder, e *Entry, s string) bool { return parseNumber(s, &e.Parent) }},
	textColumn("repeat", "rrule recurrence", todo.FieldRepeat, func(e *Entry) *string { return &e.Repeat }),
	textColumn("repeat_from", "", todo.FieldRepeatFrom, func(e *Entry) *string { return &e.RepeatFrom }),
	{"remind", "", todo.FieldRemind, func(e *Entry) string { return strings.Join(e.Remind, " ") }, func(_ *csvDecoder, e *Entry, s string) bool { e.Remind = strings.Fields(s); return true }},
	{"uid", "", todo.FieldUID, func(e *Entry) string { return e.UID }, func(_ *csvDecoder, e *Entry, s string) bool { e.UID = s; return true }},
	{"x", "", todo.FieldX, func(e *Entry) string { return string(e.X) }, func(_ *csvDecoder, e *Entry, s string) bool { e.X = []byte(s); return true }},
	{"created", "createdat createdtime datecreated erstellt erstelltam creele", 0, func(e *Entry) string { return instant(e.Created) }, func(d *csvDecoder, e *Entry, s string) bool { e.Created = d.instant(s); return true }},
	{"updated", "lastmodified modified modifiedtime geandert geandertam modifiele", 0, func(e *Entry) string { return instant(e.Updated) }, func(d *csvDecoder, e *Entry, s string) bool { e.Updated = d.instant(s); return true }},
	{"completed", "completedat datecompleted completedtime completiondate erledigtam", 0, func(e *Entry) string { return optionalInstant(e.Completed) }, func(d *csvDecoder, e *Entry, s string) bool {
		at := d.instant(s)
		e.Completed = &at
		return true
	}},
	{"weekday", "", 0, func(e *Entry) string { return weekdayOf(e.Date) }, func(*csvDecoder, *Entry, string) bool { return true }},
	{"project", "projects list listname section sectioncolumn folder projekt liste ordner abschnitt projet dossier", todo.FieldTags, nil, func(_ *csvDecoder, e *Entry, s string) bool { e.addTag(s); return true }},
}, plainColumns()...)

// allFields returns the settable fields of a to-do. Each has a column.
func allFields() (all todo.FieldSet) {
	for _, c := range columns {
		all |= c.field
	}
	return all
}

// matchColumns maps the cells of a header row to columns, with nil for an unknown heading. It returns nil if there is no title
// column. If the title is the only match, the row could be data, so the match must be exact and in the first row.
func matchColumns(cells []string, first bool) []*column {
	names := make([]string, len(cells))
	for i, cell := range cells {
		names[i] = strings.Map(func(r rune) rune {
			if strings.ContainsRune(" _-./'’*:?()", r) {
				return -1
			}
			return r
		}, fold.String(cell))
	}
	found := make([]*column, len(cells))
	match := func(c *column, fits func(heading, name string) bool) {
		for name := range strings.FieldsSeq(strings.ReplaceAll(c.name, "_", "") + " " + c.other) {
			for i, heading := range names {
				if found[i] == nil && !slices.Contains(found, c) && fits(heading, name) {
					found[i] = c
				}
			}
		}
	}
	for _, c := range columns {
		match(c, func(heading, name string) bool { return heading == name })
	}
	exact := slices.ContainsFunc(found, isTitle)
	for _, c := range columns { // "Card Name", "Name der Aufgabe"
		match(c, func(heading, name string) bool {
			return c.other != "" && strings.Contains(heading, name) && (len(name) > 4 || c.name == "title" && len(name) == 4)
		})
	}
	known := 0
	for _, c := range found {
		if c != nil {
			known++
		}
	}
	if !slices.ContainsFunc(found, isTitle) || known == 1 && !(first && exact) {
		return nil
	}
	return found
}

func isTitle(c *column) bool { return c != nil && c.name == "title" }

type csvEncoder struct {
	w   io.Writer
	buf []byte
}

func newCSVEncoder(w io.Writer, _ Head) (Encoder, error) {
	c := &csvEncoder{w: w, buf: []byte(byteOrderMark)}
	return c, c.row(func(col *column) string { return col.name })
}

func (c *csvEncoder) Encode(e *Entry) error {
	return c.row(func(col *column) string { return col.out(e) })
}

func (c *csvEncoder) row(cell func(*column) string) error {
	for i, col := range columns {
		if col.out == nil {
			continue
		}
		if i > 0 {
			c.buf = append(c.buf, ',')
		}
		text := cell(col)
		switch col.name {
		case "title", "tags", "notes", "uid", "x", "remind":
			text = guard(text)
		}
		c.buf = appendCell(c.buf, text)
	}
	c.buf = append(c.buf, crlf...)
	_, err := c.w.Write(c.buf)
	c.buf = c.buf[:0]
	return err
}

func (c *csvEncoder) Close() error { return nil }

// guard puts a ' before a text that a spreadsheet would change.
func guard(cell string) string {
	if spreadsheetConverts(cell) {
		return "'" + cell
	}
	return cell
}

// unguard removes the ' that guard added. Any other leading ' belongs to the text.
func unguard(cell string) string {
	if len(cell) > 1 && cell[0] == '\'' && spreadsheetConverts(cell[1:]) {
		return cell[1:]
	}
	return cell
}

// spreadsheetConverts reports whether a spreadsheet would take a text for a formula, a number, a date or a boolean: "=1+1", "007",
// "1/2", "May 5", "true".
func spreadsheetConverts(cell string) bool {
	if cell == "" {
		return false
	}
	if strings.IndexByte("=+-@'\t\r", cell[0]) >= 0 {
		return true
	}
	if len(cell) > 40 {
		return false
	}
	folded := fold.String(cell)
	if strings.Contains(" true false wahr falsch vrai faux ", " "+folded+" ") {
		return true
	}
	digits := false
	for word := range words(folded) {
		digit := word[0] >= '0' && word[0] <= '9'
		digits = digits || digit
		if !digit && monthOf(word) == 0 && !strings.Contains(" a p am pm e h t z ", " "+word+" ") {
			return false
		}
	}
	return digits
}

// appendCell appends a cell, in quotes if it needs them.
func appendCell(b []byte, cell string) []byte {
	if !strings.ContainsAny(cell, ",;\"\r\n\t") && !strings.HasPrefix(cell, " ") && !strings.HasSuffix(cell, " ") {
		return append(b, cell...)
	}
	b = append(b, '"')
	b = append(b, strings.ReplaceAll(cell, `"`, `""`)...)
	return append(b, '"')
}

func number(n uint64) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(n, 10)
}

func instant(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

func optionalInstant(t *time.Time) string {
	if t == nil {
		return ""
	}
	return instant(*t)
}

func weekdayOf(date string) string {
	day, err := time.Parse(time.DateOnly, date)
	if err != nil {
		return ""
	}
	return day.Weekday().String()
}
