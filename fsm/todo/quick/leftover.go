package quick

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"todod/fsm/todo/fold"
)

// The parser never takes a part of a date. This file finds the words that say which day is meant but were not read, in any language.

var (
	// glue are the words that may stand between a phrase and the rest of its date.
	glue = set("the of on in at to by bis a à am um le this each every que viene -")
	// edges are the words for a place in a week, month or year.
	edges = set(`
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

// typed returns word i as it was typed, without its punctuation.
func (l *line) typed(i int) string {
	w := l.words[l.rest[i]]
	return l.text[w.first:w.last]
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
			all[withoutAccents(word)] = at(english, 0)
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

// unreadDay returns a word that may say which day the taken runs mean, or "" if there is none. all is their merged reading.
func (l *line) unreadDay(w []string, taken []run, all *reading) string {
	m := make([]string, len(w))
	for i, word := range w {
		m[i] = meaning(word)
	}

	from := 0
	for n := 0; n <= len(taken); n++ { // each stretch of title before, between and after the runs
		to := len(w)
		if n < len(taken) {
			to = taken[n].from
		}

		for i := from; i < to; i++ {
			before := n < len(taken) && onlyGlue(m[i+1:to])
			if l.namesDay(w, m[:to], i, before || n > 0 && onlyGlue(m[from:i]), all) || before && l.leadsRun(w, m, i, &taken[n], all) {
				return l.typed(i)
			}
		}

		if i := l.occasion(from, to, n > 0, n < len(taken), all); i >= 0 {
			return l.typed(i)
		}
		if n > 0 && l.lang.ignoresAccents && at(m[:to], from) == "in" && weeksAhead[at(m[:to], from+1)] && at(m[:to], from+2) == "" {
			return l.typed(from + 1) // lundi en quinze
		}
		if i := qualifier(m[from:to]); n > 0 && i >= 0 {
			changesYear := all.yearless && namesOtherYear(m[from:to])
			if all.weekday || !all.hasDay || changesYear {
				return l.typed(from + i)
			}
		}

		if n < len(taken) {
			from = taken[n].to
		}
	}
	return ""
}

// occasion returns the index of a word in [from, to) that names the day of a time or a repeat: "on payday", "in the spring".
// The phrase must follow or lead a run. The result is -1 if there is none, or if the runs have their day.
func (l *line) occasion(from, to int, follows, leads bool, all *reading) int {
	if all.hasDay || all.freq == "DAILY" || all.by != "" || all.monthDays != nil {
		return -1
	}
	const longest = 4 // on my mother's birthday
	for on := from; on < to; on++ {
		for i := on + 1; i < min(to, on+longest) && onOccasions[l.bare(l.rest[on])]; i++ {
			word := withoutAccents(l.bare(l.rest[i]))
			if (occasions[word] || word == "date" && all.freq != "") && (follows && on == from || leads && i == to-1) {
				return i
			}
		}
	}
	return -1
}

// onlyGlue reports whether the words are a few prepositions, articles and numbers.
func onlyGlue(m []string) bool {
	return len(m) <= 4 &&
		!slices.ContainsFunc(m, func(word string) bool { _, ok := dayNumber(word); return !ok && !glue[word] && word != "" })
}

// namesDay reports whether word i is a foreign day, the month of a date, or the number of a week. m holds the meanings of the words, and
// beside says that only glue separates the word from a run.
func (l *line) namesDay(w, m []string, i int, beside bool, all *reading) bool {
	foreign := m[i] != w[i]
	if list, _ := weekdaysOf(m[i]); foreign && list != nil && len(w[i]) > len("mier") {
		return !all.hasDay || beside && list[0] != all.day.Weekday()
	}
	if beside && !all.hasDay && l.lang.misspells(w[i]) {
		return true
	}
	if foreign && namedDays[m[i]] {
		return !all.hasDay || beside
	}

	if all.hasDay && !all.weekday {
		return false
	}
	if _, numbered := number(at(m, i+1)); isWeekNumber(w[i]) || numbered && (m[i] == "week" || m[i] == "cw" || m[i] == "wk") {
		return beside
	}

	day := i - 1
	if day > 0 && m[day] == "of" {
		day--
	}
	if day > 0 && day == i-2 && beside && digit(m[day]) && m[day-1] == "the" {
		return true // el 5 de enro
	}
	if day < 0 || months[m[i]] == 0 && w[i] != "julio" && w[i] != "ago" {
		return false
	}
	_, ok := dayNumber(m[day])
	return ok && (beside || foreign && w[i] != "mars" && w[i] != "mayo")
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

// leadsRun reports whether word i, which only glue separates from the run after it, says on which day that run is.
func (l *line) leadsRun(w, m []string, i int, r *run, all *reading) bool {
	before := ""
	if i > 0 {
		before = m[i-1]
	}
	_, isOrdinal := ordinal(m[i])
	_, isDay := dayNumber(w[i])
	switch {
	case all.hasDay:
		return all.weekday && isDay && i > 0 && articles[l.bare(l.rest[i-1])]
	case isDay && i > 0 && articles[l.bare(l.rest[i-1])], months[m[i]] != 0 && (before == "in" || edges[before]):
		return true
	case all.freq != "":
		open := all.by == "" && all.monthDays == nil && all.freq != "DAILY"
		return open && (isOrdinal && all.freq != "WEEKLY" || edges[m[i]] || all.freq == "YEARLY" && (holidays[w[i]] || months[m[i]] != 0))
	case m[i] != w[i] && m[i] != "day" && units[strings.TrimSuffix(m[i], "s")].freq != "", m[i] == "weekend", m[i] == "weekday":
		return true
	case m[i] == "next" && i > 0, holidays[w[i]]:
		return true
	}
	return !nounMarks[before] && l.isShortDay(w, i, r)
}

// isShortDay reports whether word i is an abbreviated foreign weekday before the time in r. A name such as Sam is one only with a dot,
// or before a time in a foreign form. With a capital letter it is a name before a preposition: "Sam à 10h".
func (l *line) isShortDay(w []string, i int, r *run) bool {
	short, _, list := strings.Cut(withoutAccents(w[i]), "/")
	word := l.words[l.rest[i]]
	clock := strings.ToLower(l.text[l.words[l.rest[r.from]].first:l.words[l.rest[r.to-1]].last])
	switch {
	case areInitials(w[i]) && l.lang == &spanish:
		return true
	case !shortDays[short] || strings.HasPrefix(clock, "at "):
		return false
	case list || strings.HasPrefix(l.text[word.last:word.to], "."):
		return true
	case len(short) == 2:
		return strings.HasSuffix(clock, "uhr")
	case unicode.IsUpper(rune(l.text[word.first])) && !digit(clock) && (namesToo[short] || short == "mar"):
		return false
	}
	return !namesToo[short] ||
		l.lang.ignoresAccents ||
		strings.HasSuffix(strings.TrimRight(clock, "0123456789"), "h") ||
		strings.HasPrefix(clock, "à")
}

// qualifier returns the index of the first word about the calendar, if the words after a run are only about the calendar: "of week 2",
// "at the start". Any words may stand around the week in "in odd weeks". It returns -1 otherwise.
func qualifier(m []string) int {
	if i := slices.IndexFunc(m[:min(len(m), 4)], isWeek); i > 0 && (m[0] == "of" || m[0] == "in") {
		return i
	}
	first := -1
	for i, word := range m {
		_, isOrdinal := ordinal(word)
		_, isNumber := count(word)
		switch {
		case isOrdinal, places[word] != 0, edges[word], holidays[word], months[word] != 0,
			units[strings.TrimSuffix(word, "s")].freq != "", isWeekday(word),
			isNumber && i > 0 && m[i-1] == "the":
			if first < 0 {
				first = i
			}
		case !glue[word] && !isNumber && word != "" && word != "working" && word != "business" && word != "and":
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
func (l *line) keptRemark(w []string, runs []run) string {
	timed := slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.hasDay || !r.dated() || r.loose && r.from == 0 })
	if len(timed) == 0 {
		return ""
	}
	return unreadRemark(l.unreadDay(w, timed, &timed[0].reading))
}
