package e2e_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// way is a way to change a to-do. send reads the to-do, applies change, and sends back as much as such a client does.
type way struct {
	name    string
	fields  string // those that the judge changes this way; "" for all
	isLocal bool   // it takes dates in the user's zone
	send    func(s *subject, change facts)
}

func (w way) sets(field string) bool {
	return w.fields == "" || slices.Contains(strings.Fields(w.fields), field)
}

var allWays = []way{
	{name: "PUT", send: func(s *subject, change facts) { s.send("PUT", s.path(), with(settable(s.stored()), change)) }},
	{name: "PATCH", send: func(s *subject, change facts) { s.send("PATCH", s.path(), s.patchOf(change)) }},
	{name: "batch", send: func(s *subject, change facts) {
		s.send("POST", "/v1/batch", facts{"commands": []facts{with(s.patchOf(change), facts{"op": "patch", "list": s.list, "id": s.id})}})
	}},
	{name: "PUT by key", send: func(s *subject, change facts) { s.send("PUT", s.keyPath(), with(s.read(s.keyPath()), change)) }},
	{name: "PATCH by key", send: func(s *subject, change facts) { s.send("PATCH", s.keyPath(), s.patchOf(change)) }},
	{name: "batch by key", send: func(s *subject, change facts) { s.batchByKey("patch", s.patchOf(change)) }},
	{name: "batch by key with put", send: func(s *subject, change facts) { s.batchByKey("put", with(settable(s.stored()), change)) }},
	{name: "bulk", fields: "title date time tz priority tags notes repeat repeat_from remind x start section assignee rotation", send: byBulk},
	{name: "todo edit", fields: "title date priority notes section assignee", isLocal: true, send: byCommand},
	{name: "MCP", fields: "title date priority tags notes section assignee repeat", isLocal: true, send: byAssistant},
	{name: "CalDAV", fields: "title priority", send: byCalDAV},
	{name: "CSV", fields: "title priority notes section assignee", send: byCSV},
	{name: "JSON", fields: "title priority tags notes remind section assignee rotation", send: byJSON},
	{name: "ZIP", fields: "none", send: func(s *subject, _ facts) { s.importFile(s.export("zip")) }},
}

// wayUser is a person with a time zone and an assistant.
type wayUser struct {
	t                 *testing.T
	node              *node
	name, zone, token string
	assistant         *mcp.ClientSession
}

// ownerZone is the zone of Ann and her lists.
const ownerZone = "Europe/Berlin"

func newWayUsers(t *testing.T) (ann, bob *wayUser) {
	p := &accounts{newGroup(t, 1), map[string]string{}, map[string]string{}}
	n := p.nodes[0]
	join := func(admin, name, zone string) *wayUser {
		code := p.code(p.as(admin, n, 200, "POST", "/v1/people", jsonOf(facts{"name": name})))
		p.secrets[name] = sessionCookie(p.as("", n, 200, "POST", "/v1/welcome", jsonOf(facts{"code": code, "password": testPassword})))
		var made api.Token
		must(t, json.Unmarshal([]byte(p.as(name, n, 200, "POST", "/v1/tokens", `{"name":"ways"}`).body), &made))
		u := &wayUser{t: t, node: n, name: name, zone: zone, token: made.Token}
		var err error
		u.assistant, err = mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), &mcp.CommandTransport{Command: u.todo("mcp")}, nil)
		must(t, err)
		t.Cleanup(func() { u.assistant.Close() })
		u.token = p.secrets[name]
		return u
	}
	return join("", "ann", ownerZone), join("ann", "bob", "America/New_York")
}

func (u *wayUser) todo(args ...string) *exec.Cmd {
	cmd := exec.Command(program(u.t, "todo"), args...)
	cmd.Env = []string{"HOME=" + u.t.TempDir(), "TODO_SERVER=http://" + u.node.HTTP, "TODO_TOKEN=" + u.token, "TZ=" + u.zone, "EDITOR=true",
		"PATH=" + os.Getenv("PATH")}
	return cmd
}

func (u *wayUser) request(method, path, body string, header ...string) response {
	u.t.Helper()
	a, err := u.node.do(method, path, body, append(header, "Authorization", "Bearer "+u.token)...)
	if err != nil || a.status >= 300 {
		u.t.Fatalf("%s %s: %d %s %v; sent %.300s", method, path, a.status, strings.TrimSpace(a.body), err, body)
	}
	return a
}

func (u *wayUser) send(method, path string, body facts) string {
	u.t.Helper()
	if body == nil {
		return u.request(method, path, "").body
	}
	return u.request(method, path, jsonOf(body)).body
}

// tool calls a tool of the assistant, and returns its result or its refusal.
func (u *wayUser) tool(name string, arguments facts) (out facts, refusal string) {
	res, err := u.assistant.CallTool(u.t.Context(), &mcp.CallToolParams{Name: name, Arguments: arguments})
	must(u.t, err)
	text := res.Content[0].(*mcp.TextContent).Text
	if res.IsError {
		return nil, text
	}
	must(u.t, json.Unmarshal([]byte(text), &out))
	return out, ""
}

func jsonOf(v any) string {
	text, _ := json.Marshal(v) // the tests have only plain values
	return string(text)
}

func with(f, change facts) facts {
	f = maps.Clone(f)
	maps.Copy(f, change)
	return f
}

// settable returns the fields that the API can set.
func settable(e facts) facts {
	maps.DeleteFunc(e, func(name string, _ any) bool {
		inTable := slices.ContainsFunc(todo.FieldTable, func(row todo.Field) bool { return row.Name == name })
		return !inTable && name != "title" && name != "date" && name != "done"
	})
	return e
}

// patchOf returns the change, or all fields if it is empty.
func (s *subject) patchOf(change facts) facts {
	if len(change) == 0 {
		return settable(s.stored())
	}
	return change
}

func (s *subject) export(format string) string {
	return s.send("GET", s.listPath()+"/export?format="+format, nil)
}

func (s *subject) importFile(file string) {
	s.request("POST", s.listPath()+"/import?tz="+s.zone, file, "Content-Type", "application/octet-stream")
}

func (s *subject) batchByKey(op string, fields facts) {
	command := with(fields, facts{"op": op, "list": s.list, "key": subjectKey})
	s.send("POST", "/v1/batch", facts{"commands": []facts{command}})
}

func byBulk(s *subject, change facts) {
	body := with(s.patchOf(change), facts{"op": "patch", "filter": fmt.Sprint("id=", s.id)})
	delete(body, "uid")
	s.send("POST", s.listPath()+"/bulk", body)
}

// byCommand opens the editor and closes it again if there is no change.
func byCommand(s *subject, change facts) {
	args := []string{"edit", s.list, fmt.Sprint(s.id)}
	for name, value := range change {
		args = append(args, "--"+name, fmt.Sprint(value))
	}
	if out, errs, code := runCommand(s.t, s.todo(args...)); code != 0 {
		s.t.Fatalf("todo %s: exit code %d\n%s%s", args, code, out, errs)
	}
}

func byAssistant(s *subject, change facts) {
	arguments := facts{"list": s.list, "id": s.id}
	read, _ := s.tool("get_entry", arguments)
	found, _ := s.tool("find_entries", facts{"list": s.list, "filter": fmt.Sprint("id=", s.id)})
	if listed := found["entries"].([]any)[0].(facts); listed["date"] != read["date"] || listed["time"] != read["time"] {
		s.t.Errorf("find_entries gives %v, and get_entry %v", listed, read)
	}
	for name := range strings.FieldsSeq("title date time repeat priority tags notes section assignee") {
		arguments[name] = read[name]
	}
	if _, refusal := s.tool("patch_entry", with(arguments, change)); refusal != "" {
		s.t.Fatalf("patch_entry %v: %s", change, refusal)
	}
}

func byCalDAV(s *subject, change facts) {
	lists := s.request("PROPFIND", "/dav/me/", "", "Depth", "1").body
	name := s.list[strings.Index(s.list, "/")+1:]
	path := ""
	for _, list := range strings.Split(lists, "<D:response><D:href>")[1:] {
		if href, _, _ := strings.Cut(list, "<"); strings.Contains(list, name) {
			path = href + subjectKey + ".ics"
		}
	}
	got := s.request("GET", path, "")
	text := got.body
	for name, value := range change {
		property := map[string]string{"title": "SUMMARY", "priority": "PRIORITY"}[name]
		text = regexp.MustCompile(`(?m)^`+property+`:[^\r]*`).ReplaceAllString(text, fmt.Sprint(property, ":", value))
	}
	s.request("PUT", path, text, "Content-Type", "text/calendar", "If-Match", got.header.Get("ETag"))
}

func byCSV(s *subject, change facts) {
	rows, err := csv.NewReader(strings.NewReader(s.export("csv"))).ReadAll()
	must(s.t, err)
	for name, value := range change {
		rows[s.id][slices.Index(rows[0], name)] = fmt.Sprint(value)
	}
	var file strings.Builder
	must(s.t, csv.NewWriter(&file).WriteAll(rows))
	s.importFile(file.String())
}

func byJSON(s *subject, change facts) {
	var file struct {
		Format  string  `json:"format"`
		Version int     `json:"version"`
		Entries []facts `json:"entries"`
	}
	must(s.t, json.Unmarshal([]byte(s.export("json")), &file))
	maps.Copy(file.Entries[s.id-1], change)
	s.importFile(jsonOf(file))
}
