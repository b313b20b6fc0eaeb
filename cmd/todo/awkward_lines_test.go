package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// awkwardTodos has the to-dos of testdata/awkward_lines.tsv by list. Their ids count from 1.
var awkwardTodos = map[string][]string{
	"home": {"buy milk", "pay rent|--date 2131-03-12 --repeat monthly", "call dentist|--date 2131-03-19 --time 9am", "2026 tax return",
		"3 month review with landlord", "work out", "plan Friday dinner", "renew passport|--date 2131-04-08 --tag admin", "fix garden gate",
		"book flights for May", "10k run sign-up", "call mum", "water plants|--date today", "return library books|--done",
		"order 2 monitors", "report broken streetlight", "clean desk"},
	"work": {"write report|--date today", "review PR 482", "review PR 12", "fix login bug|--tag bug", "1:1 with Sam", "upgrade to Node 22",
		"call Acme about invoice|--date today", "sprint 14 planning", "Monday standup notes", "home page redesign", "book meeting room",
		"deploy release 2.3", "404 page", "expense report|--done"},
	"garden":   {"mow lawn", "buy seeds", "water tomatoes"},
	"books":    {"1984", "Catch 22", "Clean Code"},
	"shopping": {"2 eggs", "milk", "6 apples", "bread"},
}

// newAwkwardHousehold returns a person with the awkwardTodos. The list shopping is sam's, who shares it with them.
func newAwkwardHousehold(t *testing.T) *household {
	ann := newHousehold(t)
	sam := ann.invite("ann", "sam")
	for list, todos := range awkwardTodos {
		owner := ann
		if list == "shopping" {
			owner = sam
		}
		for _, todo := range todos {
			title, flags, _ := strings.Cut(todo, "|")
			owner.script(fmt.Sprintf("add -l %s --literal '%s' %s", list, title, flags))
		}
	}
	sam.script("share shopping ann")
	return ann
}

// byName returns the person's to-dos by names such as "home 3". It leaves out what an undo does not restore.
func (h *household) byName() map[string]string {
	h.t.Helper()
	var found api.FoundEntries
	must(h.t, json.Unmarshal([]byte(h.script("filter 'open | done' -o json")), &found))
	all := map[string]string{}
	for _, e := range found.Entries {
		all[fmt.Sprint(strings.TrimPrefix(e.List, "sam/"), " ", e.ID)] = fmt.Sprint(
			e.Title, e.Done, e.Date, e.Time, e.Priority, e.Tags, e.Remind, e.Notes, e.Assignee, e.CommentCount)
	}
	return all
}

// outcome types a line, declines each question, and takes the changes back. It returns "asks", "nothing", or the names of
// the to-dos that changed. A to-do that was only added is called "new".
func (h *household) outcome(line string, before map[string]string) (outcome, screen string) {
	h.t.Helper()
	asked := false
	screen, _ = h.typed(line, func() string {
		asked = true
		return endOfInput
	})

	after := h.byName()
	var changed []string
	for name, todo := range before {
		if after[name] != todo {
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	switch {
	case changed == nil && len(after) > len(before):
		changed = []string{"new"}
	case changed == nil && asked:
		return "asks", screen
	case changed == nil:
		return "nothing", screen
	}

	if strings.Contains(screen, "added comment") {
		before[changed[0]] = after[changed[0]]
	} else {
		h.script("undo")
	}
	return strings.Join(changed, ", "), screen
}

func TestAwkwardLinesWithoutADefaultList_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	checkAwkwardLines(t, "", 0)
}

func TestAwkwardLinesWithADefaultList_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	checkAwkwardLines(t, "TODO_LIST=home ", 1)
}

// checkAwkwardLines checks that no line changes another to-do than the meant one without a question.
func checkAwkwardLines(t *testing.T, prefix string, column int) {
	const maxNewQuestions = 5 // in each of the two columns
	table, err := os.ReadFile("testdata/awkward_lines.tsv")
	must(t, err)
	h := newAwkwardHousehold(t)
	h.env["EDITOR"] = "true"
	todos := h.byName()

	var newQuestions []string
	for row := range strings.Lines(string(table)) {
		if strings.HasPrefix(row, "#") {
			continue
		}
		cells := strings.Split(strings.TrimSuffix(row, "\n"), "\t")
		line, meant, shown, atLeast := cells[1], cells[2], cells[3], cells[4+column]
		got, screen := h.outcome(prefix+line, todos)
		acted := got != "asks" && got != "nothing"
		switch {
		case acted && !slices.Contains(strings.Split(meant, " or "), got):
			t.Errorf("todo %s changes %s, want %s:\n%s", line, got, meant, screen)
		case acted && !strings.Contains(screen, shown):
			t.Errorf("todo %s does not show %q:\n%s", line, shown, screen)
		case atLeast == "acts" && got == "asks":
			newQuestions = append(newQuestions, line)
		case atLeast == "acts" && !acted, atLeast == "asks" && got == "nothing", atLeast == "must ask" && got != "asks":
			t.Errorf("todo %s: got %s, want %s:\n%s", line, got, atLeast, screen)
		}
	}
	t.Logf("these lines ask: %q", newQuestions)
	if len(newQuestions) > maxNewQuestions {
		t.Errorf("more than %d lines ask that need no question", maxNewQuestions)
	}
}
