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
	if err != nil || !r.hasNoByParts() {
		return rule
	}
	if r = r.clampedTo(dayOf(dayNumber(date))); r.hasNoByParts() {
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

// hasNoByParts reports whether the rule has no BY part, so that it takes its days from its first date.
func (r Rule) hasNoByParts() bool {
	return r.months == 0 && r.weeks == nil && r.yearDays == nil && r.monthDays == [2]uint32{} && r.weekdays == nil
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
	r.monthDays, r.setPositions = [2]uint32{1 << n}, nil
	switch {
	case n <= shortestMonth || r.freq == yearly && r.months != 1<<2:
	case n == 31:
		r.monthDays = [2]uint32{0, 1 << 1}
	default:
		r.monthDays[0], r.setPositions = 1<<(n+1)-1<<shortestMonth, []int{-1}
	}
}

// isClamped reports whether the rule is a result of clampedTo.
func (r Rule) isClamped() bool {
	if r.freq < monthly || r.monthDays == [2]uint32{} {
		return false
	}
	for _, date := range []string{"2000-01-30", "2000-01-31", "2000-02-29"} {
		c := r.unclamped().clampedTo(dayOf(dayNumber(date)))
		if c.months == r.months && c.monthDays == r.monthDays && slices.Equal(c.setPositions, r.setPositions) {
			return r.unclamped().hasNoByParts()
		}
	}
	return false
}

func (r Rule) unclamped() Rule {
	r.months, r.monthDays, r.setPositions = 0, [2]uint32{}, nil
	return r
}

// Fit returns the repeat rule for a series that moves from the dates of before to those of after. A rule that names one
// day gets the new day, so BYDAY=MO may become BYDAY=TU. The rule stays if it already gives that day, or names several.
func Fit(before, after *todo.Entry) string {
	more := after.More.Get()
	series, err := SeriesOf(before)
	if err != nil || series.rule == nil || todo.Date(after.Date) != nil {
		return more.Repeat
	}
	rule, newDay, lead := *series.rule, dayOf(dayNumber(after.Date)), Dates{Date: after.Date, Start: more.Start}.leadDays()
	switch {
	case more.RepeatFrom == todo.FromDone && (rule.hasNoByParts() || rule.isClamped()):
		return Unclamp(more.Repeat)
	case series.Anchor == StartRule && lead > 0 && rule.matchesOwnStart(newDay.epochDay-lead+series.StartShift): // a calendar program's rule names the starts
	case rule.hasNoByParts() && after.Date != series.Regular.Date:
		return Clamp(more.Repeat, after.Date)
	case rule.matchesOwnStart(newDay.epochDay + series.StartShift):
	case rule.moveTo(newDay) && rule.matchesOwnStart(newDay.epochDay):
		return rule.String()
	}
	return more.Repeat
}

// moveTo makes a rule that names one day in each period name the day d instead. For example, "the first Monday of the
// month" may become "the second Friday". It reports false for any other rule, which it may have changed in part.
func (r *Rule) moveTo(d day) bool {
	monthDayCount, monthCount := bits.OnesCount32(r.monthDays[0])+bits.OnesCount32(r.monthDays[1]), bits.OnesCount16(r.months)
	if r.weeks != nil || r.yearDays != nil || len(r.setPositions) > 1 || r.freq == yearly && monthCount != 1 {
		return false
	}

	if r.freq == yearly {
		r.months = 1 << d.month
	}
	switch {
	case r.weekdays == nil && r.freq >= monthly && (monthDayCount <= 1 || r.setPositions != nil && r.monthDays[0]&(1<<shortestMonth-1) == 0):
		r.setMonthDay(d.monthDay)
	case len(r.weekdays) == 1 && monthDayCount == 0:
		nth := r.weekdays[0].nth
		if r.setPositions != nil && r.freq >= monthly {
			nth = r.setPositions[0]
		}
		switch week := (d.monthDay + 6) / 7; {
		case nth == 0:
		case week == 5 || nth < 0 && d.monthLen-d.monthDay < 7: // not every month has a fifth
			nth = -1
		default:
			nth = week
		}
		r.weekdays, r.setPositions = []nthDay{{nth, d.weekday}}, nil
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
	series, err := SeriesOf(e)
	if err != nil || series.rule == nil || series.rule.freq < monthly || e.More.RepeatFrom == todo.FromDone {
		return first, false, false
	}
	start := dayOf(dayNumber(series.Regular.Date))
	if series.Anchor == StartRule {
		start = dayOf(start.epochDay - series.Regular.leadDays())
	}
	rule := series.rule.withImpliedParts(start)
	period, occurrences := rule.periodStart(start), 1
	for range skipSearch {
		period = rule.nextPeriod(period)
		if first = midnight(period.epochDay); period.year > lastYear || rule.count > 0 && occurrences >= rule.count || !rule.until.allows(first, "", "") {
			break
		}
		found := len(rule.appendMatches(nil, period))
		occurrences += found
		if found == 0 && (rule.freq == yearly || rule.months == 0 || rule.months&(1<<period.month) != 0) {
			return first, rule.freq == yearly, true
		}
	}
	return time.Time{}, false, false
}
