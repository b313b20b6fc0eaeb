package format

import (
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/httpapi/text/fold"
)

// CSV (RFC 4180) is for spreadsheets. An export begins with a byte order mark, without which Excel reads UTF-8 as the local code
// page. Text that a spreadsheet would read as a formula, a number or a date gets a leading '. The weekday column distinguishes
// day/month from month/day after a spreadsheet has reformatted the dates.

const crlf = "\r\n"

const byteOrderMark = "\ufeff"

// tododTable reads an export, or the output of `todo ls -o csv`.
var tododTable = reader{"todod", []string{"id title done date repeatfrom uid"}, func(in *input) error {
	in.src.Own = true
	var own []*column
	for _, c := range columns {
		if name := foldHeading(c.name); c.write != nil && in.table.header.has(name) {
			own = append(own, standardColumn(c.name, name))
			if c == sectionColumn {
				own[len(own)-1].field = todo.FieldSection // it makes no tag
			}
		}
	}
	return in.table.read(own...)
}}

type csvEncoder struct {
	w   io.Writer
	buf []byte
}

func newCSVEncoder(w io.Writer, _ Head) (Encoder, error) {
	c := &csvEncoder{w: w, buf: []byte(byteOrderMark)}
	return c, c.row(func(col *column) string { return col.name })
}

func (c *csvEncoder) Encode(e *Entry) error {
	return c.row(func(col *column) string { return col.write(e) })
}

// row writes one line of CSV. cell returns the text for each exported column.
func (c *csvEncoder) row(cell func(*column) string) error {
	for i, col := range columns {
		if col.write == nil {
			continue
		}
		if i > 0 {
			c.buf = append(c.buf, ',')
		}
		text := cell(col)
		switch col.name {
		case "title", "tags", "notes", "uid", "x", "remind":
			text = guard(text) // keeps a spreadsheet from reading free text as a formula, a number or a date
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
	if looksLikeFormula(cell) {
		return true
	}
	if len(cell) > 40 { // too long for a number or a date
		return false
	}
	folded := fold.String(cell)
	if strings.Contains(" true false wahr falsch vrai faux ", " "+folded+" ") {
		return true
	}

	// A number or date has digits, and no words but months and the letters in 9 pm, 1e5, 9h30 or an ISO timestamp.
	digits := false
	for word := range intake.Words(folded) {
		digit := word[0] >= '0' && word[0] <= '9'
		digits = digits || digit
		if !digit && intake.MonthOf(word) == 0 && !strings.Contains(" a p am pm e h t z ", " "+word+" ") {
			return false
		}
	}
	return digits
}

// looksLikeFormula reports whether a cell begins like a formula or a guard. Spreadsheets may trim the spaces and line feeds before it.
func looksLikeFormula(cell string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeft(cell, " \u3000\n"))
	return strings.ContainsRune("=+-@＝＋－＠'\t\r", first)
}

// GuardFormula puts a ' before a cell of CSV that a spreadsheet would run as a formula. An import removes it.
func GuardFormula(cell string) string {
	if looksLikeFormula(cell) {
		return "'" + cell
	}
	return cell
}

func needsQuotes(cell string) bool {
	return strings.ContainsAny(cell, ",;\"\r\n\t") || strings.HasPrefix(cell, " ") || strings.HasSuffix(cell, " ")
}

// appendCell appends a cell, in quotes if it needs them.
func appendCell(b []byte, cell string) []byte {
	if !needsQuotes(cell) {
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
