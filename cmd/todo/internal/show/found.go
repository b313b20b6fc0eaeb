package show

import (
	"io"
	"strings"
	"unicode/utf8"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
	"todod/httpapi/text/fold"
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
		onlyWord := []string{word}
		inTitleOrTags := len(fold.Marks(e.Title, onlyWord)) > 0
		for _, tag := range e.Tags {
			inTitleOrTags = inTitleOrTags || len(fold.Marks(tag, onlyWord)) > 0
		}
		if inTitleOrTags {
			continue
		}
		for line := range strings.Lines(e.Notes) {
			if marks := fold.Marks(line, onlyWord); len(marks) > 0 {
				wordStart := marks[0][0]
				return cli.Safe(strings.TrimSpace(excerptFrom(line, wordStart)))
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
	if space := strings.IndexByte(line[begin:at], ' '); space >= 0 { // do not begin inside a word
		begin += space + 1
	}
	return "…" + line[begin:]
}

// Mark colours text with the terminal's SGR parameters sgr, and highlights the search words in it.
func (o Options) Mark(sgr, text string) string {
	if len(o.Words) == 0 {
		return o.paint(sgr, text)
	}
	highlight := strings.TrimPrefix(sgr+";"+matchSGR, ";")
	if sgr == faint { // terminals cannot combine faint and bold
		highlight = matchSGR
	}
	var b strings.Builder
	written := 0
	for _, span := range fold.Marks(text, o.Words) {
		start, end := span[0], span[1]
		b.WriteString(o.paint(sgr, text[written:start]))
		b.WriteString(o.paint(highlight, text[start:end]))
		written = end
	}
	return b.String() + o.paint(sgr, text[written:])
}
