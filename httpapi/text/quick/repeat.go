package quick

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// repeatUnits are the units that can follow "every", and their adverbs.
var repeatUnits = map[string]struct {
	freq     string
	interval int
}{
	"day": {"DAILY", 1}, "week": {"WEEKLY", 1}, "wk": {"WEEKLY", 1}, "fortnight": {"WEEKLY", 2},
	"month": {"MONTHLY", 1}, "quarter": {"MONTHLY", 3},
	"year": {"YEARLY", 1}, "yr": {"YEARLY", 1},
	"daily": {"DAILY", 1}, "weekly": {"WEEKLY", 1}, "fortnightly": {"WEEKLY", 2},
	"monthly": {"MONTHLY", 1}, "quarterly": {"MONTHLY", 3}, "yearly": {"YEARLY", 1}, "annually": {"YEARLY", 1},
}

var positionWords = map[string]int{"first": 1, "second": 2, "third": 3, "fourth": 4, "fifth": 5, "last": -1,
	"1st": 1, "2nd": 2, "3rd": 3, "4th": 4, "5th": 5,
	"2nd-last": -2, "3rd-last": -3, "4th-last": -4}

// readRepeat reads a repeat into r, such as "weekly", "every 2 days" or "mondays". It returns the number of words read,
// 0 for none.
func (r *reading) readRepeat(words []string) int {
	if r.freq != "" { // a to-do has only one repeat
		return 0
	}
	r.interval = 1
	r.confidence += fullConfidence

	if unit, ok := repeatUnits[words[0]]; ok && strings.HasSuffix(words[0], "ly") {
		r.freq = unit.freq
		r.interval = unit.interval
		r.mayBeTitle = true // the word may be an adjective, as in "weekly report"
		return 1 + r.readOn(words[1:])
	}

	if n := tooOften(words); n > 0 { // twice a month, every 4 hours
		r.freq = "DAILY" // a placeholder, since an ambiguous reading is never used
		r.ambiguity = fmt.Sprintf("%q is no repeat that a to-do can have: it needs days, such as \"every day\" or \"every 1st and 15th\"",
			strings.Join(words[:n], " "))
		return n
	}

	if n := prefixLen(words, "at the end of every month", "at the end of each month",
		"end of every month", "end of each month", "every end of month"); n > 0 {
		r.freq = "MONTHLY"
		r.monthDays = []int{-1}
		return n
	}

	everyLen := prefixLen(words, "every alternate", "alternate")
	if everyLen > 0 && everyLen < len(words) { // "alternate mondays" is read as "every other monday"
		words = append([]string{"other"}, words[everyLen:]...)
		if n := r.everyWeekday(words); n > 0 {
			return everyLen + n - 1 // "other" was not typed
		}
		return 0
	}

	everyLen = prefixLen(words, "once every", "once a", "on every", "every", "every!", "ev", "ev!", "each", "once per")
	if everyLen == 0 {
		return r.withoutEvery(words)
	}
	if everyLen == len(words) {
		return 0
	}

	r.fromCompletion = strings.HasSuffix(words[0], "!") // "every!" counts the next date from the completion
	for _, form := range []func(*reading, []string) int{
		(*reading).everyUnit, (*reading).everyWeekday, (*reading).everyPlace, (*reading).everyDate, (*reading).everyMonth,
	} {
		trial := *r // a form that fails may have changed it
		if n := form(&trial, words[everyLen:]); n > 0 && trial.freq != "" {
			*r = trial
			return everyLen + n
		}
	}
	return 0
}

// tooOften recognises the unsupported repeats, which name no days: "twice a month", "3 times a week", "every 4 hours",
// "biweekly". It returns their number of words, 0 for none.
func tooOften(words []string) int {
	if n := prefixLen(words, "biweekly", "bi-weekly", "bimonthly", "bi-monthly", "hourly"); n > 0 {
		return n
	}
	n := prefixLen(words, "twice", "thrice", "several times", "a few times")
	if _, ok := parseCount(words[0]); ok && prefixLen(words[1:], "times", "x") > 0 {
		n = 2
	}
	if _, ok := repeatUnits[wordAt(words, n+1)]; ok && n > 0 && prefixLen(words[n:], "a", "per") > 0 {
		return n + 2
	}

	n = prefixLen(words, "every", "each")
	if n == 0 {
		return 0
	}
	n += prefixLen(words[n:], "few", "couple of", "half")
	if _, ok := parseCount(wordAt(words, n)); ok {
		n++
	}
	unit, ok := spanUnits[strings.TrimSuffix(wordAt(words, n), "s")]
	if !ok {
		return 0
	}
	shorterThanDay := unit.minutes > 0
	vagueCount := n > 1 && !startsWithDigit(words[n-1]) && smallNumbers[words[n-1]] == 0 // every few days
	if shorterThanDay || vagueCount {
		return n + 1
	}
	return 0
}

// everyUnit reads what follows "every" into r: "day", "2 weeks", "other month" or "2nd week", with any days such as
// "on friday". It returns the number of words read, 0 for none.
func (r *reading) everyUnit(words []string) int {
	n := 0
	interval := 1
	if c, ok := r.everyCount(words[0]); ok {
		n = 1
		interval = c
	}
	unit, ok := repeatUnits[strings.TrimSuffix(wordAt(words, n), "s")]
	part := wordAt(words, n)
	isDayPart := part == "morning" || part == "evening" || part == "afternoon" || part == "night"
	if n == 0 && isDayPart {
		r.freq = "DAILY"
		r.dayPart = part
		return 1
	}
	if !ok || interval == 0 || strings.HasSuffix(wordAt(words, n), "ly") { // "every weekly" is no repeat
		return 0
	}
	r.freq = unit.freq
	r.interval = unit.interval * interval
	return n + 1 + r.readOn(words[n+1:])
}

// everyCount reads an interval: other, 2, two, 2nd, second.
func (r *reading) everyCount(s string) (int, bool) {
	if s == "other" {
		return 2, true
	}
	if n, ok := parseCount(s); ok {
		return n, true
	}
	if n, ok := parseOrdinal(s); ok && n > 1 {
		return n, true
	}
	n := positionWords[s]
	return n, n > 1
}

// monthEnds are the words for the last day after "monthly".
var monthEnds = []string{"at the end of the month", "at end of month", "the end of the month",
	"end of the month", "end of month", "at month end", "at month-end", "month end", "month-end"}

// readOn reads the days after the unit of a repeat into r: "on mon and wed", "on the 15th", "on the last friday".
// It returns the number of words read, 0 for none.
// r.freq has the unit, which decides what may follow. onLen counts the introducing word, if there is one.
func (r *reading) readOn(words []string) int {
	onLen := prefixLen(words, "on")
	if r.freq == "MONTHLY" {
		if n := prefixLen(words[onLen:], monthEnds...); n > 0 {
			r.monthDays = []int{-1} // the last day of the month
			return onLen + n
		}
		afterFirst := slices.Clip(words[min(1, len(words)):])
		_, _, dateLen, _ := monthDay(append(afterFirst, "")) // monthDay needs at least one word
		saysUntil := wordAt(words, 0) == "bis"               // German
		introduced := onLen > 0 || saysUntil
		if dateLen > 0 && introduced {
			return 0 // "on 3 May" and "bis 3. Mai" give the first or the last date
		}
		// "monatlich bis zum 3." names the day, not the end.
		_, ordinalFollows := parseOrdinal(wordAt(words, 1))
		byOrdinal := saysUntil && ordinalFollows
		if byOrdinal || prefixLen(words, "by the last") > 0 {
			onLen = 1
		}
	}

	if onLen == len(words) {
		return 0
	}

	trial := *r // r changes only if the days can be read
	n := 0
	switch r.freq {
	case "WEEKLY":
		n = trial.onWeekdays(words[onLen:])
	case "MONTHLY":
		n = trial.onExactDays(words[onLen:]) // day 31
		if n == 0 {
			n = trial.onPlaces(words[onLen:]) // the 15th, the last friday
		}
		articleLen := prefixLen(words[onLen:], "the")
		day, isDay := parseDayNumber(wordAt(words, onLen+articleLen))
		monthFollows := months[wordAt(words, onLen+articleLen+1)] != 0
		if n == 0 && isDay && onLen > 0 && !monthFollows { // monthly on 15
			trial.monthDays = []int{day}
			n = articleLen + 1
		}
		_, isWeekday := weekdays[words[onLen]]
		dateFollows := startsWithDigit(wordAt(words, onLen+1)) || months[wordAt(words, onLen+1)] != 0
		if n == 0 && isWeekday && !dateFollows { // monthly on friday
			trial.ambiguity = fmt.Sprintf("a month has several of that weekday: write \"every 1st %[1]s\" or \"every %[1]s\"",
				words[onLen])
			n = 1
		}
	case "YEARLY": // on the last friday of may
		n = trial.onPlaces(words[onLen:])
		if n == 0 || prefixLen(words[onLen+n:], "of", "in") == 0 || months[wordAt(words, onLen+n+1)] == 0 {
			return 0 // a date here is parsed as the start date
		}
		trial.month = months[words[onLen+n+1]]
		n += 2
	}

	if n == 0 {
		return 0 // "on" introduces the start date
	}
	*r = trial
	return onLen + n
}

// withoutEvery reads a repeat without "every" into r: "mondays", "mon wed fri", "1st and 3rd monday", "last friday of
// each month". It returns the number of words read, 0 for none. "last friday of the month" is marked as ambiguous.
func (r *reading) withoutEvery(words []string) int {
	onLen := prefixLen(words, "on")
	if onLen == len(words) {
		return 0
	}
	words = words[onLen:]

	if list, n := weekdayList(words); n > 0 {
		plural := strings.HasSuffix(words[n-1], "days") || strings.HasSuffix(words[n-1], "ends")
		slices.SortFunc(list, func(a, b time.Weekday) int { return sinceMonday(a) - sinceMonday(b) })
		list = slices.Compact(list)
		consecutive := sinceMonday(list[len(list)-1])-sinceMonday(list[0]) == len(list)-1
		twoInARow := consecutive && len(list) == 2
		mayBeOnce := len(list) == 1 || twoInARow || slices.Contains(weekdayGroups, words[0]) // monday, sat sun, weekend
		if !plural && mayBeOnce {
			return 0
		}
		r.freq = "WEEKLY"
		r.mayBeTitle = true                   // without "every", the words are title text at the start of a line
		r.needsClock = consecutive && !plural // without a time, "mon-fri" may be a trip
		return onLen + r.onWeekdays(words[:n])
	}

	original := *r
	n := r.onPlaces(words) // reads days of a month into r.monthDays, or as RRULE text into r.byParts
	if n == 0 {
		return 0
	}

	r.freq = "MONTHLY"
	lastWords := strings.Join(words[max(0, n-3):n], " ")
	severalDays := len(r.monthDays) > 1 || strings.Contains(r.byParts, ",")
	switch {
	case severalDays && !strings.Contains(r.byParts, "BYSETPOS"): // BYSETPOS picks one, as in "last weekday"
		r.mayBeTitle = true
		if r.byParts == "" && onLen == 0 {
			r.confidence-- // "1st and 2nd" need not be days
		}
	// "of each month" clearly repeats, but "of the month" need not.
	case slices.ContainsFunc(ofEachMonth, func(s string) bool { return strings.HasSuffix(lastWords, s) }):
	case slices.ContainsFunc(ofTheMonth, func(s string) bool { return strings.HasSuffix(lastWords, s) }):
		r.ambiguity = fmt.Sprintf("%q can be once or every month: write \"every\" before it, or the date", strings.Join(words[:n], " "))
	default: // a single day, such as "the 15th", is a date and no repeat
		*r = original
		return 0
	}
	return onLen + n
}
