package recur

import "time"

// shortestMonth is the number of days that every month has.
const shortestMonth = 28

// RuleOfStart returns a rule that gives the starts of the series, as iCalendar needs it. A rule from the API (OwnRule)
// gives due dates, so it is shifted: for a to-do that starts two days early, BYDAY=FR becomes BYDAY=WE. A calendar
// program's rule stays. ok is false if no rule was found.
func (s *Series) RuleOfStart() (rule string, ok bool) {
	if s.rule == nil {
		return "", false
	}
	shifted := *s.rule
	dates := s.Regular
	lead := dates.leadDays() // from the start to the due date
	if s.Anchor != OwnRule || lead == 0 {
		return shifted.String(), true
	}

	if shifted.until.form != "" { // UNTIL becomes the start that belongs to the last allowed due date
		// Search backward from one day later, because the to-do's time zone may be ahead of an UNTIL in UTC.
		lastDue := shifted.until.at.Truncate(24*time.Hour).AddDate(0, 0, 1)
		for lastDue.Year() > lastYear || !shifted.until.allows(lastDue, dates.Time, dates.TZ) {
			lastDue = lastDue.AddDate(0, 0, -1)
		}
		shifted.until = until{lastDue.AddDate(0, 0, -lead), untilDate}
	}

	switch {
	// BYWEEKNO, BYYEARDAY and BYSETPOS cannot be shifted.
	case shifted.weeks != nil || shifted.yearDays != nil || shifted.setPositions != nil:
	case shifted.freq <= weekly && shifted.months == 0 && !shifted.hasMonthDays(): // at most BYDAY
		shifted.shiftWeekdays(lead)
		ok = true
	case shifted.freq >= monthly && shifted.weekdays == nil: // "3 days before the 2nd Monday" is not attempted
		ok = shifted.shiftMonthDays(dayOf(dayNumber(dates.Date)), lead)
	}
	return shifted.String(), ok
}

// shiftWeekdays makes a daily or weekly rule match lead days earlier. With a lead of 2, BYDAY=FR becomes BYDAY=WE.
func (r *Rule) shiftWeekdays(lead int) {
	earlier := func(d time.Weekday) time.Weekday { return (d + 7 - time.Weekday(lead%7)) % 7 }
	var days []nthDay
	for day := range time.Weekday(7) {
		for _, d := range r.weekdays {
			if earlier(d.weekday) == day {
				days = append(days, nthDay{weekday: day})
			}
		}
	}
	r.weekdays = days
	if r.freq == weekly && r.interval > 1 && days != nil {
		r.weekStart = earlier(r.weekStart) // so that the same days share a week
	}
}

// shiftMonthDays makes a monthly or yearly rule match lead days earlier, so that it gives starts instead of due dates.
// With a lead of 3, BYMONTHDAY=10 becomes 7, and BYMONTHDAY=2 becomes -2 in the month before. It reports false if no
// rule gives those days, usually because months differ in length. Days and months are bit sets, with bit n for number n.
func (r *Rule) shiftMonthDays(dueDay day, lead int) bool {
	start := dayOf(dueDay.epochDay - lead)
	explicit := r.withImpliedParts(dueDay) // takes a missing BYMONTHDAY or BYMONTH from the due date
	dayIsImplied := !r.hasMonthDays()
	if dayIsImplied && r.freq == yearly && r.months == 0 { // only a leap day between the two dates changes their distance
		isLeapDay := func(d day) bool { return d.month == 2 && d.monthDay == 29 }
		yearFromMarch := func(d day) int { return (d.year*12 + d.month - 3) / 12 }
		if yearFromMarch(start) == yearFromMarch(dueDay) && !isLeapDay(dueDay) {
			return true // no end of February lies between them, so the rule can stay
		}
	}

	var days [2]uint32
	var inSameMonth, inPrevMonth bool // a start is in the month of its due date, or in the month before
	for _, n := range setBits(explicit.monthDays[fromStart]) {
		switch {
		case n > shortestMonth || lead-n >= shortestMonth: // some months lack the due day or the start day
			return false
		case n > lead:
			days[fromStart] |= 1 << (n - lead)
			inSameMonth = true
		default: // the start counts back from the end of the previous month
			days[fromEnd] |= 1 << (lead - n + 1)
			inPrevMonth = true
		}
	}

	for _, n := range setBits(explicit.monthDays[fromEnd]) {
		if n+lead > shortestMonth { // in February the start would fall into the month before
			return false
		}
		days[fromEnd] |= 1 << (n + lead)
		inSameMonth = true
	}

	if dayIsImplied && inSameMonth { // the unchanged rule takes its day from the start
		return true
	}
	inBothMonths := inPrevMonth && inSameMonth
	if inBothMonths && explicit.months != 0 {
		return false // BYMONTH cannot move for only some of the days
	}
	if r.interval > 1 { // INTERVAL counts from the period of the current start, so all starts must move alike
		mayChangeYear := inPrevMonth && r.freq == yearly
		currentChangesMonth := start.month != dueDay.month
		if inBothMonths || mayChangeYear || inPrevMonth != currentChangesMonth {
			return false
		}
	}

	r.monthDays = days
	r.months = explicit.months
	if inPrevMonth { // each month becomes the one before
		januaryAsDecember := (r.months & (1 << time.January)) << 11
		r.months = (r.months>>1)&^1 | januaryAsDecember // bit 0 is no month
	}
	return true
}
