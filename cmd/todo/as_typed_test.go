package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Today is Wednesday, 7 March 2131.
func TestNewRepeatMovesTheDate(t *testing.T) {
	h := newHousehold(t)
	for _, try := range []struct{ date, edit, want string }{
		{"2131-03-13", "every thursday", "Thu 8 Mar 2131"},
		{"2131-03-09", "every monday 8pm", "Mon 12 Mar 2131"},
		{"2131-02-20", "every friday", "Fri 9 Mar 2131"},
		{"2131-03-14", "every 16 April", "Mon 16 Apr 2131"},
		{"2131-05-14", "every 16 April", "Mon 16 Apr 2131"},
		{"2131-03-20", "every month on the first day", "Sun 1 Apr 2131"},
		{"2131-03-09", "every monday for 2 weeks", "Mon 12 Mar 2131) every Monday until 2131-03-25"},
		{"2131-06-05", "every thursday", "Thu 7 Jun 2131"}, // it does not begin before June

		// The date stays if it is a day of the rule, if the rule names no days, and with the flag.
		{"2131-03-13", "every tuesday and thursday", "Tue 13 Mar 2131"},
		{"2131-03-13", "every 2 weeks", "Tue 13 Mar 2131"},
		{"2131-03-13", "--repeat 'every thursday'", "Tue 13 Mar 2131"},
		{"2131-03-13", "every thursday starting 22 March", "Thu 22 Mar 2131"},
	} {
		h.script("add home Recycling --repeat weekly --date " + try.date)
		h.want("edit recycling "+try.edit, nil, 0, "Recycling ("+try.want)
		h.script("rm home --all")
	}
}

func TestUnreadRepeatIsToldAtTheCommandLine(t *testing.T) {
	h := newHousehold(t)
	const remark = `the repeat with "every monday" was not fully understood`
	if out := h.script("add home swim every monday except holidays"); !strings.Contains(out, remark) {
		t.Errorf("a script gets %q, want %q", out, remark)
	}
	h.want("edit home 1 every monday except holidays", []string{"n"}, 1, remark)
}

func TestEditTakesNoDate(t *testing.T) {
	h := newHousehold(t, "add home Rent friday")
	for _, words := range []string{"'no date'", "no date", "'No date'", "none"} {
		got := h.changes(func() { h.want("edit rent "+words, nil, 0) })
		if want := "-home: Rent 2131-03-09, +home: Rent"; got != want {
			t.Errorf("todo edit rent %s: got %q, want %q", words, got, want)
		}
	}
}

func TestDoneToDoIsNotPostponed(t *testing.T) {
	h := newHousehold(t, "add home tap", "add home garage --done", "add home gate")
	for _, line := range []string{"postpone home 2", "postpone home 2 friday", "postpone home 1-3 --to friday"} {
		h.want(line, nil, 4, "'todo undone home 2'")
	}
	h.wantTodos("home: garage done", "home: gate", "home: tap")
	h.want("postpone home 1 3", nil, 0)
}

func TestExportTakesOutputAsItsFormat(t *testing.T) {
	h := newHousehold(t, "add home Tap")
	if got, want := h.script("export home -o csv"), h.script("export home --format csv"); got != want {
		t.Errorf("-o csv gives %q, want %q", got, want)
	}
	if out := h.script("TODO_OUTPUT=csv export home"); !strings.Contains(out, `"title":"Tap"`) {
		t.Errorf("the setting for other commands gives %q, want JSON", out)
	}
	h.want("export home -o table", nil, 2, "--format", "!Tap")
	h.want("export home -o json --format csv", nil, 0, "--output has no effect")

	file := filepath.Join(t.TempDir(), "home.ics")
	h.want("export home -o json "+file, nil, 0, "--output has no effect")
	if content, _ := os.ReadFile(file); !strings.HasPrefix(string(content), "BEGIN:VCALENDAR") {
		t.Errorf("home.ics holds %q", content)
	}
}
