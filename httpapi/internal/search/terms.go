package search

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// The score of a term depends on the field that contains it. The best field counts.
const (
	inTitle = 4
	inTags  = 3
	inNotes = 1
	exact   = 2 // factor for a whole word, not just its beginning
)

const (
	// minPhone and maxPhone are how many digits a phone number has. Shorter and longer numbers are plain words.
	minPhone, maxPhone = 7, 15
	// minPart is how many digits of a phone number are enough to find it.
	minPart = 5
)

// term is a part of a query that an entry must have.
type term struct {
	text     string
	infix    string // if not empty, it matches in place of text, anywhere in a word
	unspaced bool   // it may match inside a word, because its script has no spaces
	phone    bool   // it may be a part of a phone number
}

// terms turns the words of a query into terms. Consecutive numbers are joined, because they may be one phone
// number: ["call", "0171", "234567"] gives "call" and "171234567".
// A phone number has at least minPhone digits. A term of minPart digits or more may also match a part of one.
func terms(words []string) (out []term) {
	number := "" // the digits that were joined so far
	flushNumber := func() {
		if len(number) >= minPhone {
			number = strings.TrimLeft(number, "0") // +49 171 and 0171 are the same
		}
		if number != "" {
			out = append(out, term{text: number, phone: len(number) >= minPart})
		}
		number = ""
	}

	for i, word := range words {
		if !isNumber(word) {
			flushNumber()
			out = append(out, split(word)...)
			continue
		}

		joined := number + word
		numberFollows := i+1 < len(words) && isNumber(words[i+1])
		if len(joined) >= minPhone || numberFollows {
			number = joined
			continue
		}

		// The digits are too few for a phone number, so the last word is a term of its own.
		flushNumber()
		number = word
		flushNumber()
	}

	flushNumber()
	return out
}

func isNumber(word string) bool { return strings.Trim(word, "0123456789") == "" }

// split cuts a word where a script without spaces begins or ends.
func split(word string) (parts []term) {
	for word != "" {
		first, _ := utf8.DecodeRuneInString(word)
		end := strings.IndexFunc(word, func(r rune) bool { return unspaced(r) != unspaced(first) })
		if end < 0 {
			end = len(word)
		}
		parts = append(parts, term{text: word[:end], unspaced: unspaced(first)})
		word = word[end:]
	}
	return parts
}

// unspaced reports whether a character is of a script without spaces between words: Thai, Lao, Burmese, Khmer, Japanese
// or Chinese.
func unspaced(r rune) bool {
	return r >= 0x0e00 && r <= 0x0eff || r >= 0x1000 && r <= 0x109f || r >= 0x1780 && r <= 0x17ff ||
		r >= 0x3040 && r <= 0x30ff || r >= 0x3400 && r <= 0x9fff || r >= 0xf900 && r <= 0xfaff || r >= 0x20000 && r <= 0x3ffff
}

// texts holds the folded texts of an entry in reusable buffers.
type texts struct {
	fields [3]field
	phones bool // whether a term may be a phone number
}

type field struct {
	weight int
	text   []byte
	phones []byte // the digits of each phone number, separated by spaces
}

func newTexts(wanted []term) *texts {
	t := &texts{fields: [3]field{{weight: inTitle}, {weight: inTags}, {weight: inNotes}}}
	for i := range wanted {
		t.phones = t.phones || wanted[i].phone
	}
	return t
}

func (t *texts) read(e *todo.Entry) {
	title, tags, notes := &t.fields[0], &t.fields[1], &t.fields[2]
	title.text = fold.Append(title.text[:0], e.Title)
	tags.text, notes.text = tags.text[:0], notes.text[:0]
	if m := e.More; m != nil {
		for _, tag := range m.Tags {
			tags.text = append(fold.Append(tags.text, tag), ' ')
		}
		notes.text = fold.Append(notes.text, m.Notes)
	}
	t.findPhones()
}

func (t *texts) findPhones() {
	if t.phones {
		for i := range t.fields {
			t.fields[i].phones = appendPhones(t.fields[i].phones[:0], t.fields[i].text)
		}
	}
}

// score returns how well an entry's texts match: the sum of each term's best weighted match in any field.
// It returns 0 if a term is missing.
func (t *texts) score(wanted []term) (sum int) {
	for i := range wanted {
		best := 0
		for j := range t.fields {
			if f := &t.fields[j]; len(f.text) > 0 {
				best = max(best, f.weight*wanted[i].matchIn(f))
			}
		}
		if best == 0 {
			return 0
		}
		sum += best
	}
	return sum
}

// matchIn returns exact if a field has the term as a word, 1 if a word begins with it, and else 0.
// A match of the term's infix counts more than both.
func (t *term) matchIn(f *field) (match int) {
	if t.infix != "" && bytes.Contains(f.text, []byte(t.infix)) {
		return exact + 1
	}
	match = occurs(f.text, t.text, t.unspaced)
	if t.phone {
		match = max(match, occurs(f.phones, t.text, true))
	}
	return match
}

// occurs returns exact if text has term as a whole word, 1 if a word only begins with term, and else 0.
// With anywhere, every position counts as the beginning of a word.
func occurs(text []byte, term string, anywhere bool) (match int) {
	for from := 0; ; from++ {
		i := bytes.Index(text[from:], []byte(term))
		if i < 0 {
			return match
		}
		from += i
		before, _ := utf8.DecodeLastRune(text[:from])
		beginsWord := anywhere || from == 0 || !fold.InWord(before)
		if !beginsWord {
			continue
		}
		after, size := utf8.DecodeRune(text[from+len(term):])
		endsWord := size == 0 || !fold.InWord(after)
		if endsWord {
			return exact
		}
		match = 1
	}
}

// appendPhones appends the digits of each phone number in a text, and a space after each number.
// "room 12, tel. (0171) 234-567" gives "0171234567 ".
func appendPhones(dst, folded []byte) []byte {
	const maxSeparators = 3 // between two digits of one number
	numberStart := len(dst)
	separators := 0
	for i := 0; i <= len(folded); i++ { // the extra round ends the last number
		switch {
		case i < len(folded) && folded[i] >= '0' && folded[i] <= '9':
			dst = append(dst, folded[i])
			separators = 0
			continue
		case i < len(folded) && separators < maxSeparators && strings.IndexByte(" -/().+", folded[i]) >= 0:
			separators++
			continue
		}
		if digits := len(dst) - numberStart; digits >= minPhone && digits <= maxPhone {
			dst = append(dst, ' ')
			numberStart = len(dst)
		}
		dst = dst[:numberStart] // drops digits that are no phone number
		separators = 0
	}
	return dst
}
