package quick

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/httpapi/text/fold"
)

// A language translates the words of a line into the English phrases that the parser reads. Titles keep the typed words.
type language struct {
	words          map[string]string
	shortDays      map[string]string // weekdays that are also ordinary words; only an idiom translates them
	idioms         []idiom           // the first match wins, and comes before words
	spellings      []idiom           // apply before all else, and join the words that idioms treat as one: "9 h 30"
	clauseStarters map[string]bool   // more words that start a new part of the title after a phrase
	reminders      *reminderWords
	unreadRepeat   string // the remark for words that stay in the title although they ask for a repeat
	ignoresAccents bool
	dotOrdinals    bool     // "3." means 3rd
	verbEndings    []string // a verb may follow a date at the end of the line
}

// An idiom translates several words at once.
type idiom struct {
	before, after []string   // alternatives for the neighbouring words, which are not replaced
	pattern       [][]string // alternatives for each word
	english       string
}

var languages = map[string]*language{"de": &german, "es": &spanish, "fr": &french}

// english has the idioms that are other words for a phrase. They apply in every language.
var english = idioms(`
	in half a year = in 6 months
	half a year from now|today = in 6 months
	half an hour from now = in 30 minutes
	in an hour and a half = in 90 minutes
	in a quarter of an hour = in 15 minutes
	once daily|weekly|monthly|yearly = $2
	after done|completed = after completion
	after last|being|it's|its done|completed|completion = after completion
	after it is|was done|completed|finished = after completion
	after it was last done|completed|finished = after completion
	after it has been done|completed|finished = after completion
	after it's|it’s|its been|last done|completed|finished = after completion
	after it’s done|completed = after completion
	after the last completion = after completion
	after i|we last did|completed|finished it = after completion
	after i|we do|did|complete|completed|finish|finished it = after completion
	semiannually|semi-annually|half-yearly = every 6 months
	(ORDINAL|every|each) working|business|work day = weekday
	2nd|second|next to last = 2nd-last
	2nd|second last = 2nd-last
	second-last|second-to-last|penultimate = 2nd-last
	3rd|third to last = 3rd-last
	3rd|third last = 3rd-last
	4th|fourth last = 4th-last
	mother's|mother’s|mothers|father's|father’s|fathers day = feast-day
	bank holiday monday = feast-day
	1er (MONTH|mars) = 1st
	le NUMBER|1er mars = le #2 march`)

// spacedAMPM joins "a. m." and "p. m.", as Spanish writes them, in every language.
var spacedAMPM = idioms(`
	(DIGITS|NUMBER|media|cuarto) a m = am
	(DIGITS|NUMBER|media|cuarto) p m = pm`)

// idioms parses a table with lines such as "(every|each) working day = weekday". On the left, | separates alternatives,
// and a first or last word in parentheses must stand beside the idiom but is not replaced. Words in capitals are the
// classes of language.matches. On the right, $2 is the translation of the pattern's second word, and #2 its form in a
// date: see language.inDate.
func idioms(table string) []idiom {
	var all []idiom
	for line := range strings.Lines(strings.TrimSpace(table)) {
		pattern, english, _ := strings.Cut(line, " = ")
		parsed := idiom{english: strings.TrimSpace(english)}
		for i, word := range strings.Fields(pattern) {
			switch alternatives := strings.Split(strings.Trim(word, "()"), "|"); {
			case word[0] != '(':
				parsed.pattern = append(parsed.pattern, alternatives)
			case i == 0:
				parsed.before = alternatives
			default:
				parsed.after = alternatives
			}
		}
		all = append(all, parsed)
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

// translateDays translates a word that consists of weekdays, such as "mo/mi" or "montag-freitag". It returns "" for other words.
func (g *language) translateDays(word string) string {
	first := word
	rest := ""
	if i := strings.IndexAny(word, ",/-+&"); i > 0 && len(word) <= 80 { // the length bounds the recursion
		first = word[:i]
		rest = g.translateDays(word[i+1:])
		if rest == "" {
			return ""
		}
		rest = word[i:i+1] + rest
	}
	// Look the word up as an abbreviation, then in full. The translation may be a plural, such as "mondays".
	day := cmp.Or(g.shortDays[strings.TrimSuffix(first, ".")], g.words[first])
	if _, ok := weekdays[strings.TrimSuffix(day, "s")]; !ok {
		return ""
	}
	return day + rest
}

// The values of the argument inIdiom of translateWord.
const (
	insideIdiom  = true
	outsideIdiom = false
)

// translateWord translates one word. Short weekdays count only inside an idiom.
func (g *language) translateWord(word string, inIdiom bool) string {
	if english := g.words[word]; english != "" {
		return english
	}
	if days := g.translateDays(word); days != "" && (inIdiom || g.shortDays[word] == "") {
		return days
	}
	return word
}

// clockForm matches 9h, 9h30 and 9:30.
var clockForm = regexp.MustCompile(`^([01]?[0-9]|2[0-3])(?:h|[h:]([0-5][0-9]))$`)

// inDate translates a word to its form in a date: 5 to 5th, 9h to 9:00, and "lundis" to "monday". 3h becomes 3, which is in the afternoon.
func (g *language) inDate(word string) string {
	if word == "1er" { // French
		return "1st"
	}
	english := g.translateWord(word, insideIdiom)
	if n, ok := parseCount(english); ok {
		return nth(n)
	}
	match := clockForm.FindStringSubmatch(word)
	if match == nil {
		return strings.TrimSuffix(english, "s")
	}
	hour, minute := match[1], match[2]
	// A bare 3 is later read as 15:00, but 3:00 is ambiguous.
	if minute == "" && len(hour) == 1 && "1" <= hour && hour <= "5" {
		return hour
	}
	return hour + ":" + cmp.Or(minute, "00")
}

// matches reports whether a word is one of the options of an idiom's pattern. An option in capitals stands for a class of
// words. Without options, any word matches.
func (g *language) matches(word string, options []string) bool {
	return options == nil || slices.ContainsFunc(options, func(option string) bool {
		switch option {
		case "NUMBER":
			_, ok := parseCount(g.translateWord(word, outsideIdiom))
			return ok
		case "DIGITS":
			return startsWithDigit(word)
		case "ORDINAL":
			_, ok := parseOrdinal(word)
			return ok || positionWords[cmp.Or(g.words[word], word)] != 0
		case "DAY":
			return g.translateDays(word) != ""
		case "MONTH":
			return months[cmp.Or(g.words[word], word)] != 0
		case "DATE": // 21/12
			return startsWithDigit(word) && strings.ContainsAny(word, "/.-") && !strings.ContainsAny(word, "h:")
		case "YEAR":
			return startsWithDigit(word) && len(word) == len("2031") && !strings.ContainsAny(word, "h:")
		case "MINUTES": // 00, 05 and so on up to 55
			return len(word) == 2 && word[0] <= '5' && startsWithDigit(word) && (word[1] == '0' || word[1] == '5')
		case "CLOCK":
			return startsWithDigit(word) && clockForm.MatchString(word)
		case "DAYTIME": // 9h, but not 2h, which is a duration
			if !startsWithDigit(word) || !clockForm.MatchString(word) {
				return false
			}
			fewHours := word[1] == 'h' && word[0] <= '5'
			return strings.Contains(word, "h") && !fewHours
		case "EDGE": // of the line
			return word == ""
		}
		return option == word
	})
}

// reference matches $2 and #2 in an idiom.
var reference = regexp.MustCompile(`[$#][1-9]`)

// translateIdiom returns the English for the first idiom of the tables that begins at words[i], and how many words it
// covers, 0 for none. With the idiom "halb NUMBER = 30 minutes to $2", "halb neun" gives "30 minutes to 9" and 2.
func (g *language) translateIdiom(words []string, i int, tables ...[]idiom) (string, int) {
	before := ""
	if i > 0 {
		before = words[i-1]
	}

	for _, table := range tables {
		for _, candidate := range table {
			end := i + len(candidate.pattern)
			if end > len(words) || !slices.EqualFunc(words[i:end], candidate.pattern, g.matches) ||
				!g.matches(before, candidate.before) || !g.matches(wordAt(words, end), candidate.after) {
				continue
			}

			return reference.ReplaceAllStringFunc(candidate.english, func(ref string) string {
				word := words[i+int(ref[1]-'1')]
				if ref[0] == '#' { // #2 is the second word as a part of a date, such as "5th" for 5
					return g.inDate(word)
				}
				word = g.translateWord(word, insideIdiom)
				if smallNumbers[word] > 0 {
					return strconv.Itoa(smallNumbers[word])
				}
				return word
			}), len(candidate.pattern)
		}
	}
	return "", 0
}

// withoutAccents returns a word in lower case without its accents. "thé" keeps its accent, because "the" is part of English dates.
func withoutAccents(word string) string {
	if !strings.ContainsFunc(word, func(c rune) bool { return c > unicode.MaxASCII }) {
		return word
	}
	plain := strings.ReplaceAll(fold.String(word), " ", "")
	if plain == "the" {
		return word
	}
	return plain
}

// translate replaces each word's core, its normalised form, with English. An idiom becomes one word, whose core may have spaces.
func (l *line) translate() {
	lang := l.lang
	for i := range l.words {
		w := &l.words[i]
		if lang.ignoresAccents && months[w.core] == 0 { // the table of months has accents
			w.core = withoutAccents(w.core)
		}
		punctuation := l.text[w.coreTo:w.to]
		if punctuation == "" {
			continue
		}

		// Some punctuation belongs to its word. A dot at the end of the line marks no abbreviation.
		n, isNumber := parseNumber(w.core)
		isDay := isNumber && 1 <= n && n <= 31
		mayBelong := punctuation[0] == '!' || i+1 < len(l.words)
		if isDay && lang.dotOrdinals && punctuation[0] == '.' { // the German "3." is 3rd
			w.core = nth(n)
			w.coreTo++
		} else if mayBelong && lang.words[w.core+punctuation[:1]] != "" { // jeden!, jeu.
			w.core += punctuation[:1]
			w.coreTo++
		}
	}

	// First join spellings such as "9 h 30", then translate idioms and single words.
	l.replace(func(word string) string { return word }, lang.spellings, spacedAMPM)
	l.replace(func(word string) string { return lang.translateWord(word, outsideIdiom) }, lang.idioms, english)
}

// replace merges the words of each idiom of the tables into one word, whose core (normalised form) is the translation.
// The cores of all other words go through translateSingle.
func (l *line) replace(translateSingle func(string) string, tables ...[]idiom) {
	cores := make([]string, len(l.words))
	for i, w := range l.words {
		cores[i] = w.core
	}
	merged := l.words[:0]
	for i, n := 0, 0; i < len(cores); i += n {
		w := l.words[i]
		w.core, n = l.lang.translateIdiom(cores, i, tables...)
		if n == 0 {
			w.core = translateSingle(cores[i])
			n = 1
		}
		w.coreTo = l.words[i+n-1].coreTo
		w.to = l.words[i+n-1].to
		merged = append(merged, w)
	}
	l.words = merged
}

// isFinalVerb reports whether word i ends the line and looks like a verb: "Mama morgen anrufen".
func (l *line) isFinalVerb(i int) bool {
	w := l.words[l.searched[i]]
	first, _ := utf8.DecodeRuneInString(l.text[w.coreFrom:])
	rest := l.cores()[i+1:]
	last := len(rest) == 0 || len(rest) == 1 && new(reading).readPriority(rest) == 1
	return last &&
		unicode.IsLower(first) &&
		slices.ContainsFunc(l.lang.verbEndings, func(end string) bool { return strings.HasSuffix(w.core, end) })
}
