package quick

import "strings"

// readRange reads the days of an event: "vom 12. bis 14. Juni", "from 28 May until 2 June", "from 12-14 June". It sets the first day,
// and the words stay in the title. "from 12 June to 14 June" is not read, because it may say where something moves to.
func (r *reading) readRange(w []string, said bool) int {
	from := begins(w, "from")
	if said || r.hasDay || r.freq != "" || !digit(at(w, from)) {
		return 0
	}

	if _, _, _, isRange := monthDay(w[from:]); isRange && from > 0 && at(w, 2) != "to" {
		if n := r.readMonthDay(w[from:], false); n < 0 {
			return n - from
		}
		return 0
	}

	first, n := r.calendarDay(w[from:])
	day, month := first.day.Day(), first.day.Month()
	if n == 0 {
		_, isOrdinal := ordinal(w[from])
		number, isDay := dayNumber(w[from])
		if !isDay || !isOrdinal && from == 0 { // "Aufgabe 3 bis 14. Juni" is due on the 14th
			return 0
		}
		day, month, n = number, 0, 1
	}
	n += from

	if begins(w[n:], "bis", "till", "until", "through") == 0 || !digit(at(w, n+1)) {
		return 0
	}

	last, more := r.calendarDay(w[n+1:])
	const longest = 366 // days
	for back := 1; more > 0 && back < longest; back++ {
		t := last.day.AddDate(0, 0, -back)
		inMonth := t.Month() == month || month == 0 && (from > 0 || t.Month() == last.day.Month()) && back < 31
		if t.Day() == day && inMonth {
			r.sure += 2
			if r.setDay(t, false) {
				if last.yearless && !t.Before(r.today()) {
					r.withoutYear()
				}
				return -(n + 1 + more)
			}
		}
	}
	return 0
}

// calendarDay reads a day with its month, such as "14 June" or "14.6.", and returns how many words it has.
func (r *reading) calendarDay(w []string) (reading, int) {
	alone := reading{in: r.in}
	n := alone.readMonthDay(w, true)
	if n == 0 && strings.Count(w[0], ".") == 2 {
		n = alone.readDigits(w, true)
	}
	return alone, max(n, 0)
}

var (
	// evenings are the events for which "at 7" means 19:00.
	evenings = set(`
		dinner supper drinks party cinema movie movies concert theatre theater opera pub abendessen abendbrot kino
		konzert oper kneipe stammtisch elternabend`)
	// mornings are the words in a line for which "at 6" does not mean this evening.
	mornings = set(`
		wake alarm breakfast aufstehen wecken wecker frühstück lever reveiller petit-dejeuner levantarse levantarme
		despertar desayuno`)
	// errands are the verbs that prepare such an event, at any time of the day.
	errands = set(`
		book buy plan order reserve prep prepare cancel confirm call return clean download pay organise organize
		schedule defrost`)
)

// namesEvening reports whether the line begins with an evening event: "Dinner friday", "Team dinner with Bob". It does not in
// "Book dinner" and "Party supplies".
func (l *line) namesEvening(w []string, runs []run) bool {
	if len(runs) == 0 || l.finalVerb(len(w)-1) && runs[len(runs)-1].to < len(w) {
		return false
	}
	start := 0
	if runs[0].from == 0 {
		start, runs = runs[0].to, runs[1:]
	}
	for i := start; i < min(start+2, len(w)) && !errands[w[i]]; i++ {
		if evenings[w[i]] {
			return i+1 == len(w) || len(runs) > 0 && runs[0].from == i+1 || begins(w[i+1:], "with", "at", "in", "near", "-") > 0
		}
	}
	return false
}
