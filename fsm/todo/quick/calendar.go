package quick

import (
	"fmt"
	"strings"
	"time"
	"unicode"
)

var months = map[string]time.Month{
	"january": 1, "jan": 1, "february": 2, "feb": 2, "march": 3, "mar": 3, "april": 4, "apr": 4,
	"may": 5, "june": 6, "jun": 6, "july": 7, "jul": 7,
	"august": 8, "aug": 8, "september": 9, "sep": 9, "sept": 9,
	"october": 10, "oct": 10, "november": 11, "nov": 11, "december": 12, "dec": 12,

	// German and French, except mars, which is also a planet and a chocolate bar.
	"januar": 1, "jänner": 1, "februar": 2, "märz": 3, "mär": 3, "mai": 5,
	"juni": 6, "juli": 7, "oktober": 10, "okt": 10, "dezember": 12, "dez": 12,
	"janvier": 1, "janv": 1, "février": 2, "févr": 2, "avril": 4, "avr": 4, "juin": 6,
	"juillet": 7, "juil": 7, "août": 8, "septembre": 9, "octobre": 10, "novembre": 11,
	"décembre": 12, "déc": 12,
}

// readDigits reads numeric dates: 2018-12-19, 2018-12-19T09:00, 19.12.2018, 19/12, 21.12.
func (r *reading) readDigits(w []string, said bool) int {
	if t, err := time.Parse("2006-01-02t15:04", w[0]); err == nil && !r.hasClock && r.setDay(t.Truncate(24*time.Hour), false) {
		r.clock, r.hasClock, r.sure = t.Hour()*60+t.Minute(), true, r.sure+2
		return 1
	}

	if !digit(w[0]) {
		return 0
	}

	ways, sep := r.waysToRead(w[0])
	short := sep != "-" && strings.Count(strings.TrimSuffix(w[0], "."), sep) == 1
	switch {
	case len(ways) == 0 || w[0] == "24/7" && !said:
		return 0
	case len(ways) == 2:
		r.unclear = fmt.Sprintf("%s can be %s or %s: set the order with `todo config date-order`",
			w[0], ways[0].Format("2 January"), ways[1].Format("2 January"))
	}
	if !r.setDay(ways[0], false) {
		return 0
	}

	r.sure += 2
	if short {
		r.withoutYear()
	}
	if !short && sep == "." && len(w[0]) == len("15.1.27") && !said {
		r.sure-- // probably a version number, unless next to a time
	}
	if short && sep == "." && !said &&
		(w[0][len(w[0])-1] != '.' || ways[0].Day() <= 12 && r.in.Order != "dmy" && languages[r.in.Lang] == nil) {
		r.sure-- // it may be a price or a version too
		if ways[0].Day() <= 12 {
			r.unclear = fmt.Sprintf("%s can be a date or a number: for the date write %s", w[0], ways[0].Format("2 Jan"))
		}
	}
	return 1
}

// waysToRead returns the possible dates for numbers separated by slashes, dots or dashes. It prefers the user's date
// order if that is known.
func (r *reading) waysToRead(s string) (ways []time.Time, sep string) {
	i := strings.IndexAny(s, "/.-")
	if i < 0 {
		return nil, ""
	}

	sep = s[i : i+1]
	parts := strings.Split(strings.TrimSuffix(s, "."), sep)
	n := make([]int, len(parts))
	for i, part := range parts {
		var ok bool
		if n[i], ok = number(part); !ok || len(part) == 3 || len(part) == 4 && len(parts) == 2 {
			return nil, ""
		}
	}

	var orders []string
	switch {
	case len(n) == 3 && len(parts[0]) == 4:
		orders = []string{"ymd"}
	case len(n) == 3 && len(parts[2]) == 4 || len(n) == 2 && sep != "-":
		orders = []string{"dmy", "mdy"}
	case len(n) == 3 && len(parts[0])+len(parts[1])+len(parts[2]) == 6 || len(n) == 3 && sep != "-" && len(parts[2]) == 2:
		orders = []string{"dmy", "mdy"}
		if r.in.Order == "ymd" {
			orders = []string{"ymd"}
		}
	default:
		return nil, ""
	}
	if sep == "." && orders[0] == "dmy" {
		orders = orders[:1] // with dots, the day always comes first
	}

	for _, order := range orders {
		day, ok := r.inOrder(n, order)
		known := order == r.in.Order || len(n) == 2 && order == "mdy" && r.in.Order == "ymd"
		if ok && known {
			return []time.Time{day}, sep
		}
		if ok && (len(ways) == 0 || !ways[0].Equal(day)) {
			ways = append(ways, day)
		}
	}
	return ways[:min(len(ways), 2)], sep
}

// inOrder interprets two or three numbers as a date in the given order, and reports whether the date is valid.
func (r *reading) inOrder(n []int, order string) (time.Time, bool) {
	day, month, year := n[0], n[1], 0
	switch order {
	case "mdy":
		day, month = month, day
	case "ymd":
		year, month, day = n[0], n[1], n[2]
	}
	if month < 1 || month > 12 {
		return time.Time{}, false
	}
	if len(n) == 2 {
		return nextOn(r.today(), time.Month(month), day)
	}
	if order != "ymd" {
		year = n[2]
	}
	return date(r.fullYear(year), time.Month(month), day)
}

// fullYear expands a two-digit year to a year at most 50 years ahead.
func (r *reading) fullYear(year int) int {
	if year >= 100 {
		return year
	}
	if year += r.in.At.Year() / 100 * 100; year > r.in.At.Year()+50 {
		year -= 100
	}
	return year
}

// date builds a date and reports whether it exists.
func date(year int, month time.Month, day int) (time.Time, bool) {
	t := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	return t, t.Day() == day && t.Month() == month && year >= 1
}

// nextOn returns the next date with the given month and day, today included.
func nextOn(today time.Time, month time.Month, day int) (time.Time, bool) {
	for year := today.Year(); year <= today.Year()+8; year++ { // 29 February may be 8 years off
		if t, ok := date(year, month, day); ok && !t.Before(today) {
			return t, true
		}
	}
	return time.Time{}, false
}

// readMonthDay reads 19 Dec, Dec 19th, the 19th of December 2018, 19-Dec-2018 and 21-23 Dec.
func (r *reading) readMonthDay(w []string, _ bool) int {
	if pieces := splitDigits(w[0]); len(pieces) == 2 || len(pieces) == 3 {
		if next := *r; next.readMonthDay(pieces, false) == len(pieces) {
			*r = next
			return 1
		}
	}

	day, month, n, isRange := monthDay(w)
	if n == 0 {
		return 0
	}

	t, ok := nextOn(r.today(), month, day)
	year := r.year(at(w, n))
	if year != 0 {
		n++
		t, ok = date(year, month, day)
	}
	if !ok || !r.setDay(t, false) {
		return 0
	}

	r.sure += 2
	if year == 0 {
		r.withoutYear()
	}
	if isRange {
		return -n
	}
	return n
}

// year reads a year after a month: 2018, '18, or 18 if it cannot be an hour. It returns 0 for none.
func (r *reading) year(s string) int {
	short := strings.TrimPrefix(s, "'")
	n, ok := number(short)
	switch {
	case !ok:
		return 0
	case len(short) == 4 && n >= r.in.At.Year()-20 && n <= r.in.At.Year()+100: // 1930 is a time
		return n
	case len(short) == 2 && (n > 24 || len(s) == 3):
		return r.fullYear(n)
	}
	return 0
}

// splitDigits splits words like 21dec2018 and 21-dec-2018 into numbers and letters.
func splitDigits(s string) []string {
	if !strings.ContainsFunc(s, unicode.IsDigit) || !strings.ContainsFunc(s, unicode.IsLetter) || len(s) > 20 {
		return nil
	}
	var b strings.Builder
	was := false
	for i, c := range s {
		is := unicode.IsDigit(c)
		if i > 0 && is != was {
			b.WriteByte(' ')
		}
		was = is
		b.WriteRune(c)
	}
	pieces := strings.FieldsFunc(b.String(), func(c rune) bool { return strings.ContainsRune(" -/.", c) })
	if len(pieces) > 1 && len(pieces[1]) == 2 && !digit(pieces[1]) { // 19th
		return nil
	}
	return pieces
}

// monthDay reads a month and a day, in either order. For a range of days it returns the first.
func monthDay(w []string) (day int, month time.Month, n int, isRange bool) {
	i := begins(w, "the")
	if d, more, isRange := dayNumbers(w[i:]); more > 0 {
		j := i + more
		j += begins(w[min(j, len(w)):], "of")
		if m, ok := months[at(w, j)]; ok {
			return d, m, j + 1, isRange
		}
	}
	if m, ok := months[w[0]]; ok && len(w) > 1 {
		j := 1 + begins(w[1:], "the")
		if d, more, isRange := dayNumbers(w[j:]); more > 0 && !halves[at(w, j+more)] {
			return d, m, j + more, isRange
		}
	}
	return 0, 0, 0, false
}

// dayNumbers reads 19, 19th, 21-23, 21 - 23 and 21 to 23.
func dayNumbers(w []string) (day, n int, isRange bool) {
	if day, ok := dayNumber(at(w, 0)); ok {
		if end, ok := dayNumber(at(w, 2)); ok && end > day && (w[1] == "-" || w[1] == "to") {
			return day, 3, true
		}
		return day, 1, false
	}
	from, to, ok := strings.Cut(strings.ReplaceAll(at(w, 0), "–", "-"), "-")
	first, isFirst := dayNumber(strings.TrimSuffix(from, "."))
	last, isLast := dayNumber(to)
	if ok && isFirst && isLast && first < last {
		return first, 1, true
	}
	return 0, 0, false
}

// dayNumber parses 19 or 19th.
func dayNumber(s string) (int, bool) {
	if d, ok := ordinal(s); ok {
		return d, true
	}
	d, ok := number(s)
	return d, ok && len(s) <= 2 && 1 <= d && d <= 31
}

// ordinal parses 1st to 31st.
func ordinal(s string) (int, bool) {
	if len(s) < 3 {
		return 0, false
	}
	d, ok := number(s[:len(s)-2])
	if !ok || d < 1 || d > 31 {
		return 0, false
	}
	return d, s == nth(d)
}

// nth formats a number as an ordinal: 1st, 2nd, 11th.
func nth(n int) string {
	end := "th"
	if n/10%10 != 1 {
		end = map[int]string{1: "st", 2: "nd", 3: "rd"}[n%10]
	}
	if end == "" {
		end = "th"
	}
	return fmt.Sprint(n, end)
}
