package quick

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/server/calendar/recur"
)

// repeat is a partly parsed RRULE.
type repeat struct {
	freq               string // "": none
	interval           int
	byParts            string // the BY parts, each with a semicolon before it
	monthDays          []int  // BYMONTHDAY
	month              time.Month
	endPart            string       // COUNT or UNTIL, with a semicolon
	until, untilPassed time.Time    // the day of UNTIL, and the last such day before today if no year was given
	untilYearless      bool         // nothing in the line gives the year of until
	lasts              calendarSpan // "for 3 weeks", to be counted from the first date
	fromCompletion     bool         // it counts from when it was done
	needsClock         bool         // it is a repeat only with a time: "mon-fri" may be a trip
}

// calendarSpan is a length of time in months and days.
type calendarSpan struct{ months, days int }

// The weekdays as RFC 5545 names them, by time.Weekday.
var byDay = [...]string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}

func byDays(list []time.Weekday) string {
	slices.SortFunc(list, func(a, b time.Weekday) int { return sinceMonday(a) - sinceMonday(b) })
	names := make([]string, 0, 7)
	for _, d := range slices.Compact(list) {
		names = append(names, byDay[d])
	}
	return strings.Join(names, ",")
}

// rule returns the RRULE for a repeat that starts on date, which is "" if unknown. It fails if the rule never matches.
func (r *repeat) rule(date string) (string, bool) {
	text := "FREQ=" + r.freq
	if r.interval > 1 {
		text += ";INTERVAL=" + strconv.Itoa(r.interval)
	}
	if r.month != 0 {
		text += ";BYMONTH=" + strconv.Itoa(int(r.month))
	}
	text += r.byParts + r.endPart + onMonthDays(r.monthDays, r.month)

	if date == "" {
		rule, err := recur.Check(text)
		return rule, err == nil && r.lasts == calendarSpan{} // "for 3 weeks" needs a start
	}

	if r.lasts != (calendarSpan{}) { // "for 3 weeks" becomes an UNTIL
		start, _ := time.Parse(time.DateOnly, date)
		first, ok := recur.First(text, start)
		if !ok {
			return "", false
		}
		text += ";UNTIL=" + first.AddDate(0, r.lasts.months, r.lasts.days-1).Format("20060102")
	}

	if !r.fromCompletion {
		text = recur.Clamp(text, date) // so that a repeat from the 31st skips no short month
	}
	rule, err := recur.Check(text)
	return rule, err == nil
}

// onMonthDays returns the BYMONTHDAY part of an RRULE for the days. month is 0 for every month. A day that a short month
// lacks falls on the month's last day, so the 30th gives ";BYMONTHDAY=28,29,30;BYSETPOS=-1".
func onMonthDays(days []int, month time.Month) string {
	if len(days) == 0 {
		return ""
	}

	days = slices.Clone(days)
	slices.Sort(days)
	days = slices.Compact(days)

	last := days[len(days)-1]
	setPos := ""
	othersAlwaysExist := len(days) == 1 || days[len(days)-2] <= 28
	switch {
	case month != 0 && month != time.February: // the month's length never changes
	case last == 31:
		days[len(days)-1] = -1
	case last > 28 && othersAlwaysExist:
		// List the days from the 28th on too. BYSETPOS then picks each of the other days, and the last that exists.
		for i := range len(days) - 1 {
			setPos += strconv.Itoa(i+1) + ","
		}
		setPos = ";BYSETPOS=" + setPos + "-1"
		days = days[:len(days)-1]
		for d := 28; d <= last; d++ {
			days = append(days, d)
		}
		days = slices.Compact(days)
	}

	texts := make([]string, len(days))
	for i, d := range days {
		texts[i] = strconv.Itoa(d)
	}
	return ";BYMONTHDAY=" + strings.Join(texts, ",") + setPos
}
