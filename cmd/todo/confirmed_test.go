package main

import (
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

// yesAfter answers a question with yes, after another terminal has run a line.
func (h *household) yesAfter(line string) func() string {
	return func() string {
		h.script(line)
		return "y"
	}
}

func TestOnlyWhatWasConfirmedChanges(t *testing.T) {
	h := newHousehold(t, "add home keep")
	for _, verb := range []string{"rm home", "done home", "edit home --add-tag x", "postpone home", "mv home keep"} {
		h.script("add keep anchor", "add home shown #junk", "add home second #junk")
		screen, code := h.typed(verb+" -f #junk", h.yesAfter("edit home second --priority 1"))
		if code != 4 || !strings.Contains(screen, "(second) has changed") || !slices.Contains(h.todos(), "home: shown junk") {
			t.Errorf("%s after a change: exit code %d, to-dos %q:\n%s", verb, code, h.todos(), screen)
		}

		screen, code = h.typed(verb+" -f #junk", h.yesAfter("add home late #junk"))
		if all := h.todos(); code != 0 || !slices.Contains(all, "home: late junk") || slices.Contains(all, "home: shown junk") {
			t.Errorf("%s after an add: exit code %d, to-dos %q:\n%s", verb, code, all, screen)
		}
		h.script("rm home -f #junk", "rm keep -f #junk")
	}

	screen, code := h.typed("rm home --all", h.yesAfter("add home late"))
	if code != 4 || !slices.Contains(h.todos(), "home: late") {
		t.Errorf("exit code %d, to-dos %q:\n%s", code, h.todos(), screen)
	}
}

// The batch after a question has the same effect as the node's bulk change.
func TestConfirmedChangeEqualsBulkChange_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t, "add work anchor", "add home bins every monday #a #b", "add home lid #a --parent 1",
		"add home dentist friday 9am #a --remind 1h,2131-03-08T08:00:00Z", "add home attic #a", "add home van #a --parent 4",
		"add home rent every month on the 15th", "edit home 2 --done", "add home bags --parent 1")
	for _, line := range []string{
		"done home -f #a", "done home -f open", "undone home -f #a", "rm home -f #a", "mv home work -f #a", "mv home work -f #a --copy",
		"postpone home -f has:date --to 2131-03-20", "edit home -f has:date --date 2131-03-20", "edit home -f id=1 --date 2131-03-20",
		"edit home -f has:date --no-date", "edit home -f #a --add-tag c --remove-tag a", "edit home -f has:date --time 10:00",
	} {
		want := h.changes(func() { h.script(line) })
		got := h.changes(func() { h.want(line, []string{"y"}, 0) })
		if got != want || got == "" {
			t.Errorf("%s: after a question %q, in a script %q", line, got, want)
		}
	}
}

func TestRowNamesItsToDo(t *testing.T) {
	const long = "a-list-with-a-very-long-name"
	h := newHousehold(t, "add home milk", "add work report", "add work figures --parent 1", "add work old", "rm work 3",
		"add "+long+" plan", "add 'my list' call", "add -l 2031 tax")
	h.env["TODO_LIST"] = "home"
	h.want("ls", nil, 0, "1 [ ]", "!home")
	for line, row := range map[string]string{
		"ls work": "work 1 [ ]", "ls -l work --view tree": "work 2 [ ]", "search -l work report": "work 1 [ ]", "show work 1": "work 2 [ ]",
		"ls work --view table": "work  1", "trash work": "work  3", "ls --all": long + " 1 [ ]", "ls 'my list'": "'my list' 1 [ ]",
		"ls 2031": "-l 2031 1 [ ]",
	} {
		h.want(line, nil, 0, row)
	}
	h.want("ls work | cat", nil, 0, "!work")
}
