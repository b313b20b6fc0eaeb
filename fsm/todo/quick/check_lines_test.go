package quick

import (
	"strings"
	"testing"
	"time"
)

// A Wednesday morning.
var now = time.Date(2018, 12, 12, 10, 0, 0, 0, time.FixedZone("CET", 3600))

// wednesday is the time of typing in checkLines.
var wednesday = time.Date(2031, 3, 5, 10, 0, 0, 0, time.UTC)

// saturday is 26 December 2026 at 17:00.
var saturday = time.Date(2026, 12, 26, 17, 0, 0, 0, time.UTC)

// brief formats a result as in testdata/phrases.txt.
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

// checkLines checks lines of the form "typed => result", typed on Wednesday, 5 March 2031, at 10:00. A line without a result must
// stay the title.
func checkLines(t *testing.T, lang, table string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(table)) {
		typed, want, changed := strings.Cut(strings.TrimSpace(line), " => ")
		if !changed {
			want = typed
		}
		res := Parse(typed, Options{At: time.Date(2031, 3, 5, 10, 0, 0, 0, time.UTC), Lang: lang})
		res.Remarks = nil
		if got := brief(res); got != want {
			t.Errorf("%s (%q)\n got %s\nwant %s", typed, lang, got, want)
		}
	}
}

// checkRemarks checks lines of the form "typed => result". A line without a result must stay the title, without a remark.
// With the result "!" it must stay the title, with a remark. It returns the number of lines, and of those without a result.
func checkRemarks(t *testing.T, o Options, table string) (lines, undated int) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(table)) {
		typed, want, changed := strings.Cut(strings.TrimSpace(line), " => ")
		if strings.HasPrefix(typed, "//") {
			continue
		}
		lines++
		if !changed {
			want, undated = typed, undated+1
		}
		got := brief(Parse(typed, o))
		if got != want && (want != "!" || !strings.HasPrefix(got, typed+" | ! ")) {
			t.Errorf("%s (%q)\n got %s\nwant %s", typed, o.Lang, got, want)
		}
	}
	return lines, undated
}
