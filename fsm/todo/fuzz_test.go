package todo

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// FuzzListName checks any bytes as the name of a list. A refusal has a readable reason. An accepted name is safe in a
// path, is not too long, and does not change when it is checked again.
func FuzzListName(f *testing.F) {
	for _, name := range []string{
		"bob", "", ".", "..", "a/b", " a", "a ", "a b", "\u00fc", "u\u0308", "\xff", "a\x00", "\u0085", "\u00a0a",
		"...", strings.Repeat("x", MaxListName), strings.Repeat("\u0344", 64), strings.Repeat("e\u0301", 40), "\u2126",
		"\U0001d15e", "%2F", "\u202ebob",
	} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		got, err := ListName(name)
		if err != nil {
			inv, ok := err.(*Invalid)
			if !ok {
				t.Fatalf("ListName(%q) gave %v, want an *Invalid", name, err)
			}
			if inv.Field != "list" || inv.Reason == "" || !utf8.ValidString(inv.Error()) {
				t.Fatalf("ListName(%q) gave %+v, want the field list and a reason in valid UTF-8", name, inv)
			}
			return
		}

		safeInPath := got != "" && got != "." && got != ".." && !strings.Contains(got, "/")
		clean := utf8.ValidString(got) && !strings.ContainsFunc(got, unicode.IsControl) && strings.TrimSpace(got) == got
		if !safeInPath || !clean || len(got) > MaxListName {
			t.Fatalf("%q became %q, want a short, clean name that is safe in a path", name, got)
		}
		if again, err := ListName(got); err != nil || again != got {
			t.Fatalf("%q became %q and then %q, %v", name, got, again, err)
		}
	})
}
