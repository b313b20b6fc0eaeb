package quick

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// run is a sequence of adjacent phrases, covering the words [from, to).
type run struct {
	from, to int
	reading
}

// runRole classifies a run by its surrounding words.
type runRole int

const (
	appliesToTodo runRole = iota // it applies to the to-do
	dateInTitle                  // it looks like a date, but belongs to the title: "for monday"
	notADate                     // it is not a date: "sun cream"
)

// Word lists that distinguish dates from title text.
var (
	// keepsInTitle are the words after which a phrase stays in the title.
	keepsInTitle = set(`
		the a an my your our his her its their this that these those of for with without to from in until till
		before after since about than and or & between through during per all no not vs like via is are was last
		next first second third every each week weeks fortnight days except but excluding`)
	// dayShifters, multiples and fractions change the meaning of a day, a repeat and a span after them.
	dayShifters = set("past previous prev prior preceding following other mid")
	multiples   = set("twice thrice times semi bi tri almost nearly")
	fractions   = set("half quarter hundred thousand dozen point")
	// clauseStarters are the words that start a new part of the title after a phrase.
	clauseStarters = set(`
		about at because by for from if in into near of on over please pls regarding re thanks to via when where
		while with without w/`)
	// conjunctions are the words that tie a date to more text. zoneWords are words that qualify a time, mostly time zones.
	conjunctions = set("and or & till until except but not unless maybe through vs be is was")
	zoneWords    = set("est edt et cst cdt ct mst mdt mt pst pdt pt gmt utc bst cet cest eet ist jst aest sharp-ish")
	// numberLabels are the words after which a number is not a date: "Chapter 5/12", "Room 14:30", "Pay 12.10".
	numberLabels = set(`
		chapter ch part page pages p pp step lesson room rm apartment apt flat unit suite no nr number num nos
		version ver v release episode ep season psalm psalms genesis exodus isaiah proverbs romans corinthians
		hebrews acts revelation level size ratio score grade figure fig section sec article art item model order
		invoice ticket issue bug pr gate locker box lot house pay paid owe owes price cost costs refund transfer $ €
		£ python node ubuntu ios macos android postgres java php ruby django`)
	seasons = set("spring summer autumn fall winter")
	// namePrefixes are the words that turn a weekday into a proper name: "Good Friday".
	namePrefixes = set(`
		good black cyber ash easter palm super fat shrove whit maundy giving holy taco casual freaky manic bloody
		herr herrn mr mrs`)
	// certainDateWords are the words for days and months that cannot be names or verbs. They are not parsed as dates by
	// themselves, but a time in the same line must not default to today.
	certainDateWords = set(`january february feb july jul september sep sept october oct november nov december yesterday jeden jede chaque cada`)
)

// findRuns returns the line's runs of adjacent date, time, repeat or priority phrases, in order. For example, "call Ann
// tomorrow at 9" has one run, "tomorrow at 9". It returns nil if there are more than maxDates runs.
func (l *line) findRuns(opts Options) []run {
	var runs []run
	words := l.cores()
	for i := 0; i < len(words); i++ {
		// A number after a word such as "chapter" or "room" is not a date, unless a month follows.
		isLabelNumber := startsWithDigit(words[i]) && i > 0 && numberLabels[words[i-1]] && months[wordAt(words, i+1)] == 0
		if isLabelNumber || !startsPhrase(words[i:]) {
			continue
		}
		parsed, length := reading{opts: &opts}.readLongest(words[i:])
		isQuantity := length == 1 && l.isQuantity(words, i) // 1/2 cup
		if length == 0 || isQuantity {
			continue
		}
		if len(runs) == maxDates {
			return nil
		}
		runs = append(runs, run{i, i + length, parsed})
		i += length - 1
	}
	return runs
}

// startsPhrase reports whether a date, a time, a repeat or a priority can begin at the first word: after at most four
// words such as "on the" comes a number or a known word. It is a fast check that rejects most title words.
func startsPhrase(words []string) bool {
	for i := 0; i < len(words) && i < 5; i++ {
		word := words[i]
		if startsWithDigit(word) {
			return true
		}
		end := strings.IndexFunc(word, func(r rune) bool { return !unicode.IsLetter(r) && r != '!' })
		if end > 0 {
			word = word[:end] // the "mon" of mon/wed
		}
		if !leadInWords[word] {
			return vocabulary[word] || vocabulary[strings.TrimSuffix(word, "s")]
		}
	}
	return false
}

var (
	// leadInWords are the words that begin a phrase only if a number or a vocabulary word follows.
	leadInWords = set("a about alternate am an around at bis by cob due for from in later le of on the this um à")
	// vocabulary holds the other words that a phrase can begin with, alone or after links.
	vocabulary = func() map[string]bool {
		words := set(`
			afternoon beginning bi bimonthly biweekly coming each end ending eod eow eom eoy ev ev! evening every
			every! first half hourly last midday midnight morning next night noon once p quarter several start
			starting thrice tonight tonite twice until upcoming weekday weekend workday`)
		for _, name := range relativeDays {
			for _, text := range name.texts {
				words[text] = true
			}
		}
		for _, table := range []map[string]int{smallNumbers, largeNumbers, positionWords} {
			for word := range table {
				words[word] = true
			}
		}
		for word := range weekdays {
			words[word] = true
		}
		for word := range months {
			words[word] = true
		}
		for word := range repeatUnits {
			words[word] = true
		}
		for word := range spanUnits {
			words[word] = true
		}
		return words
	}()
)

// mergeRuns merges the runs of date phrases that apply to the to-do, such as "friday" and "at 9", into one reading.
// If the line is ambiguous, only the priority is read. The dates then stay in the title, and remark may explain why.
func (l *line) mergeRuns(runs []run) (merged reading, remark string) {
	words := l.cores()
	var firstDated *run
	var taken []run // the runs that give a date, a time or a repeat
	ambiguous := false
	for i := range runs {
		r := &runs[i]
		if l.classify(words, r) != appliesToTodo {
			continue
		}
		if r.dated() {
			taken = append(taken, *r)
		}
		if !merged.merge(&r.reading) { // both give the same thing, such as two dates
			ambiguous = true
			remark = l.conflictRemark(firstDated, r)
		}
		if firstDated == nil && r.dated() {
			firstDated = r
		}
	}

	if !merged.dated() { // nothing says when; a remark may explain why a likely phrase was not taken
		return merged, cmp.Or(numberRemark(words, runs), l.keptRemark(words, runs))
	}

	if merged.mayBeEvening && merged.dayPart == "" && l.namesEvening(words, runs) { // dinner at 7
		merged.dayPart = "evening"
	}
	if !merged.hasDay && namesMorning(words) { // "wake up at 6" never means this evening
		merged.casualHour = false
	}
	if merged.confidence < fullConfidence && !merged.hasDay {
		return merged.priorityOnly(), l.keptRemark(words, runs) // 3:16 need not be a time
	}

	for i := range runs {
		if l.isRivalDate(words, runs, i) && !runs[i].sameDate(&merged) { // the title has another date: "for monday"
			ambiguous = true
			remark = l.conflictRemark(firstDated, &runs[i])
		}
	}

	isAmbiguousRepeat := func(r run) bool { return r.freq != "" && r.ambiguity != "" && r.to > r.from+1 }
	if i := slices.IndexFunc(runs, isAmbiguousRepeat); i >= 0 {
		merged.ambiguity = runs[i].ambiguity // a date alone would look as if the repeat had been understood
	}
	if merged.ambiguity != "" {
		remark = merged.ambiguity
		ambiguous = true
	}
	if ambiguous || merged.confidence < fullConfidence {
		return merged.priorityOnly(), remark
	}

	word := "" // a word of the title that may also say when
	if !merged.hasDay && merged.freq == "" {
		word = l.leftover(words, runs)
	}
	word = cmp.Or(word, l.unreadDay(words, taken, &merged))
	if word != "" {
		return merged.priorityOnly(), unreadRemark(word)
	}
	return merged, ""
}

// isRivalDate reports whether runs[i], a sequence of date phrases, stays in the title but may be the date that the user
// meant. In "Slides for monday tomorrow", "monday" is such a rival. The caller then takes no other date from the line.
func (l *line) isRivalDate(words []string, runs []run, i int) bool {
	r := &runs[i]
	role := l.classify(words, r)
	if role == dateInTitle {
		return r.confidence >= fullConfidence
	}

	// A day that was dismissed as ordinary text is still a rival directly before another run, as in "5/6 tomorrow".
	touchesNextRun := i+1 < len(runs) && runs[i+1].from == r.to
	if role != notADate || !touchesNextRun || !r.hasDay {
		return false
	}
	dateFollows := startsWithDigit(words[r.to]) || months[words[r.to]] != 0
	weekdayOfDate := r.weekdayOnly && dateFollows // "sat" alone is doubtful, but not in "sat 19 Dec"
	return r.confidence >= fullConfidence || weekdayOfDate
}

// conflictRemark returns the remark for two conflicting dates in one line.
func (l *line) conflictRemark(a, b *run) string {
	if a == nil || a == b {
		return ""
	}
	if b.from < a.from {
		a, b = b, a
	}
	return fmt.Sprintf("%q and %q can both say when, so the text was kept as typed", l.typedRun(a), l.typedRun(b))
}

// sameDate reports whether the run is only a date, and the same date as in merged.
func (r *run) sameDate(merged *reading) bool {
	return r.hasDay && merged.hasDay && r.day.Equal(merged.day) && !r.hasClock && r.freq == ""
}

// leftover returns a word outside the runs of recognised phrases that looks like a part of a date, such as "december" or
// "21/12-23/12". It returns "" if there is none.
func (l *line) leftover(words []string, runs []run) string {
	next := 0 // the first run that does not end before the word
	for i, word := range words {
		for next < len(runs) && runs[next].to <= i {
			next++
		}
		inRun := next < len(runs) && runs[next].from <= i
		if inRun || word == "" {
			continue
		}
		_, isOrdinal := parseOrdinal(word)
		isUnit := word != "day" && repeatUnits[strings.TrimSuffix(word, "s")].freq != ""
		// A holiday counts only before a run or at the end: "christmas eve at 9", but not "christmas cards at 9".
		holidayBeforeRun := next < len(runs) && isHoliday(words[i:runs[next].from])
		namesHoliday := holidayBeforeRun || isHoliday(words[i:])
		// unclearCore stands for a misspelling that fits two date words, such as "tursday".
		if namesHoliday || isOrdinal || isUnit || word == unclearCore || certainDateWords[word] || looksLikeDate(word) {
			return l.typedWord(i)
		}
	}
	return ""
}

// classify decides from the neighbouring words whether a run of date phrases applies to the to-do ("Call Bob monday"),
// is a date that belongs to the title ("Slides for monday"), or is no date at all ("Good Friday").
// The run covers words[r.from:r.to]. before and after are "" at the ends of the line. r.orPlain(role) gives notADate
// instead of role if the run is doubtful in itself, such as "weekly" or "sat".
func (l *line) classify(words []string, r *run) runRole {
	before := wordBefore(words, r.from)
	end := r.to // of the next word that is no mere symbol
	for end < len(words) && words[end] == "" {
		end++
	}
	after := wordAt(words, end)
	afterNext := wordAt(words, end+1)

	first := words[r.from]
	namesDays := r.hasDay || r.freq != ""
	hasDayAndTime := namesDays && r.hasClock
	loneNumber := startsWithDigit(first) && !hasDayAndTime
	continuesNumber := loneNumber || first == "next" || strings.HasSuffix(first, "days")
	shiftFollows := after == "last" || dayShifters[after]
	switch {
	case l.hasAttribute(r): // due:friday
		return appliesToTodo
	case namePrefixes[before] && r.weekdayOnly: // Good Friday
		return notADate
	case l.isFragment(words, r): // previous monday
		return dateInTitle
	case keepsInTitle[before], startsWithDigit(before) && continuesNumber: // for monday; 3 mondays
		return r.orPlain(dateInTitle)
	case after == "": // a date at the end of the line is the usual form
		return appliesToTodo
	case r.hasClock && l.namesZone(words, end), r.hasDay && shiftFollows && repeatUnits[afterNext].freq != "":
		return r.orPlain(dateInTitle) // 9am Berlin time; monday 9am last week
	case !r.dated() && before == "":
		return appliesToTodo // a priority
	case before != "" && l.beforePrice(words, r, end): // Rent monthly $900
		return appliesToTodo
	case conjunctions[after] && r.confidence >= fullConfidence:
		return dateInTitle // daily except sunday
	case conjunctions[after], zoneWords[after], !r.dated(): // "sat and", "9am EST", or a priority amid the title
		return r.orPlain(dateInTitle)
	}

	// More of the title follows, so the run counts only if it clearly ends here.
	namesPeriod := months[afterNext] != 0 || seasons[afterNext]
	commaBefore := r.from > 0 && l.commaAfter(r.from-1)
	endsWithComma := l.commaAfter(r.to-1) && !commaBefore // not an item of an enumeration
	opensLine := before == "" && !r.mayBeTitle            // "Tomorrow call Bob", but not "Monday meeting"
	foreignClauseFollows := l.lang.clauseStarters[after] && !startsWithDigit(afterNext)
	clauseFollows := clauseStarters[after] || foreignClauseFollows
	isShare := startsWithDigit(first) && after == "of" // 3/4 of
	switch {
	case clauseStarters[after] && after != "with" && namesPeriod: // friday in march
		return r.orPlain(dateInTitle)
	// German has a final verb: "Mama morgen anrufen".
	case hasDayAndTime, endsWithComma, after == "-", opensLine, l.isFinalVerb(end):
		return appliesToTodo
	case clauseFollows && before != "" && !isShare: // Call Bob monday about the car
		return appliesToTodo
	}

	if r.to == r.from+1 && strings.Contains(first, "/") {
		return notADate // 3/4 inch
	}
	return r.orPlain(dateInTitle)
}

// wordBefore returns the last word before word i that is neither a dash nor an ignored symbol, or "" if there is none.
func wordBefore(words []string, i int) string {
	for j := i - 1; j >= 0; j-- {
		if words[j] != "" && words[j] != "-" {
			return words[j]
		}
	}
	return ""
}

// isFragment reports whether a run is only a piece of a longer phrase: "half [a month from now]", "previous [monday]".
// A run is a sequence of recognised date phrases, words[r.from:r.to], shown here in brackets.
func (l *line) isFragment(words []string, r *run) bool {
	splitsTypedWord := func(i int) bool { return i > 0 && i < len(words) && l.searched[i-1] == l.searched[i] }
	// One typed word may be translated into several, and the run must cover all of them.
	if splitsTypedWord(r.from) || splitsTypedWord(r.to) {
		return true
	}
	if r.from == 0 || l.commaAfter(r.from-1) {
		return false
	}
	before := words[r.from-1]
	first := words[r.from]
	isUnit := func(word string) bool { _, ok := spanUnits[strings.TrimSuffix(word, "s")]; return ok }
	isAmount := func(word string) bool { _, n := readAmount([]string{word}); return n > 0 }
	_, weekday := weekdays[first]
	switch {
	case dayShifters[before]: // previous [monday]
		return weekday || first == "next" || isAmount(first)
	case multiples[before], startsWithDigit(before) && strings.HasSuffix(before, "x"): // twice [weekly], 2x [daily]
		return r.freq != ""
	case isAmount(first) && isUnit(wordAt(words, r.from+1)): // half [a month from now]
		return fractions[before] || isAmount(before) || isUnit(before)
	}
	meansMonths := first == "mon" && r.from > 1 && words[r.from-2] == "in" // in 3 [mon]
	startsWithUnit := isUnit(first) || meansMonths
	return isAmount(before) && startsWithUnit // the unit belongs to the number before it
}

// commaAfter reports whether a comma or a colon follows word i.
func (l *line) commaAfter(i int) bool {
	w := l.words[l.searched[i]]
	return strings.ContainsAny(l.text[w.coreTo:w.to], ",:")
}

// orPlain returns s, or notADate if the run is more likely to be title text: "weekly report", "at 12 Main Street", "1/2 lb".
func (r *run) orPlain(s runRole) runRole {
	if r.confidence < fullConfidence || r.mayBeTitle && !r.hasDay && r.byParts == "" || r.ambiguity != "" {
		return notADate
	}
	return s
}

// looksLikeDate reports whether a word consists of digits and date separators, such as 21/12-23/12 or 21-12.
func looksLikeDate(word string) bool {
	seps := 0
	for _, c := range word {
		switch {
		case c == '/' || c == '.' || c == '-' || c == '–':
			seps++
		case c < '0' || c > '9':
			return false
		}
	}
	day, month, _ := strings.Cut(word, "-")
	a, isDay := parseDayNumber(day)
	b, isMonth := parseDayNumber(month)
	severalParts := seps > 1 && len(word) <= 24        // room for two full dates
	dayAndMonth := isDay && isMonth && min(a, b) <= 12 // in either order
	return severalParts || dayAndMonth
}
