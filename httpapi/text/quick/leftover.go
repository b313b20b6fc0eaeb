package quick

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"todod/httpapi/text/fold"
)

// The parser never takes a part of a date. This file finds the words that say which day is meant but were not read, in any language.

var (
	// glue are the words that may stand between a phrase and the rest of its date.
	glue = set("the of on in at to by bis a à am um le this each every que viene -")
	// periodParts are the words for a place in a week, month or year.
	periodParts = set(`
		end start beginning mid middle next following previous weekend weekends weekday weekdays workday month-end
		even odd pair paire paires impaire impaires`)
	// namedDays are the meanings of foreign words that name a day or a repeat wherever they stand.
	namedDays = set("today tomorrow yesterday ago daily weekly fortnightly monthly quarterly yearly weekdays")
	// shortDays are the foreign abbreviations of weekdays. The ones in namesToo are also names or English words.
	shortDays = set("lun mar mer jeu ven sam dim mie jue vie sab dom mo di mi do fr sa so")
	namesToo  = set("sam dim dom mo di mi do fr sa so")
	// articles are the words after which a number is a day of the month. After nounMarks, "mer" and "Mar" are no weekdays.
	articles  = set("the le el du del dia día")
	nounMarks = set("the a of to in with near for my")
	// weeksAhead are the numbers that move a French or Spanish day by one or two weeks.
	weeksAhead = set("eight 8 15")
	// occasions name a day that only the person knows, if they follow one of onOccasions.
	occasions = set(`
		day payday birthday anniversary spring summer autumn fall winter zahltag geburtstag hochzeitstag fruhling
		fruhjahr sommer herbst paie paye anniversaire printemps ete automne hiver cobrar cumpleanos aniversario
		puente primavera verano otono invierno`)
	onOccasions = set("on in am zum im à au en al")

	// areInitials matches the Spanish initials of weekdays: L-X-V.
	areInitials  = regexp.MustCompile(`^[lmxjvsd]([-/,][lmxjvsd])+$`).MatchString
	isWeekNumber = regexp.MustCompile(`^(kw|cw|wk|sem)\.?[0-9]{1,2}$`).MatchString
)

// typedWord returns word i as it was typed, without its punctuation.
func (l *line) typedWord(i int) string {
	w := l.words[l.searched[i]]
	return l.text[w.coreFrom:w.coreTo]
}

// typedRun returns the words of a run as they were typed, without the punctuation around the run.
func (l *line) typedRun(r *run) string {
	first, last := &l.words[l.searched[r.from]], &l.words[l.searched[r.to-1]]
	return l.text[first.coreFrom:last.coreTo]
}

// meanings maps the words of all tables, without accents, to one English word: the weekday of "Freitagabend", or else the last one.
var meanings = func() map[string]string {
	all := map[string]string{}
	for _, g := range []*language{&spanish, &french, &german} {
		for _, word := range slices.Sorted(maps.Keys(g.words)) {
			english := strings.Fields(g.words[word])
			if len(english) > 0 && !isWeekday(english[0]) {
				english = english[len(english)-1:]
			}
			all[withoutAccents(word)] = wordAt(english, 0)
		}
	}
	return all
}()

// meaning returns the English for a word in any of the tables, or else the word itself.
func meaning(word string) string {
	plain := withoutAccents(word)
	return cmp.Or(meanings[plain], meanings[strings.TrimPrefix(strings.TrimPrefix(plain, "d'"), "l'")], word)
}

func isWeekday(word string) bool {
	list, _ := weekdaysOf(word)
	return list != nil
}

// unreadDay returns a word of the title that was not understood but may say which day is meant, such as "payday" in
// "at 9 on payday", or "" if there is none. taken are the runs of phrases that were read, and merged is their meaning.
func (l *line) unreadDay(words []string, taken []run, merged *reading) string {
	english := make([]string, len(words))
	for i, word := range words {
		english[i] = meaning(word)
	}

	from := 0
	for n := 0; n <= len(taken); n++ { // each stretch of title before, between and after the runs
		afterRun := n > 0
		beforeRun := n < len(taken)
		to := len(words)
		if beforeRun {
			to = taken[n].from
		}

		for i := from; i < to; i++ {
			// Glue is a few prepositions, articles and numbers.
			nearNext := beforeRun && onlyGlue(english[i+1:to])
			nearPrevious := afterRun && onlyGlue(english[from:i])
			// namesDay finds words such as "demain" or "week 12", and leadsRun such as the "christmas" of "christmas at
			// 9".
			if l.namesDay(words, english[:to], i, nearNext || nearPrevious, merged) {
				return l.typedWord(i)
			}
			if nearNext && l.leadsRun(words, english, i, &taken[n], merged) {
				return l.typedWord(i)
			}
		}

		if i := l.occasion(from, to, afterRun, beforeRun, merged); i >= 0 { // on payday
			return l.typedWord(i)
		}
		stretch := english[from:to]
		addsWeeks := wordAt(stretch, 0) == "in" && weeksAhead[wordAt(stretch, 1)] && wordAt(stretch, 2) == ""
		if afterRun && l.lang.ignoresAccents && addsWeeks { // French and Spanish, as in "lundi en quinze"
			return l.typedWord(from + 1)
		}
		if i := qualifier(stretch); afterRun && i >= 0 { // monday of week 2
			// Such words cannot change a full date, except for its year: "3 May of next year".
			changesYear := merged.yearless && namesOtherYear(stretch)
			if merged.weekdayOnly || !merged.hasDay || changesYear {
				return l.typedWord(from + i)
			}
		}

		if afterRun && merged.freq != "" {
			if i := l.unreadRepeatDay(words, from, to, merged.freq); i >= 0 { // every week on tu
				return l.typedWord(i)
			}
		}

		if beforeRun {
			from = taken[n].to
		}
	}
	return ""
}

// occasion returns the index of a word in [from, to) that names the day of a time or a repeat: "on payday", "in the
// spring". The phrase must touch a run of date phrases. afterRun says that a run ends at from, and beforeRun that one
// begins at to. The result is -1 if there is no such word, or if the merged runs have their day.
func (l *line) occasion(from, to int, afterRun, beforeRun bool, merged *reading) int {
	// A date, a daily repeat and a repeat that names its days leave no day open.
	if merged.hasDay || merged.freq == "DAILY" || merged.byParts != "" || merged.monthDays != nil {
		return -1
	}
	const longest = 4 // words, as in "on my mother's birthday"
	for preposition := from; preposition < to; preposition++ {
		if !onOccasions[l.bareWord(l.searched[preposition])] { // "on", "in" or a translation
			continue
		}
		for i := preposition + 1; i < min(to, preposition+longest); i++ {
			word := withoutAccents(l.bareWord(l.searched[i]))
			isDateOfRepeat := word == "date" && merged.freq != "" // monthly on the due date
			if !occasions[word] && !isDateOfRepeat {
				continue
			}
			followsRun := afterRun && preposition == from
			leadsRun := beforeRun && i == to-1
			if followsRun || leadsRun {
				return i
			}
		}
	}
	return -1
}

// onlyGlue reports whether the words are a few prepositions, articles and numbers.
func onlyGlue(m []string) bool {
	return len(m) <= 4 &&
		!slices.ContainsFunc(m, func(word string) bool { _, ok := parseDayNumber(word); return !ok && !glue[word] && word != "" })
}

// namesDay reports whether the unread word i may change the day of the reading merged: it is a foreign day, the month of
// a date, or the number of a week. english holds the translated words. besideRun says that only prepositions, articles
// and numbers separate the word from a phrase that was read.
func (l *line) namesDay(words, english []string, i int, besideRun bool, merged *reading) bool {
	foreign := english[i] != words[i] // the word has a translation
	// A foreign weekday counts only in full. "mier", for the Spanish Wednesday, is still an abbreviation.
	if list, _ := weekdaysOf(english[i]); foreign && list != nil && len(words[i]) > len("mier") {
		contradicts := besideRun && list[0] != merged.day.Weekday()
		return !merged.hasDay || contradicts
	}
	if besideRun && !merged.hasDay && l.lang.misspells(words[i]) { // a mistyped day
		return true
	}
	if foreign && namedDays[english[i]] { // demain
		return !merged.hasDay || besideRun
	}

	if merged.hasDay && !merged.weekdayOnly { // a month or a week cannot change a full date
		return false
	}
	_, numberFollows := parseNumber(wordAt(english, i+1))
	meansWeek := english[i] == "week" || english[i] == "cw" || english[i] == "wk"
	numberedWeek := meansWeek && numberFollows
	if isWeekNumber(words[i]) || numberedWeek { // kw12, week 12
		return besideRun
	}

	// The word may be a month after the number of a day.
	day := i - 1
	if day > 0 && english[day] == "of" {
		day--
	}
	// The NUMBER of WORD.
	if day > 0 && day == i-2 && besideRun && startsWithDigit(english[day]) && english[day-1] == "the" {
		return true // a mistyped month, as in "el 5 de enro"
	}
	isMonth := months[english[i]] != 0 || words[i] == "julio" || words[i] == "ago" // Spanish July and August
	if day < 0 || !isMonth {
		return false
	}
	_, ok := parseDayNumber(english[day])
	if !ok {
		return false
	}
	clearlyForeign := foreign && words[i] != "mars" && words[i] != "mayo" // these are English words too
	return besideRun || clearlyForeign
}

// misspells reports whether an unknown word is one letter away from a long word of the language for a day.
func (g *language) misspells(word string) bool {
	if len(word) < len("manna") || len(word) > len("hebdomadairement") {
		return false
	}
	for right, english := range g.words {
		if len(right) > len("mardi") && right[0] == word[0] && (namedDays[english] || isWeekday(english)) && word != english &&
			(len(word) <= len(right) && fold.Distance(word, right) == 1 || isTypo(word, right)) {
			return true
		}
	}
	return false
}

// leadsRun reports whether the unread word i, which stands shortly before the date phrases r, says on which day they
// are, as "christmas" does in "christmas at 9". english holds the translated words, and merged all that was read.
// True keeps the line as typed, because the date that was read may be wrong.
func (l *line) leadsRun(words, english []string, i int, r *run, merged *reading) bool {
	before := ""
	if i > 0 {
		before = english[i-1]
	}
	_, isOrdinal := parseOrdinal(english[i])
	_, isDay := parseDayNumber(words[i])
	isDayOfMonth := isDay && i > 0 && articles[l.bareWord(l.searched[i-1])] // le 5
	isMonth := months[english[i]] != 0
	introducesMonth := before == "in" || periodParts[before] // in march, mid march
	isForeignUnit := english[i] != words[i] && english[i] != "day" &&
		repeatUnits[strings.TrimSuffix(english[i], "s")].freq != "" // semaine

	switch {
	case merged.hasDay: // only a bare weekday can be made more exact, by a day of the month
		return merged.weekdayOnly && isDayOfMonth
	case isDayOfMonth, isMonth && introducesMonth:
		return true
	case merged.freq != "": // a repeat: the word may be its day, as in "15th monthly" or "christmas yearly"
		if merged.byParts != "" || merged.monthDays != nil || merged.freq == "DAILY" {
			return false // the repeat already has its days
		}
		namesTimeOfYear := holidays[words[i]] || isMonth
		fitsYearly := merged.freq == "YEARLY" && namesTimeOfYear
		ordinalFits := isOrdinal && merged.freq != "WEEKLY"
		return ordinalFits || periodParts[english[i]] || fitsYearly
	case isForeignUnit, english[i] == "weekend", english[i] == "weekday": // from here on, only a time was read
		return true
	case english[i] == "next" && i > 0, holidays[words[i]]:
		return true
	}
	return !nounMarks[before] && l.isShortDay(words, i, r) // "mer 9h", but not "la mer 9h"
}

// isShortDay reports whether word i is an abbreviated foreign weekday before the time r, as in "mer 9h". Some
// abbreviations, such as "sam", are also names. Those need a dot, a foreign form of the time, or a foreign language.
func (l *line) isShortDay(words []string, i int, r *run) bool {
	short, _, isList := strings.Cut(withoutAccents(words[i]), "/")
	word := l.words[l.searched[i]]
	timeText := strings.ToLower(l.typedRun(r))
	mayBeName := namesToo[short] || short == "mar" // namesToo has those that are names or English words
	switch {
	case areInitials(words[i]) && l.lang == &spanish: // L-X-V
		return true
	case !shortDays[short] || strings.HasPrefix(timeText, "at "): // "at" shows that the line is English
		return false
	case isList || strings.HasPrefix(l.text[word.coreTo:word.to], "."): // "lun/mer" or "sam."
		return true
	case len(short) == 2: // German, as in "Mo 9 Uhr"
		return strings.HasSuffix(timeText, "uhr")
	case unicode.IsUpper(rune(l.text[word.coreFrom])) && !startsWithDigit(timeText) && mayBeName: // "Sam à 10h" is a person
		return false
	}
	frenchOrSpanish := l.lang.ignoresAccents // only these two languages set the flag
	// 9h, 9h30 or "à 9".
	frenchTime := strings.HasSuffix(strings.TrimRight(timeText, "0123456789"), "h") || strings.HasPrefix(timeText, "à")
	return !namesToo[short] || frenchOrSpanish || frenchTime
}

// qualifier checks whether the words after a date phrase only narrow down that date, as "of week 2" and "at the start"
// do. It returns the index of the first calendar word, here "week" or "start". It returns -1 if there is none, or if
// ordinary title words are among them.
func qualifier(english []string) int {
	// "of" or "in" shortly before "week" is enough, whatever the other words are: "in odd weeks".
	if i := slices.IndexFunc(english[:min(len(english), 4)], isWeek); i > 0 && (english[0] == "of" || english[0] == "in") {
		return i
	}
	first := -1
	for i, word := range english {
		_, isOrdinal := parseOrdinal(word)
		_, isNumber := parseCount(word)
		isPosition := isOrdinal || positionWords[word] != 0 || periodParts[word] // 2nd, last, end
		isUnit := repeatUnits[strings.TrimSuffix(word, "s")].freq != ""
		isDayNumber := isNumber && i > 0 && english[i-1] == "the"
		isFiller := glue[word] || isNumber || word == "" || word == "working" || word == "business" || word == "and"
		switch {
		case isPosition, holidays[word], months[word] != 0, isUnit, isWeekday(word), isDayNumber:
			if first < 0 {
				first = i
			}
		case !isFiller:
			return -1
		}
	}
	return first
}

// isWeek reports whether a word means weeks. German joins the word to others, as in "Kalenderwochen".
func isWeek(word string) bool {
	return word == "week" || word == "weeks" || word == "kws" || strings.HasSuffix(word, "wochen")
}

// namesOtherYear reports whether words about the calendar name another year than this one: "of next year", "del año que viene".
func namesOtherYear(m []string) bool {
	isOther := func(word string) bool {
		return slices.Contains([]string{"next", "following", "previous", "last", "viene"}, word)
	}
	return slices.Contains(m, "year") && slices.ContainsFunc(m, isOther)
}

// unreadRemark returns the remark for a word that unreadDay or leftover found, or "" if word is "".
func unreadRemark(word string) string {
	if word == "" {
		return ""
	}
	return fmt.Sprintf("%q may say when too and was not understood, so the text was kept as typed", word)
}

// keptRemark returns the remark for a line from which no date is taken, if it has a time or a repeat beside an unread day.
func (l *line) keptRemark(words []string, runs []run) string {
	timed := slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.hasDay || !r.dated() || r.mayBeTitle && r.from == 0 })
	if len(timed) == 0 {
		return ""
	}
	return unreadRemark(l.unreadDay(words, timed, &timed[0].reading))
}
