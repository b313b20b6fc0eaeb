package recur

import "time"

// shortestMonth is the number of days that every month has.
const shortestMonth = 28

// RuleOfStart returns a rule that gives the starts of the series, as iCalendar needs it. Only a rule with the anchor
// OwnRule changes: for a to-do that starts two days early, BYDAY=FR becomes BYDAY=WE. ok is false if no rule was found.
func (s *Series) RuleOfStart() (rule string, ok bool) {
	if s.rule == nil {
		return "", false
	}
	r, d, lead := *s.rule, s.Regular, s.Regular.lead()
	if s.Anchor != OwnRule || lead == 0 {
		return r.String(), true
	}

	if r.until.form != "" {
		last := r.until.at.Truncate(24*time.Hour).AddDate(0, 0, 1)
		for last.Year() > lastYear || !r.until.allows(last, d.Time, d.TZ) {
			last = last.AddDate(0, 0, -1)
		}
		r.until = until{last.AddDate(0, 0, -lead), untilDate}
	}

	switch {
	case r.weeks != nil || r.yearDays != nil || r.places != nil:
	case r.freq <= weekly && r.months == 0 && r.monthDays == [2]uint32{}:
		r.shiftWeekdays(lead)
		ok = true
	case r.freq >= monthly && r.days == nil:
		ok = r.shiftMonthDays(dayOf(dayNumber(d.Date)), lead)
	}
	return r.String(), ok
}

// shiftWeekdays makes a daily or weekly rule match some days earlier.
func (r *Rule) shiftWeekdays(lead int) {
	back := func(d time.Weekday) time.Weekday { return (d + 7 - time.Weekday(lead%7)) % 7 }
	var days []nthDay
	for day := range time.Weekday(7) {
		for _, d := range r.days {
			if back(d.day) == day {
				days = append(days, nthDay{day: day})
			}
		}
	}
	r.days = days
	if r.freq == weekly && r.interval > 1 && days != nil {
		r.weekStart = back(r.weekStart)
	}
}

// shiftMonthDays makes a monthly or yearly rule match some days earlier. It reports false if the lengths of months prevent that.
func (r *Rule) shiftMonthDays(date day, lead int) bool {
	start, full := dayOf(date.n-lead), r.implied(date)
	plain := r.monthDays == [2]uint32{}
	if plain && r.freq == yearly && r.months == 0 { // only a leap day between the two dates changes their distance
		leap := func(d day) bool { return d.month == 2 && d.monthDay == 29 }
		marches := func(d day) int { return (d.year*12 + d.month - 3) / 12 }
		if marches(start) == marches(date) && !leap(date) {
			return true
		}
	}

	var days [2]uint32
	var within, across bool // a start is in the month of its due date, or in the month before
	for _, n := range setBits(full.monthDays[0]) {
		switch {
		case n > shortestMonth || lead-n >= shortestMonth:
			return false
		case n > lead:
			days[0], within = days[0]|1<<(n-lead), true
		default:
			days[1], across = days[1]|1<<(lead-n+1), true
		}
	}

	for _, n := range setBits(full.monthDays[1]) {
		if n+lead > shortestMonth {
			return false
		}
		days[1], within = days[1]|1<<(n+lead), true
	}

	if plain && within {
		return true
	}
	if across && within && full.months != 0 ||
		r.interval > 1 && (across && (within || r.freq == yearly) || across == (start.month == date.month)) {
		return false
	}

	r.monthDays, r.months = days, full.months
	if across {
		r.months = r.months>>1&^1 | r.months&2<<11
	}
	return true
}
