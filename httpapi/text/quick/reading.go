package quick

import (
	"strconv"
	"strings"
	"time"

	"todod/server/calendar/recur"
)

// reading is the combined meaning of a sequence of phrases. The parser copies it to backtrack.
type reading struct {
	opts *Options

	marks      [8]mark
	phrases    int
	standalone bool   // the text has no title, so "yesterday" is a date
	confidence int    // fullConfidence is required. "sat" scores 1 because it may be a verb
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

// fullConfidence is the score of a phrase that is clearly a date, a time or a repeat. Two doubtful phrases reach it together.
const fullConfidence = 2

// keptInTitle returns the result of a phrase's reader for n words that also stay in the title.
func keptInTitle(n int) int { return -n }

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
	best := r
	bestLen := 0
	dashLen := 0
	if r.phrases > 0 && wordAt(words, 0) == "-" {
		dashLen = 1
	}
	// Stop at the end of the words, at a meaningless symbol (""), or when r has no room for another phrase.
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

		length := max(n, -n) // n is negative if the words also stay in the title
		// The mark records where the phrase is, so that its words can be labelled and removed from the title later.
		m := mark{kind: uint8(i), stays: n < 0, fromEnd: uint16(len(words) - dashLen), words: uint16(length)}
		trial.marks[r.phrases] = m
		trial.phrases++

		end := dashLen + int(m.words)
		longer, restLen := trial.readLongest(words[end:])
		if restLen > 0 && end+restLen > bestLen {
			best, bestLen = longer, end+restLen
		} else if end > bestLen && trial.complete() { // some phrases need another, as "9.30" needs a date
			best, bestLen = trial, end
		}
	}

	return best, bestLen
}

// complete reports whether the reading has the date or time that its phrases require.
func (r *reading) complete() bool {
	if r.needsDay && !r.hasDay {
		return false
	}
	repeatsAtNight := r.byParts != "" && r.dayPart == "night"
	needsClock := r.needsClock || repeatsAtNight
	return r.hasClock || !needsClock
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
	switch {
	case r.phrases+other.phrases > len(r.marks),
		r.hasDay && other.hasDay,
		r.hasClock && other.hasClock,
		r.freq != "" && other.freq != "",
		r.priority != 0 && other.priority != 0,
		r.dayPart != "" && other.dayPart != "":
		return false
	}

	r.opts = other.opts
	r.confidence += other.confidence
	r.ambiguity += other.ambiguity
	r.phrases += copy(r.marks[r.phrases:], other.marks[:other.phrases])
	if other.hasDay {
		r.hasDay = true
		r.day = other.day
		r.weekdayOnly = other.weekdayOnly
		r.yearless = other.yearless
		r.saidToday = other.saidToday
		r.weekend = other.weekend
		r.pastDay = other.pastDay
		r.weekdayConfirms = other.weekdayConfirms
	}
	if other.hasClock {
		r.hasClock = true
		r.clock = other.clock
		r.midnight = other.midnight
		r.earlyHour = other.earlyHour
		r.mayBeEvening = other.mayBeEvening
		r.casualHour = other.casualHour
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
	if !r.dated() { // no date, time or repeat was typed
		return res, true
	}
	if !r.applyDayPart() { // turns "8 in the evening" into 20:00
		return res, false
	}

	if remark := r.chooseYear(); remark != "" { // for a date that was typed without a year
		res.Remarks = []string{remark}
	}
	res.Yearless = r.yearless
	r.midnight = r.midnight && r.freq == "" // "every day at midnight" means 00:00 of each day
	if r.yearless && r.freq == "YEARLY" && r.interval == 1 && r.month == 0 && r.day.Format("01-02") == "02-29" {
		// Read it as "every 29 Feb", which does not wait for a leap year.
		r.day = r.today()
		r.month = time.February
		r.monthDays = []int{29}
	}

	day, fromOptions := r.startDay() // fromOptions: the to-do already has this date, and keeps it
	if r.freq != "" {
		if r.hasDay || fromOptions {
			r.endAfter(day) // chooses the year of an end such as "until 31 Jan"
		}
		rule, ok := r.rule(day.Format(time.DateOnly))
		first, fits := recur.First(rule, day)
		if !ok || !fits {
			return res, false
		}
		until, hasUntil := strings.CutPrefix(r.endPart, ";UNTIL=")
		endsBeforeFirst := hasUntil && until < first.Format("20060102")
		// A repeat that is already over is accepted only for a to-do with a known date, or if the text may name the
		// past.
		if endsBeforeFirst && !fromOptions && !r.opts.Past {
			return res, false
		}
		res.Repeat = rule
		if !fromOptions {
			day = first // "every friday" is first due on a Friday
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

// startDay returns the day that was typed, else Options.Date, else today. fromOptions reports the second case.
// If today is only implied and the typed time has passed, it returns the next day that fits.
func (r *reading) startDay() (day time.Time, fromOptions bool) {
	known, err := time.Parse(time.DateOnly, r.opts.Date)
	if err == nil && !r.hasDay {
		return known, true
	}
	// "this weekend", typed on a weekend, does not insist on today: a later day will do if the time has passed.
	weekendIsToday := r.weekend && !r.opts.Past && r.day.Equal(r.today())
	if r.hasDay && !weekendIsToday {
		return r.day, false
	}

	day = r.today()
	// r.clock counts minutes. "midnight" means the end of the day, so it has never passed.
	timeHasPassed := r.hasClock && !r.midnight && r.clock <= r.opts.At.Hour()*60+r.opts.At.Minute()
	if timeHasPassed {
		day = day.AddDate(0, 0, 1)
		if r.weekend && day.Weekday() == time.Monday { // this weekend is over, so take next Saturday
			day = day.AddDate(0, 0, 5)
		}
	}
	return day, false
}

func (r *reading) today() time.Time {
	y, m, d := r.opts.At.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

// setDate is setDay for a day that is known by more than its weekday.
func (r *reading) setDate(day time.Time) bool { return r.setDay(day, false) }

// setDay records the date, and reports false if it is out of range or conflicts with an earlier one. weekdayOnly says that
// only a weekday was typed. A weekday and a date may both be given if they agree: "Mon 17 Dec".
func (r *reading) setDay(day time.Time, weekdayOnly bool) bool {
	switch {
	case day.Year() < 1 || day.Year() > 9999:
		return false
	case !r.hasDay:
		r.day = day
		r.weekdayOnly = weekdayOnly
	case r.weekdayOnly == weekdayOnly || r.day.Weekday() != day.Weekday(): // two of a kind, or they disagree
		return false
	case r.weekdayOnly: // the date replaces the weekday
		r.day = day
		r.weekdayOnly = false
	}
	r.weekdayConfirms = r.hasDay // with an earlier day, a weekday and a date were both given and agree
	r.hasDay = true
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
		ones = wordAt(words, 1)
		wordCount = 2
	}
	n = largeNumbers[tens]
	switch {
	case n >= 20 && smallNumbers[ones] > 0 && smallNumbers[ones] < 10:
		return n + smallNumbers[ones], wordCount
	case n > 0 && !hyphenated:
		return n, 1
	}
	return 1, prefixLen(words, "a", "an")
}
