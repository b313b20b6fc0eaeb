package format

import (
	"bytes"
	"io"
	"unicode/utf8"

	"todod/httpapi/internal/intake"
)

// NewTextReader converts a file to UTF-8, as the readers of all formats do. A byte order mark overrides enc.
func NewTextReader(file io.Reader, enc Encoding) io.Reader { return intake.NewSource(file, enc) }

// NewCheckedReader is like NewTextReader, but a read fails with a *Fault if the file is invalid in its encoding.
func NewCheckedReader(file io.Reader, enc Encoding) io.Reader {
	return &checkedReader{src: intake.NewSource(file, enc), line: 1}
}

type checkedReader struct {
	src     *intake.Source
	checked int // how many of the next bytes are valid
	line    int // of the first byte after those
}

func (r *checkedReader) Read(p []byte) (int, error) {
	if r.checked == 0 {
		if err := r.checkAhead(); err != nil {
			return 0, err
		}
	}
	n, err := r.src.Read(p[:min(len(p), r.checked)])
	r.checked -= n
	return n, err
}

// checkAhead fills the buffer of the source, and checks its whole characters.
func (r *checkedReader) checkAhead() error {
	text, err := r.src.Peek(r.src.Size())
	isLast := err == io.EOF && len(text) > 0
	if err != nil && !isLast {
		return err
	}
	if !isLast {
		text = withoutLastRune(text) // it may be incomplete
	}

	if err := r.src.Check(r.line, text); err != nil {
		return faultOf(err)
	}
	r.checked = len(text)
	r.line += bytes.Count(text, []byte{'\n'})
	return nil
}

func withoutLastRune(text []byte) []byte {
	end := len(text) - 1
	for end > len(text)-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
