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
	r = r.clampedTo(dayOf(dayNumber(date)))
	if r.hasNoByParts() {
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
	return r.months == 0 && r.weeks == nil && r.yearDays == nil && !r.hasMonthDays() && r.weekdays == nil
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
	r.monthDays = [2]uint32{fromStart: 1 << n}
	r.setPositions = nil
	fixedMonthLength := r.freq == yearly && r.months != 1<<time.February
	switch {
	case n <= shortestMonth || fixedMonthLength: // the day always exists
	case n == 31: // BYMONTHDAY=-1
		r.monthDays = [2]uint32{fromEnd: 1 << 1}
	default: // BYMONTHDAY=28,...,n;BYSETPOS=-1
		r.monthDays[fromStart] = 1<<(n+1) - 1<<shortestMonth
		r.setPositions = []int{-1}
	}
}

// isClamped reports whether the rule is a result of clampedTo.
func (r Rule) isClamped() bool {
	if r.freq < monthly || !r.hasMonthDays() {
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

	rule := *series.rule
	newDay := dayOf(dayNumber(after.Date))
	lead := Dates{Date: after.Date, Start: more.Start}.leadDays() // from the start to the due date
	namesStarts := series.Anchor == StartRule && lead > 0         // as a calendar program's rule does
	if more.RepeatFrom == todo.FromDone {
		// The day of completion decides, so the rule needs no day. A "clamped" rule names one only to fall on the last
		// day of short months, and Unclamp removes that.
		if rule.hasNoByParts() || rule.isClamped() {
			return Unclamp(more.Repeat)
		}
	}

	// matchesOwnStart reports whether the rule, begun on a day, gives that day. StartShift converts a day to the time
	// zone in which the rule counts.
	switch {
	case namesStarts && rule.matchesOwnStart(newDay.epochDay-lead+series.StartShift):
		return more.Repeat // it already gives the new start
	case rule.hasNoByParts() && after.Date != series.Regular.Date:
		return Clamp(more.Repeat, after.Date) // it follows the date by itself, but must not skip short months
	case rule.matchesOwnStart(newDay.epochDay + series.StartShift):
		return more.Repeat // it already gives the new day
	}

	moved := rule.moveTo(newDay)
	if moved && rule.matchesOwnStart(newDay.epochDay) {
		return rule.String()
	}
	return more.Repeat
}

// moveTo makes a rule that names one day in each period name the day d instead. For example, "the first Monday of the
// month" may become "the second Friday". It reports false for any other rule, which it may have changed in part.
func (r *Rule) moveTo(d day) bool {
	monthDayCount := bits.OnesCount32(r.monthDays[fromStart]) + bits.OnesCount32(r.monthDays[fromEnd])
	lacksSingleMonth := r.freq == yearly && bits.OnesCount16(r.months) != 1
	if r.weeks != nil || r.yearDays != nil || len(r.setPositions) > 1 || lacksSingleMonth {
		return false
	}

	if r.freq == yearly {
		r.months = 1 << d.month
	}

	// BYMONTHDAY=28,29,30;BYSETPOS=-1 also names one day: the 30th, or the last day of a shorter month.
	const daysBefore28th = 1<<shortestMonth - 1
	picksMonthEnd := r.setPositions != nil && r.monthDays[fromStart]&daysBefore28th == 0
	namesOneMonthDay := monthDayCount <= 1 || picksMonthEnd
	switch {
	case r.weekdays == nil && r.freq >= monthly && namesOneMonthDay: // such as "the 15th"
		r.setMonthDay(d.monthDay)
	case len(r.weekdays) == 1 && monthDayCount == 0: // such as "every Monday" or "the first Monday"
		nth := r.weekdays[0].nth
		if r.setPositions != nil && r.freq >= monthly {
			nth = r.setPositions[0] // BYDAY=MO;BYSETPOS=2 means BYDAY=2MO
		}
		week := (d.monthDay + 6) / 7
		staysLast := nth < 0 && d.monthLen-d.monthDay < 7 // the rule counts from the end, and d is in the last week
		switch {
		case nth == 0: // every such weekday
		case week == 5 || staysLast: // not every month has a fifth, so name the last
			nth = -1
		default:
			nth = week
		}
		r.weekdays = []nthDay{{nth, d.weekday}}
		r.setPositions = nil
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
	if series.Anchor == StartRule { // the rule gives the starts, not the due dates
		start = dayOf(start.epochDay - series.Regular.leadDays())
	}
	rule := series.rule.withImpliedParts(start)

	period := rule.periodStart(start)
	occurrences := 1
	for range skipSearch {
		period = rule.nextPeriod(period)
		first = midnight(period.epochDay)
		countUsedUp := rule.count > 0 && occurrences >= rule.count
		if period.year > lastYear || countUsedUp || !rule.until.allows(first, "", "") {
			break
		}
		found := len(rule.appendMatches(nil, period))
		occurrences += found
		expectsDate := rule.freq == yearly || rule.months == 0 || rule.months&(1<<period.month) != 0
		if found == 0 && expectsDate {
			return first, rule.freq == yearly, true
		}
	}
	return time.Time{}, false, false
}

// DescribeSkipped words the result of FirstSkipped, as in "February 2027, and other months without its day". It returns "" if
// the rule skips nothing.
func DescribeSkipped(e *todo.Entry) string {
	switch first, wholeYear, ok := FirstSkipped(e); {
	case !ok:
		return ""
	case wholeYear:
		return first.Format("2006") + ", and other years without its day"
	default:
		return first.Format("January 2006") + ", and other months without its day"
	}
}
