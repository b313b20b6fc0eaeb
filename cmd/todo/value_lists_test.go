package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func TestValuesStayOutOfTheWay(t *testing.T) {
	h := newHousehold(t, "add home Change the password", "put app password hunter2")

	for _, line := range []string{"ls --all", "search password", "show password"} {
		h.want(line, nil, 0, "Change the password", "!hunter2", "!app")
	}
	h.want("lists", nil, 0, "1 value  app")
	h.want("lists | cat", nil, 0, "app", "!value")
	h.want("show key:password", nil, 0, "hunter2")
	h.want("show password --list app", nil, 0, "hunter2")

	h.script("list app --values=false")
	h.want("search password", nil, 0, "app")
	h.script("undo")
	h.want("search password", nil, 0, "!app")

	h.want("list home --values", nil, 4, "move its to-dos to another list")
	h.script("put home wifi secret", "done home key:wifi", "done home 1")
	h.want("rm home --filter done --yes", nil, 0, "kept home 2")
	h.want("list home --values", nil, 0, "1 value  home")
}

// A person who looks for a value by its words learns why nothing was found, and the advice works.
func TestNoMatchNamesSkippedValues(t *testing.T) {
	const advice = "add --list"
	h := newHousehold(t, "add home Milk")
	h.want("show host", nil, 3, "!"+advice)
	h.want("search host", nil, 0, "!"+advice)

	h.script("put app db/host 10.0.0.7", "put app retired x", "rm app key:retired")
	for line, code := range map[string]int{"show host": 3, "history host": 3, "restore retired": 3, "search host": 0} {
		h.want(line, nil, code, advice)
		h.want(line+" --list home", nil, code, "!"+advice)
		h.want(line+" --list app", nil, 0, "!"+advice, "!no to-dos")
	}
	h.want("search missing | cat", nil, 0, "no to-dos", "!"+advice)
}

func TestAssistantFindsNoListOfValues(t *testing.T) {
	h := newHousehold(t, "add home Milk", "put secrets password hunter2")
	server := exec.Command(filepath.Join(programs, "todo"), "mcp")
	server.Env = []string{"HOME=" + h.env["HOME"], "TODO_SERVER=" + h.node.HTTP}
	assistant, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), &mcp.CommandTransport{Command: server}, nil)
	must(t, err)
	defer assistant.Close()

	for _, tool := range []string{"list_lists", "find_entries"} {
		result, err := assistant.CallTool(t.Context(), &mcp.CallToolParams{Name: tool, Arguments: map[string]any{}})
		must(t, err)
		answer, _ := json.Marshal(result)
		if !strings.Contains(string(answer), "home") || strings.Contains(string(answer), "secrets") {
			t.Errorf("%s gives %s, want home without secrets", tool, answer)
		}
	}

	add := &mcp.CallToolParams{Name: "add_entry", Arguments: map[string]any{"list": "secrets", "quick": "Rotate it"}}
	result, err := assistant.CallTool(t.Context(), add)
	must(t, err)
	if answer, _ := json.Marshal(result); !result.IsError || !strings.Contains(string(answer), "1 value reaches phones") {
		t.Errorf("add_entry gives %s, want a refusal that counts the values", answer)
	}
	h.wantOutput("list secrets -o json", `"values":true`)
}

func TestNobodyRevealsValuesByAccident(t *testing.T) {
	h := newHousehold(t, "add home Milk", "add app Old", "rm app 1", "put app a 1", "put app b 2")
	file := filepath.Join(t.TempDir(), "plan.csv")
	must(t, os.WriteFile(file, []byte("title\nBread\n"), 0o600))
	const warning = "2 values reach phones"

	for _, line := range []string{
		"add app Rotate it", "mv home 1 app --copy", "mv app 2 app --copy", "restore app 1", "import app " + file, "mv home 1 app",
	} {
		h.script("list app --values")
		h.want(line, []string{"n"}, 1, warning, "Continue?")
		h.wantOutput("list app -o json", `"values":true`)

		h.want(line, []string{"y"}, 0, warning)
		h.want("lists", nil, 0, "!values")
		h.script("undo")
	}

	h.script("list app --values")
	h.want("mv home app --filter open", []string{"n"}, 1, warning)
	h.want("add app Rotate it --yes", nil, 0, warning)
	h.script("undo")
	for _, line := range []string{"add app Rotate it", "import app " + file + " --overwrite"} {
		h.script("list app --values")
		if _, stderr, code := h.streams(line); code != 0 || !strings.Contains(stderr, warning) {
			t.Errorf("in a script, todo %s exits with %d and says %q, want 0 and %q", line, code, stderr, warning)
		}
		h.script("undo")
	}
}

func TestValuesAndLocksRaiseNoQuestion(t *testing.T) {
	h := newHousehold(t, "add home Milk", "put home wifi secret", "put app a 1", "put app gone 1", "rm app key:gone")
	for _, line := range []string{"mv home key:wifi app", "restore app key:gone"} {
		h.want(line, nil, 0, "!phones")
		h.wantOutput("list app -o json", `"values":true`)
	}
	h.want("add app Step --parent 1", nil, 4, "takes no title", "!phones")

	c := h.node.Client()
	defer c.Close()
	must(t, c.WithLock(t.Context(), "work", "job", time.Minute, func(context.Context, uint64) error {
		h.want("add work Report", nil, 0, "!phones")
		return nil
	}))
}

func TestLsShowsKeysWithoutValues(t *testing.T) {
	h := newHousehold(t, "put app password hunter2", "put app lock n --ttl 90m")
	screen, _ := h.typed("ls app", nil)
	const changed = ` +\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\s+`
	want := regexp.MustCompile(`KEY +SIZE +LIFETIME +CHANGED\s+lock +1 byte +1h30m` + changed + `password +7 bytes +-` + changed)
	if !want.MatchString(screen) || strings.Contains(screen, "hunter2") {
		t.Errorf("todo ls shows %q, want both keys and no value", screen)
	}
	h.want("ls app | cat", nil, 0, "password", "!LIFETIME")
}

func TestRmSaysThatAKeyIsGonePermanently(t *testing.T) {
	h := newHousehold(t, "put app web/0 fixed")
	for i := range 5 {
		h.script(fmt.Sprint("put app web/", i+1, " up --ttl 15m"))
	}
	h.want("rm app key:web/1", nil, 0, "deleted permanently")
	h.want("rm app key:web/2 key:web/3", nil, 0, "deleted permanently")
	h.want("rm app --prefix web/", []string{"y"}, 0, "3 keys of app would be removed, 2 keys with a lifetime permanently")
	h.script("undo")
	h.wantKeys("web/0")
	h.want("rm app key:web/0", nil, 0, "!permanently")
	h.want("rm app key:web/0", nil, 3, `the list app has no key "web/0"`)
}

func TestRenameIsNoMissingKey(t *testing.T) {
	h := newHousehold(t, "put app k v", "list app --rename billing")
	for line, want := range map[string]int{
		"get app k": 4, "get app --prefix k": 4, "put app k v": 4, "rm app --prefix k": 4,
		"lock app job -- true": 1, "put app k v --if-missing": 1, // here 4 would mean that somebody else was first
	} {
		if output, code := h.try(line); code != want || !strings.Contains(output, `is called "billing" now`) {
			t.Errorf("todo %s exits with %d and %q, want %d and the new name", line, code, output, want)
		}
	}
	if output, _ := h.try("rm app key:k"); !strings.Contains(output, `is called "billing" now`) {
		t.Errorf("todo rm says %q, want the new name", output)
	}
	h.script("list billing --rename app")
	h.wantOutput("get app k", "v")
}

func TestNoToDoFreesTheLocksOfARenamedList(t *testing.T) {
	h := newHousehold(t, "add home Milk", "put app k v")
	export, _, _ := h.streams("export app --format json")
	values := filepath.Join(t.TempDir(), "app.json")
	must(t, os.WriteFile(values, []byte(export), 0o600))
	table := filepath.Join(t.TempDir(), "plan.csv")
	must(t, os.WriteFile(table, []byte("title\nBread\n"), 0o600))

	h.script("list app --rename billing")
	for _, line := range []string{
		"add -l app hello", "add -l app hello --uid z", "mv home 1 --to app", "mv home 1 --to app --copy", "mv home --filter open --to app",
		"import app " + table, "import app " + values,
	} {
		output, code := h.try(line)
		if code != 4 || !strings.Contains(output, `is called "billing" now`) || !strings.Contains(output, "todo list NAME --create") {
			t.Errorf("todo %s exits with %d and %q, want 4, the new name and the way to a new list", line, code, output)
		}
	}
	h.script("list billing --rename app", "list billing --create", "add -l billing hello")
	h.wantOutput("get app k", "v")
}

func TestUndoHidesValuesAgain(t *testing.T) {
	h := newHousehold(t, "add home Milk", "put app k v")
	for _, line := range []string{"add -l app Todo", "mv home 1 --to app"} {
		h.script(line, "undo")
		h.wantOutput("list app -o json", `"values":true`)
	}
}

func TestMissingKeyGetsNoFalseAdvice(t *testing.T) {
	h := newHousehold(t, "put app k v")
	for _, line := range []string{"rm app key:nope", "done app key:nope", "edit app key:nope --priority 1", "rm app key:nope --purge --yes"} {
		h.want(line, nil, 3, `the list app has no key "nope"`, "!--filter")
	}
}
