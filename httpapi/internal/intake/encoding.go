package intake

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/transform"

	"todod/fsm/todo"
)

// Encoding is the character encoding of a file. The zero value is UTF-8.
type Encoding struct {
	name    string
	charset encoding.Encoding // nil for UTF-8
}

// ParseEncoding returns the encoding with a label of the WHATWG Encoding Standard, or a *todo.Invalid.
func ParseEncoding(label string) (Encoding, error) {
	charset, err := htmlindex.Get(label)
	if err != nil {
		return Encoding{}, &todo.Invalid{
			Field:  "encoding",
			Reason: "must name a character encoding, such as utf-8, windows-1252, windows-1251, shift_jis or utf-16le",
		}
	}
	name, _ := htmlindex.Name(charset) // it has a name, because Get has found it
	if name == "utf-8" {
		return Encoding{}, nil
	}
	return Encoding{name, charset}, nil
}

// IsUTF8 reports whether e is the default encoding.
func (e Encoding) IsUTF8() bool { return e.charset == nil }

// decoder converts to UTF-8. It passes UTF-8 on unchecked, because iCalendar may fold a line within a character.
func (e Encoding) decoder() transform.Transformer {
	if e.IsUTF8() {
		return transform.Nop
	}
	return e.charset.NewDecoder()
}

// Decode converts bytes to UTF-8. Source.Check finds those that were invalid.
func (e Encoding) Decode(b []byte) []byte {
	text, _, _ := transform.Bytes(e.decoder(), b) // a decoder replaces invalid bytes, and does not fail
	return text
}

// byteOrderMarks has the name of the encoding that each mark declares, as Encoding.name has it.
var byteOrderMarks = map[string]string{"\xef\xbb\xbf": "", "\xff\xfe": "utf-16le", "\xfe\xff": "utf-16be"}

// EncodingAdvice tells how to name the encoding of a file.
const EncodingAdvice = "encoding=NAME (todo import --encoding)"

// Check returns a fatal *Fault if a text of the source had bytes that are invalid in its encoding. line is where the
// text begins. Pass only complete lines, cells or values.
func (s *Source) Check(line int, text []byte) error {
	at := s.firstInvalid(text)
	if at < 0 {
		return nil
	}

	name := s.charsetName
	if name == "" {
		name = "UTF-8"
	}
	f := &Fault{
		Line:        line + bytes.Count(text[:at], []byte{'\n'}),
		Reason:      fmt.Sprintf("the text is not valid %s: correct this line", name),
		End:         true,
		Undecodable: true,
	}
	if !s.Declared {
		f.Reason += ", or if the whole file has another encoding, such as windows-1252 from Excel, name it with " + EncodingAdvice
		f.Needs = "encoding"
	}
	return f
}

// firstInvalid returns the offset of the first character that was invalid in the file, or -1.
func (s *Source) firstInvalid(text []byte) int {
	if s.charsetName != "" { // the decoder has replaced it
		return bytes.IndexRune(text, utf8.RuneError)
	}
	if utf8.Valid(text) {
		return -1
	}
	for at := 0; ; {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
}

// WholeCharacters returns a text that was cut at a limit, without the incomplete character at its end.
func WholeCharacters(text []byte) []byte {
	for at := len(text) - 1; at >= max(0, len(text)-utf8.UTFMax); at-- {
		if utf8.RuneStart(text[at]) && !utf8.FullRune(text[at:]) {
			return text[:at]
		}
	}
	return text
}
