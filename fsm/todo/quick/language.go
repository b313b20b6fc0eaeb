package quick

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A language translates the words of a line into the English phrases that the parser reads. Titles keep the typed words.
type language struct {
	words       map[string]string
	shortDays   map[string]string // weekdays that are also ordinary words; only an idiom translates them
	idioms      []idiom           // the first match wins, and comes before words
	dotOrdinals bool              // "3." means 3rd
	verbEndings []string          // a verb may follow a date at the end of the line
}

// An idiom translates several words at once.
type idiom struct {
	before, after []string   // alternatives for the neighbouring words, which are not replaced
	pattern       [][]string // alternatives for each word
	english       []string
}

var languages = map[string]*language{"de": &german}

// english has the idioms that are other words for a phrase. They apply in every language.
var english = idioms(`
	in half a year = in 6 months
	half a year from now|today = in 6 months
	half an hour from now = in 30 minutes
	in an hour and a half = in 90 minutes
	in a quarter of an hour = in 15 minutes
	once daily|weekly|monthly|yearly = $2
	semiannually|semi-annually|half-yearly = every 6 months`)

// idioms parses lines of the form "pattern = english". In a pattern, | separates alternatives, and a first or last word in
// parentheses is a neighbour. The classes are those of language.matches. $2 is the translation of the pattern's second word.
func idioms(table string) []idiom {
	var all []idiom
	for line := range strings.Lines(strings.TrimSpace(table)) {
		pattern, english, _ := strings.Cut(line, " = ")
		m := idiom{english: strings.Fields(english)}
		for i, word := range strings.Fields(pattern) {
			switch options := strings.Split(strings.Trim(word, "()"), "|"); {
			case word[0] != '(':
				m.pattern = append(m.pattern, options)
			case i == 0:
				m.before = options
			default:
				m.after = options
			}
		}
		all = append(all, m)
	}
	return all
}

// dictionary parses entries of the form "word|word=english", separated by commas or newlines.
func dictionary(table string) map[string]string {
	all := map[string]string{}
	for entry := range strings.FieldsFuncSeq(table, func(c rune) bool { return c == ',' || c == '\n' }) {
		words, english, _ := strings.Cut(strings.TrimSpace(entry), "=")
		for word := range strings.SplitSeq(words, "|") {
			all[word] = english
		}
	}
	return all
}

// days translates a word that consists of weekdays, such as "mo/mi" or "montag-freitag". It returns "" for other words.
func (g *language) days(word string) string {
	first, rest := word, ""
	if i := strings.IndexAny(word, ",/-+&"); i > 0 && len(word) <= 80 {
		if first, rest = word[:i], g.days(word[i+1:]); rest == "" {
			return ""
		}
		rest = word[i:i+1] + rest
	}
	day := g.shortDays[strings.TrimSuffix(first, ".")] + g.words[first]
	if _, ok := weekdays[strings.TrimSuffix(day, "s")]; !ok {
		return ""
	}
	return day + rest
}

// word translates one word. Short weekdays count only inside an idiom.
func (g *language) word(word string, inIdiom bool) string {
	if english := g.words[word]; english != "" {
		return english
	}
	if days := g.days(word); days != "" && (inIdiom || g.shortDays[word] == "") {
		return days
	}
	return word
}

// matches reports whether a word is one of the options. An option in capitals is a class of words.
func (g *language) matches(word string, options []string) bool {
	return options == nil || slices.ContainsFunc(options, func(option string) bool {
		switch option {
		case "NUMBER":
			_, ok := count(g.word(word, false))
			return ok
		case "DIGITS":
			return digit(word)
		case "ORDINAL":
			_, ok := ordinal(word)
			return ok || places[g.words[word]] != 0
		case "DAY":
			return g.days(word) != ""
		case "MONTH":
			return months[word] != 0
		case "EDGE": // of the line
			return word == ""
		}
		return option == word
	})
}

// phrase translates the idiom or word at w[i], and returns how many words it covers.
func (g *language) phrase(w []string, i int) (string, int) {
	before := ""
	if i > 0 {
		before = w[i-1]
	}
	for _, table := range [][]idiom{g.idioms, english} {
		for _, m := range table {
			end := i + len(m.pattern)
			if end > len(w) || !slices.EqualFunc(w[i:end], m.pattern, g.matches) || !g.matches(before, m.before) || !g.matches(at(w, end), m.after) {
				continue
			}
			out := slices.Clone(m.english)
			for j, word := range out {
				if word[0] == '$' {
					out[j] = g.word(w[i+int(word[1]-'1')], true)
				}
			}
			return strings.Join(out, " "), len(m.pattern)
		}
	}
	return g.word(w[i], false), 1
}

// translate replaces the cores of the words. An idiom becomes one word, whose core may have spaces.
func (l *line) translate() {
	typed := make([]string, len(l.words))
	for i := range l.words {
		w := &l.words[i]
		behind := l.text[w.last:w.to]
		if n, ok := number(w.core); ok && l.lang.dotOrdinals && 1 <= n && n <= 31 && strings.HasPrefix(behind, ".") {
			w.core, w.last = nth(n), w.last+1
		} else if l.lang.words[w.core+"!"] != "" && strings.HasPrefix(behind, "!") {
			w.core, w.last = w.core+"!", w.last+1
		}
		typed[i] = w.core
	}
	merged := l.words[:0]
	for i, n := 0, 0; i < len(typed); i += n {
		w := l.words[i]
		w.core, n = l.lang.phrase(typed, i)
		w.last, w.to = l.words[i+n-1].last, l.words[i+n-1].to
		merged = append(merged, w)
	}
	l.words = merged
}

// finalVerb reports whether word i ends the line and looks like a verb: "Mama morgen anrufen".
func (l *line) finalVerb(i int) bool {
	w := l.words[l.rest[i]]
	first, _ := utf8.DecodeRuneInString(l.text[w.first:])
	rest := l.cores()[i+1:]
	last := len(rest) == 0 || len(rest) == 1 && new(reading).readPriority(rest) == 1
	return last && unicode.IsLower(first) && slices.ContainsFunc(l.lang.verbEndings, func(end string) bool { return strings.HasSuffix(w.core, end) })
}
