package quick

import (
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo/recur"
)

// reading is the combined meaning of a sequence of phrases. The parser copies it to backtrack.
type reading struct {
	in *Options

	marks   [8]mark
	phrases int
	alone   bool   // the text has no title, so "yesterday" is a date
	sure    int    // confidence; 2 is required. "sat" scores 1 because it may be a verb
	loose   bool   // at the beginning of a line it belongs to the title: "Monday meeting"
	unclear string // remark for the user if the reading is ambiguous

	hasDay     bool
	day        time.Time // midnight, in UTC: days are counted without a zone
	weekday    bool      // day is known by its weekday alone
	yearless   bool      // a day and a month were given without a year
	passed     time.Time // the last such day before today, if no year was given
	weekdayToo bool      // a weekday confirms the date, and so its year
	saidToday  bool
	weekend    bool // Sunday will do as well

	hasClock bool
	clock    int // minutes of the day
	midnight bool
	early    bool   // 1 to 5 o'clock, which defaults to the afternoon
	either   bool   // 6 to 10 o'clock without am or pm, which defaults to the morning
	spoken   bool   // 6 to 11 o'clock without am or pm, as in "at 8". Typed at noon, that means 20:00
	part     string // of the day: morning, afternoon, evening
	wantsDay bool   // it is a time only next to a date: 9.30 may be a price

	priority uint8
	repeat
}

// mark locates a phrase. It counts words from the end of the line, so parsers need no position argument.
type mark struct {
	kind        uint8 // index in kinds
	stays       bool
	left, words uint16
}

// kinds are the kinds of phrases, in the order in which they are tried. read reads one at the beginning of w and
// returns how many words it has, 0 for none. A negative count means that the words also stay in the title.
var kinds = [...]struct {
	Kind
	read func(r *reading, w []string) int
}{
	{Repeat, (*reading).readRepeat}, {Repeat, (*reading).readEnd}, {Date, (*reading).readDate},
	{Time, (*reading).readPart}, {Time, (*reading).readTime},
	{Priority, (*reading).readPriority},
}

// longest parses the longest prefix of w that consists of phrases, and returns its word count. A dash may separate phrases.
func (r reading) longest(w []string) (reading, int) {
	best, most, skip := r, 0, 0
	if r.phrases > 0 && at(w, 0) == "-" {
		skip = 1
	}
	if len(w) == skip || w[skip] == "" || r.phrases == len(r.marks) {
		return best, 0
	}

	var next reading
	for i := range kinds {
		next = r
		n := kinds[i].read(&next, w[skip:])
		if n == 0 {
			continue
		}

		m := mark{uint8(i), n < 0, uint16(len(w) - skip), uint16(max(n, -n))}
		next.marks[r.phrases] = m
		next.phrases++
		if longer, more := next.longest(w[skip+int(m.words):]); more > 0 && skip+int(m.words)+more > most {
			best, most = longer, skip+int(m.words)+more
		} else if skip+int(m.words) > most && next.complete() {
			best, most = next, skip+int(m.words)
		}
	}

	return best, most
}

// complete reports whether the reading has the date or time that its phrases require.
func (r *reading) complete() bool {
	return (r.hasClock || !r.wantsClock && (r.by == "" || r.part != "night")) && (r.hasDay || !r.wantsDay)
}

func (r *reading) readPriority(w []string) int {
	if p := w[0]; r.priority == 0 && len(p) == 2 && p[0] == 'p' && '1' <= p[1] && p[1] <= '9' {
		r.priority = p[1] - '0'
		return 1
	}
	return 0
}

// merge combines r with another reading of the same line. It fails if they contradict each other.
func (r *reading) merge(o *reading) bool {
	if r.phrases+o.phrases > len(r.marks) || r.hasDay && o.hasDay || r.hasClock && o.hasClock ||
		r.freq != "" && o.freq != "" || r.priority != 0 && o.priority != 0 || r.part != "" && o.part != "" {
		return false
	}

	r.in, r.sure, r.unclear = o.in, r.sure+o.sure, r.unclear+o.unclear
	r.phrases += copy(r.marks[r.phrases:], o.marks[:o.phrases])
	if o.hasDay {
		r.hasDay, r.day, r.weekday, r.yearless, r.saidToday, r.weekend = true, o.day, o.weekday, o.yearless, o.saidToday, o.weekend
		r.passed, r.weekdayToo = o.passed, o.weekdayToo
	}
	if o.hasClock {
		r.hasClock, r.clock, r.midnight, r.early, r.either, r.spoken = true, o.clock, o.midnight, o.early, o.either, o.spoken
	}
	if o.part != "" {
		r.part = o.part
	}
	if o.priority != 0 {
		r.priority = o.priority
	}
	if o.freq != "" {
		r.repeat = o.repeat
	}

	return true
}

// priorityOnly returns the reading without its dates, times and repeats, which then stay in the title.
func (r *reading) priorityOnly() reading {
	out := reading{in: r.in, priority: r.priority}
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
	if !r.partOfDay() {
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

	day, given := r.day, false
	if at, err := time.Parse(time.DateOnly, r.in.Date); err == nil && !r.hasDay {
		day, given = at, true
	} else if !r.hasDay || r.weekend && !r.in.Past && day.Equal(r.today()) {
		day = r.today()
		if r.hasClock && !r.midnight && r.clock <= r.in.At.Hour()*60+r.in.At.Minute() {
			day = day.AddDate(0, 0, 1)
			if r.weekend && day.Weekday() == time.Monday { // this weekend is over
				day = day.AddDate(0, 0, 5)
			}
		}
	}

	if r.freq != "" {
		if r.hasDay || given {
			r.endAfter(day)
		}
		rule, ok := r.rule(day.Format(time.DateOnly))
		first, fits := recur.First(rule, day)
		if !ok || !fits {
			return res, false
		}
		if end, ends := strings.CutPrefix(r.ends, ";UNTIL="); ends && end < first.Format("20060102") && !given && !r.in.Past {
			return res, false // it would end before its first date
		}
		res.Repeat = rule
		if !given {
			day = first
		}
		if r.done {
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
	y, m, d := r.in.At.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

// setDay records the date. A weekday and a date may both be given if they agree: "Mon 17 Dec".
func (r *reading) setDay(day time.Time, weekday bool) bool {
	switch {
	case day.Year() < 1 || day.Year() > 9999:
		return false
	case !r.hasDay:
		r.day, r.weekday = day, weekday
	case r.weekday == weekday || r.day.Weekday() != day.Weekday():
		return false
	case r.weekday:
		r.day, r.weekday = day, false
	}
	r.hasDay, r.weekdayToo = true, r.hasDay
	return true
}

// number parses a whole number of at most 4 digits.
func number(s string) (int, bool) {
	if !digit(s) || len(s) > 4 {
		return 0, false
	}
	n, err := strconv.Atoi(s)
	return n, err == nil
}

var small = map[string]int{
	"one": 1, "two": 2, "three": 3, "four": 4, "five": 5, "six": 6,
	"seven": 7, "eight": 8, "nine": 9, "ten": 10, "eleven": 11, "twelve": 12,
}

// count parses a number in digits or as a word.
func count(s string) (int, bool) {
	if n, ok := small[s]; ok {
		return n, true
	}
	return number(s)
}

var large = map[string]int{
	"thirteen": 13, "fourteen": 14, "fifteen": 15, "sixteen": 16, "seventeen": 17, "eighteen": 18, "nineteen": 19,
	"twenty": 20, "thirty": 30, "forty": 40, "fifty": 50, "sixty": 60, "seventy": 70, "eighty": 80, "ninety": 90,
}

// amount reads the number before a unit: 21, "a", "twenty one", "twenty-one". It returns 0 words for none.
func amount(w []string) (n, words int) {
	if n, ok := count(at(w, 0)); ok {
		return n, 1
	}
	tens, ones, joined := strings.Cut(at(w, 0), "-")
	words = 1
	if !joined {
		ones, words = at(w, 1), 2
	}
	switch n = large[tens]; {
	case n >= 20 && small[ones] > 0 && small[ones] < 10:
		return n + small[ones], words
	case n > 0 && !joined:
		return n, 1
	}
	return 1, begins(w, "a", "an")
}
