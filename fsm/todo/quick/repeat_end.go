package quick

import (
	"strconv"
	"strings"
	"time"
)

// readEnd reads the end of a preceding repeat: "until 31 Jan", "10 times", "for 3 weeks".
func (r *reading) readEnd(w []string) int {
	if n := begins(w, "after completion"); n > 0 && r.freq != "" {
		r.done = true
		return n
	}

	if r.freq == "" || r.ends != "" || r.lasts != [2]int{} {
		return 0
	}

	if n := begins(w, "until", "till", "bis", "ending on", "ending", "through"); n > 0 && n < len(w) {
		end := reading{in: r.in}
		more := end.readDate(w[n:])
		if both := (reading{in: r.in}); more > 0 && end.weekday && n+more < len(w) && digit(w[n+more]) && both.readDate(w[n+more:]) > 0 {
			date := end.readDate(w[n+more:]) // until Sat 3 March
			if date <= 0 {
				return 0
			}
			more += date
		}
		if more <= 0 || end.hasClock || end.unclear != "" {
			return 0
		}
		r.ends = ";UNTIL=" + end.day.Format("20060102")
		r.until, r.untilPassed = end.day, end.passed
		r.untilYearless = end.yearless && !end.weekdayToo
		return n + more
	}

	n := begins(w, "for")
	c, ok := count(at(w, n))
	if !ok || c == 0 {
		return 0
	}
	if at(w, n+1) == "times" {
		r.ends = ";COUNT=" + strconv.Itoa(c)
		return n + 2
	}

	span, ok := spans[strings.TrimSuffix(at(w, n+1), "s")]
	if !ok || span.minutes > 0 || n == 0 {
		return 0
	}
	r.lasts = [2]int{c * span.months, c * span.days}
	return n + 2
}

// endAfter moves an end without a year to the first such day that is not before the start of the repeat.
func (r *repeat) endAfter(start time.Time) {
	if !r.untilYearless || !r.until.Before(start) {
		return
	}
	for year := start.Year(); year <= 9999; year++ {
		if end, ok := date(year, r.until.Month(), r.until.Day()); ok && !end.Before(start) {
			r.ends = ";UNTIL=" + end.Format("20060102")
			return
		}
	}
}
