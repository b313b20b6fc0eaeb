package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf16"

	"golang.org/x/term"
)

// PrintJSON writes v on one line. Control and invisible characters stay escaped.
func PrintJSON(w io.Writer, v any) error {
	line, err := JSONLine(v)
	if err == nil {
		_, err = io.WriteString(w, line+"\n")
	}
	return err
}

// JSONLine returns the line of PrintJSON without its line feed.
func JSONLine(v any) (string, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return "", err
	}
	line := escapeUnsafe(strings.TrimSuffix(b.String(), "\n"), func(r rune) string {
		if r > 0xffff { // JSON needs a surrogate pair
			hi, lo := utf16.EncodeRune(r)
			return fmt.Sprintf(`\u%04x\u%04x`, hi, lo)
		}
		return fmt.Sprintf(`\u%04x`, r)
	})
	return line, nil
}

// Terminal reports whether f, a reader or a writer, is a terminal.
func Terminal(f any) bool {
	if w, ok := f.(io.Writer); ok {
		f = Raw(w)
	}
	file, ok := f.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Size returns the columns and lines of a terminal.
func Size(w io.Writer) (width, height int, ok bool) {
	if !Terminal(w) {
		return 0, 0, false
	}
	width, height, err := term.GetSize(int(Raw(w).(*os.File).Fd()))
	return width, height, err == nil && width > 0
}

// Columns returns the width of a terminal, or 0 for a file or a pipe, whose lines stay whole.
func Columns(w io.Writer) int {
	width, _, _ := Size(w)
	return max(0, width)
}

// Paint returns a function that colours text for w with an SGR code such as "1;31". The function returns the text unchanged if w
// is not a terminal or colours are turned off (https://no-color.org).
func Paint(w io.Writer, env func(string) string) func(sgr, text string) string {
	if !Terminal(w) || env("NO_COLOR") != "" || env("TERM") == "dumb" {
		return func(_, text string) string { return text }
	}
	return func(sgr, text string) string { return "\x1b[" + sgr + "m" + text + "\x1b[0m" }
}
