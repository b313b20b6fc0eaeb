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

// relativeDays lists the fixed phrases for relative days.
var relativeDays = []struct {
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
	{[]string{"next month", "start of next month", "beginning of next month"},
		func(t time.Time) time.Time { return monthStart(t, 1) }},
	{[]string{"end of month", "end of the month", "at the end of the month", "end of this month", "eom"},
		func(t time.Time) time.Time { return monthStart(t, 1).AddDate(0, 0, -1) }},
	{[]string{"end of next month"}, func(t time.Time) time.Time { return monthStart(t, 2).AddDate(0, 0, -1) }},
	{[]string{"next year"}, func(t time.Time) time.Time { return monthStart(t, 13-int(t.Month())) }},
	{[]string{"end of year", "end of the year", "end of this year", "eoy"}, func(t time.Time) time.Time {
		return monthStart(t, 13-int(t.Month())).AddDate(0, 0, -1)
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

// monthStart returns the first of the month that is the given number of months after day.
func monthStart(day time.Time, months int) time.Time {
	return time.Date(day.Year(), day.Month()+time.Month(months), 1, 0, 0, 0, 0, time.UTC)
}

// comingMonth returns the first of the next month with this name, the current month included.
func comingMonth(today time.Time, month time.Month) time.Time {
	return monthStart(today, (int(month-today.Month())+12)%12)
}

// dateForms are the parsers for dates. introduced is true if a word such as "on" or "due" introduced the date.
var dateForms = []func(r *reading, w []string, said bool) int{
	(*reading).readRange, (*reading).readName, (*reading).readWeekday, (*reading).readDigits,
	(*reading).readMonthDay, (*reading).readDayOfMonth, (*reading).readSpan,
}

// readDate reads a date into r, with an optional introduction such as "on" or "due". It returns the number of words
// read, so 2 for "on friday", and 0 for none. The count is negative for a range, whose words also stay in the title.
func (r *reading) readDate(words []string) int {
	eodLen := prefixLen(words, "by eod", "eod", "by end of day", "end of day", "by cob", "cob", "by close of business")
	if eodLen > 0 && eodLen < len(words) {
		trial := *r
		if trial.readDate(words[eodLen:]) > 0 { // end of day friday
			return eodLen + r.readDate(words[eodLen:])
		}
	}

	introLen := prefixLen(words,
		"due on", "due by", "due", "on", "by", "starting on", "starting from", "starting", "beginning", "am", "bis", "le")
	if r.freq != "" && introLen == 0 { // every week from monday
		introLen = prefixLen(words, "from")
	}
	if introLen == len(words) {
		return 0
	}

	var trial reading
	for _, form := range dateForms { // the parsers for weekdays, numeric dates, "in 3 days" and so on
		trial = *r // a form that fails may have changed it
		if n := form(&trial, words[introLen:], introLen > 0); n != 0 {
			trial.confidence = min(trial.confidence, r.confidence+fullConfidence) // one date scores at most once
			if words[0] == "due" && trial.yearless && trial.isRecent(trial.pastDay) {
				// After "due", a day that has just passed is overdue, and not next year's.
				trial.day = trial.pastDay
				trial.yearless = false
				trial.pastDay = time.Time{}
			}
			*r = trial
			if n < 0 {
				return n - introLen
			}
			return n + introLen
		}
	}
	return 0
}

// notPassed returns today in place of an earlier day, unless the text may name the past. So on a Sunday "this weekend" is today.
func (r *reading) notPassed(day time.Time) time.Time {
	if day.Before(r.today()) && !r.opts.Past {
		return r.today()
	}
	return day
}

// readName reads a named day into r, such as "tomorrow", "next week" or "end of march". It returns the number of words
// read, 0 for none.
func (r *reading) readName(words []string, _ bool) int {
	// Beside a title, "yesterday" is ordinary text.
	if r.standalone && words[0] == "yesterday" && r.setDate(r.today().AddDate(0, 0, -1)) {
		r.confidence += fullConfidence
		return 1
	}

	if n := prefixLen(words, "next week on", "next week"); n > 0 {
		if _, ok := weekdays[wordAt(words, n)]; ok {
			return 0 // readWeekday reads it
		}
	}

	articleLen := 0
	if prefixLen(words, "the end") > 0 {
		articleLen = 1
	}
	for _, name := range relativeDays { // the fixed phrases, each with a function that computes its day
		n := prefixLen(words[articleLen:], name.texts...)
		if n > 0 && r.setDate(r.notPassed(name.day(r.today()))) {
			r.confidence += fullConfidence
			r.saidToday = words[articleLen+n-1] == "today" // "today at 9", typed at noon, then means 21:00
			r.weekend = words[articleLen+n-1] == "weekend" // Sunday will then do if Saturday's time has passed
			return articleLen + n
		}
	}

	n := prefixLen(words, "end of", "the end of")
	if month := months[wordAt(words, n)]; n > 0 && month != 0 {
		first := comingMonth(r.today(), month)
		r.confidence += fullConfidence
		if r.setDate(first.AddDate(0, 1, -1)) {
			r.pastDay = first.AddDate(-1, 1, -1) // the user may have meant the same day a year earlier
			return n + 1
		}
	}
	return 0
}

// readWeekday reads a date into r: "friday", "next friday", "this friday" or "friday next week". It returns the number
// of words read, 0 for none. introduced is true after a word such as "on" or "due".
func (r *reading) readWeekday(words []string, introduced bool) int {
	const anyWeek = -1
	n := 0                // the words read besides the weekday
	weekOffset := anyWeek // 0 for this week, 1 for the next
	switch words[0] {
	case "this", "coming":
		n = 1
		weekOffset = 0
	case "upcoming":
		n = 1
	case "next":
		n = 1
		weekOffset = 1
	}
	if weekOffset != anyWeek && wordAt(words, n) == "week" { // next week on friday
		n++
		n += prefixLen(words[n:], "on")
	} else if words[0] == "this" {
		n += prefixLen(words[n:], "coming")
		weekOffset = anyWeek // "this friday" is the next one, in whichever week
	}

	weekday, ok := weekdays[wordAt(words, n)]
	if !ok {
		return 0
	}

	today := r.today()
	daysAhead := (int(weekday) - int(today.Weekday()) + 7) % 7
	excludesToday := n == 0 || words[0] == "upcoming"
	if excludesToday && daysAhead == 0 {
		daysAhead = 7 // today's weekday means next week
	}
	if n == 0 {
		r.mayBeTitle = r.mayBeTitle || !introduced // a bare weekday may begin a title, as in "Monday meeting"
		if m := prefixLen(words[1:], "next week", "of next week"); m > 0 {
			n = m
			weekOffset = 1
			r.mayBeTitle = false
		} else if m := prefixLen(words[1:], "this week", "of this week"); m > 0 {
			n = m
			weekOffset = 0
			r.mayBeTitle = false
		}
	}

	laterLen := 0
	if weekOffset == anyWeek {
		laterLen = prefixLen(words[n+1:], "week", "fortnight")
		if laterLen > 0 { // the British "friday week" is a week after Friday
			daysAhead += map[string]int{"week": 7, "fortnight": 14}[words[n+1]]
			r.mayBeTitle = false
		}
	} else {
		daysAhead = 7*weekOffset + sinceMonday(weekday) - sinceMonday(today.Weekday())
	}
	if daysAhead < 0 && !r.opts.Past { // that day of this week has passed, or the writer's week begins on Sunday
		daysAhead += 7
	}

	isSecondDate := r.hasDay && introduced // "17 Dec monday" is one date, but "17 Dec by monday" has two
	if isSecondDate || !r.setDay(today.AddDate(0, 0, daysAhead), weekOffset == anyWeek) {
		return 0
	}
	r.confidence += fullConfidence
	if n == 0 && !introduced && ambiguousWeekdays[words[0]] {
		r.confidence-- // "sat", "sun" and "wed" are ordinary words too
	}
	return n + 1 + laterLen
}

// readDayOfMonth reads a date into r: "the 19th", "first monday of january" or "last day of january". It returns the
// number of words read, 0 for none. introduced is true after a word such as "on" or "due".
func (r *reading) readDayOfMonth(words []string, introduced bool) int {
	i := prefixLen(words, "the")
	position, isPosition := positionWords[wordAt(words, i)]
	_, hasWeekday := weekdays[wordAt(words, i+1)]
	isFirstOrLast := position == 1 || position == -1
	namesDay := hasWeekday || isFirstOrLast && wordAt(words, i+1) == "day"
	if isPosition && namesDay && prefixLen(words[i+2:], "of", "in") > 0 {
		n := r.readPositionInMonth(words[i:])
		if n == 0 {
			return 0
		}
		return i + n
	}

	day, ok := parseOrdinal(wordAt(words, i))
	if !ok {
		return 0
	}
	next, ok := r.nextDay(day)
	if !ok || !r.setDate(next) {
		return 0
	}

	// An ordinal alone need not be a date, as in "2nd draft". It scores one of the two points that a date needs.
	r.mayBeTitle = true
	r.confidence++
	followsWeekday := i > 0 && r.weekdayOnly // friday the 19th
	if introduced || followsWeekday {
		r.confidence++
	}
	return i + 1
}

// readPositionInMonth reads a date into r: "first monday of january", with an optional year, or "last day of next month".
// The caller has checked the first three words. It returns the number of words read, 0 for none.
func (r *reading) readPositionInMonth(words []string) int {
	position := positionWords[words[0]]       // "first" is 1, and "last" is -1
	weekday, hasWeekday := weekdays[words[1]] // without a weekday, the words are "first day" or "last day"
	month := months[wordAt(words, 3)]         // 0 for none

	today := r.today()
	first := comingMonth(today, month)
	n := 4
	if prefixLen(words[3:], "next month") > 0 {
		first = monthStart(today, 1)
		n++
	} else if month == 0 {
		return 0
	}

	year := r.parseYear(wordAt(words, n))
	if year != 0 && month != 0 {
		first = time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
		n++
	}
	yearless := month != 0 && year == 0

	dayIn := func(first time.Time) time.Time {
		switch {
		case hasWeekday:
			return nthWeekday(first, position, weekday)
		case position == 1:
			return first
		}
		return first.AddDate(0, 1, -1)
	}
	if dayIn(first).Before(today) && yearless { // this year's has passed
		first = first.AddDate(1, 0, 0)
	}

	day := dayIn(first)
	if day.Month() != first.Month() || !r.setDate(day) { // the month may lack a fifth Monday
		return 0
	}
	if yearless { // the user may have meant a year earlier
		r.pastDay = dayIn(first.AddDate(-1, 0, 0))
	}
	r.confidence += fullConfidence
	return n
}

// nextDay returns the next date with the given day of the month, today included.
func (r *reading) nextDay(number int) (time.Time, bool) {
	today := r.today()
	for i := range 12 {
		if t := monthStart(today, i).AddDate(0, 0, number-1); t.Day() == number && !t.Before(today) {
			return t, true
		}
	}
	return time.Time{}, false
}

// nthWeekday returns the nth occurrence of a weekday in the month that begins at first, counted from the end if n is negative.
func nthWeekday(first time.Time, n int, wd time.Weekday) time.Time {
	if n < 0 {
		last := first.AddDate(0, 1, -1)
		return last.AddDate(0, 0, 7*(n+1)-(int(last.Weekday()-wd)+7)%7)
	}
	return first.AddDate(0, 0, (int(wd-first.Weekday())+7)%7+7*(n-1))
}

// spanUnits are the units of "in 3 days", each given in months, days or minutes.
var spanUnits = map[string]struct{ months, days, minutes int }{
	"day": {days: 1}, "week": {days: 7}, "wk": {days: 7}, "fortnight": {days: 14},
	"month": {months: 1}, "year": {months: 12}, "yr": {months: 12},
	"hour": {minutes: 60}, "hr": {minutes: 60}, "h": {minutes: 60}, "minute": {minutes: 1}, "min": {minutes: 1},
}

// readSpan reads a date or a time that counts from now into r: "in 3 days", "in 2h", "in half an hour" or "3 days from
// now". It returns the number of words read, 0 for none. A span cannot be introduced by a word such as "on".
func (r *reading) readSpan(words []string, introduced bool) int {
	if introduced || r.hasDay {
		return 0
	}
	r.confidence += fullConfidence
	if n := prefixLen(words, "in half an hour"); n > 0 {
		return r.setFromNow(30*time.Minute, n)
	}

	inLen := prefixLen(words, "in")
	n, length := readAmount(words[inLen:])
	unit := wordAt(words, inLen+length)
	end := inLen + length + 1
	ok := length > 0
	if pieces := splitDigits(wordAt(words, inLen)); len(pieces) == 2 { // 2h
		n, ok = parseNumber(pieces[0])
		unit = pieces[1]
		end = inLen + 1
	}
	span, known := spanUnits[strings.TrimSuffix(unit, "s")]
	if !ok || !known || n == 0 {
		return 0
	}

	from := r.today()
	originLen := prefixLen(words[end:], "from now", "from today", "today", "from tomorrow", "tomorrow")
	fromNow := originLen == 2 && words[end+1] == "now"
	wholeDays := span.minutes == 0
	switch {
	case inLen > 0: // in 3 days time
		end += prefixLen(words[end:], "time")
	case r.standalone && wordAt(words, end) == "ago" && wholeDays: // only in a text without a title
		end++
		n = -n
	case fromNow, originLen > 0 && wholeDays:
		end += originLen
		if words[end-1] == "tomorrow" {
			from = from.AddDate(0, 0, 1)
		}
	default: // "3 days" alone says how long, not when
		return 0
	}

	if span.minutes > 0 { // hours or minutes also give a time of day
		extraMinutes, length := readMinutes(words[end:])
		return r.setFromNow(time.Duration(n*span.minutes+extraMinutes)*time.Minute, end+length)
	}

	monthEnd := monthStart(from, n*span.months+1).AddDate(0, 0, -1) // a month after 31 January is the last of February
	dayOfMonth := min(from.Day(), monthEnd.Day())
	day := monthStart(from, n*span.months).AddDate(0, 0, dayOfMonth-1+n*span.days)
	if !r.setDate(day) {
		return 0
	}
	return end
}

// readMinutes reads the optional minutes after some hours, as in "30m" or "and 30 minutes". wordCount is 0 for none.
func readMinutes(words []string) (minutes, wordCount int) {
	i := prefixLen(words, "and")
	pieces := splitDigits(wordAt(words, i))
	if len(pieces) != 2 { // the number and the unit are separate words
		pieces = words[min(i, len(words)):min(i+2, len(words))]
		i++
	}
	if len(pieces) < 2 || prefixLen(pieces[1:], "m", "min", "mins", "minutes") == 0 {
		return 0, 0
	}
	if minutes, ok := parseCount(pieces[0]); ok {
		return minutes, i + 1
	}
	return 0, 0
}

// setFromNow sets the date and time to d after the time of typing. It returns n, or 0 on a conflict.
func (r *reading) setFromNow(d time.Duration, n int) int {
	t := r.opts.At.Add(d)
	y, m, day := t.Date()
	if r.hasClock || !r.setDate(time.Date(y, m, day, 0, 0, 0, 0, time.UTC)) {
		return 0
	}
	r.clock = t.Hour()*60 + t.Minute()
	r.hasClock = true
	return n
}
