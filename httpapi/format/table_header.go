package format

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"todod/httpapi/internal/intake"
	"todod/httpapi/text/fold"
)

// foldHeading reduces a heading to its letters, digits and percent signs, without case and accents.
func foldHeading(heading string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '%' {
			return r
		}
		return -1
	}, fold.String(withoutColours(heading)))
}

var (
	headingHint    = regexp.MustCompile(`\s*[(\[][^%]*[)\]]\s*$`)
	headingSubject = regexp.MustCompile(`^(task|card|item|todo|issue|aufgaben)|(deraufgabe|delatache|delatarea)$`)
)

// headingForms returns the folded heading, also without a hint in brackets and without a word for "task". "Task due (UTC)" names
// the same column as "Due".
func headingForms(heading string) []string {
	if len(heading) > 100 {
		return []string{""}
	}
	bare := foldHeading(headingHint.ReplaceAllString(heading, ""))
	return []string{foldHeading(heading), bare, headingSubject.ReplaceAllString(bare, "")}
}

// knownHeadings maps each folded heading to whether it can name the titles.
var knownHeadings = sync.OnceValue(func() map[string]bool {
	known := map[string]bool{}
	for _, c := range columns {
		for _, name := range c.headings() {
			known[name] = known[name] || c.name == "title"
		}
	}
	for name := range strings.FieldsSeq(vagueTitles) {
		known[name] = true
	}
	delete(known, "x") // more often a tick than a heading
	return known
})

// headerScore says how much a row looks like a header.
type headerScore struct {
	filled, known int // cells
	hasTitle      bool
	reader        *reader
}

// scoreHeader measures how much a row looks like a header. It counts the filled cells and the distinct known headings,
// and finds whether one names the titles, and which program writes such a header. mapped has the user's own headings,
// with their fields.
func scoreHeader(r row, mapped map[string]string) (score headerScore) {
	seen := map[string]bool{}
	for _, cell := range r.cells {
		if isBlank(cell) {
			continue
		}

		score.filled++
		forms := headingForms(cell)
		known := false
		for _, form := range forms {
			title, ok := knownHeadings()[form]
			known = known || ok
			score.hasTitle = score.hasTitle || title
		}
		for heading, field := range mapped {
			if strings.EqualFold(heading, strings.TrimSpace(cell)) {
				known = true
				score.hasTitle = score.hasTitle || field == "title"
			}
		}

		folded := forms[0]
		if known && !seen[folded] {
			score.known++
		}
		seen[folded] = true
	}

	score.reader = recognise(func(word string) bool { return seen[word] })
	return score
}

// findHeader returns the index of the header among the first rows. The first row is a caption only if a later row is clearly the
// better header.
func findHeader(rows []row, mapped map[string]string) (index int, best headerScore) {
	for i, r := range rows {
		score := scoreHeader(r, mapped)
		if score.reader != nil { // the header of a known program
			return i, score
		}

		// filled counts a row's cells, known its known headings, and hasTitle says that one of them names the titles. A
		// wider row wins only with further evidence, because rows of data can be wider than their header. "Task,Due"
		// beats the caption "My plans", but "Milk,Friday,urgent" does not beat "Task,Due".
		bestIsOneCell := best.filled == 1
		knowsMore := score.known > best.known
		betterTitle := score.hasTitle && (bestIsOneCell || knowsMore)
		knowsSeveral := knowsMore && score.known > 1
		bestIsCaption := bestIsOneCell && !best.hasTitle
		hasEvidence := betterTitle || knowsSeveral || bestIsCaption
		wider := score.filled > best.filled && score.known >= best.known && hasEvidence

		// A row of nothing but known headings need not be wider.
		onlyHeadings := score.hasTitle && score.known == score.filled
		allKnown := onlyHeadings && knowsMore && (score.known > 1 || bestIsOneCell)
		if i == 0 || wider || allKnown {
			index, best = i, score
		}
	}
	return index, best
}

// firstRows returns the rows that may be the header. The error is nil if more rows follow.
func firstRows(next rowSource) (rows []row, err error) {
	for len(rows) < maxPreamble {
		r, err := next()
		if err != nil {
			return rows, err
		}
		if r.width() > 0 || r.fault != "" && len(rows) > 0 { // a row that is too wide may have no other value
			r.cells = slices.Clone(r.cells)
			rows = append(rows, r)
		}
	}
	return rows, nil
}

var separatorLine = regexp.MustCompile(`^"?(?i:sep)=([^\r\n"[:^ascii:]])"?[\r\n]`)

// findSeparator returns the separator that Excel's "sep=;" line names, or else the one that gives the best header. It also returns
// the first rows from that header on.
func findSeparator(head []byte, mapped map[string]string) (comma byte, best headerScore, table []row) {
	head = bytes.ToValidUTF8(head, []byte("\ufffd")) // the reader of the table refuses such bytes
	candidates := []byte(",;\t|")
	if m := separatorLine.FindSubmatch(head); m != nil {
		candidates = m[1][:1]
	}
	for i, c := range candidates {
		if i > 0 && bytes.IndexByte(head, c) < 0 { // the first candidate is the default, even if it does not occur
			continue
		}
		r := csvReader{Source: intake.SourceOf(head), line: 1, comma: c}
		rows, _ := firstRows(r.row)
		at, score := findHeader(rows, mapped)
		winsTie := score.known == best.known && score.filled > best.filled
		if i == 0 || score.known > best.known || winsTie {
			comma, best, table = c, score, rows[at:]
		}
	}
	return comma, best, table
}

// has reports whether a header has a folded heading.
func (r row) has(heading string) bool {
	return slices.ContainsFunc(r.cells, func(cell string) bool { return foldHeading(cell) == heading })
}
