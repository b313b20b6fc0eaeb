package quick

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"todod/httpapi/text/fold"
)

// A repeat is read whole, or the person is told. This file finds the repeats, and the days of repeats, that were not read.

const englishUnreadRepeat = `the repeat with %q was not fully understood, and stays in the title: ` +
	`write one like "every day at 8am" or "every monday until 31 Jan"`

var (
	everyWords = set("every every! each")
	// intervalWords may stand between "every" and its unit, as numbers may.
	intervalWords = set("other alternate single few couple of half a or to and - the")
	// timeWords may follow "every", as units and weekdays may.
	timeWords = set("morning afternoon evening night noon midnight am pm uhr o'clock")
	// repeatDetails are the words after which "daily", "mondays" and "every 15th" are no mere title text.
	repeatDetails = set("at on from starting until till bis except")
	isClock       = regexp.MustCompile(`^[0-9]{1,2}([:.][0-9]{2}|([:.][0-9]{2})?(am|pm))$`).MatchString
)

// unreadRepeatRemarks returns a remark for a line that gets no repeat, if its words ask for one.
// The remark is in the language of the line, because the web app shows it as it is.
func (l *line) unreadRepeatRemarks() []string {
	words := l.cores()
	for i := range words {
		// French may mean "every monday" by "le lundi", but also any one Monday.
		article, _, _ := strings.Cut(l.bareWord(l.searched[i]), " ")
		isCounted := i > 0 && isNumeral(words[i-1]) && namesWeekdays(words[i]) // 3 mondays from now
		if n := repeatLen(words[i:]); n > 0 && !articles[article] && !isCounted {
			typed := l.typedRun(&run{from: i, to: i + n})
			return []string{fmt.Sprintf(cmp.Or(l.lang.unreadRepeat, englishUnreadRepeat), typed)}
		}
	}
	return nil
}

// repeatLen returns the number of words with which a repeat begins, 0 for none: 3 for "every 2 days until october",
// 1 for "daily at 8 and 20", and 0 for "daily news".
func repeatLen(words []string) int {
	isAdverb := strings.HasSuffix(words[0], "ly") && repeatUnits[words[0]].freq != ""
	isPlural := strings.HasSuffix(words[0], "days") && namesWeekdays(words[0])
	if (isAdverb || isPlural) && repeatDetails[wordAt(words, 1)] {
		return 1
	}
	if !everyWords[words[0]] {
		return 0
	}

	for n := 1; n < len(words); n++ {
		word := words[n]
		singular := strings.TrimSuffix(word, "s")
		_, isSpan := spanUnits[singular]
		isUnit := isSpan || singular == "quarter"
		isTime := timeWords[singular] || isClock(word)
		_, isOrdinal := parseOrdinal(word)
		isDayOfMonth := isOrdinal && repeatDetails[wordAt(words, n+1)]
		isTimeOfYear := months[word] != 0 || holidays[word]
		if isUnit || isTime || isDayOfMonth || isTimeOfYear || namesWeekdays(word) {
			return n + 1
		}
		if !isNumeral(word) && !intervalWords[word] {
			return 0
		}
	}
	return 0
}

func namesWeekdays(word string) bool {
	return isWeekday(word) || slices.Contains(weekdayGroups, word)
}

// isNumeral reports whether a word is a number or a position, such as "2-3", "twenty" or "last".
func isNumeral(word string) bool {
	return startsWithDigit(word) || smallNumbers[word] != 0 || largeNumbers[word] != 0 || positionWords[word] != 0
}

var (
	// dayIntroducers are the typed words that announce a weekday. "the" announces only a day of the month.
	dayIntroducers = set("on am le les el los")
	// areJoinedDays matches short weekdays without separators, in their order: "tth", "mtwrf".
	areJoinedDays = regexp.MustCompile(`^(su)?(mo?)?(tu?)?(we?)?(th?|r)?(fr?)?(sa?)?(su?|u)?$`).MatchString
	// isVowellessDay matches the abbreviations that are not the beginning of a weekday's name. R is Thursday.
	isVowellessDay = regexp.MustCompile(`^(r|mnd|tsd|wdn?s?|thrs?|frd|snd)$`).MatchString
	// isSpeltOrdinal matches the ordinals that the parser does not read, without accents: "22th", "twenty-first".
	isSpeltOrdinal = regexp.MustCompile(`^([0-9]{1,2}(st|nd|rd|th|e|eme|o|°)|` +
		`(twenty|thirty)(-?(first|second|third))?|(twenty-?)?(four|fif|six|seven|eigh|nin)th|(ten|eleven|twelf|twentie|thirtie|[a-z]+teen)th|` +
		`(sechs|sieb|sieben|ach|neun|elf|zwolf|\pL*zehn|\pL*(zwanzig|drei(ss|ß)ig)s)te[nr]?|` + // German
		`[a-z-]+ieme|quinto|sexto|septimo|octavo|noveno|(un|duo)?decimo[a-z]*|vigesimo[a-z]*)$`).MatchString // French and Spanish
)

// unreadRepeatDay returns the index of a word that may be a day of the repeat before words[from:to], or -1. For "on su, mo"
// after "every week" that is "su". The word must be announced, as by "on", or no title text may follow it.
func (l *line) unreadRepeatDay(words []string, from, to int, freq string) int {
	hasMonthDays := freq == "MONTHLY" || freq == "YEARLY"
	typed := func(i int) string { return withoutAccents(l.bareWord(l.searched[i])) }
	isGlue := func(i int) bool { return glue[words[i]] || words[i] == "" || words[i] == "and" || words[i] == "&" }
	isOrdinal := func(i int) bool { return hasMonthDays && isSpeltOrdinal(typed(i)) }
	isDay := func(i int) bool {
		_, isDigits := parseDayNumber(words[i])
		isNumber := isDigits || largeNumbers[words[i]] != 0
		return hasMonthDays && isNumber || isOrdinal(i) || words[i] == unclearCore || l.lang.spellsWeekdays(typed(i))
	}

	first := from
	for ; first < to; first++ {
		if dayIntroducers[typed(first-1)] && isDay(first) { // after "am", even the German "die" is Tuesday
			return first
		}
		if !isGlue(first) {
			break
		}
	}

	switch {
	case first == to || !isDay(first):
		return -1
	case isOrdinal(first) && first > from: // the fifteenth
		return first
	case words[first-1] == "the" || words[first-1] == "a": // a noun, such as the French "la mer"
		return -1
	case words[first] == "with": // the German "mit" is no Wednesday
		return -1
	}

	next := first + 1
	for next < to && isGlue(next) {
		next++
	}
	if next == to || isDay(next) || clauseStarters[words[next]] {
		return first
	}
	return -1
}

// spellsWeekdays reports whether a word may be one or several weekdays, in English or in the language: "tu", "m/w", "tth".
func (g *language) spellsWeekdays(word string) bool {
	if len(word) > len("ms") && areJoinedDays(word) { // two letters may be a name
		return true
	}
	names := strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune(",./&+-–", c) })
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !g.spellsWeekday(name) })
}

// spellsWeekday reports whether a word is the beginning of a weekday's name, or a misspelling of it.
func (g *language) spellsWeekday(word string) bool {
	isSpanishWednesday := word == "x" && g == &spanish
	if isSpanishWednesday || isVowellessDay(word) {
		return true
	}
	singular := strings.TrimSuffix(strings.TrimSuffix(word, "s"), "'")
	for name := range weekdays {
		isMisspelt := len(name) >= len("monday") && fold.Distance(singular, name) <= len(name)/4
		if strings.HasPrefix(name, word) || isMisspelt {
			return true
		}
	}
	for name, english := range g.words {
		// A longer beginning may be a word of its own, such as the German "frei".
		isShort := len(word) <= len("don") && strings.HasPrefix(name, word)
		isMisspelt := len(name) >= len("lundi") && fold.Distance(word, name) <= 1
		if isWeekday(english) && (isShort || isMisspelt) {
			return true
		}
	}
	return false
}
