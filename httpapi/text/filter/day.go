package filter

import (
	"strconv"
	"strings"
	"time"
)

// maxOffsetDays bounds the days that can be added: a hundred years.
const maxOffsetDays = 36_525

// day is a date in a filter, possibly relative, that is resolved by Bind. Equal days have the same canonical form.
type day struct {
	base       dayBase
	date       string // of fixedDate
	offsetDays int    // days
}

// dayBase is the origin of a day's offset: today, the next given weekday, or a date.
type dayBase uint8

const (
	sunday    dayBase = iota // weekdays are numbered as in package time
	saturday          = sunday + 6
	today             = saturday + 1
	fixedDate         = today + 1
)

var dayNames = [...]string{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "today"}

// dayNamed parses today, tomorrow, yesterday, or a weekday, which may be abbreviated to three letters.
func dayNamed(name string) (day, bool) {
	name = strings.ToLower(name)
	switch name {
	case "tomorrow":
		return day{base: today, offsetDays: 1}, true
	case "yesterday":
		return day{base: today, offsetDays: -1}, true
	}
	for i, fullName := range dayNames {
		isShortWeekday := dayBase(i) <= saturday && name == fullName[:3]
		if name == fullName || isShortWeekday {
			return day{base: dayBase(i)}, true
		}
	}
	return day{}, false
}

// relative reports whether the day depends on the clock.
func (d day) relative() bool { return d.base != fixedDate }

func (d day) append(b []byte) []byte {
	if d.base == fixedDate {
		return append(b, d.date...)
	}
	b = append(b, dayNames[d.base]...)
	if d.offsetDays > 0 {
		b = append(b, '+')
	}
	if d.offsetDays != 0 {
		b = strconv.AppendInt(b, int64(d.offsetDays), 10)
	}
	return b
}

// parseDay parses a day with an optional offset, such as 2026-11-28, friday or today+7. A following + or - always starts
// the offset, even after a space. "today 7" also means today+7, because a + in a URL decodes to a space.
func (p *parser) parseDay() day {
	start := p.pos
	var d day
	var ok bool
	const dateLen = len(time.DateOnly)
	if len(p.text)-start >= dateLen && p.atDigit() {
		date := p.text[start : start+dateLen]
		_, ok = parseDate(date)
		if ok {
			d = day{base: fixedDate, date: date}
			p.pos += dateLen
		}
	} else {
		d, ok = dayNamed(p.readWhile(func(r rune) bool { return isName(string(r)) }))
	}

	dayEnd := p.pos
	p.skipSpace()
	spaceAsPlus := p.pos > dayEnd && p.atDigit()
	sign := 0 // no offset
	switch {
	case p.accept("+"), spaceAsPlus:
		sign = 1
	case p.accept("-"):
		sign = -1
	default:
		p.pos = dayEnd
	}

	if ok && sign == 0 {
		ok = p.readWhile(isWordChar) == "" // the word must end here, unlike "today7"
	}
	if !ok {
		p.fail(start, "expected a day like 2026-11-28, today, friday or today+7, found %s", p.tokenAt(start))
	}
	if sign == 0 {
		return d
	}
	return p.parseOffset(d, sign)
}

// parseOffset parses a number of days or weeks, such as 7, 7d or 1w, and moves d by it. sign is 1 or -1.
func (p *parser) parseOffset(d day, sign int) day {
	p.skipSpace()
	start := p.pos
	word := p.readWhile(isWordChar)
	digits := strings.TrimRight(word, "dwDW")
	daysPerUnit := 1
	switch strings.ToLower(word[len(digits):]) {
	case "", "d":
	case "w":
		daysPerUnit = 7
	default:
		digits = "" // an unknown unit: fail below
	}
	n, err := strconv.ParseUint(digits, 10, 32)
	d.offsetDays += sign * int(n) * daysPerUnit
	if err != nil || d.offsetDays > maxOffsetDays || d.offsetDays < -maxOffsetDays {
		p.fail(start, "expected a number of days like 7, or of weeks like 1w, found %s", p.tokenAt(start))
	}
	if d.base == fixedDate { // the canonical form of a date has no offset
		from, _ := parseDate(d.date)
		d.date = dateOf(from.AddDate(0, 0, d.offsetDays))
		d.offsetDays = 0
	}
	return d
}

func parseDate(s string) (time.Time, bool) {
	t, err := time.Parse(time.DateOnly, s)
	return t, err == nil && t.Year() >= 1
}

// dateOf formats t as a date, clamped to the years 1 to 9999.
func dateOf(t time.Time) string {
	switch {
	case t.Year() < 1:
		return "0001-01-01"
	case t.Year() > 9999:
		return "9999-12-31"
	}
	return t.Format(time.DateOnly)
}

// resolve resolves the day to a date, relative to now and in its time zone.
func (d day) resolve(now time.Time) string {
	if d.base == fixedDate {
		return d.date
	}
	plus := d.offsetDays
	if d.base <= saturday {
		plus += (int(d.base) - int(now.Weekday()) + 7) % 7
	}
	y, m, dd := now.Date()
	return dateOf(time.Date(y, m, dd+plus, 0, 0, 0, 0, time.UTC))
}

// resolveInPast is like resolve for a weekday, but counts from the last such weekday, or from today if it is one.
func (d day) resolveInPast(now time.Time) string {
	if int(d.base) != int(now.Weekday()) {
		d.offsetDays -= 7
	}
	return d.resolve(now)
}

// asksPastByWeekday reports whether a term compares the time of a past event with a weekday.
func (n *node) asksPastByWeekday() bool {
	if n.kind != isDay || n.day.base > saturday {
		return false
	}
	return n.field == fieldCreated || n.field == fieldUpdated || n.field == fieldCompleted
}

// startOfDay returns the first instant of a date in a zone, in Unix ms. It uses binary search, because a clock change can
// skip midnight or even an entire date.
func startOfDay(date string, zone *time.Location) int64 {
	utcMidnight, _ := parseDate(date)
	const zoneSpan = 26 * 60 * 60           // seconds; no zone is that far from UTC
	before := utcMidnight.Unix() - zoneSpan // always on an earlier date
	from := utcMidnight.Unix() + zoneSpan   // always on the date or later
	for from-before > 1 {
		middle := before + (from-before)/2
		y, m, d := time.Unix(middle, 0).In(zone).Date()
		if time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Before(utcMidnight) {
			before = middle
		} else {
			from = middle
		}
	}
	return from * 1000
}
