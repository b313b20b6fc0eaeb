package todo

import (
	"testing"
	"unicode"
)

func TestNotesRefuseExactlyControlCharacters(t *testing.T) {
	for r := range unicode.MaxRune + 1 {
		want := unicode.IsControl(r) && r != '\n' && r != '\t' && r != '\r'
		got := Notes("a"+string(r)) != nil
		if got != want {
			t.Errorf("notes with %U are refused: %t, want %t", r, got, want)
		}
	}
}

func TestNotesRefuseIncompleteCharacter(t *testing.T) {
	if Notes("a\xc2") == nil {
		t.Error("notes that end in the first byte of a character are accepted, want a refusal")
	}
}
