package quick

import (
	"strings"
	"time"
)

var weekdays = map[string]time.Weekday{
	"monday": 1, "mon": 1, "tuesday": 2, "tue": 2, "tues": 2,
	"wednesday": 3, "wed": 3, "weds": 3, "thursday": 4, "thu": 4, "thur": 4, "thurs": 4,
	"friday": 5, "fri": 5, "saturday": 6, "sat": 6, "sunday": 0, "sun": 0,
}

// ambiguousWeekdays are the weekday abbreviations that are also ordinary words.
var ambiguousWeekdays = set("sat sun wed")

// names lists the fixed phrases for relative days.
var names = []struct {
	texts []string
	day   func(today time.Time) time.Time
}{
	{[]string{"today", "later today", "2day", "eod", "end of day", "end of the day"}, days(0)},
	{[]string{"tomorrow", "tmr", "tmrw", "tmw", "tomo", "2moro", "2morrow"}, days(1)},
	{[]string{"the day after tomorrow", "day after tomorrow"}, days(2)},
	{[]string{"end of week", "end of the week", "end of this week", "eow"}, inWeek(0, 6)},
	{[]string{"this weekend", "the weekend", "at the weekend"}, inWeek(0, 5)},
	{[]string{"next weekend"}, inWeek(1, 5)},
	{[]string{"next week", "start of next week", "beginning of next week"}, inWeek(1, 0)},
	{[]string{"end of next week"}, inWeek(1, 6)},
	{[]string{"next month", "start of next month", "beginning of next month"}, func(t time.Time) time.Time { return firstOf(t, 1) }},
	{[]string{"end of month", "end of the month", "at the end of the month", "end of this month", "eom"},
		func(t time.Time) time.Time { return firstOf(t, 1).AddDate(0, 0, -1) }},
	{[]string{"end of next month"}, func(t time.Time) time.Time { return firstOf(t, 2).AddDate(0, 0, -1) }},
	{[]string{"next year"}, func(t time.Time) time.Time { return firstOf(t, 13-int(t.Month())) }},
	{[]string{"end of year", "end of the year", "end of this year", "eoy"}, func(t time.Time) time.Time {
		return firstOf(t, 13-int(t.Month())).AddDate(0, 0, -1)
	}},
}

func days(n int) func(time.Time) time.Time {
	return func(today time.Time) time.Time { return today.AddDate(0, 0, n) }
}

// inWeek returns a function that finds a weekday (0 is Monday) in the week that is the given number of weeks ahead.
func inWeek(weeks, day int) func(time.Time) time.Time {
	return func(today time.Time) time.Time { return today.AddDate(0, 0, 7*weeks+day-sinceMonday(today.Weekday())) }
}

func sinceMonday(d time.Weekday) int { return int(d+6) % 7 }

// firstOf returns the first of the month that is the given number of months after day.
func firstOf(day time.Time, months int) time.Time {
	return time.Date(day.Year(), day.Month()+time.Month(months), 1, 0, 0, 0, 0, time.UTC)
}

// dateForms are the parsers for dates. said is true if a word such as "on" or "due" introduced the date.
var dateForms = []func(r *reading, w []string, said bool) int{
	(*reading).readRange, (*reading).readName, (*reading).readWeekday, (*reading).readDigits,
	(*reading).readMonthDay, (*reading).readDayOfMonth, (*reading).readSpan,
}

// readDate reads a date with an optional introductory word such as "on" or "due".
func (r *reading) readDate(w []string) int {
	if n := begins(w, "by eod", "eod", "by end of day", "end of day", "by cob", "cob", "by close of business"); n > 0 && n < len(w) {
		if next := *r; next.readDate(w[n:]) > 0 { // end of day friday
			n += r.readDate(w[n:])
			return n
		}
	}

	said := begins(w, "due on", "due by", "due", "on", "by", "starting on", "starting from", "starting", "beginning", "am", "bis", "le")
	if r.freq != "" && said == 0 {
		said = begins(w, "from")
	}
	if said == len(w) {
		return 0
	}

	var next reading
	for _, form := range dateForms {
		next = *r
		if n := form(&next, w[said:], said > 0); n != 0 {
			next.sure = min(next.sure, r.sure+2)
			if w[0] == "due" && next.yearless && next.isRecent(next.passed) { // it is overdue
				next.day, next.yearless, next.passed = next.passed, false, time.Time{}
			}
			*r = next
			if n < 0 {
				return n - said
			}
			return n + said
		}
	}
	return 0
}

// notPassed returns today in place of an earlier day, unless the text may name the past. So on a Sunday "this weekend" is today.
func (r *reading) notPassed(day time.Time) time.Time {
	if day.Before(r.today()) && !r.in.Past {
		return r.today()
	}
	return day
}

func (r *reading) readName(w []string, _ bool) int {
	if r.alone && w[0] == "yesterday" && r.setDay(r.today().AddDate(0, 0, -1), false) {
		r.sure += 2
		return 1
	}

	if n := begins(w, "next week on", "next week"); n > 0 {
		if _, ok := weekdays[at(w, n)]; ok {
			return 0 // readWeekday reads it
		}
	}

	the := begins(w, "the end") / 2
	for _, name := range names {
		if n := begins(w[the:], name.texts...); n > 0 && r.setDay(r.notPassed(name.day(r.today())), false) {
			r.sure += 2
			r.saidToday, r.weekend = w[the+n-1] == "today", w[the+n-1] == "weekend"
			return the + n
		}
	}

	n := begins(w, "end of", "the end of")
	if month := months[at(w, n)]; n > 0 && month != 0 {
		first := firstOf(r.today(), (int(month-r.today().Month())+12)%12)
		r.sure += 2
		if r.setDay(first.AddDate(0, 1, -1), false) {
			r.passed = first.AddDate(-1, 1, -1)
			return n + 1
		}
	}
	return 0
}

// readWeekday reads "friday", "next friday", "this friday" and "friday next week".
func (r *reading) readWeekday(w []string, said bool) int {
	n, weeks := 0, -1
	switch w[0] {
	case "this", "coming":
		n, weeks = 1, 0
	case "upcoming":
		n = 1
	case "next":
		n, weeks = 1, 1
	}
	if weeks >= 0 && at(w, n) == "week" {
		n++
		n += begins(w[n:], "on")
	} else if w[0] == "this" {
		n += begins(w[n:], "coming")
		weeks = -1
	}

	wd, ok := weekdays[at(w, n)]
	if !ok {
		return 0
	}

	today := r.today()
	ahead := (int(wd) - int(today.Weekday()) + 7) % 7
	if (n == 0 || w[0] == "upcoming") && ahead == 0 {
		ahead = 7 // today's weekday means next week
	}
	if n == 0 {
		r.loose = r.loose || !said
		if m := begins(w[1:], "next week", "of next week"); m > 0 {
			n, weeks, r.loose = m, 1, false
		} else if m := begins(w[1:], "this week", "of this week"); m > 0 {
			n, weeks, r.loose = m, 0, false
		}
	}

	later := 0
	if weeks < 0 {
		if later = begins(w[n+1:], "week", "fortnight"); later > 0 { // British usage
			ahead += map[string]int{"week": 7, "fortnight": 14}[w[n+1]]
			r.loose = false
		}
	}
	if weeks >= 0 {
		ahead = 7*weeks + sinceMonday(wd) - sinceMonday(today.Weekday())
	}
	if ahead < 0 && !r.in.Past { // that day of this week has passed, or the writer's week begins on Sunday
		ahead += 7
	}

	if r.hasDay && said || !r.setDay(today.AddDate(0, 0, ahead), weeks < 0) {
		return 0
	}
	r.sure += 2
	if n == 0 && !said && ambiguousWeekdays[w[0]] {
		r.sure--
	}
	return n + 1 + later
}

// readDayOfMonth reads "the 19th", "first monday of january" and "last day of january".
func (r *reading) readDayOfMonth(w []string, said bool) int {
	today := r.today()
	i := begins(w, "the")
	place, isPlace := places[at(w, i)]
	if wd, ok := weekdays[at(w, i+1)]; (ok || at(w, i+1) == "day" && place == -1) && isPlace && (at(w, i+2) == "of" || at(w, i+2) == "in") {
		month, n := months[at(w, i+3)], i+4
		first := firstOf(today, (int(month-today.Month())+12)%12)
		if m := begins(w[i+3:], "next month"); m > 0 {
			first, n = firstOf(today, 1), i+3+m
		} else if month == 0 {
			return 0
		}

		year := r.year(at(w, n))
		if year != 0 && month != 0 {
			first, n = time.Date(year, month, 1, 0, 0, 0, 0, time.UTC), n+1
		}
		day := first.AddDate(0, 1, -1)
		if ok {
			day = nthOf(first, place, wd)
		}
		if day.Before(today) && month != 0 && year == 0 {
			first = first.AddDate(1, 0, 0)
			day = nthOf(first, place, wd)
		}

		if day.Month() != first.Month() || !r.setDay(day, false) {
			return 0
		}
		if month != 0 && year == 0 {
			r.passed = first.AddDate(-1, 1, -1)
			if ok {
				r.passed = nthOf(first.AddDate(-1, 0, 0), place, wd)
			}
		}
		r.sure += 2
		return n
	}

	day, ok := ordinal(at(w, i))
	if !ok {
		return 0
	}
	next, ok := r.nextDay(day)
	if !ok || !r.setDay(next, false) {
		return 0
	}

	r.loose = true
	r.sure++
	if said || i > 0 && r.weekday {
		r.sure++
	}
	return i + 1
}

// nextDay returns the next date with the given day of the month, today included.
func (r *reading) nextDay(number int) (time.Time, bool) {
	today := r.today()
	for i := range 12 {
		if t := firstOf(today, i).AddDate(0, 0, number-1); t.Day() == number && !t.Before(today) {
			return t, true
		}
	}
	return time.Time{}, false
}

// nthOf returns the nth occurrence of a weekday in the month that begins at first, counted from the end if n is negative.
func nthOf(first time.Time, n int, wd time.Weekday) time.Time {
	if n < 0 {
		last := first.AddDate(0, 1, -1)
		return last.AddDate(0, 0, 7*(n+1)-(int(last.Weekday()-wd)+7)%7)
	}
	return first.AddDate(0, 0, (int(wd-first.Weekday())+7)%7+7*(n-1))
}

// spans are the units of "in 3 days", each given in months, days or minutes.
var spans = map[string]struct{ months, days, minutes int }{
	"day": {days: 1}, "week": {days: 7}, "wk": {days: 7}, "fortnight": {days: 14},
	"month": {months: 1}, "year": {months: 12}, "yr": {months: 12},
	"hour": {minutes: 60}, "hr": {minutes: 60}, "h": {minutes: 60}, "minute": {minutes: 1}, "min": {minutes: 1},
}

// readSpan reads "in 3 days", "in 2h", "in half an hour" and "3 days from now".
func (r *reading) readSpan(w []string, said bool) int {
	if said || r.hasDay {
		return 0
	}
	r.sure += 2
	if n := begins(w, "in half an hour"); n > 0 {
		return r.setFromNow(30*time.Minute, n)
	}

	i := begins(w, "in")
	n, words := amount(w[i:])
	unit, next, ok := at(w, i+words), i+words+1, words > 0
	if pieces := splitDigits(at(w, i)); len(pieces) == 2 { // 2h
		n, ok = number(pieces[0])
		unit, next = pieces[1], i+1
	}
	span, known := spans[strings.TrimSuffix(unit, "s")]
	if !ok || !known || n == 0 {
		return 0
	}

	from := r.today()
	switch m := begins(w[next:], "from now", "from today", "today", "from tomorrow", "tomorrow"); {
	case i > 0:
		next += begins(w[next:], "time")
	case r.alone && at(w, next) == "ago" && span.minutes == 0:
		next, n = next+1, -n
	case m > 0 && span.minutes == 0 || m == 2 && w[next+1] == "now":
		if next += m; w[next-1] == "tomorrow" {
			from = from.AddDate(0, 0, 1)
		}
	default:
		return 0
	}

	if span.minutes > 0 {
		more, words := minutes(w[next:])
		return r.setFromNow(time.Duration(n*span.minutes+more)*time.Minute, next+words)
	}

	last := firstOf(from, n*span.months+1).AddDate(0, 0, -1) // a month after 31 January is the last of February
	day := firstOf(from, n*span.months).AddDate(0, 0, min(from.Day(), last.Day())-1+n*span.days)
	if !r.setDay(day, false) {
		return 0
	}
	return next
}

// minutes reads optional minutes after the hours: 30m, "and 30 minutes".
func minutes(w []string) (n, words int) {
	i := begins(w, "and")
	pieces := splitDigits(at(w, i))
	if len(pieces) != 2 {
		pieces = w[min(i, len(w)):min(i+2, len(w))]
		i++
	}
	if len(pieces) < 2 || begins(pieces[1:], "m", "min", "mins", "minutes") == 0 {
		return 0, 0
	}
	if n, ok := count(pieces[0]); ok {
		return n, i + 1
	}
	return 0, 0
}

// setFromNow sets the date and time to d after the time of typing. It returns n, or 0 on a conflict.
func (r *reading) setFromNow(d time.Duration, n int) int {
	t := r.in.At.Add(d)
	y, m, day := t.Date()
	if r.hasClock || !r.setDay(time.Date(y, m, day, 0, 0, 0, 0, time.UTC), false) {
		return 0
	}
	r.clock, r.hasClock = t.Hour()*60+t.Minute(), true
	return n
}
