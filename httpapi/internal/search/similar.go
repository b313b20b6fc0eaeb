package search

import (
	"bytes"
	"cmp"
	"strings"
	"unicode/utf8"

	"todod/httpapi/text/fold"
)

const (
	// minSimilar is the length in bytes of the shortest term that is replaced by a similar word.
	minSimilar = 4
	// minInside is the length in letters of the shortest term that is also looked for inside words.
	minInside = 3
	// maxCompared is how many words are compared with a term, some 0.2 s.
	maxCompared = 200_000
)

// guess finds the word closest to a term. It allows an edit distance of 1, or 2 for long terms. The first letter must match.
type guess struct {
	term        string
	firstLetter string          // its first letter
	maxDistance int             // maximum edit distance
	closest     string          // the most similar one so far
	compared    map[string]bool // words that were compared
	settled     bool            // a word begins with the term, or the term is never widened
	foundInside bool            // a word has it further on
}

// similar returns the terms for a second, fuzzy search. A term with which no word in the scope begins is replaced by
// the closest word ("mulk" by "milk"), and also matches inside words ("milk" in "buttermilk").
// ok is false if no term needs that, if a term would still match nothing, or if time runs out.
func (s *scan) similar(wanted []term) (widened []term, ok bool) {
	var guesses []*guess
	for _, t := range wanted {
		g := &guess{term: t.text, maxDistance: 1, compared: map[string]bool{}}
		// A term needs minSimilar bytes to be replaced, and minInside letters to match inside words. An unspaced term, as
		// in Chinese, matches inside words already.
		tooShort := len(t.text) < minSimilar && utf8.RuneCountInString(t.text) < minInside
		if tooShort || t.unspaced || isNumber(t.text) {
			g.settled = true // never widen such a term
		}
		if len(t.text) >= 2*minSimilar { // a long term may have two typos
			g.maxDistance = 2
		}
		_, size := utf8.DecodeRuneInString(t.text)
		g.firstLetter = t.text[:size]
		guesses = append(guesses, g)
	}

	// Reading all texts finds each term's closest word, and settles the terms that begin a word.
	err := s.each(nil, func(_ string, _, _ uint64, texts *texts) {
		for i := range texts.fields {
			for _, g := range guesses {
				g.read(texts.fields[i].text)
			}
		}
	})
	if err != nil {
		return nil, false
	}

	for i, g := range guesses {
		t := wanted[i]
		if !g.settled {
			if g.foundInside && utf8.RuneCountInString(t.text) >= minInside {
				t.infix = t.text
			}
			if len(t.text) < minSimilar { // too short to be replaced by a similar word
				g.closest = ""
			}
			if g.closest == "" && t.infix == "" {
				return nil, false
			}
			t.text = cmp.Or(g.closest, t.text)
			ok = true
		}
		widened = append(widened, t)
	}
	return widened, ok
}

// read compares the term with the words of a folded text that have its first letter.
func (g *guess) read(text []byte) {
	for from := 0; !g.settled; {
		i := bytes.Index(text[from:], []byte(g.firstLetter))
		if i < 0 {
			return
		}
		from += i
		g.foundInside = g.foundInside || bytes.HasPrefix(text[from:], []byte(g.term))
		if before, _ := utf8.DecodeLastRune(text[:from]); !fold.InWord(before) { // a word begins here
			g.compare(firstWord(text[from:]))
		}
		from += len(g.firstLetter)
	}
}

// firstWord returns the word with which a folded text begins, as fold.EachWord gives it.
func firstWord(text []byte) []byte {
	end := 0
	for end < len(text) {
		c, size := utf8.DecodeRune(text[end:])
		if !fold.InWord(c) || end+size > fold.MaxWord {
			break
		}
		end += size
	}
	return text[:end]
}

// compare makes word the closest one if no earlier word was closer. A word that begins with the term settles the guess.
// A settled guess needs no similar word, because its term matches as typed.
func (g *guess) compare(word []byte) {
	lengthDiff := len(word) - len(g.term)
	g.settled = strings.HasPrefix(string(word), g.term)
	// The edit distance is costly. Skip it if the lengths differ too much, the word was seen, or the limit is reached.
	if g.settled || max(lengthDiff, -lengthDiff) > g.maxDistance || g.compared[string(word)] || len(g.compared) == maxCompared {
		return
	}
	other := string(word)
	g.compared[other] = true
	distance := fold.Distance(g.term, other)
	// Of equally close words the smallest wins, whatever the order in which they are read.
	winsTie := distance == g.maxDistance && (g.closest == "" || other < g.closest)
	if distance < g.maxDistance || winsTie {
		g.maxDistance = distance // later words must be at least as close
		g.closest = other
	}
}
