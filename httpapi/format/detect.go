package format

import (
	"bytes"
	"net/http"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// DetectBytes is how much of a file Detect needs.
const DetectBytes = 4096

// PlainText is the error for a file that could be todo.txt or any other text. An interactive caller should show Lines and ask for
// confirmation before importing the file as Todo.
type PlainText struct{ Lines []string } // the first three

func (p *PlainText) Error() string {
	return "the file is plain text: name the format todotxt to read each line as a to-do"
}

var (
	jsonStart        = regexp.MustCompile(`^(\{\s*["}]|\[\s*[{\]])`)
	titleField       = regexp.MustCompile(`[{,]\s*"title"\s*:`)
	descriptionField = regexp.MustCompile(`[{,]\s*"description"\s*:`)
)

// Detect recognises the format of a file from head, its first DetectBytes bytes. It returns a *PlainText error for plain text and
// a *Fault for any other file that is not a to-do list.
func Detect(head []byte) (*Format, error) {
	if kind := binary(head); kind != "" {
		return nil, fatalFault(1, "%s", kind)
	}
	if decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), head); err == nil {
		head = decoded
	}
	text := strings.TrimSpace(string((&source{}).text(head)))
	switch {
	case text == "":
		return nil, fatalFault(1, "the file is empty")
	case len(text) > 15 && strings.EqualFold(text[:15], "BEGIN:VCALENDAR"):
		return Find(ICal), nil
	case jsonStart.MatchString(text):
		switch {
		case strings.Contains(text, `"tasks#task`):
			return google, nil
		case descriptionField.MatchString(text) && !titleField.MatchString(text):
			return Find(Task), nil
		}
		return Find(JSON), nil
	}
	if f := detectTable(text); f != nil {
		return f, nil
	}
	if kind := http.DetectContentType(head); kind != "text/plain; charset=utf-8" && strings.HasPrefix(kind, "text/") {
		return nil, fatalFault(1, "the file is no list of to-dos: it looks like %s", strings.TrimSuffix(kind, "; charset=utf-8"))
	}
	plain := &PlainText{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && len(plain.Lines) < 3 {
			plain.Lines = append(plain.Lines, line)
		}
	}
	return nil, plain
}

// detectTable recognises CSV by its column names.
func detectTable(text string) *Format {
	r := csvReader{source: newSource(strings.NewReader(text)), line: 1}
	for n := range maxPreamble {
		cells, _, err := r.record()
		if err != nil {
			return nil
		}
		if isTodoist(cells) {
			return Find(Todoist)
		}
		if matchColumns(cells, n == 0) != nil {
			return Find(CSV)
		}
	}
	return nil
}

// binary returns an error message for a binary file, or "" for text.
func binary(head []byte) string {
	if bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff")) {
		return ""
	}
	control := 0
	for _, c := range head {
		if c < ' ' && !bytes.ContainsRune([]byte("\t\n\r\f\v\x1b"), rune(c)) {
			control++
		}
	}
	kind := http.DetectContentType(head)
	switch {
	case kind == "application/pdf":
		return "the file is a PDF: export the list as CSV, iCalendar or JSON instead"
	case control < 4 || control*50 < len(head):
		return ""
	case kind == "application/zip":
		return "the file is a ZIP archive or a spreadsheet: unpack it, or save the table as CSV"
	}
	return "the file is no text: save it as CSV, iCalendar or JSON"
}
