package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Without a default list, the first word may be a new list or the beginning of the title.
func TestAddAsksWhatTheFirstWordIs(t *testing.T) {
	for _, try := range []struct {
		typed, line string
		code        int
		sent        []string
	}{
		{"1\n", "add new milk", 0, []string{`POST /v1/lists/home/entries {"title":"","quick":"new milk"}`}},
		{"1\n", "add --literal new milk", 0, []string{`POST /v1/lists/home/entries {"title":"new milk"}`}},
		{"2\n", "add new milk", 0, []string{`POST /v1/lists/new/entries {"title":"","quick":"milk"}`}},
		{"\n", "add new milk", 0, []string{`POST /v1/lists/home/entries {"title":"","quick":"new milk"}`}},
		{endOfInput, "add new milk", 1, nil},
		{"y\n", "add new milk", 1, nil},
	} {
		n, config := evilNode(), filepath.Join(t.TempDir(), "config.toml")
		screen, code := runInTerminal(t, n, 80, 24, try.typed, map[string]string{"TODO_CONFIG": config}, strings.Fields(try.line)...)
		if code != try.code || !slices.Equal(n.sent, try.sent) {
			t.Errorf("%s, typed %q: code %d, sent %q", try.line, try.typed, code, n.sent)
		}
		for _, words := range []string{`1  add "new milk" to home`, `2  create the list new, with "milk"`, "todo config list"} {
			if strings.Count(screen, words) != 1 {
				t.Errorf("%s: want %q once on the screen %q", try.line, words, screen)
			}
		}
		if _, err := os.Stat(config); err == nil {
			t.Errorf("%s, typed %q: a setting was written", try.line, try.typed)
		}
	}
}
