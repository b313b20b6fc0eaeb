package quick

import (
	"fmt"
	"slices"
	"strconv"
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
	if r.freq != "" {
		return 0
	}
	r.interval, r.confidence = 1, r.confidence+2

	if unit, ok := repeatUnits[words[0]]; ok && strings.HasSuffix(words[0], "ly") {
		r.freq, r.interval, r.mayBeTitle = unit.freq, unit.interval, true
		return 1 + r.readOn(words[1:])
	}

	if n := tooOften(words); n > 0 {
		r.freq = "DAILY" // a placeholder, since an ambiguous reading is never used
		r.ambiguity = fmt.Sprintf("%q is no repeat that a to-do can have: it needs days, such as \"every day\" or \"every 1st and 15th\"",
			strings.Join(words[:n], " "))
		return n
	}

	if n := prefixLen(words, "at the end of every month", "at the end of each month",
		"end of every month", "end of each month", "every end of month"); n > 0 {
		r.freq, r.monthDays = "MONTHLY", []int{-1}
		return n
	}

	everyLen := prefixLen(words, "every alternate", "alternate")
	if everyLen > 0 && everyLen < len(words) {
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

	r.fromCompletion = strings.HasSuffix(words[0], "!") // every!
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
	if n = prefixLen(words, "every", "each"); n == 0 {
		return 0
	}
	n += prefixLen(words[n:], "few", "couple of", "half")
	if _, ok := parseCount(wordAt(words, n)); ok {
		n++
	}
	if unit, ok := spanUnits[strings.TrimSuffix(wordAt(words, n), "s")]; ok && (unit.minutes > 0 || n > 1 && !startsWithDigit(words[n-1]) && smallNumbers[words[n-1]] == 0) {
		return n + 1
	}
	return 0
}

// everyUnit reads what follows "every" into r: "day", "2 weeks", "other month" or "2nd week", with any days such as
// "on friday". It returns the number of words read, 0 for none.
func (r *reading) everyUnit(words []string) int {
	n, interval := 0, 1
	if c, ok := r.everyCount(words[0]); ok {
		n, interval = 1, c
	}
	unit, ok := repeatUnits[strings.TrimSuffix(wordAt(words, n), "s")]
	if part := wordAt(words, n); n == 0 && (part == "morning" || part == "evening" || part == "afternoon" || part == "night") {
		r.freq, r.dayPart = "DAILY", part
		return 1
	}
	if !ok || interval == 0 || strings.HasSuffix(wordAt(words, n), "ly") {
		return 0
	}
	r.freq, r.interval = unit.freq, unit.interval*interval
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
func (r *reading) readOn(words []string) int {
	onLen := prefixLen(words, "on")
	if r.freq == "MONTHLY" {
		if n := prefixLen(words[onLen:], monthEnds...); n > 0 {
			r.monthDays = []int{-1}
			return onLen + n
		}
		if _, _, n, _ := monthDay(append(words[min(1, len(words)):len(words):len(words)], "")); n > 0 && (onLen > 0 || words[0] == "bis") {
			return 0 // the first or the last date
		}
		// "monatlich bis zum 3." names the day, not the end.
		if _, ok := parseOrdinal(wordAt(words, 1)); ok && words[0] == "bis" || prefixLen(words, "by the last") > 0 {
			onLen = 1
		}
	}

	if onLen == len(words) {
		return 0
	}

	trial := *r
	n := 0
	switch r.freq {
	case "WEEKLY":
		n = trial.onWeekdays(words[onLen:])
	case "MONTHLY":
		if n = trial.onExactDays(words[onLen:]); n == 0 {
			n = trial.onPlaces(words[onLen:])
		}
		the := prefixLen(words[onLen:], "the")
		if day, ok := parseDayNumber(wordAt(words, onLen+the)); n == 0 && ok && onLen > 0 && months[wordAt(words, onLen+the+1)] == 0 {
			trial.monthDays, n = []int{day}, the+1
		}
		if _, ok := weekdays[words[onLen]]; n == 0 && ok && !startsWithDigit(wordAt(words, onLen+1)) && months[wordAt(words, onLen+1)] == 0 {
			trial.ambiguity, n = fmt.Sprintf("a month has several of that weekday: write \"every 1st %[1]s\" or \"every %[1]s\"", words[onLen]), 1
		}
	case "YEARLY":
		if n = trial.onPlaces(words[onLen:]); n == 0 || prefixLen(words[onLen+n:], "of", "in") == 0 || months[wordAt(words, onLen+n+1)] == 0 {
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

// onExactDays reads "day 31" or "days 1 and 15" into a monthly repeat, and returns the number of words read, 0 for none.
// "day 31" skips shorter months, whereas "the 31st" means the last day of each month.
func (r *reading) onExactDays(words []string) int {
	n := prefixLen(words, "day", "days")
	end, days := 0, []string(nil)
	for ; n > 0 && n < len(words); n++ {
		if day, ok := parseNumber(words[n]); ok && 1 <= day && day <= 31 {
			days, end = append(days, words[n]), n+1
		} else if words[n] != "and" {
			break
		}
	}
	if end > 0 {
		r.byParts = ";BYMONTHDAY=" + strings.Join(days, ",")
	}
	return end
}

// everyWeekday reads what follows "every" into r: "monday and friday", "weekday", "other tuesday", "2 fridays".
// It returns the number of words read, 0 for none.
func (r *reading) everyWeekday(words []string) int {
	intervalLen := 0
	if c, ok := parseCount(words[0]); ok || words[0] == "other" {
		intervalLen, r.interval = 1, max(c, 1)
		if words[0] == "other" {
			r.interval = 2
		}
	}
	if words[0] == "second" && prefixLen(words[min(2, len(words)):], ofTheMonth...) == 0 && prefixLen(words[min(2, len(words)):], ofEachMonth...) == 0 {
		intervalLen, r.interval = 1, 2 // every other; "every 2nd tuesday" is monthly
	}
	daysLen := r.onWeekdays(words[intervalLen:])
	if daysLen == 0 || r.interval == 0 || intervalLen > 0 && slices.Contains(weekdayGroups, words[intervalLen]) {
		return 0
	}
	r.freq = "WEEKLY"
	return intervalLen + daysLen
}

// weekdayGroups are the words for several weekdays.
var weekdayGroups = []string{"weekday", "weekdays", "workday", "workdays", "weekend", "weekends"}

// onWeekdays reads a range of weekdays, or a list separated by commas, "and" or spaces.
func (r *reading) onWeekdays(words []string) int {
	list, n := weekdayList(words)
	if n == 0 {
		return 0
	}
	r.byParts = ";BYDAY=" + byDays(list)
	return n
}

// weekdayList reads weekdays such as "mon and wed", "mon to fri" or "weekends". It returns each day that they cover, and
// the number of words read.
func weekdayList(words []string) (list []time.Weekday, n int) {
	if slices.Contains(weekdayGroups, wordAt(words, 0)) {
		if strings.HasPrefix(words[0], "weekend") {
			return []time.Weekday{6, 0}, 1
		}
		return []time.Weekday{1, 2, 3, 4, 5}, 1
	}

	inRange := false
	for i, word := range words {
		if n > 0 && (word == "and" || word == "&") {
			continue
		}
		if n > 0 && (word == "-" || word == "to" || word == "through") && !inRange {
			inRange = true
			continue
		}

		days, isRange := weekdaysOf(word)
		if days == nil || isRange && len(list) > 0 {
			break
		}
		if inRange || isRange {
			first := days[0]
			if inRange {
				first = list[len(list)-1]
			}
			last := days[len(days)-1]
			for days = nil; first != last; first = (first + 1) % 7 {
				days = append(days, first)
			}
			days, inRange = append(days, last), false
		}

		list, n = append(list, days...), i+1
	}
	return list, n
}

// weekdaysOf reads one word: monday, mondays, mon,wed and mon/wed; and mon-fri, which is a range.
func weekdaysOf(word string) (list []time.Weekday, isRange bool) {
	for _, name := range strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune(",/&+-–", c) }) {
		d, ok := weekdays[name]
		if !ok {
			if d, ok = weekdays[strings.TrimSuffix(name, "s")]; !ok {
				return nil, false
			}
		}
		list = append(list, d)
	}
	return list, len(list) == 2 && strings.ContainsAny(word, "-–")
}

var (
	ofTheMonth  = []string{"of the month", "in the month", "of a month"}
	ofEachMonth = []string{"of every month", "of each month", "in every month", "in each month", "every month", "each month", "monthly"}
)

// everyPlace reads what follows "every" into r: "15th", "1st and 15th", "last day of the month", "1st and 3rd monday".
// It returns the number of words read, 0 for none.
func (r *reading) everyPlace(words []string) int {
	n := r.onPlaces(words)
	if n == 0 || wordAt(words, n) == "of" && months[wordAt(words, n+1)] == 0 {
		return 0
	}
	r.freq = "MONTHLY"
	if month := months[wordAt(words, n+1)]; month != 0 && (words[n] == "of" || words[n] == "in") {
		r.freq, r.month = "YEARLY", month
		return n + 2
	}
	if months[wordAt(words, n)] != 0 { // "every 19th Dec" is left to everyDate
		return 0
	}
	return n
}

// onPlaces reads the days of a month into a repeat: "the 1st and 15th", "last day", "2nd tuesday", "1st and 3rd monday",
// "last weekday". It returns the number of words read, 0 for none.
func (r *reading) onPlaces(words []string) int {
	var nths []int
	var days []string
	n, end := 0, 0
	for ; n < len(words); n++ {
		word := words[n]
		place, isPlace := positionWords[word]
		day, isDay := parseOrdinal(word)
		switch list, more := weekdayList(words[n : n+1]); {
		case end > 0 && (word == "and" || word == "&"), word == "the":
			continue
		case isPlace && (n == 0 || end == n || words[n-1] != "last"), isDay:
			if isDay {
				place = day
			}
			nths, end = append(nths, place), n+1
			continue
		case word == "day" && n > 0 && positionWords[words[n-1]] < 0:
			nths, end = append(nths[:len(nths)-1], positionWords[words[n-1]]-31), n+1 // distinct from -1, a "last" without a noun yet
			continue
		case more > 0 && len(nths) > 0 && len(list) == 5 && len(nths) == 1 && days == nil: // the last weekday
			r.byParts = ";BYDAY=MO,TU,WE,TH,FR;BYSETPOS=" + strconv.Itoa(nths[0])
			return n + 1 + prefixLen(words[n+1:], append(ofTheMonth, ofEachMonth...)...)
		case more > 0 && len(nths) > 0 && len(list) == 1 && !strings.HasSuffix(word, "days"):
			for _, nth := range nths {
				if nth > 5 || nth < -5 {
					return 0
				}
				days = append(days, strconv.Itoa(nth)+byDay[list[0]])
			}
			nths, end = nil, n+1
			continue
		}
		break
	}

	if end == 0 || days != nil && nths != nil {
		return 0
	}

	needsNoun := r.freq == "" || !slices.Contains(words[:end], "the") || end < len(words) && prefixLen(words[end:], "at", "starting", "until", "for") == 0
	for i, nth := range nths {
		if nth < -31 {
			nths[i] += 31
		} else if nth < 0 && needsNoun { // "every month on the last" needs none
			return 0
		}
	}

	r.monthDays = nths
	if days != nil {
		r.byParts = ";BYDAY=" + strings.Join(days, ",")
	}
	return end + prefixLen(words[end:], append(ofTheMonth, ofEachMonth...)...)
}

// everyDate reads "19 Dec".
func (r *reading) everyDate(words []string) int {
	day, month, n, isRange := monthDay(words)
	if n == 0 || isRange {
		return 0
	}
	if _, ok := nextOn(r.today(), month, day); !ok {
		return 0
	}
	r.freq, r.month, r.monthDays = "YEARLY", month, []int{day}
	return n
}

// everyMonth reads "january on the 15th" and "may on the last friday".
func (r *reading) everyMonth(words []string) int {
	if months[words[0]] == 0 || wordAt(words, 1) != "on" {
		return 0
	}
	r.freq, r.month = "YEARLY", months[words[0]]
	if n := r.onPlaces(words[2:]); n > 0 {
		return 2 + n
	}
	return 0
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
		if !plural && (len(list) == 1 || consecutive && len(list) == 2 || slices.Contains(weekdayGroups, words[0])) {
			return 0
		}
		r.freq, r.mayBeTitle, r.needsClock = "WEEKLY", true, consecutive && !plural
		return onLen + r.onWeekdays(words[:n])
	}

	original := *r
	n := r.onPlaces(words)
	if n == 0 {
		return 0
	}

	r.freq = "MONTHLY"
	lastWords := strings.Join(words[max(0, n-3):n], " ")
	switch several := len(r.monthDays) > 1 || strings.Contains(r.byParts, ","); {
	case several && !strings.Contains(r.byParts, "BYSETPOS"):
		r.mayBeTitle = true
		if r.byParts == "" && onLen == 0 {
			r.confidence-- // "1st and 2nd" need not be days
		}
	// "of each month" clearly repeats, but "of the month" need not.
	case slices.ContainsFunc(ofEachMonth, func(s string) bool { return strings.HasSuffix(lastWords, s) }):
	case slices.ContainsFunc(ofTheMonth, func(s string) bool { return strings.HasSuffix(lastWords, s) }):
		r.ambiguity = fmt.Sprintf("%q can be once or every month: write \"every\" before it, or the date", strings.Join(words[:n], " "))
	default:
		*r = original
		return 0
	}
	return onLen + n
}
