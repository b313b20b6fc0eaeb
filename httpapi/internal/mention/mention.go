// Package mention finds the people whom a text names after an @.
package mention

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// maxMentions limits the mentions in one text.
const maxMentions = 32

// kind says which of a person's names a name is. A lower kind wins over a higher one.
type kind int

const (
	account kind = iota // as PersonName returns it
	whole               // the account name or the display name, without case and accents
	first               // the first word of the display name, likewise
)

type name struct {
	key     string // folded
	kind    kind
	account string
	person  string
}

// Names are the names of some people, sorted. The zero value has none.
type Names []name

// Add lets a person's account name, display name and first name match. displayName may be "".
func (n *Names) Add(person, accountName, displayName string) {
	firstName, _, _ := strings.Cut(displayName, " ")
	n.add(name{accountName, account, accountName, person})
	n.add(name{key: accountName, kind: whole, person: person})
	n.add(name{key: displayName, kind: whole, person: person})
	n.add(name{key: strings.TrimSuffix(firstName, ","), kind: first, person: person})
}

func (n *Names) add(x name) {
	if x.key = fold.String(x.key); x.key != "" {
		*n = slices.Insert(*n, len(*n)-len(n.startingAt(x.key)), x)
	}
}

// startingAt returns the names from the first that is not below a key.
func (n Names) startingAt(key string) Names {
	at, _ := slices.BinarySearchFunc(n, key, func(x name, key string) int { return strings.Compare(x.key, key) })
	return n[at:]
}

// Find returns the mentions of a text in their order. The longest name wins. Mail and web addresses have none.
func (n Names) Find(text string) (found []todo.Mention) {
	if !strings.Contains(text, "@") {
		return nil
	}
	mentionEnd, inWord, inURL := 0, false, false
	for pos, r := range text {
		if r == '@' && pos >= mentionEnd && !inWord && !inURL && len(found) < maxMentions {
			if person, size := n.longest(text[pos+1:]); person != "" {
				mentionEnd = pos + 1 + size
				found = append(found, todo.Mention{Person: person, From: pos, To: mentionEnd})
			}
		}
		isAccentInWord := inWord && unicode.IsMark(r)
		inWord = pos >= mentionEnd && (isWordRune(r) || isAccentInWord)
		continuesURL := inURL && !unicode.IsSpace(r)
		startsURL := r == ':' && strings.HasPrefix(text[pos:], "://")
		inURL = continuesURL || startsURL
	}
	return found
}

// longest returns the person with the longest name at the start of text, and the length of that name in text, in bytes.
// "Ann Lee, hi" prefers "Ann Lee" to "Ann". The person is "" if no name fits, or the name is ambiguous.
func (n Names) longest(text string) (person string, size int) {
	// Grow the key by one character at a time, without case and accents, until no name in the sorted n begins with it.
	var key []byte
	for end := 0; end < len(text); {
		_, width := utf8.DecodeRuneInString(text[end:])
		key = fold.Append(key, text[end:end+width])
		end += width
		n = n.startingAt(string(key))
		if len(n) == 0 || !strings.HasPrefix(n[0].key, string(key)) {
			break
		}
		if n[0].key == string(key) && endsName(text[end:]) {
			person, size = n.bestMatch(text[:end]), end
		}
	}
	return person, size
}

// bestMatch returns the person who is meant by the first key of the sorted names n, or "" if several fit equally well.
// An exact account name beats a whole name, which beats a first name. typed is the key as it was written.
func (n Names) bestMatch(typed string) (person string) {
	bestKind := first + 1 // worse than every kind
	exact, _ := todo.PersonName(typed)
	for _, candidate := range n {
		switch {
		case candidate.key != n[0].key:
			return person
		// Keys ignore accents, but an account name ranks highest only if it was typed exactly.
		case candidate.kind == account && candidate.account != exact:
		case candidate.kind < bestKind:
			bestKind, person = candidate.kind, candidate.person
		case candidate.kind == bestKind && candidate.person != person:
			person = ""
		}
	}
	return person
}

// endsName reports whether a name can end before a text. It goes on in ann-kathrin and in example.org.
func endsName(rest string) bool {
	r, width := utf8.DecodeRuneInString(rest)
	if strings.ContainsRune(".-_", r) {
		r, _ = utf8.DecodeRuneInString(rest[width:])
	}
	return !isWordRune(r) && !unicode.IsMark(r)
}

// isWordRune reports whether r is a digit, or a letter of a script that puts a space around a name.
func isWordRune(r rune) bool {
	return unicode.IsDigit(r) || unicode.IsLetter(r) && (r < utf8.RuneSelf || r != 'ー' && !unicode.In(r, unspaced...))
}

var unspaced = []*unicode.RangeTable{
	unicode.Han,
	unicode.Hiragana,
	unicode.Katakana,
	unicode.Hangul,
	unicode.Thai,
	unicode.Lao,
	unicode.Khmer,
	unicode.Myanmar,
}
