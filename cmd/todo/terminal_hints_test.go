package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/httpapi/api"
)

func shopNode() *fakeNode {
	return &fakeNode{
		lists:   []api.List{{Name: "shop"}},
		entries: []api.Entry{{List: "shop", ID: 6, Title: "Oat milk", More: api.More{Tags: []string{"organic"}, Remind: []string{"-PT1H"}}}},
	}
}

func TestHintsAtTerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, try := range []struct {
		defaultList, line string
		code              int
		words             string
		shown             bool
	}{
		{"", "ls", 0, "Oat milk", true},
		{"", "ls -o json", 0, "Oat milk", true},
		{"bob", "add shop apples", 1, `add "apples" to shop`, true},
		{"bob", "add new apples", 0, "Which one?", false},
		{"", "add shop apples", 0, "Which one?", false},
		{"", "rm shop -f milk", 1, "shop 6: Oat milk", true},
		{"", "edit shop 6 --tag cheap", 0, "--tag removed #organic", true},
		{"", "edit shop 6 --tag cheap,organic", 0, "removed", false},
		{"", "edit shop 6 --remind 1h", 0, "todo remind-to", true},
		{"", "add shop milk @organic", 0, "todo edit shop 6 --assignee organic --remove-tag organic", true},
		{"", "add shop milk #organic", 0, "--assignee", false},
		{"", "add shop milk yesterday", 0, "todo edit shop 6 --date yesterday", true},
		{"", "add shop --literal milk yesterday", 0, "--date", false},
		{"", "add shop -", 0, "todo import shop - --format todotxt", true},
		{"", "add shop milk - oat", 0, "todo import", false},
		{"", "rm shop 6", 0, "removed shop 6: Oat milk", true},
		{"", "rm shop 6 -o json", 0, "Oat milk", false},
		{"", "token", 0, "2031-06-1", true},
		{"", "token", 0, "if unused for 180 days", true},
		{"", "token", 0, "only home, ann/shop", true},
		{"", "token -o table", 0, "EXPIRES", false},
		{"", "token script --days 90", 0, "ends after 90 days", true},
		{"", "export shop shop.xlsx", 0, "holds JSON", true},
		{"", "export shop shop.json", 0, "holds JSON", false},
		{"", "export shop shop.bak --format json", 0, "holds JSON", false},
	} {
		env := map[string]string{"TODO_LIST": try.defaultList}
		screen, code := runInTerminal(t, shopNode(), 80, 24, "n\n", env, strings.Fields(try.line)...)
		unwrapped := strings.Join(strings.Fields(screen), " ")
		if code != try.code || strings.Contains(unwrapped, try.words) != try.shown {
			t.Errorf("%+v: code %d, on the screen %q", try, code, screen)
		}
	}
}

func TestUnknownListNamesTheOthers(t *testing.T) {
	n := shopNode()
	n.entries = nil
	if screen, _ := runInTerminal(t, n, 80, 24, "", nil, "ls", "new"); !strings.Contains(screen, "your lists: shop") {
		t.Errorf("on the screen %q", screen)
	}
}

func TestRefusalNamesWhatTheFlagTakes(t *testing.T) {
	n := shopNode()
	n.refuse = &api.Problem{Status: 400, Code: "invalid", Detail: "remind must hold durations like -PT15M or instants like 2018-12-19T08:00:00Z"}
	screen, code := runInTerminal(t, n, 80, 24, "", nil, "edit", "shop", "6", "--remind", "soon")
	if code != 2 || !strings.Contains(screen, "15m, 2h") {
		t.Errorf("code %d, on the screen %q", code, screen)
	}
}

func TestAddOffersHomeForTitleAlone(t *testing.T) {
	for typed, want := range map[string][]string{
		"y\n":      {`POST /v1/lists/home/entries {"title":"","quick":"Buy milk"}`},
		"\n":       {`POST /v1/lists/home/entries {"title":"","quick":"Buy milk"}`},
		"n\n":      nil,
		endOfInput: nil,
	} {
		n := shopNode()
		screen, _ := runInTerminal(t, n, 80, 24, typed, nil, "add", "Buy milk")
		if !slices.Equal(n.sent, want) || !strings.Contains(screen, `Add "Buy milk" to home?`) {
			t.Errorf("typed %q: sent %q, on the screen %q", typed, n.sent, screen)
		}
	}
}

func TestUnknownHeadingGetsAnExample(t *testing.T) {
	file := filepath.Join(t.TempDir(), "jobs.csv")
	if err := os.WriteFile(file, []byte("Job,Who,When\nHoover,bob,2031-01-03\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := shopNode()
	n.refuse = &api.Problem{Status: 400, Code: "invalid",
		Detail: `no column clearly holds the titles: name one of "Job", "Who", "When" with map=COLUMN=title (todo import --map)`}
	screen, code := runInTerminal(t, n, 200, 24, "", nil, "import", "shop", file)
	if code != 2 || !strings.Contains(screen, "--map 'Job=title'") {
		t.Errorf("code %d, on the screen %q", code, screen)
	}
}
