// Package quick reads a to-do that a person typed as one line: "Dentist tomorrow 9am #health p1 every 6 months". It
// has no clock and no zone of its own, and it is the only reader of typed dates: nodes, the command line and imports
// all call it.
//
// No line is refused and no date is guessed. The rules, in the order in which they apply:
//
//   - What is between double quotes, or in Options.Literal, is title.
//   - "#word" is a tag anywhere; "@word" and "+word" only among the last words.
//   - Phrases for a date, a time, a repeat and a priority are found by the tables in date.go, time.go and repeat.go.
//   - A phrase counts at the end of the line, and elsewhere only if the words around it leave no doubt (context.go).
//   - If a date is found but something else that looks like one would stay in the title, all of it stays as typed. The same goes
//     for a phrase with two meanings, such as 5/6. Result.Remarks says why.
//   - If nothing would be left as a title, all of it is the title.
//
// Dates without a year and weekdays are the next ones. "next friday" is the one of next week, which begins on Monday.
package quick

import (
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
)

// Options say when, where and how a line was typed.
type Options struct {
	At      time.Time // the time of typing, in the zone of the user
	Order   string    // how they write 5/6: "dmy", "mdy", "ymd", or "" if nobody knows
	Date    string    // of the to-do, if it is known already: a repeat begins there
	Literal []string  // pieces of the line that are title, whatever they look like
}

// Result is what was understood of a line. Fields that it does not name are "" or 0.
type Result struct {
	Title      string
	Notes      string // the lines behind the first, and all of a text that is too long for a title
	Date       string // 2006-01-02
	Time       string // 15:04
	Priority   uint8
	Tags       []string // in byte order, each once
	Repeat     string   // an RRULE of RFC 5545
	RepeatFrom string   // "done" for "every!": the next date counts from when it was done
	Parts      []Part   // joined, their texts are the line
	Remarks    []string // sentences for the person who typed, about what was not understood
}

// Part is a piece of the line and what it was understood as.
type Part struct {
	Text string `json:"text"`
	As   Kind   `json:"as,omitempty"`
}

// Kind is what a part was understood as; "" is title.
type Kind string

// The kinds of parts. A range such as 9-10am is a Time or a Date that stays in the title too.
const (
	Plain    Kind = ""
	Date     Kind = "date"
	Time     Kind = "time"
	Repeat   Kind = "repeat"
	Tag      Kind = "tag"
	Priority Kind = "priority"
)

const (
	// maxLine is the most bytes of a line that are read: the longest title with all that can stand beside it.
	maxLine = 8 << 10
	// maxDates is the most phrases for dates of a line that are looked at. What has more is a text about dates.
	maxDates = 16
)

// Parse reads a text, of which the first line is the to-do and others are notes. It never fails: what is not
// understood stays in the title, and what does not fit there is in the notes too.
func Parse(text string, o Options) Result {
	blank := len(text) - len(strings.TrimLeftFunc(text, func(c rune) bool { return unicode.IsSpace(c) || unicode.IsControl(c) }))
	start := strings.LastIndexByte(text[:blank], '\n') + 1
	line, notes, _ := strings.Cut(text[start:], "\n")
	res := asTyped(line)
	if len(line) <= maxLine {
		res = parseLine(line, o)
	}
	if res.Notes = strings.TrimSpace(notes); start > 0 {
		res.Parts = slices.Insert(res.Parts, 0, Part{Text: text[:start]})
	}
	if rest := text[start+len(line):]; rest != "" {
		res.Parts = append(res.Parts, Part{Text: rest})
	}
	if len(res.Title) > todo.MaxTitle && utf8.RuneCountInString(res.Title) > todo.MaxTitle {
		res.Notes = strings.TrimSpace(res.Title + "\n" + notes)
		res.Title = string([]rune(res.Title)[:todo.MaxTitle-1]) + "…"
	}
	return res
}

// asTyped is a line that is title and nothing else.
func asTyped(line string) Result { return Result{Title: clean(line), Parts: []Part{{Text: line}}} }

// clean is a text with a space in the place of control characters, which no title may have.
func clean(text string) string {
	if !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	return strings.Join(strings.FieldsFunc(text, func(c rune) bool { return unicode.IsControl(c) || unicode.IsSpace(c) }), " ")
}

func parseLine(line string, o Options) Result {
	l := split(line, o.Literal)
	l.takeTags(o)
	found, remark := l.choose(l.find(o))
	res, ok := found.resolve()
	if !ok {
		found, res = reading{}, Result{}
	}
	l.take(found.marks[:found.phrases])
	if remark != "" {
		res.Remarks = []string{remark}
	}
	if res.Title = l.title(); res.Title == "" {
		return asTyped(line)
	}
	res.Tags, res.Parts = l.tags, l.parts()
	return res
}

// ParseDate reads a text that is a date, perhaps with a time, and nothing else: "tomorrow", "19 Dec 9am".
func ParseDate(text string, o Options) (date, clock string, ok bool) {
	r, ok := whole(text, o)
	if !ok || !r.hasDay || r.freq != "" {
		return "", "", false
	}
	res, ok := r.resolve()
	return res.Date, res.Time, ok
}

// ParseTime reads a text that is a time of day and nothing else: "9am", "9".
func ParseTime(text string, o Options) (clock string, ok bool) {
	r, ok := whole(text, o)
	if !ok {
		r, ok = whole("at "+text, o)
	}
	if !ok || r.hasDay || r.freq != "" {
		return "", false
	}
	res, ok := r.resolve()
	return res.Time, ok
}

// ParseRepeat reads a text that is a repeat and nothing else: "every 2 weeks". From is "done" for "every! 2 weeks",
// which counts from when it was done, else "".
func ParseRepeat(text string, o Options) (rule, from string, ok bool) {
	r, ok := whole(text, o)
	if !ok || r.hasDay || r.hasClock || r.freq == "" {
		return "", "", false
	}
	rule, ok = r.rule(o.Date)
	if r.done {
		from = "done"
	}
	return rule, from, ok
}

// whole reads a text all of whose words are phrases.
func whole(text string, o Options) (reading, bool) {
	if len(text) > 256 {
		return reading{}, false
	}
	w := split(text, nil).cores()
	r, n := reading{in: &o, alone: true}.longest(w)
	return r, n > 0 && n == len(w) && r.unclear == "" && r.priority == 0
}

// set is a set of words.
func set(words string) map[string]bool {
	m := map[string]bool{}
	for _, w := range strings.Fields(words) {
		m[w] = true
	}
	return m
}

// at is a word of w, "" behind its end.
func at(w []string, i int) string {
	if i < len(w) {
		return w[i]
	}
	return ""
}

// begins returns how many words w begins with that are one of texts, 0 for none.
func begins(w []string, texts ...string) int {
next:
	for _, text := range texts {
		n := 0
		for word := ""; text != ""; n++ {
			if word, text, _ = strings.Cut(text, " "); at(w, n) != word {
				continue next
			}
		}
		return n
	}
	return 0
}
