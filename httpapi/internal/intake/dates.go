package intake

import (
	"cmp"
	"iter"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// Wall is a date with an optional wall-clock time and zone. A time without a zone is a floating time.
type Wall struct {
	Date, Time, TZ string
	At             time.Time // the instant with its offset, if the text has one
}

// WallAt returns an instant as the clocks of a zone show it.
func WallAt(at time.Time, zone *time.Location) Wall {
	if at.IsZero() {
		return Wall{}
	}
	local := at.In(zone)
	return Wall{Date: local.Format(time.DateOnly), Time: local.Format("15:04"), TZ: zone.String(), At: at}
}

// Orders is the set of possible readings of a date such as 5/6/2026.
type Orders uint8

// The readings.
const (
	DayFirst Orders = 1 << iota
	MonthFirst
	EvenDotted  // the month is first even in 6.5.2026
	EitherFirst = DayFirst | MonthFirst
)

// months are the folded names of the months in English, German, French and Spanish.
var months = [12]string{
	" jan january januar janv janvier ene enero ",
	" feb february februar fev fevr fevrier febrero ",
	" mar march marz maerz mrz mars marzo ",
	" apr april avr avril abr abril ",
	" may mai mayo ",
	" jun june juni juin junio ",
	" jul july juli juil juillet julio ",
	" aug august aout ago agosto ",
	" sep sept september septembre septiembre ",
	" oct october okt oktober octobre octubre ",
	" nov november novembre noviembre ",
	" dec december dez dezember decembre dic diciembre ",
}

// ignoredWords lists the folded words that are ignored in a date.
const ignoredWords = " monday tuesday wednesday thursday friday saturday sunday mon tue wed thu fri sat sun montag dienstag mittwoch donnerstag freitag samstag sonnabend sonntag " +
	"mo di mi do fr sa so lundi mardi mercredi jeudi vendredi samedi dimanche lun mer jeu ven sam dim lunes martes miercoles jueves viernes sabado domingo " +
	"st nd rd th er the of at um a le el de del las "

// MonthOf returns the month that a folded word names, 0 for none.
func MonthOf(word string) int {
	for i, names := range months {
		if strings.Contains(names, " "+word+" ") {
			return i + 1
		}
	}
	return 0
}

// Words yields the runs of letters and the runs of digits in text.
func Words(text string) iter.Seq[string] {
	const separator, digit, letter = 0, 1, 2
	kindOf := func(r rune) int {
		switch {
		case r >= '0' && r <= '9':
			return digit
		case unicode.IsLetter(r):
			return letter
		}
		return separator
	}
	return func(yield func(string) bool) {
		from, kind := 0, separator
		for i, r := range text + " " { // the space ends the last run
			if next := kindOf(r); next != kind {
				if kind != separator && !yield(text[from:i]) {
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

// zoneOfOffset converts an offset that CutClock returned.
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
const MinSerial, MaxSerial = 20_000, 100_000

// ParseTimestamp reads the forms of a time that have no separators: a spreadsheet's day with a fraction, Unix seconds or
// milliseconds, and 20310304T090000Z.
func ParseTimestamp(text string) (Wall, bool) {
	n, isNumber := ParseDecimal(text)
	switch {
	case isNumber && n > MinSerial && n < MaxSerial && len(text) > 5: // days since 1899-12-30; five bytes have no fraction
		at := time.Date(1899, 12, 30, 0, int(n*24*60+0.5), 0, 0, time.UTC)
		return Wall{Date: at.Format(time.DateOnly), Time: at.Format("15:04")}, true
	case isNumber && n >= 1e9 && n < 4e9: // seconds, from 2001 to 2096
		return WallAt(time.Unix(int64(n), 0).UTC(), time.UTC), true
	case isNumber && n >= 1e12 && n < 4e12: // milliseconds
		return WallAt(time.UnixMilli(int64(n)).UTC(), time.UTC), true
	}
	at, err := time.Parse("20060102T150405Z", text)
	return WallAt(at, time.UTC), err == nil
}

// CutClock splits a trailing time of day off a lower-case text: "3 may 5:30 pm utc" gives "3 may", "17:30" and "utc".
// clock is "" if there is no time.
func CutClock(text string) (before, clock, offset string) {
	m := clockForm.FindStringSubmatch(text)
	if m == nil {
		return text, "", ""
	}
	hourText, minutes, meridiem, germanUhr, offset := m[1], m[2], m[3], m[4], m[5]
	if minutes+meridiem+germanUhr == "" { // a bare number is no time
		return text, "", ""
	}

	hour, _ := strconv.Atoi(hourText)
	if meridiem != "" && hour <= 12 {
		hour %= 12
		if meridiem == "p" {
			hour += 12
		}
	}
	if hour > 23 {
		return text, "", ""
	}
	paddedHour := strconv.Itoa(100 + hour)[1:]
	return strings.TrimSuffix(text, m[0]), paddedHour + ":" + cmp.Or(minutes, "00"), offset
}

// ParseWall parses a date with an optional time, as spreadsheets and people write it in the languages of months.
// possible holds the orders of day and month that fit, or 0 if the order does not matter. If both fit, assumed selects one.
func ParseWall(text string, assumed Orders) (w Wall, possible Orders, ok bool) {
	w, possible, ok = ParseLeniently(text, assumed)
	if ok && HasBareHour(text) {
		return Wall{}, 0, false
	}
	return w, possible, ok
}

// bareHour matches a number after "at" that follows a part of the date, or that a day follows: "15 Jan at 10", "at 10, 15 Jan".
var bareHour = regexp.MustCompile(`[0-9].*(?:@|\b(?:at|um|a|las)) ?[0-9]|(?:@|\b(?:at|um|a|las)) ?[0-9]{1,2},? (?:(?:le|el|the) )?[0-9]`)

// HasBareHour reports whether the date in a text has an hour without minutes, which would pass for its year.
func HasBareHour(text string) bool {
	if !strings.ContainsAny(text, "@aAàÀuU") {
		return false
	}
	date, _, _ := CutClock(strings.TrimSpace(fold.String(text)))
	return bareHour.MatchString(strings.Join(strings.Fields(date), " "))
}

// ParseLeniently parses a date with an optional time: "3 May 2026 5pm" gives 2026-05-03 and 17:00. assumed is the order of
// day and month for an ambiguous date, and possible returns the orders that fit. Unlike ParseWall, it takes a bare hour
// for the year. That still tells a date from text, and the day from the month.
func ParseLeniently(text string, assumed Orders) (w Wall, possible Orders, ok bool) {
	const maxLength = 100
	isZeroTime := strings.HasPrefix(text, "0001-01-01") && len(text) > len(time.DateOnly) // some programs' "no date"
	if len(text) > maxLength || isZeroTime {
		return w, 0, false
	}
	if todo.Date(text) == nil { // already YYYY-MM-DD
		return Wall{Date: text}, 0, true
	}
	if w, ok := ParseTimestamp(text); ok {
		return w, 0, true
	}

	date, clock, offset := CutClock(strings.TrimSpace(fold.String(text)))
	var numbers []int
	month := 0
	for word := range Words(date) {
		value, err := strconv.Atoi(word)
		switch m := MonthOf(word); {
		case err == nil:
			numbers = append(numbers, value)
		case m != 0 && month == 0:
			month = m
		case !strings.Contains(ignoredWords, " "+word+" "):
			return w, 0, false
		}
	}

	day, possible, ok := dayOf(numbers, month, strings.ContainsRune(date, '.'), assumed)
	w = Wall{Date: day.Format(time.DateOnly), Time: clock}
	if offset != "" && ok {
		at, _ := time.ParseInLocation("2006-01-02 15:04", w.Date+" "+w.Time, zoneOfOffset(offset))
		w = WallAt(at, time.UTC)
	}
	return w, possible, ok
}

// dayOf builds a date from its numbers n, and from month if the month was a word. assumed is the order for a date such as
// 5/6/2026, and possible returns the orders that fit. 5.6.2026 is 5 June, unless assumed has MonthFirst and EvenDotted.
func dayOf(n []int, month int, dotted bool, assumed Orders) (day time.Time, possible Orders, ok bool) {
	switch {
	case month != 0 && len(n) == 2 && n[0] <= 31: // as in 5 June 2026
		day, ok = realDay(n[1], month, n[0])
	case month != 0 && len(n) == 2: // as in 2026 June 5
		day, ok = realDay(n[0], month, n[1])
	case len(n) == 1 && n[0] > MinSerial && n[0] < MaxSerial: // the cell has lost its format
		return time.Date(1899, 12, 30+n[0], 0, 0, 0, 0, time.UTC), 0, month == 0
	case len(n) == 1 && n[0] > 19000000 && n[0] < 100000000 && month == 0: // as in 20260605
		day, ok = realDay(n[0]/10000, n[0]/100%100, n[0]%100)
	case len(n) != 3 || month != 0: // no date
	case n[0] > 31: // as in 2026/6/5
		day, ok = realDay(n[0], n[1], n[2])
	case dotted && n[1] > 12: // as in 6.25.2026
		day, ok = realDay(n[2], n[0], n[1])
		return day, MonthFirst | EvenDotted, ok
	case dotted && assumed&EvenDotted == 0: // as in 5.6.2026
		day, ok = realDay(n[2], n[1], n[0])
	default:
		dayFirst, dayFirstOK := realDay(n[2], n[1], n[0])
		monthFirst, monthFirstOK := realDay(n[2], n[0], n[1])
		switch {
		case dayFirstOK && monthFirstOK && dayFirst.Equal(monthFirst):
			return dayFirst, 0, true
		case dayFirstOK && monthFirstOK && assumed&MonthFirst != 0:
			return monthFirst, EitherFirst, true
		case dayFirstOK && monthFirstOK:
			return dayFirst, EitherFirst, true
		case dayFirstOK:
			return dayFirst, DayFirst, true
		}
		return monthFirst, MonthFirst, monthFirstOK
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

// Moved shifts day by the difference between from and to. It returns day unchanged if any of the three is not a date.
func Moved(day, from, to string) string {
	at, err := time.Parse(time.DateOnly, day)
	a, errFrom := time.Parse(time.DateOnly, from)
	b, errTo := time.Parse(time.DateOnly, to)
	if err != nil || errFrom != nil || errTo != nil {
		return day
	}
	return at.Add(b.Sub(a)).Format(time.DateOnly)
}

// ParseDecimal reads a number without a sign, with a decimal point or comma.
func ParseDecimal(text string) (float64, bool) {
	if text == "" || strings.ContainsFunc(text, func(c rune) bool { return (c < '0' || c > '9') && c != '.' && c != ',' }) {
		return 0, false
	}
	n, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	return n, err == nil
}
