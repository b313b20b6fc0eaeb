package e2e_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// withTokens starts a node at which ann has the lists home, many and diary. Its secrets are her session and two tokens.
func withTokens(t *testing.T) (*accounts, *node) {
	t.Helper()
	p := &accounts{newGroup(t, 1), map[string]string{}, map[string]string{}}
	n := p.nodes[0]
	n.add("home", "Milk")
	n.add("diary", "A secret")
	n.must(200, "POST", "/v1/batch", `{"commands":[`+strings.Repeat(`,{"op":"add","list":"many","title":"One"}`, 51)[1:]+`]}`)
	code := p.code(p.as("", n, 200, "POST", "/v1/people", `{"name":"ann"}`))
	p.secrets["ann"] = sessionCookie(p.as("", n, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`))
	for name, body := range map[string]string{"some": `{"name":"some","lists":["home","many"]}`, "read": `{"name":"read","read_only":true}`} {
		var made api.Token
		must(t, json.Unmarshal([]byte(p.as("ann", n, 200, "POST", "/v1/tokens", body).body), &made))
		p.secrets[name] = made.Token
	}
	return p, n
}

// The official client uses every tool of 'todo mcp'. The first address is dead.
func TestE2EMCP_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/mcp")))
	need.NPM(t, dir, "@modelcontextprotocol/sdk@1.32.3")
	p, n := withTokens(t)
	code := p.code(p.as("ann", n, 200, "POST", "/v1/people", `{"name":"eve"}`))
	p.secrets["eve"] = sessionCookie(p.as("", n, 200, "POST", "/v1/welcome", `{"code":"`+code+`","password":"`+testPassword+`"}`))
	p.as("ann", n, 204, "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`)
	var guest api.Token
	must(t, json.Unmarshal([]byte(p.as("eve", n, 200, "POST", "/v1/tokens", `{"name":"guest"}`).body), &guest))
	script := exec.Command("node", "client.mjs", program(t, "todo"), freeAddr(t)+","+n.HTTP, p.secrets["some"], p.secrets["read"], guest.Token)
	script.Dir = dir
	if out, errs, code := runCommand(t, script); code != 0 || errs != "" {
		t.Fatalf("exit code %d\n%s%s", code, out, errs)
	}
	if all := p.as("ann", n, 200, "GET", "/v1/entries?q=e&limit=1000", "").body; !strings.Contains(all, "Water the ferns") || strings.Contains(all, "Peek") {
		t.Errorf("ann has %s", all)
	}
}

// TODO_TOKEN replaces the saved login, except for login and logout. A wrong one fails at once, and is not printed.
func TestE2ETokenInEnvironment_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	p, n := withTokens(t)
	home, some := t.TempDir(), p.secrets["some"]
	const wrong, unset = "tdd_not-the-token", "unset"
	for _, step := range []struct {
		token, line, input string
		code               int
		says               string
	}{
		{unset, "mcp", "", 6, "todo login"},
		{some + "\n", "ls home", "", 0, "Milk"},
		{some, "mcp", "", 0, ""},
		{some, "mcp", "not JSON\n", 1, "the session with the assistant ended"},
		{wrong, "login --name ann", testPassword + "\n", 0, "signed in as ann"},
		{"", "show diary 1", "", 0, "A secret"},
		{"", "mcp", "", 6, "TODO_TOKEN is set but empty"},
		{" ", "mcp", "", 6, "TODO_TOKEN is set but empty"},
		{unset, "mcp", "", 0, ""},
		{some, "show diary 1", "", 3, ""},
		{wrong, "ls home", "", 6, "TODO_TOKEN"},
		{wrong, "mcp", "", 6, "TODO_TOKEN"},
		{"Bearer " + wrong, "ls home", "", 2, "TODO_TOKEN"},
		{some, "logout", "", 0, "signed out"},
		{some, "ls home", "", 0, "Milk"},
	} {
		cmd := exec.Command(program(t, "todo"), strings.Fields(step.line)...)
		cmd.Env, cmd.Stdin = []string{"HOME=" + home, "TODO_SERVER=http://" + n.HTTP, "TODO_TOKEN=" + step.token}, strings.NewReader(step.input)
		if step.token == unset {
			cmd.Env = cmd.Env[:2]
		}
		out, errs, code := runCommand(t, cmd)
		if all := out + errs; code != step.code || !strings.Contains(all, step.says) || strings.Contains(all, "tdd_") || step.line == "mcp" && out != "" {
			t.Errorf("todo %s: exit code %d, want %d and %q\n%s", step.line, code, step.code, step.says, all)
		}
	}
}
