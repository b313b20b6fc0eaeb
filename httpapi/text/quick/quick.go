// Package quick parses a to-do that a person typed as one line: "Dentist tomorrow 9am #health p1 every 6 months". The
// caller supplies the time and zone. It is the only parser of typed dates. Nodes, the command line and imports all call
// it.
//
// No line is refused and no date is guessed. The rules, in the order in which they apply:
//
//   - Text in double quotes, or in Options.Literal, stays in the title.
//   - A closing "remind me a week before" is the reminder, if the to-do has a date (reminder.go).
//   - A table translates the words of another language into English ones (language.go).
//   - "#word" is a tag anywhere; "@word" and "+word" only among the last words.
//   - Prices and fractions are no dates (amounts.go). Attributes such as recur:weekly count anywhere (taskwarrior.go).
//   - Phrases for a date, a time, a repeat and a priority are found by the tables in date.go, time.go and repeat*.go.
//   - A phrase counts at the end of the line, and elsewhere only if the words around it leave no doubt (context.go).
//   - If a date is found but other date-like text would stay in the title, all dates stay as typed (leftover.go). The same goes
//     for a phrase with two meanings, such as 5/6. Result.Remarks explains why.
//   - A repeat is never taken without its days, and one that is not understood gets a remark (unread_repeat.go).
//   - If the title would be empty, the entire line is the title.
//
// Dates without a year and weekdays mean their next occurrence, but a repeat may count from a day that has passed (years.go).
// "next friday" is the Friday of next week, which begins on Monday.
package quick

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
)

// Options describe when, where and how a line was typed.
type Options struct {
	At      time.Time // the time of typing, in the zone of the user
	Order   string    // how the user writes 5/6: "dmy", "mdy", "ymd", or "" if unknown
	Date    string    // of the to-do, if it is known already: a repeat begins there
	Repeat  string    // the RRULE of the to-do, if it is known already: it decides the year of a day that has just passed
	Literal []string  // pieces of the line that always stay in the title
	Lang    string    // "de", "es" or "fr" reads German, Spanish or French too; English is always read
	Past    bool      // the text may name a time that has passed, as a file does: "today at 9" stays in the morning
}

// Result is a parsed line. Fields that the line does not specify are zero.
type Result struct {
	Title      string
	Notes      string // the lines after the first, and the full text of an overlong title
	Date       string // 2006-01-02
	Yearless   bool   // the date is from a day and a month without a year
	Time       string // 15:04
	Priority   uint8
	Tags       []string // sorted by bytes, without duplicates
	Repeat     string   // an RRULE of RFC 5545
	RepeatFrom string   // "done" for "every!": the next date counts from when it was done
	Remind     string   // a duration of RFC 5545 before the date, such as -PT1H
	Parts      []Part   // their texts concatenate to the input
	Remarks    []string // messages for the user about text that was not understood
}

// Part is a piece of the line with its classification.
type Part struct {
	Text string `json:"text"`
	As   Kind   `json:"as,omitempty"`
}

// Kind classifies a part. "" is title text.
type Kind string

// The kinds of parts. A range such as 9-10am is a Time or a Date that stays in the title too.
const (
	Plain    Kind = ""
	Date     Kind = "date"
	Time     Kind = "time"
	Repeat   Kind = "repeat"
	Tag      Kind = "tag"
	Priority Kind = "priority"
	Reminder Kind = "remind"
)

const (
	// maxLine is the longest line that is parsed, in bytes. It allows the longest title plus phrases and tags.
	maxLine = 8 << 10
	// maxDates limits the runs of phrases in a line. A line with more is treated as prose.
	maxDates = 16
)

// Parse parses the first line of text as a to-do and treats the other lines as notes. It never fails. Unrecognised text
// stays in the title. An overlong title is truncated and copied in full to the notes.
func Parse(text string, opts Options) Result {
	leadingBlanks := len(text) - len(strings.TrimLeftFunc(text, isBlank))
	start := strings.LastIndexByte(text[:leadingBlanks], '\n') + 1 // skips empty lines
	line, notes, _ := strings.Cut(text[start:], "\n")
	res := asTyped(line)
	if len(line) <= maxLine {
		res = parseLine(line, opts)
	}
	res.Notes = strings.TrimSpace(notes)
	if start > 0 { // the parts must add up to the whole text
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

// asTyped returns a Result with the entire line as its title.
func asTyped(line string) Result { return Result{Title: clean(line), Parts: []Part{{Text: line}}} }

// clean replaces control characters, which titles must not contain, with spaces.
func clean(text string) string {
	if !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	return strings.Join(strings.FieldsFunc(text, isBlank), " ")
}

// parseLine parses one line. A closing reminder such as "remind me a day before" counts only if it stands apart from the
// title, and the to-do has a date and a title. Otherwise the line is parsed again with those words as ordinary text.
func parseLine(line string, opts Options) Result {
	l := split(line, opts.Literal, opts.Lang)
	l.markReminder()
	res := l.parse(opts)
	if l.remind == "" {
		return res
	}
	apartFromTitle := l.reminderStandsApart()
	if apartFromTitle && cmp.Or(res.Date, opts.Date) != "" && l.title() != "" {
		res.Remind = l.remind
		return res
	}

	res = split(line, opts.Literal, opts.Lang).parse(opts)
	if apartFromTitle && res.Date == "" && res.Remarks == nil {
		res.Remarks = []string{l.undatedRemark()}
	}
	return res
}

// parse extracts the title, tags, date, time, repeat and priority of a line. It leaves the reminder to its caller.
func (l *line) parse(opts Options) Result {
	l.prepare() // marks prices, and translates the words into English
	l.takeTags(opts)
	found, remark := l.mergeRuns(l.findRuns(opts)) // finds the date phrases, and combines those that apply
	res, ok := found.resolve()
	if !ok { // the phrases contradict each other, so they stay in the title
		found = reading{}
		res = Result{}
	}
	l.labelPhrases(found.marks[:found.phrases]) // so that title and parts know which words were used
	if remark != "" {
		res.Remarks = []string{remark}
	} else if res.Repeat == "" {
		res.Remarks = append(res.Remarks, l.unreadRepeatRemarks()...)
	}
	res.Remarks = append(res.Remarks, l.attributeRemarks()...)
	res.Title = l.title()
	if res.Title == "" { // a to-do needs a title, so a line such as "tomorrow" is the title itself
		res = asTyped(l.text)
		res.Remarks = l.unreadRepeatRemarks()
		return res
	}
	res.Tags = l.tags
	res.Parts = l.parts()
	return res
}

// ParseDate parses a standalone date with an optional time: "tomorrow", "19 Dec 9am".
func ParseDate(text string, o Options) (date, clock string, ok bool) {
	res, ok := ParseDue(text, o)
	return res.Date, res.Time, ok
}

// ParseDue is ParseDate with remarks.
func ParseDue(text string, o Options) (Result, bool) {
	r, ok := parseDay(text, o)
	if !ok {
		return Result{}, false
	}
	return r.resolve()
}

// parseDay parses a text that is a date, with or without a time.
func parseDay(text string, o Options) (reading, bool) {
	r, ok := parsePhrases(text, o)
	return r, ok && r.hasDay && r.freq == ""
}

// ParseTime parses a standalone time of day: "9am", "9".
func ParseTime(text string, o Options) (clock string, ok bool) {
	r, ok := parsePhrases(text, o)
	if !ok {
		r, ok = parsePhrases("at "+text, o)
	}
	if !ok || r.hasDay || r.freq != "" {
		return "", false
	}
	res, ok := r.resolve()
	return res.Time, ok
}

// ParseRepeat parses a standalone repeat into an RRULE: "every 2 weeks" gives FREQ=WEEKLY;INTERVAL=2. from is "done" for
// "every! 2 weeks", which counts from completion, and otherwise "".
func ParseRepeat(text string, opts Options) (rule, from string, ok bool) {
	r, ok := parsePhrases(text, opts)
	if !ok || r.hasDay || r.hasClock || r.freq == "" {
		return "", "", false
	}
	if start, err := time.Parse(time.DateOnly, opts.Date); err == nil {
		r.endAfter(start) // chooses the year of an end such as "until 31 Jan"
	}
	rule, ok = r.rule(opts.Date)
	if r.fromCompletion {
		from = "done"
	}
	return rule, from, ok
}

// parsePhrases parses a text that consists only of phrases.
func parsePhrases(text string, o Options) (reading, bool) {
	if len(text) > 256 {
		return reading{}, false
	}
	l := split(text, nil, o.Lang)
	l.prepare()
	words := l.cores()
	r, n := reading{opts: &o, standalone: true}.readLongest(words)
	return r, n > 0 && n == len(words) && r.ambiguity == "" && r.priority == 0
}

// set builds a set from space-separated words.
func set(words string) map[string]bool {
	m := map[string]bool{}
	for w := range strings.FieldsSeq(words) {
		m[w] = true
	}
	return m
}

// wordAt returns words[i], or "" if i is past the end.
func wordAt(words []string, i int) string {
	if i < len(words) {
		return words[i]
	}
	return ""
}

// prefixLen returns the word count of the first of texts with which words begins, or 0 if there is none.
// For the words of "due on friday" and the text "due on" it returns 2.
func prefixLen(words []string, texts ...string) int {
next:
	for _, text := range texts {
		n := 0
		for word := ""; text != ""; n++ {
			word, text, _ = strings.Cut(text, " ")
			if wordAt(words, n) != word {
				continue next
			}
		}
		return n
	}
	return 0
}
