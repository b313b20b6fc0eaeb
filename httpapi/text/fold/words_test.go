package fold

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestWords(t *testing.T) {
	for query, want := range map[string][]string{
		"": nil, "  -- !": nil, "Oat-Milk, oat": {"oat", "milk"}, strings.Repeat("é", 100): {strings.Repeat("e", MaxWord)},
	} {
		if got := Words(query); !slices.Equal(got, want) {
			t.Errorf("Words(%q) = %q, want %q", query, got, want)
		}
	}
}

// Marks finds the parts of a text to highlight for a search, shown here in brackets. It ignores case and accents.
func TestMarks(t *testing.T) {
	for _, try := range []struct{ text, query, want string }{
		{"Oat milk", "mi", "Oat [mi]lk"},
		{"Oat milk, MILKY", "oat milk", "[Oat] [milk], [MILK]Y"},
		{"Oat milk", "at ilk", "Oat milk"}, // only prefixes match
		{"milk", "m milk mi", "[milk]"},
		{"Cafe\u0301 Café", "cafe", "[Cafe\u0301] [Café]"},
		{"Straße", "stras", "[Straß]e"},
		{"ﬁne", "f", "[ﬁ]ne"}, // a ligature is never split
		{"ｆｕｌｌ", "full", "[ｆｕｌｌ]"},
		{"हिन्दी", "ह", "[हि]न्दी"},
		{"각도", "각", "[각]도"},
		{"牛奶 milk", "牛", "[牛]奶 milk"},
		{"½", "1 2", "[½]"},
		{"👩\u200d🔬 lab", "lab", "👩\u200d🔬 [lab]"},
		{"bad \xff bytes", "by", "bad \xff [by]tes"},
		{"anything", "", "anything"},
		{"", "x", ""},
	} {
		if got := marked(try.text, Marks(try.text, Words(try.query))); got != try.want {
			t.Errorf("%q in %q: got %q, want %q", try.query, try.text, got, try.want)
		}
	}
}

// marked puts brackets around the byte ranges of a text.
func marked(text string, marks [][2]int) string {
	var b strings.Builder
	at := 0
	for _, m := range marks {
		b.WriteString(text[at:m[0]] + "[" + text[m[0]:m[1]] + "]")
		at = m[1]
	}
	return b.String() + text[at:]
}

// FuzzWords checks that the words of a query are limited in number and length. The marks, which are the byte ranges to
// highlight, must lie in order within the text, and each must contain a word of the query.
func FuzzWords(f *testing.F) {
	f.Add("Oat-Milk é漢字 \xff", "MILK e 漢")
	f.Add("½ ﬁ 각 हि", "2 i")
	f.Fuzz(func(t *testing.T, text, query string) {
		words := Words(query)
		if len(words) > MaxWords {
			t.Fatalf("the query has %d words, want at most %d", len(words), MaxWords)
		}
		for _, w := range words {
			if w == "" || len(w) > MaxWord {
				t.Fatalf("the query has the word %q, want 1 to %d bytes", w, MaxWord)
			}
		}

		previousEnd := 0
		for _, mark := range Marks(text, words) {
			start, end := mark[0], mark[1]
			if start < previousEnd || end <= start || end > len(text) {
				t.Fatalf("got the mark %v, want a range from byte %d on within %q", mark, previousEnd, text)
			}
			previousEnd = end
			part := String(text[start:end]) // folded, as the words are
			hasWord := slices.ContainsFunc(words, func(w string) bool { return strings.Contains(part, w) })
			if utf8.ValidString(text) && !hasWord {
				t.Fatalf("%q of %q has none of %q", part, text, words)
			}
		}
	})
}
