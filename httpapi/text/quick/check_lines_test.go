package quick

import (
	"strings"
	"testing"
	"time"
)

// now is Wednesday, 12 December 2018, at 10:00.
var now = time.Date(2018, 12, 12, 10, 0, 0, 0, time.FixedZone("CET", 3600))

// wednesday is 5 March 2031 at 10:00, the time of typing in checkLines.
var wednesday = time.Date(2031, 3, 5, 10, 0, 0, 0, time.UTC)

// saturday is 26 December 2026 at 17:00.
var saturday = time.Date(2026, 12, 26, 17, 0, 0, 0, time.UTC)

// brief formats a result as "title | date time | p1 | #tag | rule from done | ! remark", without the empty parts.
func brief(e Result) string {
	parts := []string{e.Title}
	add := func(s string) {
		if s = strings.TrimSpace(s); s != "" {
			parts = append(parts, s)
		}
	}
	add(e.Date + " " + e.Time)
	if e.Priority > 0 {
		add("p" + string(rune('0'+e.Priority)))
	}
	if len(e.Tags) > 0 {
		add("#" + strings.Join(e.Tags, " #"))
	}
	if e.Repeat != "" {
		add(e.Repeat + " " + strings.Replace(e.RepeatFrom, "done", "from done", 1))
	}
	for _, remark := range e.Remarks {
		add("! " + remark)
	}
	return strings.Join(parts, " | ")
}

// checkLines parses each row "typed => result" as typed on Wednesday, 5 March 2031, at 10:00. It ignores remarks.
// A row without a result must stay the title.
func checkLines(t *testing.T, lang, table string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(table)) {
		typed, want, changed := strings.Cut(strings.TrimSpace(line), " => ")
		if !changed {
			want = typed
		}
		res := Parse(typed, Options{At: wednesday, Lang: lang})
		res.Remarks = nil
		if got := brief(res); got != want {
			t.Errorf("%s (%q)\n got %s\nwant %s", typed, lang, got, want)
		}
	}
}

// checkRemarks parses each row "typed => result" of a table, and compares the outcome with result, remarks included.
// A remark is a hint to the user, and is written after "| ! ". A row without a result must stay the title, without a
// remark. With the result "!" it must stay the title, with any remark. Rows that begin with // are comments.
// It returns the number of rows, and of those without a result.
func checkRemarks(t *testing.T, o Options, table string) (lines, undated int) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(table)) {
		typed, want, hasResult := strings.Cut(strings.TrimSpace(line), " => ")
		if strings.HasPrefix(typed, "//") {
			continue
		}
		lines++
		if !hasResult {
			want = typed
			undated++
		}
		got := brief(Parse(typed, o))
		remarkedAsWanted := want == "!" && strings.HasPrefix(got, typed+" | ! ")
		if got != want && !remarkedAsWanted {
			t.Errorf("%s (%q)\n got %s\nwant %s", typed, o.Lang, got, want)
		}
	}
	return lines, undated
}
