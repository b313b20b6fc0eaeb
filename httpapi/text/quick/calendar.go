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

// readDigits reads a numeric date into r: 2018-12-19, 2018-12-19T09:00, 19.12.2018, 19/12, 21.12. It returns the
// number of words read, 1 or 0. introduced is true after a word such as "on" or "due".
// A date that may be another kind of number loses confidence, so that it counts only with a time or a repeat.
func (r *reading) readDigits(words []string, introduced bool) int {
	t, err := time.Parse("2006-01-02t15:04", words[0]) // words are in lower case
	if err == nil && !r.hasClock && r.setDate(t.Truncate(24*time.Hour)) {
		r.clock = t.Hour()*60 + t.Minute()
		r.hasClock = true
		r.confidence += fullConfidence
		return 1
	}

	if !startsWithDigit(words[0]) {
		return 0
	}

	dates, sep := r.waysToRead(words[0]) // two dates for 5/6, if the user's date order is unknown
	noYear := sep != "-" && strings.Count(strings.TrimSuffix(words[0], "."), sep) == 1
	meansAlways := words[0] == "24/7" && !introduced
	switch {
	case len(dates) == 0 || meansAlways:
		return 0
	case len(dates) == 2:
		r.ambiguity = fmt.Sprintf("%s can be %s or %s: set the order with `todo config date-order`",
			words[0], dates[0].Format("2 January"), dates[1].Format("2 January"))
	}
	if !r.setDate(dates[0]) {
		return 0
	}

	r.confidence += fullConfidence
	if noYear {
		r.markYearless() // a later step may choose another year
	}
	if !noYear && sep == "." && len(words[0]) == len("15.1.27") && !introduced {
		r.confidence-- // probably a version number, unless next to a time
	}
	if noYear && sep == "." && !introduced {
		dayMayBeMonth := dates[0].Day() <= 12
		writesDayFirst := r.opts.Order == "dmy" || languages[r.opts.Lang] != nil // German, French and Spanish do
		orderIsClear := !dayMayBeMonth || writesDayFirst
		if !strings.HasSuffix(words[0], ".") || !orderIsClear {
			r.confidence-- // 12.10 may be a price or a version too
			if dayMayBeMonth {
				r.ambiguity = fmt.Sprintf("%s can be a date or a number: for the date write %s", words[0], dates[0].Format("2 Jan"))
			}
		}
	}
	return 1
}

// waysToRead returns the dates that numbers with slashes, dots or dashes can mean, and the separator. "5/6" gives
// 5 June and 6 May, or only one of the two if the user's date order is known.
func (r *reading) waysToRead(s string) (dates []time.Time, sep string) {
	i := strings.IndexAny(s, "/.-")
	if i < 0 {
		return nil, ""
	}

	sep = s[i : i+1]
	parts := strings.Split(strings.TrimSuffix(s, "."), sep)
	numbers := make([]int, len(parts))
	for i, part := range parts {
		var ok bool
		numbers[i], ok = parseNumber(part)
		yearWithoutDay := len(part) == 4 && len(parts) == 2 // 12/2018
		if !ok || len(part) == 3 || yearWithoutDay {        // no day, month or year has three digits
			return nil, ""
		}
	}

	var orders []string
	switch {
	case len(numbers) == 3 && len(parts[0]) == 4: // 2018-12-19
		orders = []string{"ymd"}
	case len(numbers) == 3 && len(parts[2]) == 4, // 19-12-2018
		len(numbers) == 2 && sep != "-": // 19/12
		orders = []string{"dmy", "mdy"}
	case len(numbers) == 3 && len(parts[0])+len(parts[1])+len(parts[2]) == 6, // 19-12-18
		len(numbers) == 3 && sep != "-" && len(parts[2]) == 2: // 9/1/18
		orders = []string{"dmy", "mdy"}
		if r.opts.Order == "ymd" {
			orders = []string{"ymd"}
		}
	default:
		return nil, ""
	}
	if sep == "." && orders[0] == "dmy" {
		orders = orders[:1] // with dots, the day always comes first
	}

	for _, order := range orders {
		day, ok := r.inOrder(numbers, order)
		if !ok {
			continue
		}
		ymdWithoutYear := len(numbers) == 2 && order == "mdy" && r.opts.Order == "ymd" // such users write the month first
		if order == r.opts.Order || ymdWithoutYear {
			return []time.Time{day}, sep
		}
		if len(dates) == 0 || !dates[0].Equal(day) { // 5/5 is one date in both orders
			dates = append(dates, day)
		}
	}
	return dates[:min(len(dates), 2)], sep
}

// inOrder interprets two or three numbers as a date in the order "dmy", "mdy" or "ymd", and reports whether the date is
// valid. Without a year it is the next such date.
func (r *reading) inOrder(numbers []int, order string) (time.Time, bool) {
	day, month, year := numbers[0], numbers[1], 0
	switch order {
	case "mdy":
		day, month = month, day
	case "ymd":
		year, month, day = numbers[0], numbers[1], numbers[2]
	}
	if month < 1 || month > 12 {
		return time.Time{}, false
	}
	if len(numbers) == 2 {
		return nextOn(r.today(), time.Month(month), day)
	}
	if order != "ymd" {
		year = numbers[2]
	}
	return date(r.fullYear(year), time.Month(month), day)
}

// fullYear expands a two-digit year to a year at most 50 years ahead.
func (r *reading) fullYear(year int) int {
	if year >= 100 {
		return year
	}
	year += r.opts.At.Year() / 100 * 100
	if year > r.opts.At.Year()+50 {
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

// readMonthDay reads a date into r: 19 Dec, Dec 19th, the 19th of December 2018, 19-Dec-2018 or 21-23 Dec. It returns
// the number of words read, 0 for none. A range sets its first day, and its words also stay in the title.
// For a range the count is negative.
func (r *reading) readMonthDay(words []string, _ bool) int {
	if pieces := splitDigits(words[0]); len(pieces) == 2 || len(pieces) == 3 { // one word, as in 19-Dec-2018
		trial := *r
		if trial.readMonthDay(pieces, false) == len(pieces) {
			*r = trial
			return 1
		}
	}

	day, month, n, isRange := monthDay(words)
	if n == 0 {
		return 0
	}

	t, ok := nextOn(r.today(), month, day) // without a year, the coming such day
	year := r.parseYear(wordAt(words, n))
	if year != 0 {
		n++
		t, ok = date(year, month, day)
	}
	if !ok || !r.setDate(t) { // no such day exists, or it contradicts a date that was read before
		return 0
	}

	r.confidence += fullConfidence
	if year == 0 {
		r.markYearless() // a later step may choose another year
	}
	if isRange {
		return keptInTitle(n)
	}
	return n
}

// parseYear reads a year after a month: 2018, '18, or 18 if it cannot be an hour. It returns 0 for none.
func (r *reading) parseYear(s string) int {
	short := strings.TrimPrefix(s, "'")
	n, ok := parseNumber(short)
	switch {
	case !ok:
		return 0
	case len(short) == 4 && n >= r.opts.At.Year()-20 && n <= r.opts.At.Year()+100: // 1930 is a time
		return n
	case len(short) == 2 && (n > 24 || len(s) == 3):
		return r.fullYear(n)
	}
	return 0
}

// splitDigits splits a word such as 21dec2018 or 21-dec-2018 into "21", "dec" and "2018". It returns nil for an ordinal,
// a very long word, or one that does not mix digits and letters.
func splitDigits(s string) []string {
	if !strings.ContainsFunc(s, unicode.IsDigit) || !strings.ContainsFunc(s, unicode.IsLetter) || len(s) > 20 {
		return nil
	}
	var b strings.Builder
	wasDigit := false
	for i, c := range s {
		isDigit := unicode.IsDigit(c)
		if i > 0 && isDigit != wasDigit {
			b.WriteByte(' ')
		}
		wasDigit = isDigit
		b.WriteRune(c)
	}
	pieces := strings.FieldsFunc(b.String(), func(c rune) bool { return strings.ContainsRune(" -/.", c) })
	if len(pieces) > 1 && len(pieces[1]) == 2 && !startsWithDigit(pieces[1]) { // 19th
		return nil
	}
	return pieces
}

// monthDay reads a day and a month in either order, such as "the 19th of dec" or "dec 19". n is the number of words
// read, 0 for none. For a range of days it returns the first.
func monthDay(words []string) (day int, month time.Month, n int, isRange bool) {
	i := prefixLen(words, "the")
	if d, dayLen, isRange := dayNumbers(words[i:]); dayLen > 0 {
		j := i + dayLen
		j += prefixLen(words[min(j, len(words)):], "of")
		if m, ok := months[wordAt(words, j)]; ok {
			return d, m, j + 1, isRange
		}
	}
	if m, ok := months[words[0]]; ok && len(words) > 1 {
		j := 1 + prefixLen(words[1:], "the")
		// In "dec 9 pm" the number is an hour.
		if d, dayLen, isRange := dayNumbers(words[j:]); dayLen > 0 && !amOrPM[wordAt(words, j+dayLen)] {
			return d, m, j + dayLen, isRange
		}
	}
	return 0, 0, 0, false
}

// dayNumbers reads a day of the month, as in 19 or 19th, or the first day of a range, as in 21-23, "21 - 23" or
// "21 to 23". n is the number of words read, 0 for none.
func dayNumbers(words []string) (day, n int, isRange bool) {
	if day, ok := parseDayNumber(wordAt(words, 0)); ok {
		end, hasEnd := parseDayNumber(wordAt(words, 2))
		if hasEnd && end > day && prefixLen(words[1:], "-", "to") > 0 {
			return day, 3, true
		}
		return day, 1, false
	}
	from, to, ok := strings.Cut(strings.ReplaceAll(wordAt(words, 0), "–", "-"), "-")
	first, firstOK := parseDayNumber(strings.TrimSuffix(from, "."))
	last, lastOK := parseDayNumber(to)
	if ok && firstOK && lastOK && first < last {
		return first, 1, true
	}
	return 0, 0, false
}

// parseDayNumber parses 19 or 19th.
func parseDayNumber(s string) (int, bool) {
	if d, ok := parseOrdinal(s); ok {
		return d, true
	}
	d, ok := parseNumber(s)
	return d, ok && len(s) <= 2 && 1 <= d && d <= 31
}

// parseOrdinal parses 1st to 31st.
func parseOrdinal(s string) (int, bool) {
	if len(s) < 3 {
		return 0, false
	}
	d, ok := parseNumber(s[:len(s)-2])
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
