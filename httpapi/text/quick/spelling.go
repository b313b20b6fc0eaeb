package quick

import (
	"strings"

	"todod/httpapi/text/fold"
)

// longDateWords are the words that are understood with up to two wrong letters.
var longDateWords = []string{"tomorrow", "tuesday", "wednesday", "thursday", "saturday",
	"january", "february", "september", "october", "november", "december"}

// shortWeekdays are the weekdays that tolerate only a transposed, missing or doubled letter. Other changes produce real words:
// sundae, sundry.
var shortWeekdays = []string{"monday", "friday", "sunday"}

// unclearCore replaces a misspelling that is equally close to two words, such as tursday.
const unclearCore = "\x01"

// correctSpelling expands abbreviations and corrects misspelt day and month names. It returns other words unchanged.
func correctSpelling(word string) string {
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

// closestLongDateWord returns the closest of longDateWords with the same first letter. It returns unclearCore if two are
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
			best = unclearCore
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
	case 0: // transposed
		return len(a) > 1 && a[0] == b[1] && a[1] == b[0] && a[2:] == b[2:]
	case -1: // missing
		return a == b[1:]
	case 1: // doubled
		return a[1:] == b && i > 0 && a[0] == word[i-1]
	}
	return false
}
