package show

import (
	"io"
	"strings"
	"unicode/utf8"

	"todod/cmd/internal/cli"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

// Found writes search results in order and highlights the search words. If a word occurs only in the notes, the matching line
// follows the title.
func Found(w io.Writer, entries []api.Entry, opt Options) error {
	p := printer{opt: opt}
	for i := range entries {
		p.add(opt.item(&entries[i]), 0, false)
		if line := opt.noteOf(&entries[i]); line != "" {
			p.rows[i].note = line
			p.lines = append(p.lines, "")
		}
	}
	return p.flush(w)
}

// noteOf finds the first search word that occurs only in the notes. It returns the matching line, trimmed to start shortly before
// the word.
func (o Options) noteOf(e *api.Entry) string {
	for _, word := range o.Words {
		is := []string{word}
		seen := len(fold.Marks(e.Title, is)) > 0
		for _, tag := range e.Tags {
			seen = seen || len(fold.Marks(tag, is)) > 0
		}
		if seen {
			continue
		}
		for line := range strings.Lines(e.Notes) {
			if marks := fold.Marks(line, is); len(marks) > 0 {
				return cli.Safe(strings.TrimSpace(excerptFrom(line, marks[0][0])))
			}
		}
	}
	return ""
}

// excerptLead is how many characters of a line are shown before the word.
const excerptLead = 24

// excerptFrom trims line to start a few words before the offset at.
func excerptFrom(line string, at int) string {
	if utf8.RuneCountInString(line[:at]) <= excerptLead {
		return line
	}
	begin := at
	for range excerptLead {
		_, size := utf8.DecodeLastRuneInString(line[:begin])
		begin -= size
	}
	if space := strings.IndexByte(line[begin:at], ' '); space >= 0 {
		begin += space + 1
	}
	return "…" + line[begin:]
}

// Mark colours text and highlights the search words in it.
func (o Options) Mark(sgr, text string) string {
	if len(o.Words) == 0 {
		return o.paint(sgr, text)
	}
	marked := strings.TrimPrefix(sgr+";"+sought, ";")
	if sgr == faint { // terminals cannot combine faint and bold
		marked = sought
	}
	var b strings.Builder
	at := 0
	for _, m := range fold.Marks(text, o.Words) {
		b.WriteString(o.paint(sgr, text[at:m[0]]))
		b.WriteString(o.paint(marked, text[m[0]:m[1]]))
		at = m[1]
	}
	return b.String() + o.paint(sgr, text[at:])
}
