package todo

import (
	"strings"
	"testing"
	"unicode"
)

// hasControl tests eight bytes at a time, so each character is tried at each place of such a word, among the extremes of ASCII.
func TestControlCharacterIsFoundAtEachPlace(t *testing.T) {
	for char := range rune(0x200) {
		want := unicode.IsControl(char) && !strings.ContainsRune("\t\r\n", char)
		for _, filler := range []string{" ", "~", "é"} {
			for before := range 18 {
				text := strings.Repeat(filler, before) + string(char) + strings.Repeat(filler, 17-before)
				if got := hasControl(text); got != want {
					t.Fatalf("hasControl(%q) is %v, want %v", text, got, want)
				}
			}
		}
	}
}
