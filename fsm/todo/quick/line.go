package quick

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/fsm/todo/fold"
)

// line is an input line, split into classified words.
type line struct {
	text  string
	words []word
	rest  []int // indexes of the words that are not tags, once for each English word of their cores
	lang  *language
	tags  []string

	remind       string // the duration of the word that is marked as the reminder
	remindsApart bool   // the reminder names the writer, or begins with a dash or a bracket
}

// word is text[from:to]. text[first:last] excludes the surrounding punctuation, and core is its normalised lower-case form.
type word struct {
	from, first, last, to int
	core                  string
	literal               bool
	attribute             string // as typed, if the word is one or begins one: due:friday
	as                    Kind
	phrase                int  // words with the same number are one part
	stays                 bool // it is in the title too
}

// The punctuation that a word may have around it.
const (
	opening = `"'“”„‘’([{<~`
	closing = `"'“”‘’)]}>,;:.!?…`
)

func isBlank(c rune) bool { return unicode.IsSpace(c) || unicode.IsControl(c) }

// split splits a line at spaces and control characters, and marks the literal words.
func split(text string, literal []string, lang string) *line {
	l := &line{text: text, lang: cmp.Or(languages[lang], &language{})}
	for from := 0; from < len(text); {
		size := strings.IndexFunc(text[from:], isBlank)
		if size < 0 {
			size = len(text) - from
		}
		if size > 0 && !l.addAttribute(from, from+size) {
			l.addWord(from, from+size)
		}
		_, space := utf8.DecodeRuneInString(text[from+size:])
		from += size + space
	}
	l.quoted()
	for _, piece := range literal[:min(len(literal), todo.MaxEntryTags)] {
		l.literally(piece)
	}
	for i := range l.words {
		if l.words[i].literal {
			l.words[i].core = "\x00" // matches no phrase
		}
	}
	return l
}

// prepare marks prices, translates the words, and lists those in which to search for phrases.
func (l *line) prepare() {
	l.markPrices()
	l.translate()
	for i, w := range l.words {
		if w.as == Reminder {
			continue
		}
		for range strings.SplitSeq(w.core, " ") {
			l.rest = append(l.rest, i)
		}
	}
}

// addWord appends the word text[from:to]. "@9am" is two words.
func (l *line) addWord(from, to int) {
	text := l.text[from:to]
	if len(text) > 1 && text[0] == '@' && digit(text[1:]) {
		l.addWord(from, from+1)
		from, text = from+1, text[1:]
	}

	w := word{from: from, to: to, first: from, last: to}
	if !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
		w.core = symbols[text]
		l.words = append(l.words, w)
		return
	}

	if trimmed := strings.TrimLeft(text, opening); trimmed != text {
		w.first = to - len(trimmed)
		if text[w.first-from-1] == '\'' && len(trimmed) == 2 && digit(trimmed) { // '26
			w.first--
		}
	}

	w.last = from + len(strings.TrimRight(text, closing))
	core := strings.ToLower(l.text[w.first:w.last])
	if w.last < to && l.text[w.last] == '.' && (strings.HasSuffix(core, ".m") || dottedDay(core)) { // 5 p.m., 21.12.
		w.last++
		core += "."
	} else if (core == "every" || core == "ev") && strings.HasPrefix(l.text[w.last:to], "!") {
		w.last++
		core += "!"
	}

	w.core = spelled(strings.ReplaceAll(strings.Replace(core, ".m.", "m", 1), "’", "'"))
	l.words = append(l.words, w)
}

// longDateWords are the words that are understood with up to two wrong letters.
var longDateWords = []string{"tomorrow", "tuesday", "wednesday", "thursday", "saturday",
	"january", "february", "september", "october", "november", "december"}

// shortWeekdays are the weekdays that tolerate only a transposed, missing or doubled letter. Other changes produce real words:
// sundae, sundry.
var shortWeekdays = []string{"monday", "friday", "sunday"}

// unsure replaces a misspelling that is equally close to two words, such as tursday.
const unsure = "\x01"

// spelled expands abbreviations and corrects misspelt day and month names. It returns other words unchanged.
func spelled(word string) string {
	if full := shortened[word]; full != "" {
		return full
	}
	if day := mistypedShortWeekday(word); day != "" {
		return day
	}
	if !mayBeLongDateWord(word) {
		return word
	}
	return closestLongDateWord(word)
}

// mistypedShortWeekday returns the one of shortWeekdays of which word is a typo, or "".
func mistypedShortWeekday(word string) string {
	if len(word) < 5 || len(word) > 7 || !strings.HasSuffix(word, "y") {
		return ""
	}
	for _, day := range shortWeekdays {
		if word[0] == day[0] && isTypo(word, day) {
			return day
		}
	}
	return ""
}

// mayBeLongDateWord reports whether a word has 7 to 11 plain letters, and is not a plural such as "tuesdays".
func mayBeLongDateWord(word string) bool {
	if len(word) < 7 || len(word) > 11 || strings.HasSuffix(word, "s") {
		return false
	}
	return strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == ""
}

// closestLongDateWord returns the closest of longDateWords with the same first letter. It returns unsure if two are
// equally close, and word if all are too far.
func closestLongDateWord(word string) string {
	const tooFar = 3 // wrong letters
	best := word
	least := tooFar
	for _, right := range longDateWords {
		if word[0] != right[0] {
			continue
		}
		switch distance := fold.Distance(word, right); {
		case distance < least:
			best = right
			least = distance
		case distance == least && distance < tooFar:
			best = unsure
		}
	}
	return best
}

// shortened maps abbreviations to their full forms.
var shortened = map[string]string{"nxt": "next", "tmrow": "tomorrow", "tmro": "tomorrow", "2mrw": "tomorrow",
	"m-f": "mon-fri", "m–f": "mon-fri", "m/w/f": "mon/wed/fri", "mwf": "mon/wed/fri", "t/th": "tue/thu", "tu/th": "tue/thu"}

// isTypo reports whether word differs from right by one transposition, one missing letter or one doubled letter.
func isTypo(word, right string) bool {
	i := 0
	for i < min(len(word), len(right)) && word[i] == right[i] {
		i++
	}
	a, b := word[i:], right[i:]
	switch len(a) - len(b) {
	case 0:
		return len(a) > 1 && a[0] == b[1] && a[1] == b[0] && a[2:] == b[2:]
	case -1:
		return a == b[1:]
	case 1:
		return a[1:] == b && i > 0 && a[0] == word[i-1]
	}
	return false
}

// symbols maps the meaningful words without letters or digits to their cores. Other such words are ignored.
var symbols = map[string]string{"&": "&", "+": "&", "@": "at", "-": "-", "–": "-", "—": "-", "|": "-", "/": "-"}

// dottedDay reports whether s has the form "21.12".
func dottedDay(s string) bool {
	day, month, ok := strings.Cut(s, ".")
	return ok && len(day) <= 2 && len(month) <= 2 && digit(day) && digit(month)
}

func digit(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

// quoted marks the words between double quotes as literal.
func (l *line) quoted() {
	open := -1
	for i, w := range l.words {
		text := l.text[w.from:w.to]
		if open < 0 && (strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "“") || strings.HasPrefix(text, "„")) {
			open = i
		}
		text = strings.TrimRight(text, ",;.")
		if open >= 0 &&
			(strings.HasSuffix(text, `"`) ||
				strings.HasSuffix(text, "”") ||
				len(text) > len("“") && strings.HasSuffix(text, "“")) &&
			(open < i || len(text) > 1) {
			for ; open <= i; open++ {
				l.words[open].literal = true
			}
			open = -1
		}
	}
}

// literally marks the words that overlap an occurrence of piece as literal.
func (l *line) literally(piece string) {
	piece = strings.TrimSpace(piece)
	for from := 0; piece != ""; {
		i := strings.Index(l.text[from:], piece)
		if i < 0 {
			return
		}
		from += i
		for j := range l.words {
			if w := &l.words[j]; w.from < from+len(piece) && from < w.to {
				w.literal = true
			}
		}
		from += len(piece)
	}
}

// cores returns the normalised words, excluding tags, in which to search for phrases.
func (l *line) cores() []string {
	out := make([]string, 0, len(l.rest))
	for len(out) < len(l.rest) {
		out = slices.AppendSeq(out, strings.SplitSeq(l.words[l.rest[len(out)]].core, " "))
	}
	return out
}

// takeTags extracts #tags anywhere, and @tags and +tags if only phrases and attributes follow them.
func (l *line) takeTags(o Options) {
	for i := range l.words {
		if l.text[l.words[i].from] == '#' && (i == 0 || !counts[l.words[i-1].core]) {
			l.takeTag(i)
		}
	}
	l.rest = slices.DeleteFunc(l.rest, func(i int) bool { return l.words[i].as == Tag })

	for n := len(l.rest) - 1; n >= max(0, len(l.rest)-maxTail); n-- {
		i := l.rest[n]
		if c := l.text[l.words[i].from]; c != '@' && c != '+' || l.words[i].core == "at" {
			continue
		}

		var behind []string
		for j, core := range l.cores()[n+1:] {
			if core != aside || l.words[l.rest[n+1+j]].attribute == "" {
				behind = append(behind, core)
			}
		}
		if len(behind) > 0 {
			if _, read := (reading{in: &o}).longest(behind); read < len(behind) {
				return
			}
		}

		if l.takeTag(i) {
			l.rest = slices.Delete(l.rest, n, n+1)
		}
	}
}

// maxTail is how many of the last words are searched for @tags.
const maxTail = 24

func (l *line) takeTag(i int) bool {
	w := &l.words[i]
	text := strings.TrimRight(l.text[w.from:w.to], ",;.!?:")
	if w.literal || len(text) < 2 {
		return false
	}
	tag := text[1:]
	if !isTag(tag) || len(l.tags) == todo.MaxEntryTags && !slices.Contains(l.tags, tag) {
		return false
	}
	w.as, w.phrase, w.first, w.last = Tag, -1-i, w.from, w.from+len(text)
	if !slices.Contains(l.tags, tag) {
		l.tags = append(l.tags, tag)
		slices.Sort(l.tags)
	}
	return true
}

// isTag reports whether the word after #, @ or + is a tag. A tag has a letter, and is neither a number like 4B nor a
// colour like ff8800.
func isTag(s string) bool {
	odd := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsMark(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_/.:", r)
	}
	behind := strings.TrimLeft(s, "0123456789")
	hex := strings.Trim(s, "0123456789abcdefABCDEF") == "" && (len(s) == 3 || len(s) == 6 || len(s) == 8)
	switch {
	case !utf8.ValidString(s) || utf8.RuneCountInString(s) > todo.MaxTag || strings.ContainsFunc(s, odd):
		return false
	case !strings.ContainsFunc(s, unicode.IsLetter), len(behind) < len(s) && len(behind) <= 1:
		return false
	}
	return !hex || !strings.ContainsAny(s, "0123456789") && strings.Trim(s, s[:1]) != ""
}

// take labels the words of each recognised phrase with its kind.
func (l *line) take(marks []mark) {
	for n, m := range marks {
		for i := range m.words {
			w := &l.words[l.rest[len(l.rest)-int(m.left)+int(i)]]
			w.as, w.phrase, w.stays = kinds[m.kind].Kind, n+1, m.stays
		}
	}
}

// title returns the line without its recognised phrases and tags. If there are none, it returns the line as typed.
func (l *line) title() string {
	if !slices.ContainsFunc(l.words, func(w word) bool { return w.as != Plain }) {
		return clean(l.text)
	}

	var out []string
	bracket, comma := "", false
	for i, w := range l.words {
		text := l.text[w.from:w.to]
		last := len(out) - 1
		if w.as == Plain || w.stays {
			if w.core == "-" && (last < 0 || i+1 < len(l.words) && l.words[i+1].gone()) {
				continue
			}
			if last >= 0 && !l.words[i-1].gone() && !strings.ContainsFunc(l.text[l.words[i-1].to:w.from], isBlank) {
				out[last] += l.text[l.words[i-1].to:w.to] // split has cut this word in two
				continue
			}
			if comma && last >= 0 && bracket == "" {
				out[last] += ","
			}
			out = append(out, bracket+text)
			bracket, comma = "", false
			continue
		}

		if open := strings.Trim(l.text[w.from:w.first], `"'~`); open != "" {
			bracket = open
		}
		behind := l.text[w.last:w.to]
		comma = strings.Contains(behind, ",")
		closed := strings.ContainsAny(behind, ")]}")
		if last < 0 {
			continue
		}

		if !l.words[i-1].literal || !strings.HasSuffix(out[last], `"`) {
			out[last] = strings.TrimRight(out[last], ",;:")
		}
		switch {
		case closed && bracket != "":
			bracket = ""
		case closed:
			out[last] += behind
		default:
			if mark := strings.Trim(behind, `,;.'"`); !strings.HasSuffix(out[last], mark) {
				out[last] += mark
			}
		}
	}

	return clean(strings.TrimSpace(strings.Join(out, " ")))
}

// gone reports whether a word is not in the title.
func (w *word) gone() bool { return w.as != Plain && !w.stays }

// parts splits the line into recognised phrases and the plain text between them.
func (l *line) parts() []Part {
	var parts []Part
	done := 0
	for i := 0; i < len(l.words); i++ {
		w := l.words[i]
		if w.as == Plain {
			continue
		}
		for i+1 < len(l.words) && l.words[i+1].phrase == w.phrase {
			i++
		}
		if w.first > done {
			parts = append(parts, Part{Text: l.text[done:w.first]})
		}
		done = l.words[i].last
		parts = append(parts, Part{Text: l.text[w.first:done], As: w.as})
	}
	if done < len(l.text) {
		parts = append(parts, Part{Text: l.text[done:]})
	}
	return parts
}
