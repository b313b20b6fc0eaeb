package quick

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
)

// line is an input line, split into classified words.
type line struct {
	text     string
	words    []word
	searched []int // indexes of the words that are not tags, once for each English word of their cores
	lang     *language
	tags     []string

	remind       string // the duration of the word that is marked as the reminder
	remindsApart bool   // the reminder names the writer, or begins with a dash or a bracket
}

// word is text[from:to]. text[coreFrom:coreTo] excludes the surrounding punctuation.
// core is its normalised lower-case form.
type word struct {
	from, coreFrom, coreTo, to int
	core                       string
	literal                    bool
	attribute                  string // kind typed, if the word is one or begins one: due:friday
	kind                       Kind
	phrase                     int  // words with the same number are one part
	staysInTitle               bool // it is in the title too
}

// The punctuation that a word may have around it.
const (
	opening = `"'“”„‘’([{<~`
	closing = `"'“”‘’)]}>,;:.!?…`
)

func isBlank(c rune) bool { return unicode.IsSpace(c) || unicode.IsControl(c) }

// split splits a line into words at spaces and control characters. Words in quotes or in literals are marked as literal,
// which keeps them in the title.
func split(text string, literals []string, lang string) *line {
	l := &line{text: text, lang: cmp.Or(languages[lang], &language{})}
	for from := 0; from < len(text); {
		size := strings.IndexFunc(text[from:], isBlank)
		if size < 0 {
			size = len(text) - from
		}
		if size > 0 && !l.addAttribute(from, from+size) { // an attribute is a word such as due:friday
			l.addWord(from, from+size)
		}
		_, blankSize := utf8.DecodeRuneInString(text[from+size:])
		from += size + blankSize
	}
	l.markQuoted()
	for _, piece := range literals[:min(len(literals), todo.MaxEntryTags)] { // the limit only bounds the work
		l.markLiteral(piece)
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
		if w.kind == Reminder {
			continue
		}
		for range strings.SplitSeq(w.core, " ") {
			l.searched = append(l.searched, i)
		}
	}
}

// addWord appends the word l.text[from:to] and computes its core: the word in lower case, without the punctuation around
// it and with typos corrected. "(Tomorow)" has the core "tomorrow". "@9am" becomes two words.
func (l *line) addWord(from, to int) {
	text := l.text[from:to]
	if len(text) > 1 && text[0] == '@' && startsWithDigit(text[1:]) {
		l.addWord(from, from+1)
		from++
		text = text[1:]
	}

	w := word{from: from, to: to, coreFrom: from, coreTo: to}
	if !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }) {
		w.core = symbols[text] // "@" means "at"; most symbols mean nothing
		l.words = append(l.words, w)
		return
	}

	if trimmed := strings.TrimLeft(text, opening); trimmed != text {
		w.coreFrom = to - len(trimmed)
		if text[w.coreFrom-from-1] == '\'' && len(trimmed) == 2 && startsWithDigit(trimmed) {
			w.coreFrom-- // a year such as '26 keeps its apostrophe
		}
	}

	w.coreTo = from + len(strings.TrimRight(text, closing))
	core := strings.ToLower(l.text[w.coreFrom:w.coreTo])
	trailing := l.text[w.coreTo:to]
	keepsDot := strings.HasSuffix(core, ".m") || dottedDay(core) // 5 p.m., 21.12.
	keepsBang := core == "every" || core == "ev"                 // "every!" repeats from completion
	if keepsDot && strings.HasPrefix(trailing, ".") {
		w.coreTo++
		core += "."
	} else if keepsBang && strings.HasPrefix(trailing, "!") {
		w.coreTo++
		core += "!"
	}

	core = strings.Replace(core, ".m.", "m", 1) // p.m. becomes pm
	if amOrPM[core] && l.endsWithTwelveHourTime() {
		core = strings.Replace(core, ".", "", 1) // so does the p.m of "9 p.m", but "Frankfurt a.M" stays
	}
	w.core = correctSpelling(strings.ReplaceAll(core, "’", "'"))
	l.words = append(l.words, w)
}

// endsWithTwelveHourTime reports whether the last word so far has an hour from 1 to 12, as in 9, nine, 9:30 or 8-10.
func (l *line) endsWithTwelveHourTime() bool {
	lastWord := strings.ReplaceAll(l.bareWord(len(l.words)-1), "–", "-")
	if _, rangeEnd, isRange := strings.Cut(lastWord, "-"); isRange {
		lastWord = rangeEnd
	}
	hour, _, isTime := parseClockDigits(strings.TrimPrefix(lastWord, "@"), "pm")
	return isTime && 1 <= hour && hour <= 12
}

// symbols maps the meaningful words without letters or digits to their cores. Other such words are ignored.
var symbols = map[string]string{"&": "&", "+": "&", "@": "at", "-": "-", "–": "-", "—": "-", "|": "-", "/": "-"}

// dottedDay reports whether s has the form "21.12".
func dottedDay(s string) bool {
	day, month, ok := strings.Cut(s, ".")
	return ok && len(day) <= 2 && len(month) <= 2 && startsWithDigit(day) && startsWithDigit(month)
}

func startsWithDigit(s string) bool { return s != "" && s[0] >= '0' && s[0] <= '9' }

// markQuoted marks the words between double quotes as literal.
func (l *line) markQuoted() {
	quoteStart := -1 // the index of the word that opened the quote, -1 outside quotes
	for i, w := range l.words {
		text := l.text[w.from:w.to]
		opens := strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "“") || strings.HasPrefix(text, "„")
		if quoteStart < 0 && opens {
			quoteStart = i
		}

		text = strings.TrimRight(text, ",;.")
		closesGerman := len(text) > len("“") && strings.HasSuffix(text, "“") // „so“
		closes := strings.HasSuffix(text, `"`) || strings.HasSuffix(text, "”") || closesGerman
		onlyOpeningMark := quoteStart == i && len(text) <= 1
		if quoteStart >= 0 && closes && !onlyOpeningMark {
			for j := quoteStart; j <= i; j++ {
				l.words[j].literal = true
			}
			quoteStart = -1
		}
	}
}

// markLiteral marks the words that overlap an occurrence of piece as literal.
func (l *line) markLiteral(piece string) {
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
	out := make([]string, 0, len(l.searched))
	for len(out) < len(l.searched) {
		out = slices.AppendSeq(out, strings.SplitSeq(l.words[l.searched[len(out)]].core, " "))
	}
	return out
}

// takeTags collects the line's tags, and removes them from the words that are searched for dates. A #tag counts anywhere.
// An @tag or a +tag counts only if nothing but date phrases, priorities and attributes follows it.
func (l *line) takeTags(opts Options) {
	for i := range l.words {
		// "issue #a12" is a number, not a tag.
		followsLabel := i > 0 && numberLabels[l.words[i-1].core]
		if l.text[l.words[i].from] == '#' && !followsLabel {
			l.takeTag(i)
		}
	}
	l.searched = slices.DeleteFunc(l.searched, func(i int) bool { return l.words[i].kind == Tag })

	// Go backward through the last words. l.searched has the indexes of the words that are not yet tags.
	for n := len(l.searched) - 1; n >= max(0, len(l.searched)-maxTail); n-- {
		i := l.searched[n]
		sign := l.text[l.words[i].from]
		hasTagSign := sign == '@' || sign == '+'
		if !hasTagSign || l.words[i].core == "at" { // a lone @ means "at"
			continue
		}

		var following []string // the later words in normalised form, without attributes such as project:home
		for j, core := range l.cores()[n+1:] {
			isUnreadAttribute := core == asideCore && l.words[l.searched[n+1+j]].attribute != ""
			if !isUnreadAttribute {
				following = append(following, core)
			}
		}
		if len(following) > 0 {
			if _, phraseLen := (reading{opts: &opts}).readLongest(following); phraseLen < len(following) { // title text follows
				return
			}
		}

		if l.takeTag(i) {
			l.searched = slices.Delete(l.searched, n, n+1)
		}
	}
}

// maxTail is how many of the last words are searched for @tags.
const maxTail = 24

// takeTag records word i, such as "#home", as a tag. It reports false if the word is literal, is no valid tag, or would
// exceed the limit of tags.
func (l *line) takeTag(i int) bool {
	w := &l.words[i]
	text := strings.TrimRight(l.text[w.from:w.to], ",;.!?:")
	if w.literal || len(text) < 2 {
		return false
	}
	tag := text[1:]
	tooMany := len(l.tags) == todo.MaxEntryTags && !slices.Contains(l.tags, tag)
	if !isTag(tag) || tooMany {
		return false
	}
	w.kind = Tag
	w.phrase = -1 - i // a phrase number that no other word has
	w.coreFrom = w.from
	w.coreTo = w.from + len(text)
	if !slices.Contains(l.tags, tag) {
		l.tags = append(l.tags, tag)
		slices.Sort(l.tags)
	}
	return true
}

// isTag reports whether the word after #, @ or + is a tag. A tag has a letter, and is neither a number like 4B nor a
// colour like ff8800.
func isTag(s string) bool {
	isForbidden := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsMark(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_/.:", r)
	}
	afterDigits := strings.TrimLeft(s, "0123456789")
	isNumber := len(afterDigits) < len(s) && len(afterDigits) <= 1
	hasColourLength := len(s) == 3 || len(s) == 6 || len(s) == 8
	mayBeColour := hasColourLength && strings.Trim(s, "0123456789abcdefABCDEF") == ""
	switch {
	case !utf8.ValidString(s) || utf8.RuneCountInString(s) > todo.MaxTag || strings.ContainsFunc(s, isForbidden):
		return false
	case !strings.ContainsFunc(s, unicode.IsLetter), isNumber:
		return false
	case mayBeColour: // "dad" is a word, but "fff" and "ff8800" are not
		return !strings.ContainsAny(s, "0123456789") && strings.Trim(s, s[:1]) != ""
	}
	return true
}

// labelPhrases labels the words of each recognised phrase with its kind.
func (l *line) labelPhrases(marks []mark) {
	for n, m := range marks {
		for i := range m.words {
			w := &l.words[l.searched[len(l.searched)-int(m.fromEnd)+int(i)]]
			w.kind = kinds[m.kind].Kind
			w.phrase = n + 1
			w.staysInTitle = m.stays
		}
	}
}

// title returns the line without its recognised phrases and tags, and mends the punctuation around the gaps. "Call Bob
// (tomorrow)" gives "Call Bob". If nothing was recognised, it returns the line as typed.
func (l *line) title() string {
	if !slices.ContainsFunc(l.words, func(w word) bool { return w.kind != Plain }) {
		return clean(l.text)
	}

	var out []string
	// The punctuation of a removed word may move to the next word that stays.
	pendingBracket := ""
	pendingComma := false
	for i, w := range l.words {
		text := l.text[w.from:w.to]
		last := len(out) - 1
		if !w.leavesTitle() {
			nextLeaves := i+1 < len(l.words) && l.words[i+1].leavesTitle()
			separatesNothing := last < 0 || nextLeaves
			if w.core == "-" && separatesNothing { // drop the dash of "Call Bob - tomorrow"
				continue
			}
			if last >= 0 && !l.words[i-1].leavesTitle() && !strings.ContainsFunc(l.text[l.words[i-1].to:w.from], isBlank) {
				out[last] += l.text[l.words[i-1].to:w.to] // rejoins a typed word such as "@9am"
				continue
			}
			if pendingComma && last >= 0 && pendingBracket == "" {
				out[last] += ","
			}
			out = append(out, pendingBracket+text)
			pendingBracket = ""
			pendingComma = false
			continue
		}

		// The word is removed. Only its punctuation may stay.
		if open := strings.Trim(l.text[w.from:w.coreFrom], `"'~`); open != "" {
			pendingBracket = open // "Call (tomorrow about rent)" gives "Call (about rent)"
		}
		trailing := l.text[w.coreTo:w.to]
		pendingComma = strings.Contains(trailing, ",")
		closed := strings.ContainsAny(trailing, ")]}")
		if last < 0 { // no earlier word could take the punctuation
			continue
		}

		followsQuote := l.words[i-1].literal && strings.HasSuffix(out[last], `"`)
		if !followsQuote {
			out[last] = strings.TrimRight(out[last], ",;:") // "Call Bob, tomorrow" gives "Call Bob"
		}
		switch {
		case closed && pendingBracket != "": // the brackets held only removed words
			pendingBracket = ""
		case closed: // the opening bracket is in the title
			out[last] += trailing
		default: // keep a mark such as ! or ?
			if mark := strings.Trim(trailing, `,;.'"`); !strings.HasSuffix(out[last], mark) {
				out[last] += mark
			}
		}
	}

	return clean(strings.TrimSpace(strings.Join(out, " ")))
}

// leavesTitle reports whether a word is not in the title.
func (w *word) leavesTitle() bool { return w.kind != Plain && !w.staysInTitle }

// parts splits the line into recognised phrases and the plain text between them.
func (l *line) parts() []Part {
	var parts []Part
	offset := 0
	for i := 0; i < len(l.words); i++ {
		w := l.words[i]
		if w.kind == Plain {
			continue
		}
		for i+1 < len(l.words) && l.words[i+1].phrase == w.phrase { // go to the last word of the phrase
			i++
		}
		if w.coreFrom > offset { // coreFrom and coreTo exclude punctuation, which counts as plain text
			parts = append(parts, Part{Text: l.text[offset:w.coreFrom]})
		}
		offset = l.words[i].coreTo
		parts = append(parts, Part{Text: l.text[w.coreFrom:offset], As: w.kind})
	}
	if offset < len(l.text) {
		parts = append(parts, Part{Text: l.text[offset:]})
	}
	return parts
}
