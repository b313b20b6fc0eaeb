package fold

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

const (
	// MaxWords limits the words of a query that are used. More would not improve the results.
	MaxWords = 16
	// MaxWord is the number of significant bytes of a word, in a query and in an entry.
	MaxWord = 64
)

// EachWord calls visit with each word of a folded text and its byte offset. A word is a run of letters, digits and
// marks.
func EachWord(folded []byte, visit func(word []byte, at int)) {
	wordStart := -1 // -1 between words
	for i := 0; i < len(folded); {
		c, size := rune(folded[i]), 1
		if c >= utf8.RuneSelf {
			c, size = utf8.DecodeRune(folded[i:])
		}
		switch inWord := InWord(c); {
		case inWord && wordStart < 0:
			wordStart = i
		case !inWord && wordStart >= 0:
			visit(truncate(folded[wordStart:i]), wordStart)
			wordStart = -1
		}
		i += size
	}
	if wordStart >= 0 {
		visit(truncate(folded[wordStart:]), wordStart)
	}
}

// InWord reports whether a character belongs to a word.
func InWord(c rune) bool {
	if c < utf8.RuneSelf {
		lower := c | ('a' - 'A')
		return ('a' <= lower && lower <= 'z') || ('0' <= c && c <= '9')
	}
	return unicode.IsLetter(c) || unicode.IsDigit(c) || unicode.IsMark(c)
}

// truncate truncates a word to at most MaxWord bytes, at a character boundary.
func truncate(word []byte) []byte {
	if len(word) <= MaxWord {
		return word
	}
	n := MaxWord
	for n > 0 && !utf8.RuneStart(word[n]) {
		n--
	}
	return word[:n]
}

// Words returns the words of a query, folded, at most MaxWords.
func Words(query string) (words []string) {
	EachWord(Append(nil, query), func(word []byte, _ int) {
		if len(words) < MaxWords && !slices.Contains(words, string(word)) {
			words = append(words, string(word))
		}
	})
	return words
}

// Marks returns the byte ranges of text where a word starts with one of the given folded words. The ranges are sorted
// and aligned to characters.
func Marks(text string, words []string) (marks [][2]int) {
	// Fold the text one character at a time, to learn where each folded byte comes from.
	var folded []byte
	var sourceOf [][2]int // for each byte of folded, its source range in text
	for i := 0; i < len(text); {
		end := characterEnd(text, i)
		folded = Append(folded, text[i:end])
		for len(sourceOf) < len(folded) {
			sourceOf = append(sourceOf, [2]int{i, end})
		}
		i = end
	}

	EachWord(folded, func(word []byte, offset int) {
		matchLen := 0 // of the longest matching prefix
		for _, prefix := range words {
			if len(prefix) > matchLen && strings.HasPrefix(string(word), prefix) {
				matchLen = len(prefix)
			}
		}
		if matchLen == 0 {
			return
		}

		firstChar, lastChar := sourceOf[offset], sourceOf[offset+matchLen-1]
		mark := [2]int{firstChar[0], lastChar[1]}
		if last := len(marks) - 1; last >= 0 && mark[0] < marks[last][1] { // one character that folds to two words
			marks[last][1] = max(marks[last][1], mark[1])
			return
		}
		marks = append(marks, mark)
	})

	return marks
}

// characterEnd returns where the character at the offset start ends. Vowel signs and accents stay with their letter.
func characterEnd(text string, start int) int {
	end := start + max(1, norm.NFKD.NextBoundaryInString(text[start:], true))
	for {
		r, size := utf8.DecodeRuneInString(text[end:])
		if !unicode.IsMark(r) {
			return end
		}
		end += size
	}
}

// Distance returns the edit distance of a and b in bytes. It counts insertions, deletions, substitutions and transpositions.
func Distance(a, b string) int {
	var rows [3][]int // the last three rows of the table, in which [i][j] is the distance of a[:i] and b[:j]
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		row, above, twoAbove := rows[i%3], rows[(i+2)%3], rows[(i+1)%3]
		row[0] = i
		for j := 1; j <= len(b); j++ {
			substitution := above[j-1]
			if a[i-1] != b[j-1] {
				substitution++
			}
			row[j] = min(substitution, above[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] { // a transposition
				row[j] = min(row[j], twoAbove[j-2]+1)
			}
		}
	}
	return rows[len(a)%3][len(b)]
}
