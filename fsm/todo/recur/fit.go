package recur

import (
	"math/bits"
	"slices"
	"time"

	"todod/fsm/todo"
)

// Clamp returns a plain monthly or yearly rule that begins on a date in the form that uses the last day of a shorter month.
// RFC 5545 would skip that month. Any other rule, and one that skips nothing, is returned unchanged.
func Clamp(rule, date string) string {
	r, err := Parse(rule)
	if err != nil || !r.plain() {
		return rule
	}
	if r = r.clampedTo(dayOf(dayNumber(date))); r.plain() {
		return rule
	}
	return r.String()
}

// Unclamp returns a rule without the month's end that Clamp adds. A repeat that counts from its completion has that meaning.
func Unclamp(rule string) string {
	if r, err := Parse(rule); err == nil && r.isClamped() {
		return r.unclamped().String()
	}
	return rule
}

// plain reports whether the rule has no BY part, so that it takes its days from its first date.
func (r Rule) plain() bool {
	return r.months == 0 && r.weeks == nil && r.yearDays == nil && r.monthDays == [2]uint32{} && r.days == nil
}

// clampedTo is Clamp for a plain rule.
func (r Rule) clampedTo(d day) Rule {
	switch {
	case d.monthDay <= shortestMonth:
	case r.freq == monthly:
		r.setMonthDay(d.monthDay)
	case r.freq == yearly && d.month == 2:
		r.months = 1 << d.month
		r.setMonthDay(d.monthDay)
	}
	return r
}

// setMonthDay makes the rule match one day of the month, or the last day of a shorter month. For the 30th that is the last of
// the days 28, 29 and 30.
func (r *Rule) setMonthDay(n int) {
	r.monthDays, r.places = [2]uint32{1 << n}, nil
	switch {
	case n <= shortestMonth || r.freq == yearly && r.months != 1<<2:
	case n == 31:
		r.monthDays = [2]uint32{0, 1 << 1}
	default:
		r.monthDays[0], r.places = 1<<(n+1)-1<<shortestMonth, []int{-1}
	}
}

// isClamped reports whether the rule is a result of clampedTo.
func (r Rule) isClamped() bool {
	if r.freq < monthly || r.monthDays == [2]uint32{} {
		return false
	}
	for _, date := range []string{"2000-01-30", "2000-01-31", "2000-02-29"} {
		c := r.unclamped().clampedTo(dayOf(dayNumber(date)))
		if c.months == r.months && c.monthDays == r.monthDays && slices.Equal(c.places, r.places) {
			return r.unclamped().plain()
		}
	}
	return false
}

func (r Rule) unclamped() Rule {
	r.months, r.monthDays, r.places = 0, [2]uint32{}, nil
	return r
}

// Fit returns the rule for a series that moves from the dates of before to those of after. A rule that names one day gets the new
// day. The rule stays if it already gives that day, or if it names several.
func Fit(before, after *todo.Entry) string {
	m := after.More.Get()
	s, err := SeriesOf(before)
	if err != nil || s.rule == nil || todo.Date(after.Date) != nil {
		return m.Repeat
	}
	r, to, lead := *s.rule, dayOf(dayNumber(after.Date)), Dates{Date: after.Date, Start: m.Start}.lead()
	switch {
	case m.RepeatFrom == todo.FromDone && (r.plain() || r.isClamped()):
		return Unclamp(m.Repeat)
	case s.Anchor == StartRule && lead > 0 && r.fits(to.n-lead+s.StartShift): // a calendar program's rule names the starts
	case r.plain() && after.Date != s.Regular.Date:
		return Clamp(m.Repeat, after.Date)
	case r.fits(to.n + s.StartShift):
	case r.moveTo(to) && r.fits(to.n):
		return r.String()
	}
	return m.Repeat
}

// moveTo replaces the one day that the rule names in each period. It reports false for any other rule.
func (r *Rule) moveTo(d day) bool {
	monthDays, months := bits.OnesCount32(r.monthDays[0])+bits.OnesCount32(r.monthDays[1]), bits.OnesCount16(r.months)
	if r.weeks != nil || r.yearDays != nil || len(r.places) > 1 || r.freq == yearly && months != 1 {
		return false
	}

	if r.freq == yearly {
		r.months = 1 << d.month
	}
	switch {
	case r.days == nil && r.freq >= monthly && (monthDays <= 1 || r.places != nil && r.monthDays[0]&(1<<shortestMonth-1) == 0):
		r.setMonthDay(d.monthDay)
	case len(r.days) == 1 && monthDays == 0:
		n := r.days[0].n
		if r.places != nil && r.freq >= monthly {
			n = r.places[0]
		}
		switch week := (d.monthDay + 6) / 7; {
		case n == 0:
		case week == 5 || n < 0 && d.monthLen-d.monthDay < 7: // not every month has a fifth
			n = -1
		default:
			n = week
		}
		r.days, r.places = []nthDay{{n, d.weekday}}, nil
	default:
		return false
	}
	return true
}

// skipSearch is how many periods FirstSkipped looks at. Four years have every length of a month.
const skipSearch = 48

// FirstSkipped returns the first day of the first month or year after a to-do's date in which its rule gives no date, as
// FREQ=MONTHLY does in February if it begins on the 31st. ok is false if there is none before the series ends. Months that
// INTERVAL or BYMONTH leave out do not count, and a repeat that counts from its completion skips nothing.
func FirstSkipped(e *todo.Entry) (first time.Time, wholeYear, ok bool) {
	s, err := SeriesOf(e)
	if err != nil || s.rule == nil || s.rule.freq < monthly || e.More.RepeatFrom == todo.FromDone {
		return first, false, false
	}
	start := dayOf(dayNumber(s.Regular.Date))
	if s.Anchor == StartRule {
		start = dayOf(start.n - s.Regular.lead())
	}
	r := s.rule.implied(start)
	period, dates := r.periodOf(start), 1
	for range skipSearch {
		period = r.nextPeriod(period)
		if first = midnight(period.n); period.year > lastYear || r.count > 0 && dates >= r.count || !r.until.allows(first, "", "") {
			break
		}
		found := len(r.matches(nil, period))
		dates += found
		if found == 0 && (r.freq == yearly || r.months == 0 || r.months&(1<<period.month) != 0) {
			return first, r.freq == yearly, true
		}
	}
	return time.Time{}, false, false
}
