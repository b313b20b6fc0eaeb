// Package fold normalises text for comparison by removing case and accents. It uses Unicode tables, which differ
// between Go releases, so its output must never be stored in the replica or affect Apply.
package fold

import (
	"encoding/binary"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// String returns s folded. Folding is idempotent.
func String(s string) string { return string(Append(nil, s)) }

// Append appends s without case and accents, so "Café" becomes "cafe". ASCII is folded eight bytes at a time. Other
// European characters cost about 15 ns each.
//
// Characters are first decomposed (NFKD). That unifies equivalent spellings, including full-width forms and ligatures,
// and separates the accents, which are then dropped.
func Append(dst []byte, s string) []byte {
	begin := len(dst)
	s = known(s) // changes s only in builds that simulate a later Unicode version
	for i := 0; i < len(s); {
		if s[i] < utf8.RuneSelf {
			before := len(dst)
			dst = appendASCII(dst, s[i:])
			i += len(dst) - before
			continue
		}

		props := norm.NFKD.PropertiesString(s[i:])
		size := max(props.Size(), 1) // Size is 0 for invalid UTF-8
		decomposed := props.Decomposition()
		if decomposed == nil {
			r, _ := utf8.DecodeRuneInString(s[i:])
			needsReordering := props.CCC() != 0 && !isAccent(r) // a combining mark that is kept
			if needsReordering || isHangul(r) {
				return appendOrdered(dst[:begin], s) // start again on the slow path
			}
			dst = appendRune(dst, r)
		}

		for len(decomposed) > 0 {
			r, n := utf8.DecodeRune(decomposed)
			needsReordering := norm.NFKD.Properties(decomposed).CCC() != 0 && !isAccent(r)
			if needsReordering {
				return appendOrdered(dst[:begin], s)
			}
			dst = appendRune(dst, r)
			decomposed = decomposed[n:]
		}
		i += size
	}
	return dst
}

// appendASCII appends the ASCII characters at the start of s, in lower case.
func appendASCII(dst []byte, s string) []byte {
	const eachByte, highBits = 0x0101010101010101, 0x8080808080808080
	for ; len(s) >= 8; s = s[8:] {
		word := binary.LittleEndian.Uint64([]byte(s[:8]))
		if word&highBits != 0 { // one of the eight bytes is not ASCII
			break
		}
		// The first sum sets the high bit of each byte from 'A' on, and the second that of each byte after 'Z'.
		upper := (word + (0x80-'A')*eachByte) &^ (word + (0x7f-'Z')*eachByte) & highBits
		dst = binary.LittleEndian.AppendUint64(dst, word|upper>>2) // 0x80>>2 is the bit of lower case
	}
	for i := 0; i < len(s) && s[i] < utf8.RuneSelf; i++ {
		c := s[i]
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		dst = append(dst, c)
	}
	return dst
}

// appendOrdered is the slow path of Append. It handles combining marks that need canonical reordering, and Hangul,
// which is decomposed algorithmically. It costs three times as much.
func appendOrdered(dst []byte, s string) []byte {
	var in norm.Iter
	in.InitString(norm.NFKD, s)
	for !in.Done() {
		for part := in.Next(); len(part) > 0; {
			r, size := utf8.DecodeRune(part)
			part = part[size:]
			dst = appendRune(dst, r)
		}
	}
	return dst
}

func appendRune(dst []byte, r rune) []byte {
	if isAccent(r) {
		return dst
	}
	r = unicode.ToLower(r)
	if plain, ok := letters[r]; ok {
		return append(dst, plain...)
	}
	return utf8.AppendRune(dst, r)
}

func isHangul(r rune) bool { return r >= 0xac00 && r <= 0xd7a3 }

// isAccent reports whether r is a diacritic of a European script. It excludes the vowel and voicing marks of other
// scripts, because removing them changes the word.
func isAccent(r rune) bool {
	return r >= 0x0300 && r <= 0x036f || r >= 0x1ab0 && r <= 0x1aff || r >= 0x1dc0 && r <= 0x1dff || r >= 0x20d0 && r <= 0x20ff
}

// letters maps characters that have no Unicode decomposition to their usual plain spelling.
var letters = map[rune]string{
	'’': "'", '‘': "'", '“': `"`, '”': `"`, '„': `"`, // phones write these where a keyboard has ' and "
	'ß': "ss", 'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d", 'ð': "d", 'þ': "th", 'ħ': "h", 'ı': "i", 'ŋ': "n", 'ŧ': "t", 'ς': "σ",
}
