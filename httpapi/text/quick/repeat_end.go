package quick

import (
	"strconv"
	"strings"
	"time"
)

// readEnd reads what may follow a repeat into r: "until 31 Jan", "10 times", "for 3 weeks" or "after completion".
// It returns the number of words read, 0 for none.
func (r *reading) readEnd(words []string) int {
	if n := prefixLen(words, "after completion"); n > 0 && r.freq != "" {
		r.fromCompletion = true
		return n
	}

	if r.freq == "" || r.endPart != "" || r.lasts != (calendarSpan{}) { // there is no repeat, or it already has an end
		return 0
	}

	if n := prefixLen(words, "until", "till", "bis", "ending on", "ending", "through"); n > 0 && n < len(words) {
		end := reading{opts: r.opts} // a separate reading, so that the end does not become the due date
		dateLen := end.readDate(words[n:])
		numberAfterWeekday := dateLen > 0 && end.weekdayOnly && startsWithDigit(wordAt(words, n+dateLen))
		trial := reading{opts: r.opts}
		if numberAfterWeekday && trial.readDate(words[n+dateLen:]) > 0 {
			date := end.readDate(words[n+dateLen:]) // until Sat 3 March
			if date <= 0 {                          // a range, or the date is not on that weekday
				return 0
			}
			dateLen += date
		}
		if dateLen <= 0 || end.hasClock || end.ambiguity != "" { // an end must be one clear day without a time
			return 0
		}
		r.endPart = ";UNTIL=" + end.day.Format("20060102")
		// If neither a year nor a weekday fixes the end's year, it is chosen later from these fields, to fit the start.
		r.until = end.day
		r.untilPassed = end.pastDay
		r.untilYearless = end.yearless && !end.weekdayConfirms
		return n + dateLen
	}

	n := prefixLen(words, "for")
	count, ok := parseCount(wordAt(words, n))
	if !ok || count == 0 {
		return 0
	}
	if wordAt(words, n+1) == "times" {
		r.endPart = ";COUNT=" + strconv.Itoa(count)
		return n + 2
	}

	span, ok := spanUnits[strings.TrimSuffix(wordAt(words, n+1), "s")]
	if !ok || span.minutes > 0 || n == 0 { // a length needs "for" and a unit of whole days
		return 0
	}
	r.lasts = calendarSpan{months: count * span.months, days: count * span.days}
	return n + 2
}

// endAfter moves an end without a year to the first such day that is not before the start of the repeat.
func (r *repeat) endAfter(start time.Time) {
	if !r.untilYearless || !r.until.Before(start) {
		return
	}
	for year := start.Year(); year <= 9999; year++ {
		if end, ok := date(year, r.until.Month(), r.until.Day()); ok && !end.Before(start) {
			r.endPart = ";UNTIL=" + end.Format("20060102")
			return
		}
	}
}
