package format

import (
	"cmp"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"todod/fsm/todo/fold"
)

// wallTime is a date with an optional wall-clock time and zone. A time without a zone is a floating time.
type wallTime struct {
	date, time, tz string
	at             time.Time // the instant with its offset, if the text has one
	words          string    // the text, if its meaning depends on the day of the import
	yearless       bool      // the text has a day and a month, but no year
	newWords       bool      // release 0.4.0 could not read the text
}

// orders is the set of possible readings of a date such as 5/6/2026.
type orders uint8

const (
	dayFirst orders = 1 << iota
	monthFirst
	evenDotted  // the month is first even in 6.5.2026
	eitherFirst = dayFirst | monthFirst
)

var orderNames = map[string]orders{DayFirst: dayFirst, MonthFirst: monthFirst | evenDotted}

// months are the folded names of the months in English, German, French and Spanish.
var months = [12]string{
	" jan january januar janv janvier ene enero ", " feb february februar fev fevr fevrier febrero ", " mar march marz maerz mrz mars marzo ", " apr april avr avril abr abril ", " may mai mayo ", " jun june juni juin junio ",
	" jul july juli juil juillet julio ", " aug august aout ago agosto ", " sep sept september septembre septiembre ", " oct october okt oktober octobre octubre ", " nov november novembre noviembre ", " dec december dez dezember decembre dic diciembre ",
}

// ignoredWords lists the folded words that are ignored in a date.
const ignoredWords = " monday tuesday wednesday thursday friday saturday sunday mon tue wed thu fri sat sun montag dienstag mittwoch donnerstag freitag samstag sonnabend sonntag " +
	"mo di mi do fr sa so lundi mardi mercredi jeudi vendredi samedi dimanche lun mer jeu ven sam dim lunes martes miercoles jueves viernes sabado domingo " +
	"st nd rd th er the of at um a le el de del las "

// monthOf returns the month that a folded word names, 0 for none.
func monthOf(word string) int {
	for i, names := range months {
		if strings.Contains(names, " "+word+" ") {
			return i + 1
		}
	}
	return 0
}

// words yields the runs of letters and the runs of digits in text.
func words(text string) iter.Seq[string] {
	kindOf := func(r rune) int {
		switch {
		case r >= '0' && r <= '9':
			return 1
		case unicode.IsLetter(r):
			return 2
		}
		return 0
	}
	return func(yield func(string) bool) {
		from, kind := 0, 0
		for i, r := range text + " " {
			if next := kindOf(r); next != kind {
				if kind != 0 && !yield(text[from:i]) {
					return
				}
				from, kind = i, next
			}
		}
	}
}

// clockForm matches a time at the end of a text. JavaScript writes the name of the zone after the offset.
var clockForm = regexp.MustCompile(`(?:^|[ t,])([0-9]{1,2})(?:[:h]([0-5][0-9])(?::[0-9]{2}(?:[.,][0-9]+)?)?)?(?: ?([ap])\.?m\.?)?( uhr)?` +
	` ?\(?(z|utc|gmt|(?:utc|gmt)?[+-][0-9]{1,2}(?::?[0-9]{2})?(?: [a-z]{3,5}| \([^()]+)?)?\)?$`)

var offsetForm = regexp.MustCompile(`([+-])([0-9]{1,2}?):?([0-9]{2})?(?: |$)`)

// zoneOfOffset converts an offset that cutClock returned.
func zoneOfOffset(offset string) *time.Location {
	m := offsetForm.FindStringSubmatch(offset)
	if m == nil {
		return time.UTC
	}
	hours, _ := strconv.Atoi(m[1] + m[2])
	minutes, _ := strconv.Atoi(m[1] + m[3])
	return time.FixedZone("", hours*3600+minutes*60)
}

// Spreadsheets count days from 1899-12-30. Numbers in this range, the years 1954 to 2173, are taken for such days.
const minSerial, maxSerial = 20_000, 100_000

// parseTimestamp reads the forms of a time that have no separators: a spreadsheet's day with a fraction, Unix seconds or
// milliseconds, and 20310304T090000Z.
func parseTimestamp(text string) (wallTime, bool) {
	n, ok := parseDecimal(text)
	switch {
	case ok && n > minSerial && n < maxSerial && len(text) > 5:
		at := time.Date(1899, 12, 30, 0, int(n*24*60+0.5), 0, 0, time.UTC)
		return wallTime{date: day(at), time: at.Format("15:04")}, true
	case ok && n >= 1e9 && n < 4e9:
		return wallAt(time.Unix(int64(n), 0).UTC(), time.UTC), true
	case ok && n >= 1e12 && n < 4e12:
		return wallAt(time.UnixMilli(int64(n)).UTC(), time.UTC), true
	}
	at, err := time.Parse(taskTime, text)
	return wallAt(at, time.UTC), err == nil
}

// cutClock splits a trailing time of day off a folded text. clock is "" if there is none.
func cutClock(text string) (before, clock, offset string) {
	m := clockForm.FindStringSubmatch(text)
	if m == nil || m[2]+m[3]+m[4] == "" { // a bare number is no time
		return text, "", ""
	}
	hour, _ := strconv.Atoi(m[1])
	if m[3] != "" && hour <= 12 {
		if hour %= 12; m[3] == "p" {
			hour += 12
		}
	}
	if hour > 23 {
		return text, "", ""
	}
	return strings.TrimSuffix(text, m[0]), strconv.Itoa(100 + hour)[1:] + ":" + cmp.Or(m[2], "00"), m[5]
}

// parseWall parses a date with an optional time, as spreadsheets and people write it in the languages of months. The result
// can holds the possible orders of day and month, or 0 if the order does not matter. If both are possible, the argument in
// selects one.
func parseWall(text string, in orders) (w wallTime, can orders, ok bool) {
	w, can, ok = parseLeniently(text, in)
	if ok && hasBareHour(text) {
		return wallTime{}, 0, false
	}
	return w, can, ok
}

// bareHour matches a number after "at" that follows a part of the date, or that a day follows: "15 Jan at 10", "at 10, 15 Jan".
var bareHour = regexp.MustCompile(`[0-9].*(?:@|\b(?:at|um|a|las)) ?[0-9]|(?:@|\b(?:at|um|a|las)) ?[0-9]{1,2},? (?:(?:le|el|the) )?[0-9]`)

// hasBareHour reports whether the date in a text has an hour without minutes, which would pass for its year.
func hasBareHour(text string) bool {
	if !strings.ContainsAny(text, "@aAàÀuU") {
		return false
	}
	date, _, _ := cutClock(strings.TrimSpace(fold.String(text)))
	return bareHour.MatchString(strings.Join(strings.Fields(date), " "))
}

// parseLeniently is parseWall, but takes a bare hour for the year. That still tells a date from text, and the day from the month.
func parseLeniently(text string, in orders) (w wallTime, can orders, ok bool) {
	if len(text) > 100 || strings.HasPrefix(text, "0001-01-01") && len(text) > 10 { // some programs write that for no date
		return w, 0, false
	}
	if isDay(text) {
		return wallTime{date: text}, 0, true
	}
	if w, ok := parseTimestamp(text); ok {
		return w, 0, true
	}
	date, clock, offset := cutClock(strings.TrimSpace(fold.String(text)))
	var n []int
	month := 0
	for word := range words(date) {
		value, err := strconv.Atoi(word)
		switch m := monthOf(word); {
		case err == nil:
			n = append(n, value)
		case m != 0 && month == 0:
			month = m
		case !strings.Contains(ignoredWords, " "+word+" "):
			return w, 0, false
		}
	}
	day, can, ok := dayOf(n, month, strings.ContainsRune(date, '.'), in)
	w = wallTime{date: day.Format(time.DateOnly), time: clock}
	if offset != "" && ok {
		at, _ := time.ParseInLocation("2006-01-02 15:04", w.date+" "+w.time, zoneOfOffset(offset))
		w = wallAt(at, time.UTC)
	}
	return w, can, ok
}

// dayOf builds a date from its numbers. month is nonzero if the month was a word. In a dotted date the day comes first,
// unless in has evenDotted.
func dayOf(n []int, month int, dots bool, in orders) (day time.Time, can orders, ok bool) {
	switch {
	case month != 0 && len(n) == 2 && n[0] <= 31:
		day, ok = realDay(n[1], month, n[0])
	case month != 0 && len(n) == 2:
		day, ok = realDay(n[0], month, n[1])
	case len(n) == 1 && n[0] > minSerial && n[0] < maxSerial: // the cell has lost its format
		return time.Date(1899, 12, 30+n[0], 0, 0, 0, 0, time.UTC), 0, month == 0
	case len(n) == 1 && n[0] > 19000000 && n[0] < 100000000 && month == 0:
		day, ok = realDay(n[0]/10000, n[0]/100%100, n[0]%100)
	case len(n) != 3 || month != 0:
	case n[0] > 31:
		day, ok = realDay(n[0], n[1], n[2])
	case dots && n[1] > 12:
		day, ok = realDay(n[2], n[0], n[1])
		return day, monthFirst | evenDotted, ok
	case dots && in&evenDotted == 0:
		day, ok = realDay(n[2], n[1], n[0])
	default:
		first, isFirst := realDay(n[2], n[1], n[0])
		second, isSecond := realDay(n[2], n[0], n[1])
		switch {
		case isFirst && isSecond && first.Equal(second):
			return first, 0, true
		case isFirst && isSecond && in&monthFirst != 0:
			return second, eitherFirst, true
		case isFirst && isSecond:
			return first, eitherFirst, true
		case isFirst:
			return first, dayFirst, true
		}
		return second, monthFirst, isSecond
	}
	return day, 0, ok
}

// realDay returns a date and reports whether it exists. Two-digit years map to 1970 through 2069.
func realDay(year, month, day int) (time.Time, bool) {
	if year < 100 {
		if year += 1900; year < 1970 {
			year += 100
		}
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return t, t.Year() == year && int(t.Month()) == month && t.Day() == day && year <= 9999
}
