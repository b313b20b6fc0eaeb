package format

import (
	"bufio"
	"bytes"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// source is the file that a decoder reads, without a byte order mark and with UTF-16 converted to UTF-8.
type source struct {
	*bufio.Reader
	converted bool // some text was in Windows-1252
	own       bool // todod wrote the file, so its texts are kept exactly
}

func newSource(r io.Reader) *source {
	return &source{Reader: bufio.NewReaderSize(transform.NewReader(r, unicode.BOMOverride(transform.Nop)), headBytes)}
}

// acceptCR makes a CR alone end a line.
func (s *source) acceptCR() { s.Reader = bufio.NewReaderSize(crReader{s.Reader}, headBytes) }

// crReader replaces each CR that no LF follows with LF.
type crReader struct{ from *bufio.Reader }

func (c crReader) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	for i, b := range p[:n] {
		if b != '\r' {
			continue
		}
		next := p[i+1 : n]
		if len(next) == 0 && err == nil {
			next, err = c.from.Peek(1)
		}
		if len(next) == 0 || next[0] != '\n' {
			p[i] = '\n'
		}
	}
	return n, err
}

// text converts b to UTF-8. It reads invalid bytes as Windows-1252, which older programs write. Pass only complete lines or
// cells, because iCalendar may fold a line within a character.
func (s *source) text(b []byte) []byte {
	if utf8.Valid(b) {
		return b
	}
	s.converted = true
	out := make([]byte, 0, len(b)+len(b)/4)
	for len(b) > 0 {
		r, size := utf8.DecodeRune(b)
		if r == utf8.RuneError && size == 1 {
			r = charmap.Windows1252.DecodeByte(b[0])
		}
		out = utf8.AppendRune(out, r)
		b = b[size:]
	}
	return out
}

// lineReader reads lines that end with LF or CRLF. Unlike bufio.Scanner it continues after a line that is too long.
type lineReader struct {
	*source
	line int // number of the last line read
	buf  []byte
}

const tooLong = "it is longer than 512 KiB"

// next returns the next line without its terminator, or io.EOF. The line is valid until the next call. An overlong line is a
// non-fatal fault.
func (l *lineReader) next() ([]byte, error) {
	l.line++
	l.buf = l.buf[:0]
	size, err := l.read(0)
	if err != nil {
		return nil, err
	}
	return l.check(l.line, size)
}

// read appends a line to l.buf, up to maxRecord bytes in total. It returns size plus the full length of the line.
func (l *lineReader) read(size int) (int, error) {
	for before := size; ; {
		part, err := l.ReadSlice('\n')
		if size += len(part); size <= maxRecord {
			l.buf = append(l.buf, part...)
		}
		switch {
		case err == bufio.ErrBufferFull:
			continue
		case err == io.EOF && size > before:
			return size, nil
		}
		return size, err
	}
}

func (l *lineReader) check(line, size int) ([]byte, error) {
	if size > maxRecord {
		return nil, fault(line, "%s", tooLong)
	}
	return l.text(trimEnd(l.buf)), nil
}

func trimEnd(line []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(line, []byte{'\n'}), []byte{'\r'})
}

// unfolded returns the next content line (RFC 5545, section 3.1) and its first line number. A line that begins with a space or
// tab continues the previous line.
func (l *lineReader) unfolded() (text []byte, line int, err error) {
	l.line++
	line = l.line
	l.buf = l.buf[:0]
	size, err := l.read(0)
	if err != nil {
		return nil, line, err
	}
	for {
		next, err := l.Peek(1)
		if err == io.EOF || err == nil && next[0] != ' ' && next[0] != '\t' {
			break
		}
		if err != nil {
			return nil, line, err
		}
		_, _ = l.ReadByte()
		l.line++
		l.buf = trimEnd(l.buf)
		if size, err = l.read(size); err != nil {
			return nil, line, err
		}
	}
	text, err = l.check(line, size)
	return text, line, err
}
