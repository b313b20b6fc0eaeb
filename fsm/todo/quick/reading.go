package quick

import (
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo/recur"
)

// reading is the combined meaning of a sequence of phrases. The parser copies it to backtrack.
type reading struct {
	opts *Options

	marks      [8]mark
	phrases    int
	standalone bool   // the text has no title, so "yesterday" is a date
	confidence int    // confidence; 2 is required. "sat" scores 1 because it may be a verb
	mayBeTitle bool   // at the beginning of a line it belongs to the title: "Monday meeting"
	ambiguity  string // remark for the user if the reading is ambiguous

	hasDay          bool
	day             time.Time // midnight, in UTC: days are counted without a zone
	weekdayOnly     bool      // day is known by its weekday alone
	yearless        bool      // a day and a month were given without a year
	pastDay         time.Time // the last such day before today, if no year was given
	weekdayConfirms bool      // a weekday confirms the date, and so its year
	saidToday       bool
	weekend         bool // Sunday will do as well

	hasClock     bool
	clock        int // minutes of the day
	midnight     bool
	earlyHour    bool   // 1 to 5 o'clock, which defaults to the afternoon
	mayBeEvening bool   // 6 to 10 o'clock without am or pm, which defaults to the morning
	casualHour   bool   // 6 to 11 o'clock without am or pm, as in "at 8". Typed at noon, that means 20:00
	dayPart      string // of the day: morning, afternoon, evening
	needsDay     bool   // it is a time only next to a date: 9.30 may be a price

	priority uint8
	repeat
}

// mark locates a phrase. It counts words from the end of the line, so parsers need no position argument.
type mark struct {
	kind           uint8 // index in kinds
	stays          bool
	fromEnd, words uint16
}

// kinds are the kinds of phrases, in the order in which they are tried. read reads one at the beginning of words and
// returns how many words it has, 0 for none. A negative count means that the words also stay in the title.
var kinds = [...]struct {
	Kind
	read func(r *reading, w []string) int
}{
	{Repeat, (*reading).readRepeat}, {Repeat, (*reading).readEnd}, {Date, (*reading).readDate},
	{Time, (*reading).readPart}, {Time, (*reading).readTime},
	{Priority, (*reading).readPriority},
}

// readLongest reads as many words as possible as date, time, repeat and priority phrases, and returns r with their
// meaning and the number of words. It tries each kind of phrase and recurses on the rest. A dash may separate phrases.
func (r reading) readLongest(words []string) (reading, int) {
	best, bestLen, dashLen := r, 0, 0
	if r.phrases > 0 && wordAt(words, 0) == "-" {
		dashLen = 1
	}
	if len(words) == dashLen || words[dashLen] == "" || r.phrases == len(r.marks) {
		return best, 0
	}

	var trial reading
	for i := range kinds {
		trial = r
		n := kinds[i].read(&trial, words[dashLen:])
		if n == 0 {
			continue
		}

		m := mark{uint8(i), n < 0, uint16(len(words) - dashLen), uint16(max(n, -n))}
		trial.marks[r.phrases] = m
		trial.phrases++
		if longer, restLen := trial.readLongest(words[dashLen+int(m.words):]); restLen > 0 && dashLen+int(m.words)+restLen > bestLen {
			best, bestLen = longer, dashLen+int(m.words)+restLen
		} else if dashLen+int(m.words) > bestLen && trial.complete() {
			best, bestLen = trial, dashLen+int(m.words)
		}
	}

	return best, bestLen
}

// complete reports whether the reading has the date or time that its phrases require.
func (r *reading) complete() bool {
	return (r.hasClock || !r.needsClock && (r.byParts == "" || r.dayPart != "night")) && (r.hasDay || !r.needsDay)
}

func (r *reading) readPriority(words []string) int {
	if p := words[0]; r.priority == 0 && len(p) == 2 && p[0] == 'p' && '1' <= p[1] && p[1] <= '9' {
		r.priority = p[1] - '0'
		return 1
	}
	return 0
}

// merge adds another reading of the same line to r, such as a time to a date. It reports false if both give the same
// field, or if they have too many phrases.
func (r *reading) merge(other *reading) bool {
	if r.phrases+other.phrases > len(r.marks) || r.hasDay && other.hasDay || r.hasClock && other.hasClock ||
		r.freq != "" && other.freq != "" || r.priority != 0 && other.priority != 0 || r.dayPart != "" && other.dayPart != "" {
		return false
	}

	r.opts, r.confidence, r.ambiguity = other.opts, r.confidence+other.confidence, r.ambiguity+other.ambiguity
	r.phrases += copy(r.marks[r.phrases:], other.marks[:other.phrases])
	if other.hasDay {
		r.hasDay, r.day, r.weekdayOnly, r.yearless, r.saidToday, r.weekend = true, other.day, other.weekdayOnly, other.yearless, other.saidToday, other.weekend
		r.pastDay, r.weekdayConfirms = other.pastDay, other.weekdayConfirms
	}
	if other.hasClock {
		r.hasClock, r.clock, r.midnight, r.earlyHour, r.mayBeEvening, r.casualHour = true, other.clock, other.midnight, other.earlyHour, other.mayBeEvening, other.casualHour
	}
	if other.dayPart != "" {
		r.dayPart = other.dayPart
	}
	if other.priority != 0 {
		r.priority = other.priority
	}
	if other.freq != "" {
		r.repeat = other.repeat
	}

	return true
}

// priorityOnly returns the reading without its dates, times and repeats, which then stay in the title.
func (r *reading) priorityOnly() reading {
	out := reading{opts: r.opts, priority: r.priority}
	for _, m := range r.marks[:r.phrases] {
		if kinds[m.kind].Kind == Priority {
			out.marks[0], out.phrases = m, 1
		}
	}
	return out
}

// dated reports whether the reading has a date, a time or a repeat.
func (r *reading) dated() bool { return r.hasDay || r.hasClock || r.freq != "" }

// resolve computes the final date, time and repeat rule. It fails if they conflict or the repeat never matches.
func (r *reading) resolve() (Result, bool) {
	res := Result{Priority: r.priority}
	if !r.dated() {
		return res, true
	}
	if !r.applyDayPart() {
		return res, false
	}

	if remark := r.chooseYear(); remark != "" {
		res.Remarks = []string{remark}
	}
	res.Yearless = r.yearless
	r.midnight = r.midnight && r.freq == "" // "every day at midnight" means 00:00 of each day
	if r.yearless && r.freq == "YEARLY" && r.interval == 1 && r.month == 0 && r.day.Format("01-02") == "02-29" {
		r.day, r.month, r.monthDays = r.today(), time.February, []int{29} // as "every 29 Feb", which does not wait for a leap year
	}

	day, fromOptions := r.day, false
	if at, err := time.Parse(time.DateOnly, r.opts.Date); err == nil && !r.hasDay {
		day, fromOptions = at, true
	} else if !r.hasDay || r.weekend && !r.opts.Past && day.Equal(r.today()) {
		day = r.today()
		if r.hasClock && !r.midnight && r.clock <= r.opts.At.Hour()*60+r.opts.At.Minute() {
			day = day.AddDate(0, 0, 1)
			if r.weekend && day.Weekday() == time.Monday { // this weekend is over
				day = day.AddDate(0, 0, 5)
			}
		}
	}

	if r.freq != "" {
		if r.hasDay || fromOptions {
			r.endAfter(day)
		}
		rule, ok := r.rule(day.Format(time.DateOnly))
		first, fits := recur.First(rule, day)
		if !ok || !fits {
			return res, false
		}
		if end, ends := strings.CutPrefix(r.endPart, ";UNTIL="); ends && end < first.Format("20060102") && !fromOptions && !r.opts.Past {
			return res, false // it would end before its first date
		}
		res.Repeat = rule
		if !fromOptions {
			day = first
		}
		if r.fromCompletion {
			res.RepeatFrom = "done"
		}
	}

	if r.midnight {
		day = day.AddDate(0, 0, 1) // midnight at the end of the day
	}
	res.Date = day.Format(time.DateOnly)
	if r.hasClock {
		res.Time = time.Date(2000, 1, 1, 0, r.clock, 0, 0, time.UTC).Format("15:04")
	}
	return res, day.Year() <= 9999
}

func (r *reading) today() time.Time {
	y, m, d := r.opts.At.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

// setDay records the date, and reports false if it is out of range or conflicts with an earlier one. weekdayOnly says that
// only a weekday was typed. A weekday and a date may both be given if they agree: "Mon 17 Dec".
func (r *reading) setDay(day time.Time, weekdayOnly bool) bool {
	switch {
	case day.Year() < 1 || day.Year() > 9999:
		return false
	case !r.hasDay:
		r.day, r.weekdayOnly = day, weekdayOnly
	case r.weekdayOnly == weekdayOnly || r.day.Weekday() != day.Weekday(): // two of a kind, or they disagree
		return false
	case r.weekdayOnly: // the date replaces the weekday
		r.day, r.weekdayOnly = day, false
	}
	r.hasDay, r.weekdayConfirms = true, r.hasDay
	return true
}

// parseNumber parses a whole number of at most 4 digits.
func parseNumber(s string) (int, bool) {
	if !startsWithDigit(s) || len(s) > 4 {
		return 0, false
	}
	n, err := strconv.Atoi(s)
	return n, err == nil
}

var smallNumbers = map[string]int{
	"one": 1, "two": 2, "three": 3, "four": 4, "five": 5, "six": 6,
	"seven": 7, "eight": 8, "nine": 9, "ten": 10, "eleven": 11, "twelve": 12,
}

// parseCount parses a number in digits or as a word.
func parseCount(s string) (int, bool) {
	if n, ok := smallNumbers[s]; ok {
		return n, true
	}
	return parseNumber(s)
}

var largeNumbers = map[string]int{
	"thirteen": 13, "fourteen": 14, "fifteen": 15, "sixteen": 16, "seventeen": 17, "eighteen": 18, "nineteen": 19,
	"twenty": 20, "thirty": 30, "forty": 40, "fifty": 50, "sixty": 60, "seventy": 70, "eighty": 80, "ninety": 90,
}

// readAmount reads the number before a unit: 21, "a", "twenty one", "twenty-one". wordCount is 0 for none.
func readAmount(words []string) (n, wordCount int) {
	if n, ok := parseCount(wordAt(words, 0)); ok {
		return n, 1
	}
	tens, ones, hyphenated := strings.Cut(wordAt(words, 0), "-")
	wordCount = 1
	if !hyphenated {
		ones, wordCount = wordAt(words, 1), 2
	}
	switch n = largeNumbers[tens]; {
	case n >= 20 && smallNumbers[ones] > 0 && smallNumbers[ones] < 10:
		return n + smallNumbers[ones], wordCount
	case n > 0 && !hyphenated:
		return n, 1
	}
	return 1, prefixLen(words, "a", "an")
}
