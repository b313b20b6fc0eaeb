package quick

import (
	"slices"
	"strings"
)

// readRange reads the days of an event: "vom 12. bis 14. Juni", "from 28 May until 2 June", "from 12-14 June". It sets
// the first day, and returns the number of words, negated because they stay in the title, or 0 for no range.
// "from 12 June to 14 June" is not read, because it may say where something moves to.
func (r *reading) readRange(words []string, introduced bool) int {
	fromLen := prefixLen(words, "from")
	// A range must be the first date of a to-do without a repeat. introduced is true after a word such as "on" or
	// "due".
	if introduced || r.hasDay || r.freq != "" || !startsWithDigit(wordAt(words, fromLen)) {
		return 0
	}

	// "from 12-14 June" has both days before one month.
	if _, _, _, isRange := monthDay(words[fromLen:]); isRange && fromLen > 0 && wordAt(words, 2) != "to" {
		if n := r.readMonthDay(words[fromLen:], false); n < 0 {
			return n - fromLen // both are counted negative
		}
		return 0
	}

	first, n := r.calendarDay(words[fromLen:])
	day, month := first.day.Day(), first.day.Month()
	if n == 0 { // the first day has no month of its own
		_, isOrdinal := parseOrdinal(words[fromLen])
		number, isDay := parseDayNumber(words[fromLen])
		bareNumber := !isOrdinal && fromLen == 0
		if !isDay || bareNumber { // "Aufgabe 3 bis 14. Juni" is due on the 14th
			return 0
		}
		day = number
		month = 0
		n = 1
	}
	n += fromLen

	if prefixLen(words[n:], "bis", "till", "until", "through") == 0 || !startsWithDigit(wordAt(words, n+1)) {
		return 0
	}

	// Search backward from the last day for the first, which may lie in an earlier month or year.
	last, lastLen := r.calendarDay(words[n+1:])
	const longest = 366 // days
	for daysBack := 1; lastLen > 0 && daysBack < longest; daysBack++ {
		t := last.day.AddDate(0, 0, -daysBack)
		inMonth := t.Month() == month
		if month == 0 { // only after "from" may a day without a month lie in the month before
			plausibleMonth := fromLen > 0 || t.Month() == last.day.Month()
			inMonth = plausibleMonth && daysBack < 31
		}
		if t.Day() == day && inMonth {
			r.confidence += fullConfidence
			if r.setDate(t) {
				if last.yearless && !t.Before(r.today()) {
					r.markYearless() // a later step may choose another year, unless the event has already begun
				}
				return keptInTitle(n + 1 + lastLen)
			}
		}
	}
	return 0
}

// calendarDay reads a day with its month, such as "14 June" or "14.6.", and returns how many words it has.
func (r *reading) calendarDay(words []string) (reading, int) {
	alone := reading{opts: r.opts}
	n := alone.readMonthDay(words, true)
	if n == 0 && strings.Count(words[0], ".") == 2 {
		n = alone.readDigits(words, true)
	}
	return alone, max(n, 0)
}

var (
	// evenings are the events for which "at 7" means 19:00.
	evenings = set(`
		dinner supper drinks party cinema movie movies concert theatre theater opera pub abendessen abendbrot kino
		konzert oper kneipe stammtisch elternabend`)
	// mornings are the words in a line for which "at 6" does not mean this evening.
	mornings = set(`
		wake alarm breakfast aufstehen wecken wecker frühstück lever reveiller petit-dejeuner levantarse levantarme
		despertar desayuno`)
	// errands are the verbs that prepare such an event, at any time of the day.
	errands = set(`
		book buy plan order reserve prep prepare cancel confirm call return clean download pay organise organize
		schedule defrost`)
)

// namesMorning reports whether the line is about the morning, as with "breakfast" or "get up".
func namesMorning(words []string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return mornings[word] }) || prefixLen(words, "get up") > 0
}

// namesEvening reports whether the line begins with an evening event: "Dinner friday", "Team dinner with Bob". It does not in
// "Book dinner" and "Party supplies".
// runs are the line's date phrases.
func (l *line) namesEvening(words []string, runs []run) bool {
	if len(runs) == 0 {
		return false
	}
	if l.isFinalVerb(len(words)-1) && runs[len(runs)-1].to < len(words) {
		return false // a German errand has its verb at the end: "Kino um 7 buchen"
	}
	start := 0
	if runs[0].from == 0 { // skip a date at the beginning
		start = runs[0].to
		runs = runs[1:]
	}
	// The event must be one of the first two words, and follow no verb such as "book" or "buy".
	for i := start; i < min(start+2, len(words)) && !errands[words[i]]; i++ {
		if evenings[words[i]] {
			// If another noun follows, as in "Party supplies", the event only describes that noun.
			dateFollows := len(runs) > 0 && runs[0].from == i+1
			return i+1 == len(words) || dateFollows || prefixLen(words[i+1:], "with", "at", "in", "near", "-") > 0
		}
	}
	return false
}
