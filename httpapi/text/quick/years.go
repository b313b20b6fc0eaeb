package quick

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A day without a year is read as the coming one. This file decides when it is the one that has passed instead.

// recentDays is how long a day counts as just passed.
const recentDays = 31

// markYearless notes that the day of the reading was given as a day and a month.
func (r *reading) markYearless() {
	r.yearless = true
	for year := r.today().Year() - 1; year <= r.today().Year(); year++ {
		if t, ok := date(year, r.day.Month(), r.day.Day()); ok && t.Before(r.today()) {
			r.pastDay = t
		}
	}
}

// isRecent reports whether a day that has passed is at most recentDays ago.
func (r *reading) isRecent(passed time.Time) bool {
	return !passed.Before(r.today().AddDate(0, 0, -recentDays))
}

// The periods of repeats, in twelfths of a day, so that twelve months are a year.
const aYear = 12 * 365

var periodOf = map[string]int{"DAILY": 12, "WEEKLY": 12 * 7, "MONTHLY": aYear / 12, "YEARLY": aYear}

// period returns the period of the to-do's repeat in twelfths of a day, or 0 if it has none. A rule that the to-do
// already has comes before the typed one.
func (r *reading) period() int {
	freq := r.freq
	interval := r.interval
	if r.opts.Repeat != "" {
		parts := map[string]string{}
		for part := range strings.SplitSeq(strings.ToUpper(r.opts.Repeat), ";") {
			name, value, _ := strings.Cut(part, "=")
			parts[name] = value
		}
		freq = parts["FREQ"]
		interval, _ = strconv.Atoi(parts["INTERVAL"])
	}
	return periodOf[freq] * min(max(interval, 1), aYear) // the upper limit prevents an overflow
}

// chooseYear decides whether a date that was typed without a year means the coming day, r.day, or the last one,
// r.pastDay. Only a repeat that is shorter than a year may count from the past. It returns a remark if the day or the end
// of the repeat stays far ahead, although the user may have meant the past.
// For example, on 10 March "monthly from 1 March" starts nine days ago, but "1 March" alone is next year's, with a
// remark.
func (r *reading) chooseYear() (remark string) {
	period := r.period() // 0 without a repeat
	justPassed := r.isRecent(r.pastDay)
	repeatsWithinYear := 0 < period && period < aYear
	pastIsNearer := r.hasDay && r.today().Sub(r.pastDay) < r.day.Sub(r.today())
	nearerAndAllowed := pastIsNearer && r.opts.Past // Past: the text may name the past, as an imported file does
	meansPast := justPassed || nearerAndAllowed
	switch {
	case repeatsWithinYear && !r.weekdayConfirms && meansPast: // a typed weekday would fix the year
		r.day = r.pastDay
		if !r.untilPassed.IsZero() && !r.untilPassed.Before(r.day) { // the end moves to the past too
			r.endPart = ";UNTIL=" + r.untilPassed.Format("20060102")
		}
	case justPassed && period != aYear, repeatsWithinYear && pastIsNearer: // for a yearly repeat, next year is no surprise
		return r.passedRemark(r.pastDay, r.day)
	// The end has just passed, and its next occurrence is over half a year after the start.
	case r.isRecent(r.untilPassed) && r.day.Before(r.until.AddDate(0, -6, 0)):
		return r.passedRemark(r.untilPassed, r.until)
	}
	return ""
}

func (r *reading) passedRemark(passed, coming time.Time) string {
	has := "has passed"
	if r.isRecent(passed) {
		has = "has just passed"
	}
	const form = "%s %s, so it was read as %s: add the year if you mean the past"
	return fmt.Sprintf(form, passed.Format("2 January"), has, coming.Format("2 January 2006"))
}

// ParseStart parses a standalone date as the start of a to-do that is due on opts.Date, if that is set. For a text
// without a year, r.day is the coming such day and r.pastDay the last one. With a due date, the year nearest to it is
// chosen. Without one, the start is the coming day, unless that day has just passed.
func ParseStart(text string, opts Options) (date string, ok bool) {
	r, ok := parseDay(text, opts)
	if !ok {
		return "", false
	}
	res, ok := r.resolve()
	due, err := time.Parse(time.DateOnly, opts.Date)
	hasDue := err == nil
	pastIsNearer := due.Sub(r.pastDay).Abs() < due.Sub(r.day).Abs()
	switch {
	case !ok || r.weekdayConfirms: // a weekday, as in "Mon 17 Dec", fixes the year
	case hasDue && r.yearless: // a day and a month, as in "6 Jan"; a coming day never moves past the due date
		res.Date = startFor(r.day, due).Format(time.DateOnly)
	case hasDue && pastIsNearer, !hasDue && r.isRecent(r.pastDay): // this includes forms such as "end of march"
		res.Date = r.pastDay.Format(time.DateOnly)
	}
	return res.Date, ok
}

// startFor chooses the year of a start that was typed without one, such as "6 Jan". coming is the next 6 January from today.
// It returns the 6 January nearest to due. If coming is not after due, it returns the last one that is not after due.
func startFor(coming, due time.Time) time.Time {
	start := nearest(coming, due)
	if coming.After(due) {
		return start
	}
	for year := due.Year(); start.After(due); year-- { // it ends at the year of coming at the latest
		if t, ok := date(year, coming.Month(), coming.Day()); ok {
			start = t
		}
	}
	return start
}

// nearest returns the date with the day and month of day that is nearest to another. Of two it returns the earlier.
func nearest(day, to time.Time) (best time.Time) {
	for year := to.Year() - 4; year <= min(to.Year()+4, 9999); year++ { // 29 February may be 4 years off
		t, ok := date(year, day.Month(), day.Day())
		if ok && (best.IsZero() || to.Sub(t).Abs() < to.Sub(best).Abs()) {
			best = t
		}
	}
	return cmp.Or(best, day)
}
