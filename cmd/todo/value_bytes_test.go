package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// put runs 'todo put app WORDS -' with a value on standard input.
func (h *household) put(words, value string) (output string, code int) {
	var out strings.Builder
	args, env := h.command("put app " + words + " -")
	code = run(h.t.Context(), args, strings.NewReader(value), &out, &out, env)
	return out.String(), code
}

func (h *household) mustPut(words, value string) {
	h.t.Helper()
	if output, code := h.put(words, value); code != 0 {
		h.t.Fatalf("todo put app %s exits with %d: %s", words, code, output)
	}
}

func (h *household) wantValue(key, want string) {
	h.t.Helper()
	if got := h.script("get app " + key); got != want {
		h.t.Fatalf("the value of %s is %.100q, want %.100q", key, got, want)
	}
}

func TestPutAndGetAnyBytes(t *testing.T) {
	h := newHousehold(t)
	largest := strings.Repeat("\xff\x00", todo.MaxValue/2)
	h.mustPut("k", largest)
	h.wantValue("k", largest)
	if output, code := h.put("k", largest+"x"); code != 2 || !strings.Contains(output, "512 KiB") {
		t.Errorf("a value above the limit gives exit code %d and %q, want 2 and the limit", code, output)
	}

	// A terminal gets the size of binary bytes, and any text.
	h.want("get app k", nil, 1, "524288 bytes", "add > FILE", "!\ufffd")
	h.mustPut("log", "\x1b[31mred")
	h.want("get app log", nil, 0, `\x1b[31mred`)

	// JSON and CSV have UTF-8 as it is. Only JSON has other bytes.
	h.mustPut("k", "\xff\x00")
	for line, want := range map[string]string{
		"get app k -o ndjson":   `"base64":"/wA="`,
		"get app k -o csv":      `k,"(binary or large value: 2 bytes, SHA-256 `,
		"get app log -o ndjson": `"value":"\u001b[31mred"`,
	} {
		if got := h.script(line); !strings.Contains(got, want) {
			t.Errorf("todo %s prints %q, want %q in it", line, got, want)
		}
	}

	h.script("undo")
	h.wantValue("k", largest)

	// An undo deletes a new key although it was renewed.
	h.mustPut("lease --ttl 1h", "\xff")
	h.mustPut("lease --ttl 1h", "\xff")
	h.script("undo")
	h.want("get app lease", nil, 3)
}

func TestEditsKeepABinaryValue(t *testing.T) {
	h := newHousehold(t)
	const value = "\xff\x00"
	h.mustPut("k", value)
	edited := filepath.Join(t.TempDir(), "edited.txt")
	text := "--- notes below this line ---\n" + todo.DescribeBytes([]byte(value)) + "\nmore\n"
	must(t, os.WriteFile(edited, []byte(text), 0o600))

	for _, line := range []string{"edit app key:k --add-note more", "edit app key:k --file " + edited} {
		if output, code := h.try(line); code == 0 || !strings.Contains(output, "'todo put") {
			t.Errorf("todo %s exits with %d and %q, want a refusal that names todo put", line, code, output)
		}
	}
	server := exec.Command(filepath.Join(programs, "todo"), "mcp")
	server.Env = []string{"HOME=" + h.env["HOME"], "TODO_SERVER=" + h.node.HTTP}
	client := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil)
	assistant, err := client.Connect(t.Context(), &mcp.CommandTransport{Command: server}, nil)
	must(t, err)
	defer assistant.Close()
	patch := &mcp.CallToolParams{Name: "patch_entry", Arguments: map[string]any{"list": "app", "id": 1, "notes": "more"}}
	result, err := assistant.CallTool(t.Context(), patch)
	must(t, err)
	if answer, _ := json.Marshal(result); !result.IsError || !strings.Contains(string(answer), "binary or large") {
		t.Errorf("an assistant's new notes give %s, want a refusal", answer)
	}

	h.script("list app --values=false", "edit app key:k --priority 1", "done app key:k", "rm app key:k", "undo")
	h.wantValue("k", value)

	// --notes says that it replaces them.
	h.script("edit app key:k --notes text")
	h.wantValue("k", "text")
	h.want("show app key:k", nil, 0, "notes: (binary or large value: 2 bytes", "!sha256")
}

func TestGetPrefix(t *testing.T) {
	h := newHousehold(t, "put app db other", "put app dc/1 other")
	want := map[string]string{"db/binary": "\xff\x00", "db/large": strings.Repeat("é", todo.MaxNotes), "db/lines": "a\nb\t"}
	for key, value := range want {
		h.mustPut(key, value)
	}
	// These fill the first page.
	var puts []api.Command
	for i := range todo.MaxPage {
		key := fmt.Sprintf("db/%04d", i)
		want[key] = "x"
		puts = append(puts, api.Command{Op: "put", List: "app", Key: key, Value: new("x")})
	}
	c := h.node.Client()
	defer c.Close()
	_, _, err := c.Batch(t.Context(), api.Batch{Commands: puts}, api.WriteOptions{})
	must(t, err)

	for _, output := range []string{"text", "ndjson"} {
		if lines := strings.Count(h.script("get app --prefix db/ -o "+output), "\n"); lines != len(want) {
			t.Errorf("-o %s has %d lines, want %d", output, lines, len(want))
		}
	}
	wantText := "db/large\t" + todo.DescribeBytes([]byte(want["db/large"])) + "\ndb/lines\t" + `a\nb\t` + "\n"
	if got := h.script("get app --prefix db/l"); got != wantText {
		t.Errorf("the text is %.300q, want %q", got, wantText)
	}

	var page struct {
		Values []struct {
			Key, Value string
			Bytes      struct{ Base64 []byte }
		}
	}
	must(t, json.Unmarshal([]byte(h.script("get app --prefix db/ -o json")), &page))
	for _, v := range page.Values {
		if v.Value == want[v.Key] || string(v.Bytes.Base64) == want[v.Key] {
			delete(want, v.Key)
		}
	}
	if len(want) > 0 {
		t.Errorf("the JSON lacks the exact values of %d keys", len(want))
	}

	h.want("get app --prefix none", nil, 0, `no key of the list app begins with "none"`)
	h.want("get app --prefix none -o ndjson | cat", nil, 0, "!{")
	h.want("get ap --prefix db/", nil, 3)
	h.want("get app db --prefix db/", nil, 2, "todo get LIST --prefix TEXT")
	h.want("TODO_PREFIX=dc get app db", nil, 0, "other", "!dc/1")
}

func TestWatchKeys(t *testing.T) {
	h := newHousehold(t, "put app other 1", "put app db/host/old 1", "put app db/host 1")
	for line, want := range map[string]string{
		"watch app --prefix db/":                     ": db/host/old\n",
		"watch app --key db/host":                    ": db/host\n",
		"TODO_KEY=db/host TODO_PREFIX=db/ watch app": ": other\n",
	} {
		if got := h.script(line + " --since 0 --limit 1"); !strings.HasSuffix(got, want) {
			t.Errorf("todo %s begins with %q, want the change %q", line, got, want)
		}
	}
	h.want("watch app --key a --prefix b", nil, 2, "either")
	h.want("watch --all --prefix b", nil, 2, "one list")
	h.want("watch app --key ''", nil, 2, "--key is empty")
}

func TestWatchNamesADeletedKey(t *testing.T) {
	h := newHousehold(t, "put app db/host 1", "rm app 1")
	for line, want := range map[string]string{
		"watch app --prefix db/":  " removed app 1: db/host\n",
		"watch app --key db/host": " removed app 1: db/host\n",
		"watch app":               " removed app 1\n",
	} {
		if got := h.script(line + " --since 0 --limit 2"); !strings.HasSuffix(got, want) {
			t.Errorf("todo %s prints %q, want the last change %q", line, got, want)
		}
	}
}

// 'todo rm' finds a value by its key alone, but still counts the subtasks of one that has some.
func TestRemovingAValueReadsNoWholeList(t *testing.T) {
	h := newHousehold(t, `put app a"b\* 1`, "put app parent 1", "list app --values=false", "add app Check --parent key:parent")
	var scans atomic.Int64
	nodeURL := &url.URL{Scheme: "http", Host: h.node.HTTP}
	node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(nodeURL) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/entries") && !strings.HasPrefix(r.URL.Query().Get("filter"), "key:") {
			scans.Add(1)
		}
		node.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	h.env["TODO_SERVER"] = proxy.URL

	h.script(`rm app key:a"b\*`, "undo")
	h.want(`rm app key:a"b\*`, nil, 0, "removed app 1")
	if scans.Load() != 0 {
		t.Errorf("the node has read the list %d times, want none", scans.Load())
	}
	h.want("rm app key:parent", nil, 0, "1 subtask went too")
}
