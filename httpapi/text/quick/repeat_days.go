package quick

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// onExactDays reads "day 31" or "days 1 and 15" into a monthly repeat, and returns the number of words read, 0 for none.
// "day 31" skips shorter months, whereas "the 31st" means the last day of each month.
func (r *reading) onExactDays(words []string) int {
	n := prefixLen(words, "day", "days")
	end := 0 // after the last number
	var days []string
	for ; n > 0 && n < len(words); n++ {
		if day, ok := parseNumber(words[n]); ok && 1 <= day && day <= 31 {
			days = append(days, words[n])
			end = n + 1
		} else if words[n] != "and" {
			break
		}
	}
	if end > 0 {
		r.byParts = ";BYMONTHDAY=" + strings.Join(days, ",")
	}
	return end
}

// everyWeekday reads what follows "every" into r: "monday and friday", "weekday", "other tuesday", "2 fridays".
// It returns the number of words read, 0 for none.
func (r *reading) everyWeekday(words []string) int {
	intervalLen := 0
	if c, ok := parseCount(words[0]); ok || words[0] == "other" {
		intervalLen = 1
		r.interval = max(c, 1)
		if words[0] == "other" {
			r.interval = 2
		}
	}
	afterWeekday := words[min(2, len(words)):]
	if words[0] == "second" && prefixLen(afterWeekday, ofTheMonth...) == 0 && prefixLen(afterWeekday, ofEachMonth...) == 0 {
		// "every second tuesday" means every other one, whereas "every 2nd tuesday" is monthly.
		intervalLen = 1
		r.interval = 2
	}
	daysLen := r.onWeekdays(words[intervalLen:]) // stores the weekdays in r
	if daysLen == 0 || r.interval == 0 {
		return 0
	}
	if intervalLen > 0 && slices.Contains(weekdayGroups, words[intervalLen]) {
		return 0 // a weekly rule cannot express "every other weekday"
	}
	r.freq = "WEEKLY"
	return intervalLen + daysLen
}

// weekdayGroups are the words for several weekdays.
var weekdayGroups = []string{"weekday", "weekdays", "workday", "workdays", "weekend", "weekends"}

// onWeekdays reads a range of weekdays, or a list separated by commas, "and" or spaces.
func (r *reading) onWeekdays(words []string) int {
	list, n := weekdayList(words)
	if n == 0 {
		return 0
	}
	r.byParts = ";BYDAY=" + byDays(list)
	return n
}

// weekdayList reads weekdays such as "mon and wed", "mon to fri" or "weekends". It returns each day that they cover, and
// the number of words read.
func weekdayList(words []string) (list []time.Weekday, n int) {
	if slices.Contains(weekdayGroups, wordAt(words, 0)) {
		if strings.HasPrefix(words[0], "weekend") {
			return []time.Weekday{time.Saturday, time.Sunday}, 1
		}
		return []time.Weekday{time.Monday, time.Tuesday, time.Wednesday, time.Thursday, time.Friday}, 1
	}

	afterTo := false // after the "to" of "mon to fri"
	for i, word := range words {
		isAnd := word == "and" || word == "&"
		if n > 0 && isAnd {
			continue
		}
		isTo := word == "-" || word == "to" || word == "through"
		if n > 0 && isTo && !afterTo {
			afterTo = true
			continue
		}

		days, wordIsRange := weekdaysOf(word)
		lateRange := wordIsRange && len(list) > 0 // a word such as "mon-fri" must come first
		if days == nil || lateRange {
			break
		}
		if afterTo || wordIsRange {
			first := days[0]
			if afterTo {
				first = list[len(list)-1]
			}
			last := days[len(days)-1]
			days = nil
			for day := first; day != last; day = (day + 1) % 7 {
				days = append(days, day)
			}
			days = append(days, last)
			afterTo = false
		}

		list = append(list, days...)
		n = i + 1
	}
	return list, n
}

// weekdaysOf reads one word: monday, mondays, mon,wed and mon/wed; and mon-fri, which is a range.
func weekdaysOf(word string) (list []time.Weekday, isRange bool) {
	for _, name := range strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune(",/&+-–", c) }) {
		d, ok := weekdays[name]
		if !ok {
			if d, ok = weekdays[strings.TrimSuffix(name, "s")]; !ok {
				return nil, false
			}
		}
		list = append(list, d)
	}
	return list, len(list) == 2 && strings.ContainsAny(word, "-–")
}

var (
	ofTheMonth  = []string{"of the month", "in the month", "of a month"}
	ofEachMonth = []string{"of every month", "of each month", "in every month", "in each month", "every month", "each month", "monthly"}
)

// everyPlace reads what follows "every" into r: "15th", "1st and 15th", "last day of the month", "1st and 3rd monday".
// It returns the number of words read, 0 for none.
func (r *reading) everyPlace(words []string) int {
	n := r.onPlaces(words)
	link := wordAt(words, n)
	month := months[wordAt(words, n+1)]
	ofSomethingElse := link == "of" && month == 0
	if n == 0 || ofSomethingElse {
		return 0
	}
	r.freq = "MONTHLY"
	linksMonth := link == "of" || link == "in"
	if month != 0 && linksMonth { // every 1st monday of may
		r.freq = "YEARLY"
		r.month = month
		return n + 2
	}
	if months[wordAt(words, n)] != 0 { // "every 19th Dec" is left to everyDate
		return 0
	}
	return n
}

// onPlaces reads the days of a month into a repeat: "the 1st and 15th", "last day", "2nd tuesday", "1st and 3rd monday",
// "last weekday". It returns the number of words read, 0 for none.
// Numbered days go to r.monthDays, and weekdays to r.byParts as RRULE text.
func (r *reading) onPlaces(words []string) int {
	// "last" is -1, and may still get a weekday. "last day" is complete, and is marked by subtracting dayMarker.
	const dayMarker = 31
	var nths []int    // the positions that have no weekday yet
	var days []string // BYDAY values, such as 2TU
	end := 0          // after the last word that was used
	for n := range words {
		word := words[n]
		place, isPlace := positionWords[word] // "first" is 1, and "last" is -1
		day, isDay := parseOrdinal(word)
		list, _ := weekdayList(words[n : n+1])
		isAnd := word == "and" || word == "&"
		switch {
		case end > 0 && isAnd, word == "the":
			continue
		case isPlace, isDay:
			if isDay {
				place = day
			}
			nths = append(nths, place)
			end = n + 1
			continue
		case word == "day" && n > 0 && positionWords[words[n-1]] < 0: // last day
			nths[len(nths)-1] = positionWords[words[n-1]] - dayMarker
			end = n + 1
			continue
		case word == "day" && n > 0 && positionWords[words[n-1]] == 1: // first day
			end = n + 1
			continue
		case len(list) == 5 && len(nths) == 1 && days == nil: // a working week, as in "last weekday"
			for _, weekday := range list {
				days = append(days, byDay[weekday])
			}
			r.byParts = ";BYDAY=" + strings.Join(days, ",") + ";BYSETPOS=" + strconv.Itoa(nths[0])
			return n + 1 + prefixLen(words[n+1:], append(ofTheMonth, ofEachMonth...)...)
		case len(nths) > 0 && len(list) == 1 && !strings.HasSuffix(word, "days"): // 1st and 3rd monday
			for _, nth := range nths {
				if nth > 5 || nth < -5 { // no month has more of one weekday
					return 0
				}
				days = append(days, strconv.Itoa(nth)+byDay[list[0]])
			}
			nths = nil
			end = n + 1
			continue
		}
		break
	}

	mixesKinds := days != nil && nths != nil // 1st monday and 15th
	if end == 0 || mixesKinds {
		return 0
	}

	// A bare "last" may be title text. It is a day only after a repeat and "the", at the end of the phrase.
	phraseEnds := end == len(words) || prefixLen(words[end:], "at", "starting", "until", "for") > 0
	needsNoun := r.freq == "" || !slices.Contains(words[:end], "the") || !phraseEnds
	for i, nth := range nths {
		if nth < -dayMarker { // "last day": remove the mark
			nths[i] += dayMarker
		} else if nth < 0 && needsNoun { // "every month on the last" needs none
			return 0
		}
	}

	r.monthDays = nths
	if days != nil {
		r.byParts = ";BYDAY=" + strings.Join(days, ",")
	}
	return end + prefixLen(words[end:], append(ofTheMonth, ofEachMonth...)...) // also takes "of the month"
}

// everyDate reads "19 Dec".
func (r *reading) everyDate(words []string) int {
	day, month, n, isRange := monthDay(words)
	if n == 0 || isRange {
		return 0
	}
	if _, ok := nextOn(r.today(), month, day); !ok {
		return 0
	}
	r.freq = "YEARLY"
	r.month = month
	r.monthDays = []int{day}
	return n
}

// everyMonth reads "january on the 15th" and "may on the last friday".
func (r *reading) everyMonth(words []string) int {
	if months[words[0]] == 0 || wordAt(words, 1) != "on" {
		return 0
	}
	r.freq = "YEARLY"
	r.month = months[words[0]]
	if n := r.onPlaces(words[2:]); n > 0 {
		return 2 + n
	}
	return 0
}
