package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
	statemachine "todod/fsm/machine"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/raft/raftlog"
)

const logMarker = "MARKER"

// markStrings sets every string in a value to the marker, except those in lists and behind pointers.
func markStrings(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(logMarker)
	case reflect.Struct:
		for _, field := range v.Fields() {
			if field.CanSet() {
				markStrings(field)
			}
		}
	}
}

// markedCommands returns a command of each possible type, and one for each kind of operation. All are full of the marker.
func markedCommands() (all []statemachine.Command) {
	for n := range 256 {
		all = append(all, statemachine.Command{Type: statemachine.Type(n), Version: 1, Payload: []byte("\x06" + logMarker + logMarker)})
	}
	for n := range 256 {
		op := todo.Op{Kind: todo.Kind(n)}
		markStrings(reflect.ValueOf(&op).Elem())
		if op.Kind == todo.AddComment {
			op.Comments = []todo.Comment{{Text: logMarker}}
		}
		if !op.Known() {
			op.Key = ""
		}
		if op.Known() {
			all = append(all, fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}}))
		}
	}
	for i := range all {
		all[i].Principal, all[i].Key = logMarker, logMarker
	}
	return all
}

// appendToLog appends an entry for each command to the log of a dead node, and returns the first index.
func appendToLog(t *testing.T, n *node, commands []statemachine.Command) (first uint64) {
	log, err := raftlog.Open(filepath.Join(n.Data, n.ID), raftlog.Options{})
	must(t, err)
	last, err := log.LastIndex()
	must(t, err)
	var entries []*raft.Log
	for i := range commands {
		data := statemachine.EncodeLogEntry(statemachine.EntryHeader{}, []*statemachine.Command{&commands[i]})
		entries = append(entries, &raft.Log{Index: last + 1 + uint64(i), Term: log.Term.Load(), Data: data})
	}
	must(t, log.StoreLogs(entries))
	must(t, log.Close())
	return last + 1
}

// The route of the log shows nothing of a command but the name of its operation, and todod log works without a leader.
// The commands are never committed, so they need not be valid.
func TestE2ELogShowsNoContent(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	lone, dead := g.nodes[0], g.nodes[1]
	lone.add(logMarker, logMarker)
	for _, n := range g.others(lone) {
		n.Kill()
	}
	lone.terminate()
	commands := markedCommands()
	first := appendToLog(t, lone, commands)
	lone.start()
	waitFor(t, "the node to answer", func() error { return wantStatus(200)(lone.get("/v1/cluster/log")) })

	body := lone.must(200, "GET", "/v1/cluster/log?limit=1000", "").body
	if strings.Contains(strings.ToUpper(body), logMarker) {
		t.Errorf("the answer has the marker: %s", body)
	}
	var answer struct{ Entries []json.RawMessage }
	must(t, json.Unmarshal([]byte(body), &answer))
	if len(answer.Entries) != int(first)-1+len(commands) {
		t.Fatalf("got %d entries, want %d and %d marked ones", len(answer.Entries), first-1, len(commands))
	}
	allowed := regexp.MustCompile(`^\{"index":\d+,"term":\d+,"kind":"commands","operations":\{"([a-z_]{3,14})":1\}` +
		`(?:,"cluster_commands":\{"([a-z]+)":1\})?\}$`)
	clusterCommands := map[statemachine.Type]string{
		fsm.TypeTerm: "term", fsm.TypeSession: "session", fsm.TypeMember: "member", fsm.TypeVersion: "version",
		fsm.TypeSecret: "secret", statemachine.TypeMark: "mark", fsm.TypeSweep: "sweep", fsm.TypePurge: "purge",
	}
	names := map[string]int{}
	for i, entry := range answer.Entries[first-1:] {
		m := allowed.FindSubmatch(entry)
		if m == nil || i < 256 && string(m[1]) != "other" {
			t.Fatalf("a command of type %d is described as %s", commands[i].Type, entry)
		}
		if want := clusterCommands[commands[i].Type]; string(m[2]) != want {
			t.Errorf("a command of type %d is described as %s, want the cluster command %q", commands[i].Type, entry, want)
		}
		names[string(m[1])]++
	}
	for _, name := range []string{"add", "put", "patch", "delete", "move", "undo", "share", "comment"} {
		if names[name] != 1 {
			t.Errorf("got %d operations named %s, want 1", names[name], name)
		}
	}

	checkLogCommand(t, lone, dead, first)
}

// checkLogCommand runs todod log at a node whose entry at an index is uncommitted, a dead node, and one that lacks the route.
func checkLogCommand(t *testing.T, lone, dead *node, uncommitted uint64) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"status":404,"code":"not_found","detail":"there is nothing under this path"}`)
	}))
	defer old.Close()
	servers := strings.Join([]string{lone.HTTP, dead.HTTP, old.Listener.Addr().String()}, ",")
	run := func(args ...string) []byte {
		args = append([]string{"log", "--server", servers, "--timeout", "30s"}, args...)
		out, err := exec.Command(program(t, "todod"), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("todod %v: %v\n%s", args, err, out)
		}
		return out
	}

	text := run("--from", fmt.Sprint(uncommitted), "--limit", "2")
	for _, want := range []string{fmt.Sprintf(`(?m)^%d +t\d+\? +\. +\. +other$`, uncommitted), `(?m)^note +no answer +refuses$`} {
		if !regexp.MustCompile(want).Match(text) {
			t.Errorf("todod log lacks %s:\n%s", want, text)
		}
	}
	var logs []struct {
		Log   api.RaftLog
		Error string
	}
	must(t, json.Unmarshal(run("-o", "json"), &logs))
	if len(logs) != 3 || len(logs[0].Log.Entries) != 10 || logs[0].Log.Leader != "" || logs[1].Error == "" || logs[2].Error == "" {
		t.Errorf("got %+v, want 10 entries without a leader, and two errors", logs)
	}
}
