package format

import (
	"bytes"
	"io"
)

// csvReader reads RFC 4180 records leniently. It accepts any separator, bare LF or CR line endings, and quotes within a cell.
// encoding/csv has no limit on the size of a record, and it changes line endings within a cell.
type csvReader struct {
	*source
	line  int
	comma byte // 0 until the first record

	cells []string
	cell  []byte
}

// record returns the cells of the next record and its first line number, or io.EOF. It skips empty lines. It truncates a record
// to maxCells cells of maxCell bytes each.
func (c *csvReader) record() (cells []string, line int, err error) {
	if c.comma == 0 {
		c.findComma()
	}
	for {
		line = c.line
		c.cells = c.cells[:0]
		last, err := c.cellsOfLine()
		switch {
		case err != nil:
			return nil, line, err
		case len(c.cells) > 1 || c.cells[0] != "":
			return c.cells, line, nil
		case last:
			return nil, line, io.EOF
		}
	}
}

// findComma detects the separator. It uses Excel's "sep=;" line if present, or else the most frequent separator in the first
// line.
func (c *csvReader) findComma() {
	first, _ := c.Peek(DetectBytes)
	if i := bytes.IndexAny(first, "\r\n"); i >= 0 {
		first = first[:i]
	}
	if name, ok := bytes.CutPrefix(first, []byte("sep=")); ok && len(name) == 1 {
		c.comma = name[0]
		_, _, _ = c.record()
		return
	}
	c.comma = ','
	for _, other := range []byte(";\t|") {
		if bytes.Count(first, []byte{other}) > bytes.Count(first, []byte{c.comma}) {
			c.comma = other
		}
	}
}

// cellsOfLine reads a record. last reports that nothing follows it.
func (c *csvReader) cellsOfLine() (last bool, err error) {
	for {
		end, err := c.oneCell()
		if err != nil {
			return false, err
		}
		if len(c.cells) < maxCells {
			c.cells = append(c.cells, string(c.text(c.cell)))
		}
		if end != endOfCell {
			return end == endOfFile, nil
		}
	}
}

// cellEnd is the kind of delimiter that ended a cell.
type cellEnd int

const (
	endOfCell cellEnd = iota
	endOfRecord
	endOfFile
)

// oneCell reads a cell into c.cell.
func (c *csvReader) oneCell() (cellEnd, error) {
	c.cell = c.cell[:0]
	b, err := c.ReadByte()
	if b == '"' && err == nil {
		if err := c.quoted(); err != nil {
			return 0, err
		}
		b, err = c.ReadByte()
	}
	for ; err == nil; b, err = c.ReadByte() {
		switch b {
		case c.comma:
			return endOfCell, nil
		case '\n':
			c.line++
			return endOfRecord, nil
		case '\r':
			c.line++
			if next, err := c.Peek(1); err == nil && next[0] == '\n' {
				_, _ = c.ReadByte()
			}
			return endOfRecord, nil
		}
		c.keep(b)
	}
	if err == io.EOF {
		return endOfFile, nil
	}
	return 0, err
}

// quoted reads a cell up to its closing quote.
func (c *csvReader) quoted() error {
	from := c.line
	for {
		b, err := c.ReadByte()
		if err == io.EOF {
			return fatalFault(from, "the quote that begins a cell is never closed")
		}
		if err != nil {
			return err
		}
		switch b {
		case '"':
			if next, err := c.Peek(1); err != nil || next[0] != '"' {
				return nil
			}
			_, _ = c.ReadByte()
		case '\n':
			c.line++
		}
		c.keep(b)
	}
}

// keep appends a byte to the cell, up to maxCell bytes.
func (c *csvReader) keep(b byte) {
	if len(c.cell) < maxCell {
		c.cell = append(c.cell, b)
	}
}
