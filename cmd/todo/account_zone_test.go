package main

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"todod/cmd/todo/internal/app"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// A call is due at 12:00 UTC, which is 21:00 in Tokyo, the zone of the account.
func TestAccountsZoneAppliesOnlyAtATerminalInUTC(t *testing.T) {
	node := &fakeNode{
		zone:    "Asia/Tokyo",
		lists:   []api.List{{Name: "bob"}},
		entries: []api.Entry{{List: "bob", ID: 1, Title: "Call", Date: "2131-03-07", Time: "12:00", TZ: "UTC"}},
	}
	bySystem := time.Date(2131, time.March, 7, 12, 0, 0, 0, time.UTC).Local().Format("15:04")
	atTerminal := bySystem
	if zone := app.ZoneName(time.Now()); zone == "" || todo.IsUTC(zone) {
		atTerminal = "21:00"
	}

	if out, _ := runInTerminal(t, node, 80, 24, "", nil, "ls", "bob"); !strings.Contains(out, atTerminal) {
		t.Errorf("a terminal shows %q, want the time %s", out, atTerminal)
	}
	if out, _ := runInTerminal(t, node, 80, 24, "", map[string]string{"TZ": "UTC"}, "ls", "bob"); !strings.Contains(out, bySystem) {
		t.Errorf("with TZ set, a terminal shows %q, want the time %s", out, bySystem)
	}

	server := httptest.NewServer(node)
	defer server.Close()
	script := &household{t: t, env: map[string]string{"TODO_SERVER": server.URL}}
	if out, _ := script.try("ls bob"); !strings.Contains(out, bySystem) {
		t.Errorf("a script gets %q, want the time %s", out, bySystem)
	}
}
