package quick

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// units are the units that can follow "every", and their adverbs.
var units = map[string]struct {
	freq     string
	interval int
}{
	"day": {"DAILY", 1}, "week": {"WEEKLY", 1}, "wk": {"WEEKLY", 1}, "fortnight": {"WEEKLY", 2},
	"month": {"MONTHLY", 1}, "quarter": {"MONTHLY", 3},
	"year": {"YEARLY", 1}, "yr": {"YEARLY", 1},
	"daily": {"DAILY", 1}, "weekly": {"WEEKLY", 1}, "fortnightly": {"WEEKLY", 2},
	"monthly": {"MONTHLY", 1}, "quarterly": {"MONTHLY", 3}, "yearly": {"YEARLY", 1}, "annually": {"YEARLY", 1},
}

var places = map[string]int{"first": 1, "second": 2, "third": 3, "fourth": 4, "fifth": 5, "last": -1,
	"1st": 1, "2nd": 2, "3rd": 3, "4th": 4, "5th": 5,
	"2nd-last": -2, "3rd-last": -3, "4th-last": -4}

// readRepeat reads a repeat phrase.
func (r *reading) readRepeat(w []string) int {
	if r.freq != "" {
		return 0
	}
	r.interval, r.sure = 1, r.sure+2

	if u, ok := units[w[0]]; ok && strings.HasSuffix(w[0], "ly") {
		r.freq, r.interval, r.loose = u.freq, u.interval, true
		return 1 + r.readOn(w[1:])
	}

	if n := tooOften(w); n > 0 {
		r.freq = "DAILY"
		r.unclear = fmt.Sprintf("%q is no repeat that a to-do can have: it needs days, such as \"every day\" or \"every 1st and 15th\"",
			strings.Join(w[:n], " "))
		return n
	}

	if n := begins(w, "at the end of every month", "at the end of each month",
		"end of every month", "end of each month", "every end of month"); n > 0 {
		r.freq, r.monthDays = "MONTHLY", []int{-1}
		return n
	}

	every := begins(w, "every alternate", "alternate")
	if every > 0 && every < len(w) {
		w = append([]string{"other"}, w[every:]...)
		if n := r.everyWeekday(w); n > 0 {
			return every + n - 1
		}
		return 0
	}

	every = begins(w, "once every", "once a", "on every", "every", "every!", "ev", "ev!", "each", "once per")
	if every == 0 {
		return r.withoutEvery(w)
	}
	if every == len(w) {
		return 0
	}

	r.done = strings.HasSuffix(w[0], "!")
	for _, form := range []func(*reading, []string) int{
		(*reading).everyUnit, (*reading).everyWeekday, (*reading).everyPlace, (*reading).everyDate, (*reading).everyMonth,
	} {
		next := *r
		if n := form(&next, w[every:]); n > 0 && next.freq != "" {
			*r = next
			return every + n
		}
	}
	return 0
}

// tooOften reads unsupported repeats, which name no days: "twice a month", "3 times a week", "every 4 hours", "biweekly".
func tooOften(w []string) int {
	if n := begins(w, "biweekly", "bi-weekly", "bimonthly", "bi-monthly", "hourly"); n > 0 {
		return n
	}
	n := begins(w, "twice", "thrice", "several times", "a few times")
	if _, ok := count(w[0]); ok && begins(w[1:], "times", "x") > 0 {
		n = 2
	}
	if _, ok := units[at(w, n+1)]; ok && n > 0 && begins(w[n:], "a", "per") > 0 {
		return n + 2
	}
	if n = begins(w, "every", "each"); n == 0 {
		return 0
	}
	n += begins(w[n:], "few", "couple of", "half")
	if _, ok := count(at(w, n)); ok {
		n++
	}
	if unit, ok := spans[strings.TrimSuffix(at(w, n), "s")]; ok && (unit.minutes > 0 || n > 1 && !digit(w[n-1]) && small[w[n-1]] == 0) {
		return n + 1
	}
	return 0
}

// everyUnit reads "day", "2 weeks", "other month", "2nd week" and the days that follow.
func (r *reading) everyUnit(w []string) int {
	n, interval := 0, 1
	if c, ok := r.everyCount(w[0]); ok {
		n, interval = 1, c
	}
	u, ok := units[strings.TrimSuffix(at(w, n), "s")]
	if part := at(w, n); n == 0 && (part == "morning" || part == "evening" || part == "afternoon" || part == "night") {
		r.freq, r.part = "DAILY", part
		return 1
	}
	if !ok || interval == 0 || strings.HasSuffix(at(w, n), "ly") {
		return 0
	}
	r.freq, r.interval = u.freq, u.interval*interval
	return n + 1 + r.readOn(w[n+1:])
}

// everyCount reads an interval: other, 2, two, 2nd, second.
func (r *reading) everyCount(s string) (int, bool) {
	if s == "other" {
		return 2, true
	}
	if n, ok := count(s); ok {
		return n, true
	}
	if n, ok := ordinal(s); ok && n > 1 {
		return n, true
	}
	n := places[s]
	return n, n > 1
}

// monthEnds are the words for the last day after "monthly".
var monthEnds = []string{"at the end of the month", "at end of month", "the end of the month",
	"end of the month", "end of month", "at month end", "at month-end", "month end", "month-end"}

// readOn reads the days after a unit: "on mon and wed", "on the 15th", "on the last friday".
func (r *reading) readOn(w []string) int {
	on := begins(w, "on")
	if r.freq == "MONTHLY" {
		if n := begins(w[on:], monthEnds...); n > 0 {
			r.monthDays = []int{-1}
			return on + n
		}
		if _, _, n, _ := monthDay(append(w[min(1, len(w)):len(w):len(w)], "")); n > 0 && (on > 0 || w[0] == "bis") {
			return 0 // the first or the last date
		}
		// "monatlich bis zum 3." names the day, not the end.
		if _, ok := ordinal(at(w, 1)); ok && w[0] == "bis" || begins(w, "by the last") > 0 {
			on = 1
		}
	}

	if on == len(w) {
		return 0
	}

	next := *r
	n := 0
	switch r.freq {
	case "WEEKLY":
		n = next.onWeekdays(w[on:])
	case "MONTHLY":
		if n = next.onExactDays(w[on:]); n == 0 {
			n = next.onPlaces(w[on:])
		}
		the := begins(w[on:], "the")
		if day, ok := dayNumber(at(w, on+the)); n == 0 && ok && on > 0 && months[at(w, on+the+1)] == 0 {
			next.monthDays, n = []int{day}, the+1
		}
		if _, ok := weekdays[w[on]]; n == 0 && ok && !digit(at(w, on+1)) && months[at(w, on+1)] == 0 {
			next.unclear, n = fmt.Sprintf("a month has several of that weekday: write \"every 1st %[1]s\" or \"every %[1]s\"", w[on]), 1
		}
	case "YEARLY":
		if n = next.onPlaces(w[on:]); n == 0 || begins(w[on+n:], "of", "in") == 0 || months[at(w, on+n+1)] == 0 {
			return 0 // a date here is parsed as the start date
		}
		next.month = months[w[on+n+1]]
		n += 2
	}

	if n == 0 {
		return 0 // "on" introduces the start date
	}
	*r = next
	return on + n
}

// onExactDays reads "day 31", which skips shorter months. "the 31st" instead means the last day of each month.
func (r *reading) onExactDays(w []string) int {
	n := begins(w, "day", "days")
	end, days := 0, []string(nil)
	for ; n > 0 && n < len(w); n++ {
		if day, ok := number(w[n]); ok && 1 <= day && day <= 31 {
			days, end = append(days, w[n]), n+1
		} else if w[n] != "and" {
			break
		}
	}
	if end > 0 {
		r.by = ";BYMONTHDAY=" + strings.Join(days, ",")
	}
	return end
}

// everyWeekday reads "monday and friday", "weekday", "other tuesday", "2 fridays".
func (r *reading) everyWeekday(w []string) int {
	n := 0
	if c, ok := count(w[0]); ok || w[0] == "other" {
		n, r.interval = 1, max(c, 1)
		if w[0] == "other" {
			r.interval = 2
		}
	}
	if w[0] == "second" && begins(w[min(2, len(w)):], ofTheMonth...) == 0 && begins(w[min(2, len(w)):], ofEachMonth...) == 0 {
		n, r.interval = 1, 2 // every other; "every 2nd tuesday" is monthly
	}
	more := r.onWeekdays(w[n:])
	if more == 0 || r.interval == 0 || n > 0 && slices.Contains(groups, w[n]) {
		return 0
	}
	r.freq = "WEEKLY"
	return n + more
}

// groups are the words for several weekdays.
var groups = []string{"weekday", "weekdays", "workday", "workdays", "weekend", "weekends"}

// onWeekdays reads a range of weekdays, or a list separated by commas, "and" or spaces.
func (r *reading) onWeekdays(w []string) int {
	list, n := weekdayList(w)
	if n == 0 {
		return 0
	}
	r.by = ";BYDAY=" + byDays(list)
	return n
}

func weekdayList(w []string) (list []time.Weekday, n int) {
	if slices.Contains(groups, at(w, 0)) {
		if strings.HasPrefix(w[0], "weekend") {
			return []time.Weekday{6, 0}, 1
		}
		return []time.Weekday{1, 2, 3, 4, 5}, 1
	}

	through := false
	for i, word := range w {
		if n > 0 && (word == "and" || word == "&") {
			continue
		}
		if n > 0 && (word == "-" || word == "to" || word == "through") && !through {
			through = true
			continue
		}

		got, isRange := weekdaysOf(word)
		if got == nil || isRange && len(list) > 0 {
			break
		}
		if through || isRange {
			first := got[0]
			if through {
				first = list[len(list)-1]
			}
			last := got[len(got)-1]
			for got = nil; first != last; first = (first + 1) % 7 {
				got = append(got, first)
			}
			got, through = append(got, last), false
		}

		list, n = append(list, got...), i+1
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

// everyPlace reads "15th", "1st and 15th", "last day of the month", "1st and 3rd monday".
func (r *reading) everyPlace(w []string) int {
	n := r.onPlaces(w)
	if n == 0 || at(w, n) == "of" && months[at(w, n+1)] == 0 {
		return 0
	}
	r.freq = "MONTHLY"
	if month := months[at(w, n+1)]; month != 0 && (w[n] == "of" || w[n] == "in") {
		r.freq, r.month = "YEARLY", month
		return n + 2
	}
	if months[at(w, n)] != 0 {
		return 0
	}
	return n
}

// onPlaces reads the days of a month: "the 1st and 15th", "last day", "2nd tuesday", "1st and 3rd monday", "last
// weekday".
func (r *reading) onPlaces(w []string) int {
	var nths []int
	var days []string
	n, end := 0, 0
	for ; n < len(w); n++ {
		word := w[n]
		place, isPlace := places[word]
		day, isDay := ordinal(word)
		switch list, more := weekdayList(w[n : n+1]); {
		case end > 0 && (word == "and" || word == "&"), word == "the":
			continue
		case isPlace && (n == 0 || end == n || w[n-1] != "last"), isDay:
			if isDay {
				place = day
			}
			nths, end = append(nths, place), n+1
			continue
		case word == "day" && n > 0 && places[w[n-1]] < 0:
			nths, end = append(nths[:len(nths)-1], places[w[n-1]]-31), n+1 // distinct from -1, a "last" without a noun yet
			continue
		case more > 0 && len(nths) > 0 && len(list) == 5 && len(nths) == 1 && days == nil: // the last weekday
			r.by = ";BYDAY=MO,TU,WE,TH,FR;BYSETPOS=" + strconv.Itoa(nths[0])
			return n + 1 + begins(w[n+1:], append(ofTheMonth, ofEachMonth...)...)
		case more > 0 && len(nths) > 0 && len(list) == 1 && !strings.HasSuffix(word, "days"):
			for _, nth := range nths {
				if nth > 5 || nth < -5 {
					return 0
				}
				days = append(days, strconv.Itoa(nth)+byDay[list[0]])
			}
			nths, end = nil, n+1
			continue
		}
		break
	}

	if end == 0 || days != nil && nths != nil {
		return 0
	}

	needsNoun := r.freq == "" || !slices.Contains(w[:end], "the") || end < len(w) && begins(w[end:], "at", "starting", "until", "for") == 0
	for i, nth := range nths {
		if nth < -31 {
			nths[i] += 31
		} else if nth < 0 && needsNoun { // "every month on the last" needs none
			return 0
		}
	}

	r.monthDays = nths
	if days != nil {
		r.by = ";BYDAY=" + strings.Join(days, ",")
	}
	return end + begins(w[end:], append(ofTheMonth, ofEachMonth...)...)
}

// everyDate reads "19 Dec".
func (r *reading) everyDate(w []string) int {
	day, month, n, isRange := monthDay(w)
	if n == 0 || isRange {
		return 0
	}
	if _, ok := nextOn(r.today(), month, day); !ok {
		return 0
	}
	r.freq, r.month, r.monthDays = "YEARLY", month, []int{day}
	return n
}

// everyMonth reads "january on the 15th" and "may on the last friday".
func (r *reading) everyMonth(w []string) int {
	if months[w[0]] == 0 || at(w, 1) != "on" {
		return 0
	}
	r.freq, r.month = "YEARLY", months[w[0]]
	if n := r.onPlaces(w[2:]); n > 0 {
		return 2 + n
	}
	return 0
}

// withoutEvery reads repeats without "every": "mondays", "mon wed fri", "1st and 3rd monday", "last friday of each
// month". It also detects ambiguous cases: "last friday of the month".
func (r *reading) withoutEvery(w []string) int {
	said := begins(w, "on")
	if said == len(w) {
		return 0
	}
	w = w[said:]

	if list, n := weekdayList(w); n > 0 {
		plural := strings.HasSuffix(w[n-1], "days") || strings.HasSuffix(w[n-1], "ends")
		slices.SortFunc(list, func(a, b time.Weekday) int { return sinceMonday(a) - sinceMonday(b) })
		list = slices.Compact(list)
		inRow := sinceMonday(list[len(list)-1])-sinceMonday(list[0]) == len(list)-1
		if !plural && (len(list) == 1 || inRow && len(list) == 2 || slices.Contains(groups, w[0])) {
			return 0
		}
		r.freq, r.loose, r.wantsClock = "WEEKLY", true, inRow && !plural
		return said + r.onWeekdays(w[:n])
	}

	begun := *r
	n := r.onPlaces(w)
	if n == 0 {
		return 0
	}

	r.freq = "MONTHLY"
	month := strings.Join(w[max(0, n-3):n], " ")
	switch several := len(r.monthDays) > 1 || strings.Contains(r.by, ","); {
	case several && !strings.Contains(r.by, "BYSETPOS"):
		r.loose = true
		if r.by == "" && said == 0 {
			r.sure-- // "1st and 2nd" need not be days
		}
	case slices.ContainsFunc(ofEachMonth, func(s string) bool { return strings.HasSuffix(month, s) }):
	case slices.ContainsFunc(ofTheMonth, func(s string) bool { return strings.HasSuffix(month, s) }):
		r.unclear = fmt.Sprintf("%q can be once or every month: write \"every\" before it, or the date", strings.Join(w[:n], " "))
	default:
		*r = begun
		return 0
	}
	return said + n
}
