package recur

import (
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
)

// horizon is how many days ahead an occurrence is searched for: 400 years, after which the calendar repeats itself.
// So a rule without another match costs milliseconds.
const horizon = 146_097

// lastYear is the highest year in a to-do's date.
const lastYear = 9999

// Next returns the next date and rule of a repeating to-do that was done at an instant, given in the zone of the to-do.
// The date is the first match after the to-do's own date and after the day on which it was done; with a time of day,
// after the instant. Skipped dates also decrement COUNT. ok is false if the rule has ended or there is none. Next fails
// for a to-do without a date or with a rule that cannot be parsed. SeriesOf decides whether the rule applies to the
// start or to the due date. A repeat that counts from its completion skips no month, and loses the month's end of Clamp.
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
	for next, rule := range s.After(s.passed(done)) {
		return next.Date, rule.String(), true, nil
	}
	return "", "", false, nil
}

// fits reports whether a rule that begins on a day matches that day.
func (r Rule) fits(n int) bool {
	r = r.implied(dayOf(n))
	return slices.Contains(r.matches(nil, r.periodOf(dayOf(n))), n)
}

// allows reports whether an occurrence is not after UNTIL. If the to-do or UNTIL has no time, only the dates are
// compared.
func (u until) allows(date time.Time, timeOfDay, tz string) bool {
	if u.form == "" {
		return true
	}
	clock, err := time.Parse("15:04", timeOfDay)
	if u.form == untilDate || timeOfDay == "" || err != nil {
		return date.Format(time.DateOnly) <= u.at.Format(time.DateOnly)
	}
	wall := date.Add(time.Duration(clock.Hour())*time.Hour + time.Duration(clock.Minute())*time.Minute)
	if u.form == untilUTC && tz != "" {
		if zone, err := due.Zone(tz); err == nil {
			return !due.Instant(wall, zone).After(u.at)
		}
	}
	return !wall.After(u.at)
}

// next returns the first match after both from, where the rule begins, and passed. Steps is the number of matches after
// from up to that one, including excluded days.
func (r Rule) next(from, passed time.Time, excluded map[int]bool) (date time.Time, steps int, ok bool) {
	start := dayOf(int(from.Unix() / secondsADay))
	after := max(start.n, int(passed.Unix()/secondsADay))
	r = r.implied(start)
	var found []int
	for first := r.periodOf(start); first.n <= after+horizon && first.year <= lastYear; first = r.nextPeriod(first) {
		found = r.matches(found[:0], first)
		for _, n := range found {
			if n <= start.n || n > lastDay {
				continue
			}
			steps++
			if n > after && !excluded[n] {
				return time.Unix(int64(n)*secondsADay, 0).UTC(), steps, true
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
	if r.places == nil && r.freq < monthly {
		r.freq = yearly // the same days match, and years are faster to search
	}
	start := dayOf(10957) // 2000-01-01; any 400 years will do
	var found []int
	for first := r.periodOf(start); first.n <= start.n+horizon; first = r.nextPeriod(first) {
		if found = r.matches(found[:0], first); len(found) > 0 {
			return true
		}
	}
	return false
}

// implied returns the rule with the BY parts that its start date implies.
func (r Rule) implied(start day) Rule {
	if r.yearDays != nil || r.monthDays != [2]uint32{} || r.days != nil {
		return r
	}
	switch {
	case r.freq == weekly || r.weeks != nil:
		r.days = []nthDay{{day: start.weekday}}
	case r.freq == yearly && r.months == 0:
		r.months = 1 << start.month
		r.monthDays[0] = 1 << start.monthDay
	case r.freq == yearly || r.freq == monthly:
		r.monthDays[0] = 1 << start.monthDay
	}
	return r
}

// periodOf returns the first day of the period that holds a day.
func (r *Rule) periodOf(d day) day {
	switch r.freq {
	case weekly:
		return dayOf(d.n - int(d.weekday-r.weekStart+7)%7)
	case monthly:
		return dayOf(d.n - d.monthDay + 1)
	case yearly:
		return dayOf(d.n - d.yearDay + 1)
	}
	return d
}

// nextPeriod returns the first day of the period that is INTERVAL after the one that begins at first.
func (r *Rule) nextPeriod(first day) day {
	switch r.freq {
	case weekly:
		return dayOf(first.n + 7*r.interval)
	case monthly:
		return dayOf(number(first.year, first.month+r.interval))
	case yearly:
		return dayOf(number(first.year+r.interval, 1))
	}
	if r.interval > 31 {
		return dayOf(first.n + r.interval)
	}
	for range r.interval {
		first.advance()
	}
	return first
}

// matches appends the matching days of the period that begins at first.
func (r *Rule) matches(found []int, first day) []int {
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
			found = append(found, d.n)
		}
		d.advance()
	}

	if r.places == nil {
		return found
	}

	var taken []int
	for _, place := range r.places {
		if place < 0 {
			place += len(found) + 1
		}
		if place >= 1 && place <= len(found) {
			taken = append(taken, found[place-1])
		}
	}
	slices.Sort(taken)
	return taken
}

// match reports whether a day satisfies every BY part but BYSETPOS.
func (r *Rule) match(d *day) bool {
	if r.months != 0 && r.months&(1<<d.month) == 0 {
		return false
	}
	if r.monthDays != [2]uint32{} && !r.matchMonthDay(d) {
		return false
	}
	if r.yearDays != nil && !slices.Contains(r.yearDays, d.yearDay) && !slices.Contains(r.yearDays, d.yearDay-d.yearLen-1) {
		return false
	}
	if r.days != nil && !slices.ContainsFunc(r.days, func(want nthDay) bool { return r.matchDay(d, want) }) {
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
	return r.monthDays[0]&(1<<d.monthDay) != 0 || r.monthDays[1]&(1<<(d.monthLen-d.monthDay+1)) != 0 ||
		r.lenient && d.monthDay == d.monthLen && r.monthDays[0]>>d.monthLen != 0
}

// matchDay reports whether a day is the nth weekday of its month; of its year in a yearly rule without BYMONTH.
func (r *Rule) matchDay(d *day, want nthDay) bool {
	at, length := d.monthDay, d.monthLen
	if r.freq == yearly && r.months == 0 {
		at, length = d.yearDay, d.yearLen
	} else if r.lenient && want.n == 5 {
		want.n = -1
	}
	return d.weekday == want.day && (want.n == 0 || want.n == (at-1)/7+1 || want.n == -((length-at)/7+1))
}

// First returns the first match of a rule on or after from. It fails if the rule is invalid or has no match.
func First(rule string, from time.Time) (time.Time, bool) {
	r, err := Parse(rule)
	if err != nil {
		return time.Time{}, false
	}
	r = r.implied(dayOf(int(from.Unix() / secondsADay)))
	r.interval = 1 // the interval counts from that date on
	date, _, ok := r.next(from.AddDate(0, 0, -1), time.Time{}, nil)
	return date, ok
}
