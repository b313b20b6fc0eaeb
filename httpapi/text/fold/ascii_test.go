package fold

import (
	"testing"
	"unicode"

	"todod/deploy/testseed"
)

// Append folds ASCII eight bytes at a time. On random ASCII with a few other characters, it agrees with
// appendOrdered, the slow path without that shortcut.
func TestAppendAgreesWithSlowPath(t *testing.T) {
	r := testseed.Rand(t, 2)
	others := []rune("ÄéßŁ’ﬁ日\u0301")
	for range 20_000 {
		text := make([]rune, r.IntN(40))
		for i := range text {
			text[i] = r.Int32N(128)
			if r.IntN(20) == 0 {
				text[i] = others[r.IntN(len(others))]
			}
		}
		got, want := Append([]byte("X"), string(text)), appendOrdered([]byte("X"), string(text))
		if string(got) != string(want) {
			t.Fatalf("%q is folded to %q, want %q", string(text), got, want)
		}
	}
}

func TestInWordAgreesWithUnicode(t *testing.T) {
	for c := range rune(256) {
		if want := unicode.In(c, unicode.L, unicode.Nd, unicode.M); InWord(c) != want {
			t.Errorf("%q: want %v", c, want)
		}
	}
}
