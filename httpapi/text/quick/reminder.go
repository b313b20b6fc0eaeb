package quick

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// This file reads a reminder at the end of a line, such as "remind me a week before". The reminder is taken out before the
// other words are translated, because "a week" would otherwise be read as the to-do's date.

// reminderWords describes how a language asks for a reminder.
type reminderWords struct {
	form    *regexp.Regexp    // its groups hold the span
	rewrite *strings.Replacer // turns idioms into a number and a unit
}

// reminders returns the reminderWords of a language. form is a regular expression for the whole phrase.
// rewrites has pairs of an idiom and its replacement, such as "half an hour" and "30 minutes".
func reminders(form string, rewrites ...string) *reminderWords {
	return &reminderWords{regexp.MustCompile(`^(?:` + form + `)$`), strings.NewReplacer(rewrites...)}
}

var englishReminders = reminders(
	`(?:and )?(?:please )?(?:remind(?: me| us)?|(?:with )?(?:a )?reminder) (.+) `+
		`(?:before|beforehand|earlier|early|ahead|prior|in advance)(?: please)?`,
	"half an hour", "30 minutes", "an hour and a half", "90 minutes", "a quarter of an hour", "15 minutes",
	"the day", "a day", "the week", "a week")

var (
	// namesWriter reports whether a reminder is for the person who types, unlike that in "Send Bob a reminder a day before".
	namesWriter = regexp.MustCompile(`\b(?:me|us|mich|uns|moi|nous|(?:recuerda|recordar|avisar?)(?:me|nos)(?:lo)?)\b`).MatchString
	// spanWord matches the numbers and words of a span, also in "1h30".
	spanWord = regexp.MustCompile(`[0-9]+|[^0-9 ]+`)
)

const (
	// maxReminderWords is the length of the longest reminder.
	maxReminderWords = 12
	// daysOfAMonth stands for a month, because the duration of a reminder has no months.
	daysOfAMonth = 30
	// maxReminderDays is how far ahead a to-do can remind.
	maxReminderDays = 3660
)

// markReminder finds a closing reminder such as "remind me a day before", joins its words into one, and stores its
// duration in l.remind. Only tags and a priority may follow the reminder.
func (l *line) markReminder() {
	end := len(l.words)
	for end > 0 && isTagOrPriority(l.bareWord(end-1)) {
		end--
	}
	var tail []string // the last words, but never the first of the line or a literal one
	for i := end - 1; i > 0 && len(tail) < maxReminderWords && l.bareWord(i) != ""; i-- {
		tail = slices.Insert(tail, 0, strings.ReplaceAll(l.bareWord(i), "’", "'"))
	}

	for i := range tail { // the longest candidate first
		text := strings.Join(tail[i:], " ")
		if l.lang.ignoresAccents {
			text = withoutAccentsInWords(tail[i:])
		}
		l.remind = cmp.Or(englishReminders.read(text, &language{}), l.lang.reminders.read(text, l.lang))
		if l.remind == "" {
			continue
		}
		start := end - len(tail) + i
		if start > 1 && l.words[start-1].core == "-" { // a dash before the reminder belongs to it
			start--
		}
		first, last := l.words[start], l.words[end-1]
		joined := word{from: first.from, coreFrom: first.coreFrom, coreTo: last.coreTo, to: last.to, kind: Reminder}
		joined.phrase = -1 - len(l.words) // a phrase number that no other word has
		l.words = slices.Replace(l.words, start, end, joined)

		// "me", a dash or a bracket shows that these words do not continue the title.
		opensBracket := first.from < first.coreFrom
		l.remindsApart = namesWriter(text) || first.core == "-" || opensBracket
		return
	}
}

func withoutAccentsInWords(words []string) string {
	plain := make([]string, len(words))
	for i, word := range words {
		plain[i] = withoutAccents(word)
	}
	return strings.Join(plain, " ")
}

func isTagOrPriority(word string) bool {
	if len(word) < 2 {
		return false
	}
	return strings.Contains("#@+", word[:1]) || new(reading).readPriority([]string{word}) == 1
}

// read returns the duration of a text that is a reminder and nothing else, or "". The receiver may be nil.
func (r *reminderWords) read(text string, g *language) string {
	if r == nil {
		return ""
	}
	groups := r.form.FindStringSubmatch(r.rewrite.Replace(text))
	if groups == nil {
		return ""
	}
	words := spanWord.FindAllString(cmp.Or(groups[1:]...), -1)
	for i, word := range words {
		words[i] = g.translateWord(word, outsideIdiom)
	}
	return durationBefore(words)
}

// shortUnits are the units that only a reminder has.
var shortUnits = dictionary(`m=minute, d|j=day, w=week`)

// durationBefore converts a span to a negative duration of RFC 5545: "a week" gives -P1W, and "1 h 30" gives -PT1H30M.
// It returns "" for other words.
func durationBefore(words []string) string {
	n, amountLen := readAmount(words)
	unit := wordAt(words, amountLen)
	span, known := spanUnits[cmp.Or(shortUnits[unit], strings.TrimSuffix(unit, "s"))]
	if amountLen == 0 || !known {
		return ""
	}

	rest := words[amountLen+1:]
	if span.minutes == 0 && len(rest) == 0 {
		// A duration of RFC 5545 has no months or years, so they become days.
		daysPerUnit := span.days + span.months%12*daysOfAMonth + span.months/12*365
		return daysBefore(n * daysPerUnit)
	}
	if len(rest) == 1 { // the 30 of "1 h 30"
		rest = []string{rest[0], "minutes"}
	}
	extraMinutes, minutesLen := readMinutes(rest)
	if span.minutes == 0 || minutesLen < len(rest) { // only minutes may follow, and not after days
		return ""
	}
	return minutesBefore(n*span.minutes + extraMinutes)
}

func daysBefore(n int) string {
	switch {
	case n == 0:
		return "PT0S"
	case n > maxReminderDays:
		return ""
	case n%7 == 0:
		return fmt.Sprintf("-P%dW", n/7)
	}
	return fmt.Sprintf("-P%dD", n)
}

func minutesBefore(n int) string {
	switch {
	case n == 0:
		return "PT0S"
	case n < 60:
		return fmt.Sprintf("-PT%dM", n)
	case n%60 == 0:
		return fmt.Sprintf("-PT%dH", n/60)
	}
	return fmt.Sprintf("-PT%dH%dM", n/60, n%60)
}

// reminderAt returns the index of the reminder among the words.
func (l *line) reminderAt() int {
	return slices.IndexFunc(l.words, func(w word) bool { return w.kind == Reminder })
}

// reminderStandsApart reports whether the reminder cannot be the end of the title. It names the writer, or follows a phrase or
// punctuation.
func (l *line) reminderStandsApart() bool {
	before := l.words[l.reminderAt()-1]
	return l.remindsApart || before.kind != Plain || before.coreTo < before.to
}

// undatedRemark returns the remark for a reminder in a line without a date.
func (l *line) undatedRemark() string {
	w := l.words[l.reminderAt()]
	return fmt.Sprintf("%q stays in the title: a reminder needs a date", l.text[w.coreFrom:w.coreTo])
}
