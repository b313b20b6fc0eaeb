package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestChangesInOtherWords(t *testing.T) {
	h := newHousehold(t, append(slices.Clone(firstTodos), "add home book flights #travel #urgent")...)
	const flightsAreNow = "-home: book flights travel urgent, +home: book flights"
	h.check([]example{
		{"add 'fix tap' -l home -t diy -p high -d friday", "", 0, "+home: fix tap 2131-03-09 diy p1", ""},
		{"add --title visa --project work --due 'next week' --tags a,b", "", 0, "+work: visa 2131-03-12 a b", ""},
		{"new work invoice", "", 0, "+work: invoice", ""},
		{"log work invoice", "", 0, "+work: invoice done", ""},
		{"priority 2 high", "", 0, rentIsNow + "pay rent p1", ""},
		{"pri pay rent B", "", 0, rentIsNow + "pay rent p2", ""},
		{"edit 2 low", "", 0, rentIsNow + "pay rent p9", ""},
		{"set 2 priority 3", "", 0, rentIsNow + "pay rent p3", ""},
		{"tag 4 +work sun", "", 0, flightsAreNow + " sun travel urgent work", ""},
		{"untag flights urgent", "", 0, flightsAreNow + " travel", ""},
		{"due 2 next friday", "", 0, rentIsNow + "pay rent 2131-03-16", ""},
		{"reschedule rent for friday", "", 0, rentIsNow + "pay rent 2131-03-09", ""},
		{"2 modify due:friday", "", 0, rentIsNow + "pay rent 2131-03-09", ""},
		{"2 done", "", 0, rentDone, ""},
		{"mark rent as done", "", 0, rentDone, ""},
		{"check off 2", "", 0, rentDone, ""},
		{"mv 3 --to work", "", 0, breadMoved, ""},
	})
}

func TestViewsInOtherWords(t *testing.T) {
	h := newHousehold(t, "add home milk #shop", "add home rent 2020-01-01", "add home fence --done", "add work report #shop",
		"add tomorrow plan")
	all := []string{"milk", "rent", "fence", "report", "plan"}
	for line, want := range map[string]string{
		"list --completed": "fence", "list done": "fence", "ls home --pending": "milk rent", "due": "rent",
		"due this week": "rent", "due next week": "", "ls today": "rent", "list due this week": "rent", "show overdue": "rent",
		"+shop": "milk report", "ls work +shop": "report", "project:home +shop list": "milk", "ls project:work": "report",
		"show": "milk rent report plan", "show work": "report", "list all": "milk rent report plan", "ls tomorrow": "plan",
	} {
		var texts []string
		for _, title := range all {
			if !strings.Contains(want, title) {
				title = "!" + title
			}
			texts = append(texts, title)
		}
		h.want(line, nil, 0, append(texts, "!todo:")...)
	}
	h.want("ls today --all", nil, 2)
	h.want("ls today -f rent", nil, 0, "there is no list")
	if out := h.script("ls today"); strings.Contains(out, "rent") {
		t.Errorf("a script gets %s", out)
	}
}

func TestClearDone(t *testing.T) {
	h := newHousehold(t, "add home milk", "add home fence --done", "add home paint --done --parent 2", "add work report")
	const cleared = "-home: fence done, -home: paint done"
	h.check([]example{
		{"clear done", "y", 0, cleared, "home 3: paint"},
		{"clear", "n", 1, "", ""},
		{"delete work completed", "", 3, "", "no to-do is done"},
		{"rm done --purge", "", 2, "", ""},
		{"clear --yes", "", 2, "", ""},
	})
	h.script("done work 1")
	h.check([]example{{"clear done", "2", 0, "-work: report done", "1) home 2: fence"}})
	h.script("undone home 3", "add home brush --done --parent 3")
	h.want("rm home done", []string{"y"}, 0, "kept home 2", "removed home 4", "!removed home 2")
}

func TestRemovingDoneToDosSparesOpenWork(t *testing.T) {
	h := newHousehold(t, "add trip Trip", "add trip Refund --parent 1", "done trip 1",
		"add trip Clean 2131-03-08 --repeat weekly", "add trip Floor --parent 3 --done", "add trip Tickets --done")
	const kept, tickets = "kept trip 1 4,", "-trip: Tickets done"
	h.check([]example{
		{"rm trip done", "y", 0, tickets, kept},
		{"rm trip --filter done", "y", 0, tickets, kept},
		{"rm trip --filter done --yes", "", 0, tickets, kept},
		{"rm trip --filter done --dry-run", "", 0, "", kept},
		{"rm trip 1", "", 0, "-trip: Refund, -trip: Trip done", "1 subtask went too"},
	})

	// A subtask that is added while the question waits counts too.
	for line, want := range map[string]int{"rm trip done": 3, "rm trip --filter done": 4} {
		screen, code := h.typed(line, func() string {
			h.script("add trip Receipt --parent 5")
			return "y"
		})
		if code != want {
			t.Fatalf("todo %s exits with %d, want %d:\n%s", line, code, want, screen)
		}
		h.script("rm trip --filter Receipt")
	}
}

// The subtask arrives after todo has looked for the last time, just before the node gets the delete.
func TestRemovingDoneToDosSparesALateSubtask(t *testing.T) {
	h := newHousehold(t, "add trip Tickets --done")
	late := h.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodDelete || r.URL.Path == "/v1/batch" {
			h.try("add trip Receipt --parent 1")
		}
		node.ServeHTTP(w, r)
	})
	late.want("rm trip done", []string{"y"}, 4, "nothing was changed")
	h.wantTodos("trip: Receipt", "trip: Tickets done")
}

func TestPostponeCountsFromTheDueDate(t *testing.T) {
	h := newHousehold(t, "add home soon 2131-03-09", "add home late 2131-03-01", "add home undated", "add home timed 2131-03-10 9am")
	const soonIsNow = "-home: soon 2131-03-09, +home: soon "
	h.check([]example{
		{"postpone 1 2 days", "", 0, soonIsNow + "2131-03-11", ""},
		{"TODO_LIST=home postpone 1 by 2 days", "", 0, soonIsNow + "2131-03-11", ""},
		{"postpone soon a week", "", 0, soonIsNow + "2131-03-16", ""},
		{"postpone soon 1mo", "", 0, soonIsNow + "2131-04-09", ""},
		{"postpone 1 --by 3d", "", 0, soonIsNow + "2131-03-12", ""},
		{"postpone 1 in 3 days", "", 0, soonIsNow + "2131-03-10", ""},
		{"postpone 1 --to 'in 3 days'", "", 0, soonIsNow + "2131-03-10", ""},
		{"postpone undated two days", "", 0, "-home: undated, +home: undated 2131-03-09", ""},
		{"postpone timed 2 hours", "", 0, "-home: timed 2131-03-10 09:00, +home: timed 2131-03-10 11:00", ""},
		{"postpone 1 2 3 days", "", 0,
			"-home: late 2131-03-01, -home: soon 2131-03-09, +home: late 2131-03-10, +home: soon 2131-03-12", ""},
	})
}

func TestOnlyAChangeAsksAboutTheOnlyNumber(t *testing.T) {
	h := newHousehold(t, "add home milk --done", "add work report")
	h.want("show 1", nil, 0, "work, id 1")
	h.want("comment 1", nil, 0)
	h.want("done 1", []string{"n"}, 1, "Do you mean this?")
}

func TestKeyWithoutAList(t *testing.T) {
	h := newHousehold(t, "add work crash --uid gh-12")
	for _, line := range []string{"done key:gh-12", "show key:gh-12", "rm key:gh-12", "mv key:gh-12 home"} {
		if out, code := h.try(line); code != 2 || !strings.Contains(out, "no list is named") {
			t.Errorf("todo %s exits with %d: %s", line, code, out)
		}
	}
	h.want("show crash", nil, 0, "key       gh-12")
	if out := h.script("show work 1"); strings.Contains(out, "gh-12") {
		t.Errorf("a script gets %s", out)
	}
}
