package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"todod/deploy/need"
)

func TestQuestionOffersEachReading_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t, "add home report streetlight", "add home call dentist", "add home --literal 2 month review", "add home fix garden gate",
		"add home milk", "add home --literal Black Friday", "add home work report draft", "add home review",
		"add work write report", "add work oat milk", "add work --literal Monday standup", "add work --literal review PR 12", "add garden mow")
	h.env["TODO_LIST"] = "home"
	const gateDone = "-home: fix garden gate, +home: fix garden gate done"
	h.check([]example{
		{"done report", "3", 0, reportDone, "1) home 1: report streetlight"},
		{"done work report", "2", 0, "-home: work report draft, +home: work report draft done", "1) work 1: write report"},
		{"done milk", "", 0, "-home: milk, +home: milk done", ""},
		{"mv milk work", "", 0, "-home: milk, +work: milk", ""},
		{"TODO_LIST= done milk", "2", 0, "-work: oat milk, +work: oat milk done", ""},
		{"done garden", "y", 0, gateDone, "Do you mean this?"},
		{"done garden gate", "y", 0, gateDone, "Do you mean this?"},
		{"show garden gate", "", 0, "", "home, id 4"},
		{"done -l garden gate", "", 3, "", ""},
		{"tag 2 month review flat", "1", 0, "-home: call dentist, +home: call dentist flat month review", `2) home 3: 2 month review, with "flat"`},
		{"tag 2 month review flat", "2", 0, "-home: 2 month review, +home: 2 month review flat", ""},
		{"priority 2 month review high", "2", 0, "-home: 2 month review, +home: 2 month review p1", ""},
		{"tag 2 flat", "", 0, "-home: call dentist, +home: call dentist flat", ""},
		{"tag 2 flat --add-tag b", "", 0, "-home: call dentist, +home: call dentist b flat", ""},
		{"tag dentist teeth town", "y", 0, "-home: call dentist, +home: call dentist teeth town", ""},
		{"tag standup monday team", "", 0, "-work: Monday standup, +work: Monday standup team", ""},
		{"edit standup next monday", "", 0, "-work: Monday standup, +work: Monday standup 2131-03-12", ""},
		{"postpone work monday", "y", 0, "-home: work report draft, +home: work report draft 2131-03-12", ""},
		{"edit black friday --priority 1", "2", 0, "-home: Black Friday, +home: Black Friday p1",
			`1) home 6: Black Friday, with the new date "friday"`},
		{"edit standup monday -p 1", "2", 0, "-work: Monday standup, +work: Monday standup p1", "Which one?"},
		{"edit standup monday --add-tag a", "2", 0, "-work: Monday standup, +work: Monday standup a", "Which one?"},
		{"edit standup monday -p 1", "1", 0, "-work: Monday standup, +work: Monday standup 2131-03-12 p1", ""},
		{"edit standup friday -p 1", "", 0, "-work: Monday standup, +work: Monday standup 2131-03-09 p1", ""},
		{"edit -l work standup monday", "", 0, "-work: Monday standup, +work: Monday standup 2131-03-12", ""},
		{"postpone 'black friday'", "", 0, "-home: Black Friday, +home: Black Friday 2131-03-08", ""},
		{"postpone PR 12 tomorrow", "", 0, "-work: review PR 12, +work: review PR 12 2131-03-08", ""},

		// --yes and a pipe keep the exact parse.
		{"tag 2 month review flat --yes", "", 0, "-home: call dentist, +home: call dentist flat month review", ""},
		{"tag 2 month review flat | cat", "", 0, "-home: call dentist, +home: call dentist flat month review", ""},
		{"done streetlight --yes", "", 0, "-home: report streetlight, +home: report streetlight done", ""},
		{"done garden | cat", "", 0, gateDone, ""},
	})
	h.want("note 2 month review bring it", []string{"2"}, 0, "added comment 1 to home 3")
	h.want("note review PR 12 looks good", []string{"1"}, 0, "added comment 1 to work 4", "2) home 8: review")
	h.want("comment home 3", nil, 0, "bring it", "!month")
	if out := h.script("note 2 month review bring it"); !strings.Contains(out, "to home 2") {
		t.Errorf("a script gets %s", out)
	}
}

func TestPipedShowTakesWords(t *testing.T) {
	h := newHousehold(t, "add home water the plants", "add home pay rent", "add home fence --done", "add work pay Acme")
	l := h.throughLink()
	h.want("lists", nil, 0)
	h.keep(l, "add home milk")
	for _, line := range []string{"show plants", "show plants -o json", "show 2", "history plants"} {
		h.want(line+" | cat", nil, 0, "!sent")
	}
	for line, code := range map[string]int{
		"show pay": 2, "show 1": 2, "show fence": 2, "show plan": 2, "show nothing": 2, "done plants": 2,
		"show pay rent": 3, "TODO_LIST=work show plants": 3,
	} {
		h.want(line+" | cat", nil, code, "!sent")
	}
	if out, code := h.try("show plants"); code != 2 {
		t.Errorf("a script exits with %d: %s", code, out)
	}
}

func TestPostponeWithoutADayNeverMovesEarlier(t *testing.T) {
	h := newHousehold(t, "add home passport 2131-04-08", "add home late 2131-03-01", "add home vet 2131-03-08 9am")
	const passportIsNow = "-home: passport 2131-04-08, +home: passport "
	h.check([]example{
		{"postpone passport", "", 0, passportIsNow + "2131-04-09", ""},
		{"postpone late", "", 0, "-home: late 2131-03-01, +home: late 2131-03-08", ""},
		{"postpone home --filter open", "y", 0, "-home: late 2131-03-01, -home: passport 2131-04-08, -home: vet 2131-03-08 09:00, " +
			"+home: late 2131-03-08, +home: passport 2131-04-09, +home: vet 2131-03-09 09:00", "3 to-dos of home would be postponed"},
		{"postpone home --filter open --dry-run", "", 0, "", "would be postponed home 3"},
		{"postpone home 1 --to tomorrow", "", 0, passportIsNow + "2131-03-08", ""},
		{"postpone home 1 --yes", "", 0, passportIsNow + "2131-04-09", ""},
	})

	for line, want := range map[string]string{
		"postpone home 1":               passportIsNow + "2131-04-09",
		"postpone home --filter id=1":   passportIsNow + "2131-04-09",
		"postpone home 2":               "-home: late 2131-03-01, +home: late 2131-03-08",
		"postpone home 1 --to tomorrow": passportIsNow + "2131-03-08",
	} {
		if got := h.changes(func() { h.script(line) }); got != want {
			t.Errorf("in a script, todo %s changes %q, want %q", line, got, want)
		}
	}
	if out := h.script("postpone home --filter id=1"); out != "postponed home 1\n" {
		t.Errorf("a script gets %q, want only the list and the id", out)
	}
}

func TestPostponingByFilterMakesNoRequestForEachToDo(t *testing.T) {
	h := newHousehold(t, "add one a 2131-03-01", "add four a 2131-03-01", "add four b 2131-03-02", "add four c", "add four d")
	l := h.throughLink()
	var reads atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v1/lists/") {
			reads.Add(1)
		}
		l.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	h.env["TODO_SERVER"] = proxy.URL

	h.want("postpone one --filter open", yes, 0, "postponed one 1")
	forOne := reads.Swap(0)
	h.want("postpone four --filter open", yes, 0, "postponed four 4")
	if forFour := reads.Load(); forOne == 0 || forFour != forOne {
		t.Errorf("one to-do takes %d requests, and four take %d", forOne, forFour)
	}
}

func TestFirstToDoIsVisible(t *testing.T) {
	h := newHousehold(t, "add home milk", "add home hidden --start 2999-01-01")
	h.want("", nil, 0, "Nothing is due today.", "home 1 [ ]", "milk", "!hidden")
	if out := h.script(""); strings.Contains(out, "milk") {
		t.Errorf("a script gets %s", out)
	}
}

func TestCompletionFitsTheVerb(t *testing.T) {
	h := newHousehold(t, "add home milk", "add home fence --done", "add home bins every monday")
	for verb, want := range map[string]string{"done": "milk bins", "undone": "fence", "skip": "bins", "rm": "milk fence bins"} {
		out := h.script("__complete " + verb + " home ''")
		for _, title := range []string{"milk", "fence", "bins"} {
			if strings.Contains(out, title) != strings.Contains(want, title) {
				t.Errorf("%s completes %q, want %s", verb, out, want)
			}
		}
	}
}

func TestInvalidFlagNamesNoFunctionOfGo(t *testing.T) {
	h := &household{t: t}
	for _, line := range []string{
		"order home 1 --before passport", "ls home --parent x", "undo --rev x", "search a --limit x", "activity --limit x",
		"ls --all=x", "ls --timeout x",
	} {
		if out, code := h.try(line); code != 2 || !strings.Contains(out, "is not valid for --") || strings.Contains(out, "strconv") {
			t.Errorf("todo %s exits with %d: %s", line, code, out)
		}
	}
}

func TestOfferToCreateNamesASharedList(t *testing.T) {
	ann := newHousehold(t)
	sam := ann.invite("ann", "sam")
	sam.script("add shopping eggs", "share shopping ann")
	ann.script("add home milk")
	ann.want("mv milk shopping", []string{"n"}, 1, "the shared sam/shopping")
	ann.want("mv milk garden", []string{"n"}, 1, "There is no list garden yet. Create it?")
}
