package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"todod/cmd/internal/clitest"
	"todod/httpapi/api"
)

// wantRemark runs a line without a terminal, and checks its exit code and a text on standard error. An empty text
// means that nothing may be printed there.
func (h *household) wantRemark(line string, wantCode int, text string) {
	h.t.Helper()
	_, stderr, code := h.streams(line)
	unwanted := text == "" && stderr != ""
	if code != wantCode || unwanted || !strings.Contains(stderr, text) {
		h.t.Errorf("todo %s: exit code %d with %q, want %d with %q", line, code, stderr, wantCode, text)
	}
}

// remarksAtTerminal runs a line, and returns its standard error. Only that stream is a terminal.
func (h *household) remarksAtTerminal(line string) string {
	args, env := h.command(line)
	return clitest.Screen(h.t, func(terminal *os.File) {
		run(h.t.Context(), args, strings.NewReader(""), io.Discard, terminal, env)
	})
}

// cron mails standard error, so a script that overrides a flag of its wrapper must print nothing there.
func TestOverriddenFlagIsNamedOnlyAtATerminal(t *testing.T) {
	h := newHousehold(t, "add home Milk", "add work Report")
	const repeated, unused = "is given more than once", "--list has no effect"
	for line, remark := range map[string]string{
		"-o json ls home -o csv":            repeated,
		"--timeout 1m ls home --timeout 2m": repeated,
		"ls home -f done -f open":           repeated,
		"-l home ls -l work":                repeated,
		"-l home ls work":                   unused,
		"-l home rm work --filter open -n":  unused,
		"ls home --list=":                   unused,
		"export --all --list=":              unused,
	} {
		h.wantRemark(line, 0, "")
		if got := h.remarksAtTerminal(line); !strings.Contains(got, remark) {
			t.Errorf("at a terminal, todo %s prints %q, want %q", line, got, remark)
		}
	}

	// Lost notes are named everywhere.
	h.wantRemark("add home Tea --notes green --notes black", 0, "--notes "+repeated)
	h.wantRemark("edit home 1 --add-note oat --add-note soy", 0, "--add-note "+repeated)
}

// A typed --list limits a token or a feed, also by the short name of a shared list. A default list does not.
func TestTypedListMeansOnly(t *testing.T) {
	ann := newHousehold(t, "add work report", "add home rent")
	eve := ann.invite("ann", "eve")
	eve.script("add garden weed", "share garden ann")
	ann.script("config list home")

	for _, command := range []string{"token", "feed"} {
		ann.wantRemark(command+" typed --list work", 0, "")
		ann.wantRemark("-l garden "+command+" shared", 0, "")
		ann.wantRemark(command+" saved", 0, "")
		ann.wantRemark("TODO_LIST=work "+command+" variable", 0, "")
		ann.wantRemark(command+" both -l work --only home", 0, "--list has no effect")
		ann.wantRemark(command+" empty --list=", 2, "--list is empty")
		ann.wantRemark(command+" -l work", 0, "needs a NAME")

		var shown map[string][]struct {
			Name  string
			Lists []string
		}
		must(t, json.Unmarshal([]byte(ann.script(command+" -o json")), &shown))
		got := map[string]string{}
		for _, made := range shown[command+"s"] {
			got[made.Name] = fmt.Sprint(made.Lists)
		}
		for name, want := range map[string]string{
			"typed": "[work]", "shared": "[eve/garden]", "saved": "[]", "variable": "[]", "both": "[home]", "empty": "",
		} {
			if got[name] != want {
				t.Errorf("the %s %s has the lists %q, want %q", command, name, got[name], want)
			}
		}
	}
}

func TestUnusedFlagsAreRefusedOrNamed(t *testing.T) {
	h := newHousehold(t, "add home Milk #shop --done", "add home Tax #money --done", "add empty x", "rm empty 1")
	before := h.todos()
	for _, c := range []struct {
		line string
		code int
		text string
	}{
		{"rm home --filter #shop --filter done", 2, "--filter '(#shop) & (done)'"},
		{"delete home -yf 'p1 | p2' -fdone", 2, "--filter '(p1 | p2) & (done)'"},
		{"feed Urgent --filter p1 --filter=", 2, "--filter is given more than once"},
		{"rm home -n --filter '(#shop) & (done)'", 0, ""},
		{"rm home -n -f done --filter=done", 0, ""},
		{"rm home -n --filter= -f done", 0, ""},
		{"TODO_FILTER=open rm home -n -f done", 0, ""},
		{"ls home -t money --tag shop", 0, "--tag is given more than once"},
		{"ls home --sort due --sort title", 0, ""},
		{"mcp -l home", 2, "todo token --only LIST"},
		{"mcp --list=", 2, "todo token --only LIST"},
		{"TODO_LIST=home mcp", 0, ""},
		{"export --all -l home", 0, "--list has no effect"},
		{"stats home -l home", 0, ""},
		{"share home --end", 2, "need a PERSON"},
		{"undo --rev 0", 2, "names no change"},
		{"count overdue", 0, `there is no list "overdue"`},
		{"stats empty", 0, ""},
		{"ls 'Home & Garden' today", 2, "todo ls 'Home & Garden' -f"},
	} {
		h.wantRemark(c.line, c.code, c.text)
	}
	if after := h.todos(); !slices.Equal(after, before) {
		t.Errorf("the to-dos are %q, want %q", after, before)
	}

	// At a terminal, a word after ls is a filter, and --list still names the list.
	h.want("ls done -l home", nil, 0, "Milk", "!no effect")

	// The saved view is that of ls, and a typed view is that of the page.
	h.script("config view tree", "list home", "list home --archive", "list home --view board")
	h.wantRemark("list home --view tree", 2, "list or board")
}

// The saved order of day and month counts only for a file whose dates do not decide. A typed order always counts.
func TestFileDatesWinOverSavedOrder(t *testing.T) {
	h := newHousehold(t)
	const (
		unclear      = "title,date\nA,3/4/2131\n"
		monthFirst   = unclear + "B,12/25/2131\n"
		unclearBoard = "---\nkanban-plugin: basic\n---\n\n## Lane\n\n- [ ] A @{3/4/2131}\n"
	)
	for i, c := range []struct{ saved, flags, file, want, remark string }{
		{"dmy", "", monthFirst, "2131-03-04", "in line 3: todo import --date-order dmy"},
		{"ymd", "", monthFirst, "2131-03-04", ""},
		{"mdy", "--date-order dmy", monthFirst, "2131-04-03", ""},
		{"dmy", "", unclear, "2131-04-03", ""},
		{"mdy", "", unclear, "2131-03-04", ""},
		{"dmy", "", unclearBoard, "2131-04-03", ""},
		{"dmy", "", unclearBoard + "- [ ] B @{12/25/2131}\n", "2131-03-04", "in line 8: todo import --date-order dmy"},
	} {
		h.script("config date-order " + c.saved)
		var out strings.Builder
		args, env := h.command(fmt.Sprintf("import l%d - %s", i, c.flags))
		code := run(t.Context(), args, strings.NewReader(c.file), &out, &out, env)
		if got := h.script(fmt.Sprintf("ls l%d -o csv", i)); code != 0 || !strings.Contains(got, c.want) {
			t.Errorf("%+v: exit code %d, %s\n%s", c, code, &out, got)
		}
		hasRemark := strings.Contains(out.String(), "--date-order")
		if hasRemark != (c.remark != "") || !strings.Contains(out.String(), c.remark) {
			t.Errorf("%+v: the report is %q", c, &out)
		}
	}
}

func TestValueWinsOverClear(t *testing.T) {
	h := newHousehold(t, "add home Milk #shop p1 --date 2131-04-01")
	h.script("edit home 1 --clear tags,priority --tag new")
	if got, want := h.todos()[0], "home: Milk 2131-04-01 new"; got != want {
		t.Errorf("the to-do is %q, want %q", got, want)
	}

	// A variable is no typed value.
	h.script("TODO_TAG=work edit home 1 --clear tags,date")
	if got, want := h.todos()[0], "home: Milk"; got != want {
		t.Errorf("the to-do is %q, want %q", got, want)
	}
}

func TestPurgeObeysKeyAndCondition(t *testing.T) {
	h := newHousehold(t, "add home a", "add home b", "rm home 1", "add twin old", "rm twin --all", "add twin new")

	// One to-do is in the trash, and the other is not. The retry succeeds too.
	const purge = "rm home 1 2 --purge -y --idempotency-key 0123456789abcdef"
	h.script(purge, purge)
	h.wantRemark("restore home 1", 3, "todo:")

	// The condition is that of the list in the trash.
	var deleted api.Lists
	must(t, json.Unmarshal([]byte(h.script("lists --deleted -o json")), &deleted))
	rev := deleted.Lists[0].Rev
	c := h.node.Client()
	defer c.Close()
	_, live, err := c.List(t.Context(), "twin", api.ReadOptions{})
	must(t, err)
	epoch, _, _ := strings.Cut(strings.Trim(live.ETag, `"`), ".")
	const purgeList = "rm twin --all --purge --deleted -y --if-match %s.%d"
	h.wantRemark(fmt.Sprintf(purgeList, epoch, rev+1), 4, "--if-match")
	h.wantRemark(fmt.Sprintf(purgeList, epoch+"0", rev), 4, "--if-match")
	h.wantRemark(fmt.Sprintf(purgeList, epoch, rev), 0, "")
	if got := h.todos(); !slices.Equal(got, []string{"twin: new"}) {
		t.Errorf("the to-dos are %q, want only that of the live list", got)
	}
}
