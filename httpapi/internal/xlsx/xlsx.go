// Package xlsx reads the cells of an Excel workbook as text, in bounded memory and without temporary files.
package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"strings"

	"github.com/xuri/excelize/v2"

	"todod/httpapi/internal/importjob"
)

// Sheets returns the sheets of a workbook. Its errors are sentences for the person who sent the file.
func Sheets(job *importjob.Job, file []byte) (sheets []importjob.Sheet, err error) {
	if err := checkLimits(job, file); err != nil {
		return nil, err
	}

	defer recoverDamage(&err)
	// With equal limits excelize makes no temporary files, so the workbook needs no Close.
	f, err := excelize.OpenReader(bytes.NewReader(file), excelize.Options{
		UnzipSizeLimit:    maxUnpacked,
		UnzipXMLSizeLimit: maxUnpacked,
		ShortDatePattern:  "yyyy-mm-dd",
	})
	if err != nil {
		return nil, errDamaged
	}

	normaliseFormats(f)
	book := &workbook{file: f}
	if len(f.GetSheetList()) > maxSheets {
		return nil, fmt.Errorf("the workbook has more than %d sheets: save the sheet with the to-dos as CSV", maxSheets)
	}

	parts := book.targets("xl/workbook.xml")
	for _, s := range f.WorkBook.Sheets.Sheet {
		if err := job.Err(); err != nil {
			return nil, err
		}
		sheetExtras, err := book.extrasOf(s.Name, resolve("xl/workbook.xml", parts[s.ID]))
		if err != nil {
			return nil, err
		}
		sheets = append(sheets, importjob.Sheet{
			Name:   s.Name,
			Hidden: s.State != "" && s.State != "visible",
			Notes:  sheetExtras.notes,
			Rows:   book.rows(s.Name, sheetExtras.merged),
		})
	}
	return sheets, nil
}

var errDamaged = errors.New("the workbook is damaged: open it in a spreadsheet program and save it again")

var errTooMuchText = fmt.Errorf("the cells hold more than %d MiB of text: split the workbook", maxText>>20)

var errTooWide = fmt.Errorf("many rows have more than %d cells: remove the columns that you do not need", maxColumn)

// recoverDamage turns a panic of the library into an error.
func recoverDamage(err *error) {
	if recover() != nil {
		*err = errDamaged
	}
}

type workbook struct {
	file          *excelize.File
	textBytes     int // bytes in the cells read so far
	excessCells   int // cells beyond maxColumn in the rows read so far
	extraElements int // elements that extrasOf has read
}

// rows yields the cells of each row of a sheet, with merged cells filled in. It ends after the first error.
func (b *workbook) rows(sheet string, merged map[int][]mergedCell) iter.Seq2[[]string, error] {
	return func(yield func([]string, error) bool) {
		rows, err := b.file.Rows(sheet)
		if err != nil {
			yield(nil, errDamaged)
			return
		}
		for fill := (filler{merged: merged, open: map[int]mergedCell{}}); rows.Next(); {
			if cells, err := b.cells(rows, &fill); !yield(cells, err) || err != nil {
				return
			}
		}
		if rows.Error() != nil {
			yield(nil, errDamaged)
		}
	}
}

// cells returns the current row with merged cells filled in. It fails once the workbook has too many cells or too much text.
func (b *workbook) cells(rows *excelize.Rows, fill *filler) (cells []string, err error) {
	defer recoverDamage(&err)
	if cells, err = rows.Columns(); err != nil {
		return nil, errDamaged
	}
	// The library builds every cell up to the last of a row, so cells far to the right are costly even if they are empty.
	if excess := len(cells) - maxColumn; excess > 0 {
		b.excessCells += excess
		if b.excessCells > maxExcess {
			return nil, errTooWide
		}
	}
	cells = fill.next(cells)
	for _, cell := range cells {
		b.textBytes += 1 + len(cell) // an empty cell counts too
		if b.textBytes > maxText {
			return nil, errTooMuchText
		}
	}
	return cells, nil
}

// Built-in number formats (ECMA-376 part 1, section 18.8.30).
const (
	general  = 0
	percent  = 10
	date     = 14
	clock    = 20
	dateTime = 22

	withSeconds = 164 // the first number for a workbook's own formats
)

// normaliseFormats replaces each number format with an unambiguous one of the same kind. A cell that shows 4-Mar or 3/4/31 then
// reads as 2031-03-04.
func normaliseFormats(f *excelize.File) {
	if f.Styles == nil || f.Styles.CellXfs == nil {
		return
	}
	custom := map[int]int{}
	if own := f.Styles.NumFmts; own != nil && len(own.NumFmt) > 0 {
		for _, format := range own.NumFmt {
			custom[format.NumFmtID] = kindOfCode(format.FormatCode)
		}
		// One custom format remains, because no built-in one has a date with seconds.
		own.NumFmt = own.NumFmt[:1]
		own.NumFmt[0].NumFmtID = withSeconds
		own.NumFmt[0].FormatCode = "yyyy-mm-dd hh:mm:ss"
		own.NumFmt[0].FormatCode16 = ""
	}
	for _, style := range f.Styles.CellXfs.Xf {
		if id := style.NumFmtID; id != nil {
			kind, ok := custom[*id]
			if !ok {
				kind = kindOfBuiltIn(*id)
			}
			*id = kind
		}
	}
}

func kindOfBuiltIn(id int) int {
	switch {
	case id == 9 || id == percent:
		return percent
	case id >= 14 && id <= 17, id >= 27 && id <= 31, id == 36, id >= 50 && id <= 58:
		return date
	case id >= 18 && id <= 21, id >= 32 && id <= 35:
		return clock
	case id == dateTime:
		return dateTime
	}
	return general
}

// literals matches the parts of a format code that are no placeholders.
var literals = regexp.MustCompile(`"[^"]*"|\[[^]]*]|\\.|general|standard`)

// kindOfCode returns the standard number format for a custom format code: "d-mmm" gives date, and "h:mm" gives clock.
func kindOfCode(code string) int {
	code = literals.ReplaceAllString(strings.ToLower(code), "")
	switch hasDate, hasTime := strings.ContainsAny(code, "dy"), strings.Contains(code, "h"); {
	case hasDate && hasTime && strings.Contains(code, "s"):
		return withSeconds
	case hasDate && hasTime:
		return dateTime
	case hasDate:
		return date
	case hasTime:
		return clock
	case strings.Contains(code, "%"):
		return percent
	}
	return general
}
