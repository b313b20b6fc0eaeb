package recur

import (
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
)

// horizonDays is how many days ahead an occurrence is searched for: 400 years, after which the calendar repeats itself.
// So a rule without another match costs milliseconds.
const horizonDays = 146_097

// lastYear is the highest year in a to-do's date.
const lastYear = 9999

// Next returns the next date and rule of a repeating to-do that was done at an instant, given in the zone of the to-do.
// The date is the first match after the to-do's own date and after the day on which it was done; with a time of day,
// after the instant. Skipped dates also decrement COUNT. ok is false if the rule has ended or there is none. Next fails
// for a to-do without a date or with a rule that cannot be parsed. SeriesOf decides whether the rule applies to the
// start or to the due date. A repeat that counts from its completion skips no month, and is no longer tied to
// the end of the month: see Unclamp.
func Next(e *todo.Entry, done time.Time) (date, repeat string, ok bool, err error) {
	if e.More == nil || e.More.Repeat == "" {
		return "", "", false, nil
	}
	s, err := SeriesOf(e)
	if err != nil {
		return "", "", false, err
	}
	if e.More.RepeatFrom == todo.FromDone {
		s.restart(done.Format(time.DateOnly))
	}
	for next, rule := range s.After(s.lastPassedDay(done)) { // only the first is needed
		return next.Date, rule.String(), true, nil
	}
	return "", "", false, nil
}

// matchesOwnStart reports whether a rule that begins on a day matches that day.
func (r Rule) matchesOwnStart(n int) bool {
	r = r.withImpliedParts(dayOf(n))
	return slices.Contains(r.appendMatches(nil, r.periodStart(dayOf(n))), n)
}

// allows reports whether an occurrence is not after UNTIL. If the to-do or UNTIL has no time, only the dates are
// compared.
func (u until) allows(date time.Time, timeOfDay, tz string) bool {
	if u.form == "" { // the rule has no UNTIL
		return true
	}
	clock, err := time.Parse("15:04", timeOfDay)
	if u.form == untilDate || timeOfDay == "" || err != nil {
		return date.Format(time.DateOnly) <= u.at.Format(time.DateOnly)
	}
	wall := date.Add(time.Duration(clock.Hour())*time.Hour + time.Duration(clock.Minute())*time.Minute)
	if u.form == untilUTC && tz != "" { // compare instants if both have a zone, and otherwise wall-clock times
		if zone, err := due.Zone(tz); err == nil {
			return !due.Instant(wall, zone).After(u.at)
		}
	}
	return !wall.After(u.at)
}

// next returns the first day that matches the rule, lies after both from and passed, and is not excluded. The rule begins
// at from. steps counts the matches after from up to that day, including skipped ones, because each uses up COUNT.
func (r Rule) next(from, passed time.Time, excluded map[int]bool) (date time.Time, steps int, ok bool) {
	start := dayOf(int(from.Unix() / secondsADay))
	after := max(start.epochDay, int(passed.Unix()/secondsADay))
	r = r.withImpliedParts(start)
	var found []int
	limit := after + horizonDays
	for period := r.periodStart(start); period.epochDay <= limit && period.year <= lastYear; period = r.nextPeriod(period) {
		found = r.appendMatches(found[:0], period)
		for _, match := range found {
			if match <= start.epochDay || match > lastDay {
				continue
			}
			steps++
			if match > after && !excluded[match] {
				return time.Unix(int64(match)*secondsADay, 0).UTC(), steps, true
			}
		}
	}
	return time.Time{}, 0, false
}

const (
	secondsADay = 86400
	lastDay     = 2_932_896 // 9999-12-31, in days since 1970
)

// everMatches reports whether the rule matches any day, wherever it begins.
func (r Rule) everMatches() bool {
	r.interval = 1
	if r.setPositions == nil && r.freq < monthly {
		r.freq = yearly // the same days match, and years are faster to search
	}
	start := dayOf(10957) // 2000-01-01; any 400 years will do
	var found []int
	for period := r.periodStart(start); period.epochDay <= start.epochDay+horizonDays; period = r.nextPeriod(period) {
		found = r.appendMatches(found[:0], period)
		if len(found) > 0 {
			return true
		}
	}
	return false
}

// withImpliedParts completes a rule that names no days with those of its start date, as RFC 5545 does. For example,
// FREQ=WEEKLY that starts on a Monday gets BYDAY=MO.
func (r Rule) withImpliedParts(start day) Rule {
	if r.yearDays != nil || r.hasMonthDays() || r.weekdays != nil {
		return r
	}
	switch {
	case r.freq == weekly || r.weeks != nil:
		r.weekdays = []nthDay{{weekday: start.weekday}}
	case r.freq == yearly && r.months == 0:
		r.months = 1 << start.month
		r.monthDays[fromStart] = 1 << start.monthDay
	case r.freq == yearly || r.freq == monthly:
		r.monthDays[fromStart] = 1 << start.monthDay
	}
	return r
}

// periodStart returns the first day of the period that holds a day.
func (r *Rule) periodStart(d day) day {
	switch r.freq {
	case weekly:
		return dayOf(d.epochDay - int(d.weekday-r.weekStart+7)%7)
	case monthly:
		return dayOf(d.epochDay - d.monthDay + 1)
	case yearly:
		return dayOf(d.epochDay - d.yearDay + 1)
	}
	return d
}

// nextPeriod returns the first day of the period that is INTERVAL after the one that begins at first.
func (r *Rule) nextPeriod(first day) day {
	switch r.freq {
	case weekly:
		return dayOf(first.epochDay + 7*r.interval)
	case monthly:
		return dayOf(firstOfMonth(first.year, first.month+r.interval))
	case yearly:
		return dayOf(firstOfMonth(first.year+r.interval, 1))
	}
	if r.interval > 31 { // the rule is daily; advancing day by day is cheaper only for short intervals
		return dayOf(first.epochDay + r.interval)
	}
	for range r.interval {
		first.advance()
	}
	return first
}

// appendMatches returns the matching days, counted from 1970, of the day, week, month or year that begins at first.
// found is an empty buffer for them.
func (r *Rule) appendMatches(found []int, first day) []int {
	length := 1
	switch r.freq {
	case weekly:
		length = 7
	case monthly:
		length = first.monthLen
	case yearly:
		length = first.yearLen
	}

	d := first
	for range length {
		if r.match(&d) {
			found = append(found, d.epochDay)
		}
		d.advance()
	}

	if r.setPositions == nil {
		return found
	}

	// BYSETPOS selects among the matches: 1 is the first, and -1 the last.
	var selected []int
	for _, position := range r.setPositions {
		if position < 0 {
			position += len(found) + 1
		}
		if position >= 1 && position <= len(found) {
			selected = append(selected, found[position-1])
		}
	}
	slices.Sort(selected)
	return slices.Compact(selected) // two positions may select the same day
}

// match reports whether a day satisfies every BY part of the rule but BYSETPOS. An absent part allows every day.
// Negative numbers in a part count from the end, so -1 is the last day or week of the year.
func (r *Rule) match(d *day) bool {
	if r.months != 0 && r.months&(1<<d.month) == 0 {
		return false
	}
	if r.hasMonthDays() && !r.matchMonthDay(d) {
		return false
	}
	if r.yearDays != nil && !slices.Contains(r.yearDays, d.yearDay) && !slices.Contains(r.yearDays, d.yearDay-d.yearLen-1) {
		return false
	}
	if r.weekdays != nil && !slices.ContainsFunc(r.weekdays, func(want nthDay) bool { return r.matchDay(d, want) }) {
		return false
	}
	if r.weeks != nil {
		week, weeks := d.week(r.weekStart)
		return slices.Contains(r.weeks, week) || slices.Contains(r.weeks, week-weeks-1)
	}
	return true
}

// matchMonthDay reports whether a day satisfies BYMONTHDAY.
func (r *Rule) matchMonthDay(d *day) bool {
	if r.monthDays[fromStart]&(1<<d.monthDay) != 0 || r.monthDays[fromEnd]&(1<<(d.monthLen-d.monthDay+1)) != 0 {
		return true
	}
	// In a lenient rule, the last day of the month stands in for the days that the month lacks.
	return r.lenient && d.monthDay == d.monthLen && r.monthDays[fromStart]>>d.monthLen != 0
}

// matchDay reports whether a day is the nth weekday of its month; of its year in a yearly rule without BYMONTH.
func (r *Rule) matchDay(d *day, want nthDay) bool {
	position, length := d.monthDay, d.monthLen
	if r.freq == yearly && r.months == 0 {
		position, length = d.yearDay, d.yearLen
	} else if r.lenient && want.nth == 5 {
		want.nth = -1
	}
	return d.weekday == want.weekday && (want.nth == 0 || want.nth == (position-1)/7+1 || want.nth == -((length-position)/7+1))
}

// First returns the first match of a rule on or after from. It fails if the rule is invalid or has no match.
func First(rule string, from time.Time) (time.Time, bool) {
	r, err := Parse(rule)
	if err != nil {
		return time.Time{}, false
	}
	r = r.withImpliedParts(dayOf(int(from.Unix() / secondsADay)))
	r.interval = 1 // the interval counts from that date on
	date, _, ok := r.next(from.AddDate(0, 0, -1), time.Time{}, nil)
	return date, ok
}
