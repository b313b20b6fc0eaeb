package main

import (
	"maps"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"todod/cmd/internal/clitest"
	"todod/cmd/todo/internal/config"
	"todod/deploy/need"
)

func TestAddWithADefaultList(t *testing.T) {
	h := newHousehold(t, "add home tap", "add groceries bread", "put app db/host x")
	h.env["TODO_LIST"] = "home"

	// These lines have one meaning, for a person and for a script.
	for line, want := range map[string]string{
		"add groceries 'Oat milk'":           "+groceries: Oat milk",
		"add groceries -- 'Milk friday'":     "+groceries: Milk friday",
		"add home 'Bins friday'":             "+home: Bins 2131-03-09",
		"add home insurance renew":           "+home: home insurance renew",
		"add home insurance":                 "+home: home insurance",
		"add groceries":                      "+home: groceries",
		"add 'groceries Milk'":               "+home: groceries Milk",
		"add -- groceries 'Oat milk'":        "+home: groceries Oat milk",
		"add -l home groceries 'Oat milk'":   "+home: groceries Oat milk",
		"add -l groceries Milk":              "+groceries: Milk",
		"add app 'needs an update'":          "+home: app needs an update", // app holds values
		"add call 'Aunt Mary'":               "+home: call Aunt Mary",
		"add .. and more":                    "+home: .. and more",
		"TODO_LIST=new add new 'Bins today'": "+new: Bins 2131-03-07",
	} {
		if got := h.changes(func() { h.script(line) }); got != want {
			t.Errorf("in a script, todo %s: got %q, want %q", line, got, want)
		}
		if got := h.changes(func() { h.want(line, nil, 0) }); got != want {
			t.Errorf("at a terminal, todo %s: got %q, want %q", line, got, want)
		}
	}

	for _, line := range []string{"add groceries Milk", "add groceries 'Oat milk' today", "add groceries --literal Oat milk"} {
		if out, code := h.try(line); code != 2 || !strings.Contains(out, "-l groceries") {
			t.Errorf("in a script, todo %s exits with %d, want 2 and advice to use -l: %s", line, code, out)
		}
		h.want(line+" --yes", nil, 2, "-l groceries")
		h.want(line, []string{endOfInput}, 1)
	}
	h.wantTodos("groceries: bread", "home: tap")

	h.want("add groceries Milk", enter, 0)
	h.want("add groceries budget", []string{"2"}, 0)
	h.wantTodos("groceries: Milk", "groceries: bread", "home: groceries budget", "home: tap")
}

func TestAddWithADefaultListKnowsSharedLists(t *testing.T) {
	ann := newHousehold(t)
	eve := ann.invite("ann", "eve")
	ann.script("add shop tea", "share shop eve", "add secret plan")
	eve.env["TODO_LIST"] = "home"
	eve.want("add shop 'oat milk'", enter, 0, "added ann/shop 2: oat milk")
	eve.want("add secret santa", nil, 0, "added home 1: secret santa")
	eve.want("TODO_LIST=shop add shop for shoes", nil, 0, "added ann/shop 3: shop for shoes")

	// In a script, the short name of a shared list stays in the title.
	for line, want := range map[string]string{
		"add shop 'for a ring'":               "added home",
		"add shop for flowers":                "added home",
		"add ann/shop 'rye bread'":            "added ann/shop",
		"TODO_LIST=shop add shop 'green tea'": "added ann/shop",
	} {
		if output := eve.script(line); !strings.Contains(output, want) {
			t.Errorf("in a script, todo %s says %q, want %q", line, output, want)
		}
	}
	eve.want("add shop jam --yes", nil, 0, "added home", "-l ann/shop")
}

func TestKeptLineNamesItsListByTheSameRule(t *testing.T) {
	h := newHousehold(t)
	l := h.throughLink()
	h.script("add home tap", "add groceries bread")
	h.env["TODO_LIST"] = "home"
	h.keep(l, "add groceries 'Oat milk'", "add -- groceries budget", "add home insurance", "add groceries Eggs")

	h.want("lists", []string{endOfInput}, 0, `"groceries Eggs" stays`)
	h.want("kept send", enter, 0, "no kept lines")
	h.wantTodos("groceries: Eggs", "groceries: Oat milk", "groceries: bread",
		"home: groceries budget", "home: home insurance", "home: tap")
}

// Each refusal names a line, which then does what was meant.
func TestWordsForAFilterNameTheLineThatWorks(t *testing.T) {
	h := newHousehold(t, "add home tax --date 2020-03-01", "add home tea") // the node decides what is overdue
	const isDue = "-home: tax 2020-03-01, +home: tax 2131-03-"
	advice := regexp.MustCompile(`(?m)run: todo (.*)$`)
	for line, want := range map[string]string{
		"postpone overdue":                               isDue + "08",
		"postpone overdue today":                         isDue + "07",
		"postpone overdue --to today":                    isDue + "07",
		"reschedule overdue tomorrow":                    isDue + "08",
		"postpone all overdue to friday":                 isDue + "09",
		"postpone home overdue 2 days":                   isDue + "09",
		"postpone -l home overdue today":                 isDue + "07",
		"TODO_LIST=home postpone overdue today":          isDue + "07",
		"TODO_LIST=home postpone --filter overdue today": isDue + "07",
		"postpone home --filter overdue today":           isDue + "07",
		"edit overdue friday":                            isDue + "09",
		"done overdue":                                   "-home: tax 2020-03-01, +home: tax 2020-03-01 done",
		"rm overdue":                                     "-home: tax 2020-03-01",
		"mv overdue work":                                "-home: tax 2020-03-01, +work: tax 2020-03-01",
	} {
		out, code := h.try(line)
		advised := advice.FindStringSubmatch(out)
		if code == 0 || advised == nil {
			t.Errorf("todo %s exits with %d, want a refusal that names a line: %s", line, code, out)
			continue
		}
		if screen, _ := h.typed(line, func() string { return endOfInput }); !strings.Contains(screen, advised[0]) {
			t.Errorf("at a terminal, todo %s lacks the advice%s:\n%s", line, advised[0], screen)
		}
		if got := h.changes(func() { h.script(advised[1]) }); got != want {
			t.Errorf("todo %s advises todo %s, which gives %q, want %q", line, advised[1], got, want)
		}
		h.try("rm work --all") // the advice can name home only while it is the only list
	}
}

// linesWithAList has lines for each command that takes a list. FILE is a file with a to-do.
var linesWithAList = []string{
	"add LIST 'oat milk'", "ls LIST", "show LIST 1", "history LIST 1", "list LIST", "list LIST --title Things", "stats LIST",
	"done LIST 1", "undone LIST 2", "edit LIST 1 --priority 1", "postpone LIST 1", "rm LIST 1", "rm LIST --all",
	"mv LIST 1 spare", "order LIST 1 --last", "trash LIST", "restore LIST 3", "lists restore LIST", "snooze LIST 1",
	"skip LIST 1", "reopen LIST 1", "hand-over LIST 1 eve", "swap LIST 1 eve", "comment LIST 1 hello", "attach LIST 1 FILE",
	"done LIST -f open", "undone LIST -f done", "edit LIST -f open --priority 1", "postpone LIST -f open",
	"postpone LIST -f open --to friday", "rm LIST -f open", "rm LIST -f open --dry-run", "mv LIST spare -f open",
	"done -l LIST -f open", "share LIST eve", "notify LIST done", "link LIST Grandma", "activity LIST", "undo LIST", "redo LIST",
	"sections LIST", "sections add LIST Fruit", "sections order LIST Dairy", "sections rename LIST Dairy Fridge",
	"sections rm LIST Dairy", "reminders mute LIST", "reminders unmute LIST", "import LIST FILE", "export LIST",
	"put LIST mode on", "get LIST key",
}

var (
	takesAList = regexp.MustCompile(`\b(LIST|WHICH)\b`)
	// waits matches the commands that do not end by themselves.
	waits = regexp.MustCompile(`^todo (ui|watch|lock)$`)
	// mayLackList matches the lines that create a missing list, or show it as empty.
	mayLackList = regexp.MustCompile(`^(add|import|put|share|ls|stats|trash|activity|export) |^list LIST --title|^sections add`)
)

// A list that a line names counts with and without a default list. A misspelt one is an error, unless the command
// creates lists or only reads.
func TestEveryCommandTakesTheNamedList_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t)
	h.invite("ann", "eve")
	for _, list := range []string{"work", "home"} {
		h.script("add "+list+" rent every week", "add "+list+" paid --done", "add "+list+" gone", "rm "+list+" 3",
			"put "+list+" key "+list, "sections add "+list+" Dairy")
	}
	file := filepath.Join(t.TempDir(), "in.md")
	must(t, os.WriteFile(file, []byte("- [ ] Milk\n"), 0o600))
	in := func(list, line string) string { return strings.NewReplacer("LIST", list, "FILE", file).Replace(line) }
	wantLineForEachCommand(t, h)

	before := h.byName()
	for _, line := range slices.DeleteFunc(slices.Clone(linesWithAList), mayLackList.MatchString) {
		for _, setting := range []string{"", "TODO_LIST=home "} {
			if out, code := h.try(setting + in("wrok", line)); code == 0 || strings.Contains(line, " -f ") && code != 3 {
				t.Errorf("%stodo %s exits with %d: %s", setting, in("wrok", line), code, out)
			}
		}
	}
	if after := h.byName(); !maps.Equal(after, before) {
		t.Errorf("the to-dos are %q, want %q", after, before)
	}

	recorder := h.recordWrites()
	for _, line := range linesWithAList {
		line = in("work", line)
		want, _ := h.try(line)
		want += recorder.Take()
		got, _ := h.try("TODO_LIST=home " + line)
		got += recorder.Take()
		if got != want {
			t.Errorf("with a default list, todo %s gives\n%s\nwant\n%s", line, got, want)
		}
	}
}

// wantLineForEachCommand fails if a command takes a list, and linesWithAList lacks it.
func wantLineForEachCommand(t *testing.T, h *household) {
	root := newRoot(func(string) string { return "" }, config.Config{})
	tried := map[*cobra.Command]bool{}
	for _, line := range linesWithAList {
		args, _ := h.command(line)
		cmd, _, err := root.Find(args)
		must(t, err)
		tried[cmd] = true
	}
	for _, top := range root.Commands() {
		for _, cmd := range append(slices.Clone(top.Commands()), top) {
			if takesAList.MatchString(cmd.Use) && !tried[cmd] && !waits.MatchString(cmd.CommandPath()) {
				t.Errorf("linesWithAList lacks %s", cmd.CommandPath())
			}
		}
	}
}

// An example in the help that names a list writes the same with a default list, and asks no further question.
func TestExamplesHoldWithADefaultList_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	h := newHousehold(t)
	h.invite("ann", "eve")
	recorder := h.recordWrites()
	fillForAllModes(h, recorder)
	effectOf := func(line string) string {
		questions := ""
		h.typed(line, func() string {
			questions += "a question, "
			return "y"
		})
		return questions + recorder.Take()
	}

	namesAList := regexp.MustCompile(`\b(bob|home|shopping|app)\b`)
	for _, line := range clitest.Examples(newRoot(func(string) string { return "" }, config.Config{})) {
		if !namesAList.MatchString(line) || unfitExample.MatchString(line) {
			continue
		}
		effectOf(line) // undo asks a question that depends on the line before it
		if want, got := effectOf(line), effectOf("TODO_LIST=twin "+line); got != want {
			t.Errorf("with a default list, todo %s leads to %q, want %q", line, got, want)
		}
	}
}

// recordWrites sends the requests of a person who is signed in to a recorder, which refuses their writes.
func (h *household) recordWrites() *clitest.WriteRecorder {
	token, _, _ := h.streams("token judge") // a login holds only for the node's own address
	h.env["TODO_TOKEN"] = strings.TrimSpace(token)

	recorder := &clitest.WriteRecorder{Node: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: h.node.HTTP})}
	proxy := httptest.NewServer(recorder)
	h.t.Cleanup(proxy.Close)
	h.env["TODO_SERVER"] = proxy.URL
	return recorder
}
