package main

import (
	"bytes"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/httpapi/api"
)

// finishedNode answers every query with open and done to-dos.
func finishedNode(sections *[]string) *fakeNode {
	return &fakeNode{
		lists: []api.List{{Name: "bob", Sections: sections}},
		entries: []api.Entry{
			{List: "bob", ID: 1, Title: "Task1", Date: "2018-12-19"},
			{List: "bob", ID: 2, Title: "Task2", Date: "2018-12-19", Done: true, More: api.More{Section: "Dairy"}},
			{List: "bob", ID: 3, Title: "Task3", Done: true, More: api.More{Parent: 1}},
		},
	}
}

func tasksIn(output string) []string {
	return slices.Sorted(slices.Values(regexp.MustCompile(`Task\d`).FindAllString(colour.ReplaceAllString(output, ""), -1)))
}

// A command that selects to-dos names the same ones at a terminal and in a pipe.
func TestTerminalShowsWhatWasAskedFor(t *testing.T) {
	for _, sections := range []*[]string{nil, {"Dairy"}} {
		n := finishedNode(sections)
		server := httptest.NewServer(n)
		defer server.Close()
		env := func(name string) string { return map[string]string{"TODO_SERVER": server.URL}[name] }

		for _, line := range []string{
			"ls bob --done", "ls --all --done", "ls bob -f done", "ls bob --tag shop", "ls bob --date 2018-12-19", "ls bob --parent 1",
			"ls bob --sort -completed --limit 3", "ls bob --done --view date", "ls bob --done --view sections", "ls bob --done --view tree",
			"filter done", "filter completed>=today-7 -l bob", "search task", "search task --done",
		} {
			var piped bytes.Buffer
			run(t.Context(), strings.Fields(line), strings.NewReader(""), &piped, &piped, env)
			screen, _ := runInTerminal(t, n, 80, 24, "", nil, strings.Fields(line)...)
			want := []string{"Task1", "Task2", "Task3"}
			if !slices.Equal(tasksIn(screen), want) || !slices.Equal(tasksIn(piped.String()), want) {
				t.Errorf("%s shows at a terminal\n%s\nand in a pipe\n%s", line, screen, &piped)
			}
		}

		screen, _ := runInTerminal(t, n, 80, 24, "", nil, "ls", "bob")
		if !slices.Equal(tasksIn(screen), []string{"Task1"}) || !strings.Contains(screen, "2 done") {
			t.Errorf("a whole list must only count its done to-dos:\n%s", screen)
		}
	}
}

func TestSortAtATerminalSortsTheWholeList(t *testing.T) {
	h := newHousehold(t, "add work Task4 --date 2020-01-01", "add work Task3 p3 tomorrow", "add work Task1 p1 --parent 1",
		"add work Task2 p2 --done")
	for _, setUp := range []string{"lists", "sections add work Later"} {
		h.script(setUp)
		for line, want := range map[string]string{
			"ls work --sort priority":             "Task1 Task3 Task4 1 done",
			"ls --all --sort -title":              "Task4 Task3 Task1 1 done",
			"filter task --sort priority":         "Task1 Task2 Task3 Task4",
			"ls work --sort priority --view tree": "Task2 Task3 Task4 Task1",
		} {
			screen, _ := h.typed(line, nil)
			if got := regexp.MustCompile(`Task\d|\d done`).FindAllString(screen, -1); strings.Join(got, " ") != want {
				t.Errorf("%s: want %s, got\n%s", line, want, screen)
			}
		}
	}
}
