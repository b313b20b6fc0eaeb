package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func TestValuesStayOutOfTheWay(t *testing.T) {
	h := newHousehold(t, "add home Change the password", "put app password hunter2")

	for _, line := range []string{"ls --all", "search password", "show password"} {
		h.want(line, nil, 0, "Change the password", "!hunter2", "!app")
	}
	h.want("lists", nil, 0, "app values")
	h.want("lists | cat", nil, 0, "app", "!values")
	h.want("show key:password", nil, 0, "hunter2")
	h.want("show password --list app", nil, 0, "hunter2")

	h.script("list app --values=false")
	h.want("search password", nil, 0, "app")
	h.script("undo")
	h.want("search password", nil, 0, "!app")

	h.want("list home --values", nil, 4, "move its to-dos to another list")
	h.script("put home wifi secret", "done home key:wifi", "done home 1")
	h.want("rm home --filter done --yes", nil, 0, "kept home 2")
	h.want("list home --values", nil, 0, "home values")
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
}
