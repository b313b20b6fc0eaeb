package search

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/httpapi/text/fold"
)

// Jumping to the first letter of a term finds the same words as splitting the whole text.
func TestGuessSeesTheWordsOfEachWord(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"a", "b", "ab", "ba", "ж", "жa", "日", "1", "ा", " ", "-", "…", "\xff", strings.Repeat("жa", 21)})
	text := rapid.Map(rapid.SliceOf(pieces), func(all []string) string { return strings.Join(all, "") })
	testseed.Check(t, func(t *rapid.T) {
		folded := fold.Append(nil, text.Draw(t, "text"))
		first := rapid.SampledFrom([]string{"a", "ж"}).Draw(t, "first letter")
		term := fold.Words(first + text.Draw(t, "rest of the term"))[0]

		got := &guess{term: term, firstLetter: first, maxDistance: 2, compared: map[string]bool{}}
		got.read(folded)
		want := &guess{term: term, firstLetter: first, maxDistance: 2, compared: map[string]bool{}}
		fold.EachWord(folded, func(word []byte, _ int) {
			if !want.settled && bytes.HasPrefix(word, []byte(first)) {
				want.compare(word)
			}
		})
		if got.settled != want.settled || got.closest != want.closest || !maps.Equal(got.compared, want.compared) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
		if !got.settled && got.foundInside != bytes.Contains(folded, []byte(term)) {
			t.Fatalf("inside is %v", got.foundInside)
		}
	})
}
