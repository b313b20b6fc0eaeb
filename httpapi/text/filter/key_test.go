package filter

import (
	"slices"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// A key: term compares the key of an entry, its UID, without folding case or Unicode forms. An unquoted * at the end
// matches a prefix. The canonical spelling of each filter selects the same keys.
func TestKeysAreComparedByteForByte(t *testing.T) {
	const composed, decomposed = "Zo\u00eb", "Zoe\u0308"
	keys := []string{"", "gh-", "gh-1", "gh-12", "GH-12", "gh-*", "a*b", "a b", `a "b"`, "https://x/1", composed, decomposed}
	for text, want := range map[string][]string{
		`key:gh-1`:          {"gh-1"},
		`KEY = GH-12`:       {"GH-12"},
		`key:gh-*`:          {"gh-", "gh-1", "gh-12", "gh-*"},
		`key:"gh-*"`:        {"gh-*"},
		`key:gh-**`:         {"gh-*"},
		`key:a*b`:           {"a*b"},
		`key:"a "*`:         {"a b", `a "b"`},
		`key:"a \"b\""`:     {`a "b"`},
		`key:https://x/*`:   {"https://x/1"},
		`key:` + composed:   {composed},
		`key:Zoe*`:          {decomposed},
		`key:*`:             keys[1:],
		`key!=*`:            {""},
		`key:g* !key:gh-1*`: {"gh-", "gh-*"},
	} {
		expr, err := Parse(text)
		if err != nil {
			t.Fatalf("Parse(%q) gave %v, want no error", text, err)
		}
		spelled, err := Parse(expr.String())
		if err != nil {
			t.Fatalf("%s, spelled %s: %v", text, expr, err)
		}
		for _, key := range keys {
			e := todo.Entry{Title: "gh-1", More: (&todo.More{UID: key}).Normalized()}
			wanted := slices.Contains(want, key)
			if expr.Bind(Context{}).Match(&e) != wanted || spelled.Bind(Context{}).Match(&e) != wanted {
				t.Errorf("%s, spelled %s, must be %t for the key %q", text, expr, wanted, key)
			}
		}
	}
}

func TestMistakesWithKeysAreExplained(t *testing.T) {
	for text, says := range map[string]string{
		`key:`:      "expected a key",
		`key:""`:    "expected a key",
		`key<a`:     "no order",
		`key:"a`:    "never closed",
		`uid:gh-12`: "key:gh-12",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want %q", text, err, says)
		}
	}
}

// An index may be used only if no entry below another parent, or without one, can match.
func TestParentsThatAFilterRequires(t *testing.T) {
	for text, want := range map[string][]uint64{
		"parent:7":                   {7},
		"open parent:7 milk":         {7},
		"parent:7 | parent:9":        {7, 9},
		"(parent:7 | parent:9) open": {7, 9},
		"parent:0":                   nil,
		"parent:7 | parent:0":        nil,
		"parent:7 | milk":            nil,
		"parent!=7":                  nil,
		"!(parent:7 | parent:9)":     nil,
		"has:parent":                 nil,
	} {
		expr, err := Parse(text)
		if err != nil {
			t.Fatalf("Parse(%q) gave %v, want no error", text, err)
		}
		if got := expr.Bind(Context{}).Parents(); !slices.Equal(got, want) {
			t.Errorf("%s requires the parents %v, want %v", text, got, want)
		}
	}
}
