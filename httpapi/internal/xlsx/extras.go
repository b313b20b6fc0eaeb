package xlsx

import (
	"bytes"
	"encoding/xml"
	"path"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// extras holds what a sheet says outside its cells. The library would build a tree of all rows to find links and merged cells, so
// they are read here.
type extras struct {
	notes  map[int][]string     // by row
	merged map[int][]mergedCell // by first row
}

// mergedCell is a cell that covers several rows.
type mergedCell struct {
	column, lastRow int // both count from 1
	text            string
}

// part returns a part of the workbook, or nil.
func (b *workbook) part(name string) []byte {
	content, _ := b.file.Pkg.Load(name)
	raw, _ := content.([]byte)
	return raw
}

// targets returns the targets of a part's relationships by their ids (ECMA-376 part 2, section 9.3).
func (b *workbook) targets(part string) map[string]string {
	all := map[string]string{}
	eachElement(b.part(path.Join(path.Dir(part), "_rels", path.Base(part)+".rels")), func(_ string, attr func(string) string) {
		all[attr("Id")] = attr("Target")
	})
	return all
}

// resolve returns the name of the part that another part's target means.
func resolve(part, target string) string {
	if absolute, ok := strings.CutPrefix(target, "/"); ok {
		return absolute
	}
	return path.Join(path.Dir(part), target)
}

// eachElement visits the elements of a piece of XML.
func eachElement(raw []byte, visit func(name string, attr func(name string) string)) {
	dec := xml.NewDecoder(bytes.NewReader(raw))
	for {
		token, err := dec.RawToken()
		if err != nil { // checkLimits has checked the syntax
			return
		}
		if start, ok := token.(xml.StartElement); ok {
			visit(start.Name.Local, func(name string) string {
				if i := slices.IndexFunc(start.Attr, func(a xml.Attr) bool { return a.Name.Local == name }); i >= 0 {
					return start.Attr[i].Value
				}
				return ""
			})
		}
	}
}

// extrasOf reads the comments, hyperlinks and vertically merged cells of a sheet, and counts them against the limits of the
// workbook. part is the path of the sheet's XML in the archive.
func (b *workbook) extrasOf(sheet, part string) (extras, error) {
	found := extras{map[int][]string{}, map[int][]mergedCell{}}
	addNote := func(row int, text string) {
		if text = strings.TrimSpace(text); text != "" {
			found.notes[row] = append(found.notes[row], text)
			b.textBytes += len(text)
		}
	}

	comments, err := b.file.GetComments(sheet)
	if err != nil {
		return found, errDamaged
	}
	for _, c := range comments {
		_, row, _ := excelize.CellNameToCoordinates(c.Cell)
		addNote(row, commentText(c))
	}

	raw := b.part(part)
	links := b.targets(part)
	// Links and merged ranges, such as ref="A2:A5", follow </sheetData>. So the rows need no parsing.
	afterRows := raw[max(0, bytes.LastIndex(raw, []byte("sheetData>"))):]
	eachElement(afterRows, func(name string, attr func(string) string) {
		first, last, _ := strings.Cut(attr("ref"), ":")
		column, row, _ := excelize.CellNameToCoordinates(first)
		_, lastRow, _ := excelize.CellNameToCoordinates(last)
		switch {
		case name == "hyperlink":
			addNote(row, links[attr("id")])
		case name == "mergeCell" && lastRow > row && 1 <= column && column <= maxColumn:
			found.merged[row] = append(found.merged[row], mergedCell{column: column, lastRow: lastRow})
		}
		b.extraElements++
	})

	b.extraElements += len(comments) + len(links)
	if b.extraElements > maxElements { // several sheets may name one part
		return found, errComplex
	}
	if b.textBytes > maxText {
		return found, errTooMuchText
	}
	return found, nil
}

// commentText returns a comment without the notice that Excel puts before a threaded one.
func commentText(c excelize.Comment) string {
	var all strings.Builder
	all.WriteString(c.Text)
	for _, run := range c.Paragraph {
		all.WriteString(run.Text)
	}
	if _, text, ok := strings.Cut(all.String(), "Comment:"); ok && strings.HasPrefix(all.String(), "[Threaded comment]") {
		return text
	}
	return all.String()
}

// filler repeats the text of a merged cell in each row that it covers. A file has the text only in the first.
type filler struct {
	merged map[int][]mergedCell
	open   map[int]mergedCell // by column
	row    int
}

// next returns the next row, with the text of merged cells from the rows above filled in. An empty row stays empty.
func (f *filler) next(cells []string) []string {
	f.row++
	if !slices.ContainsFunc(cells, func(cell string) bool { return cell != "" }) {
		return cells
	}
	for column, merged := range f.open {
		if f.row > merged.lastRow {
			delete(f.open, column)
			continue
		}
		cells = append(cells, make([]string, max(0, column-len(cells)))...) // pad the row; columns count from 1
		if cells[column-1] == "" {
			cells[column-1] = merged.text
		}
	}
	for _, merged := range f.merged[f.row] { // those that begin in this row
		if merged.column <= len(cells) {
			merged.text = cells[merged.column-1]
			f.open[merged.column] = merged
		}
	}
	return cells
}
