package e2e_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"todod/cmd/internal/calendartest"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// monthEnds makes repeats by each way in. Each to-do is the first of a list of its own.
type monthEnds struct {
	*node
	home      string
	assistant *mcp.ClientSession
	lists     int
}

// The ends of months go through a real node by every way in, and get the dates of the calendar's model.
func TestE2EMonthEnds_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	m := &monthEnds{node: newGroup(t, 1).leader(), home: t.TempDir()}
	var err error
	m.assistant, err = mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), &mcp.CommandTransport{Command: m.todo("mcp")}, nil)
	must(t, err)
	defer m.assistant.Close()
	for _, c := range []struct {
		r    calendartest.Repeat
		days []string
	}{
		{calendartest.Repeat{N: 1, Unit: "month"}, []string{"2019-01-29", "2019-01-31", "2019-02-28", "2019-08-31", "2020-01-30"}},
		{calendartest.Repeat{N: 3, Unit: "month"}, []string{"2019-11-30"}},
		{calendartest.Repeat{N: 1, Unit: "year"}, []string{"2020-02-29"}},
	} {
		for _, day := range c.days {
			first, _ := time.Parse(time.DateOnly, day)
			for _, c.r.AfterDone = range []bool{false, true} {
				m.allWays(c.r, first)
			}
		}
	}
}

func (m *monthEnds) allWays(r calendartest.Repeat, first time.Time) {
	day, given := first.Format(time.DateOnly), r
	given.Given = true
	add := func(list, start string) {
		m.must(201, "POST", entriesPath(list), `{"quick":"Rent `+r.Words()+` starting `+start+`"}`)
	}
	const earlier = "2018-12-15"
	ways := map[string]func(list string){
		"typed": func(list string) { add(list, day) },
		"edited": func(list string) {
			m.must(201, "POST", entriesPath(list), `{"title":"Rent","date":"`+day+`"}`)
			m.run("edit", list, "1", "--repeat", r.Words())
		},
		"moved": func(list string) {
			add(list, earlier)
			m.run("edit", list, "1", "--date", day)
		},
		"added by MCP": func(list string) {
			m.call("add_entry", map[string]any{"list": list, "quick": "Rent " + r.Words() + " starting " + day})
		},
		"moved by MCP": func(list string) {
			add(list, earlier)
			m.call("patch_entry", map[string]any{"list": list, "id": 1, "date": day, "series": true})
		},
	}
	for way, create := range ways {
		m.judge(way, create, m.tick, r, first)
	}
	m.judge("ticked by CalDAV", ways["typed"], m.tickByCalDAV, r, first)
	m.judge("made by CalDAV", func(list string) {
		m.must(201, "MKCALENDAR", "/dav/me/"+list+"/", "")
		m.must(201, "PUT", "/dav/me/"+list+"/u.ics", calendartest.Object("u", first, r.Rule()), "Content-Type", "text/calendar")
		if r.AfterDone {
			m.must(200, "PATCH", entriesPath(list)+"/1", `{"repeat_from":"done"}`)
		}
	}, m.tickByCalDAV, given, first)
	for _, f := range calendartest.Files(r, first) {
		given.Given = f.Given
		m.judge(f.Program, func(list string) {
			m.must(200, "POST", "/v1/lists/"+list+strings.TrimSuffix("/import?tz=UTC&format="+f.Format, "&format="), f.Text, "Content-Type", "application/octet-stream")
		}, m.tick, given, first)
	}
}

// judge creates a to-do, ticks it three times, and compares its dates with the model's.
func (m *monthEnds) judge(way string, create func(list string), tick func(list string, at time.Time), r calendartest.Repeat, first time.Time) {
	m.lists++
	list, due := fmt.Sprint("list", m.lists), first
	create(list)
	for _, want := range r.Dates(first, 0) {
		tick(list, due.Add(12*time.Hour))
		var e api.Entry
		must(m.t, json.Unmarshal([]byte(m.must(200, "GET", entriesPath(list)+"/1", "").body), &e))
		due = want
		if e.Date != want.Format(time.DateOnly) {
			m.t.Errorf("%s, %s from %s: next %s with %s, want %s", way, r.Words(), first.Format(time.DateOnly), e.Date, e.Repeat, want.Format(time.DateOnly))
			return
		}
	}
}

func (m *monthEnds) tick(list string, at time.Time) {
	m.must(200, "PATCH", entriesPath(list)+"/1?tz=UTC&at="+at.Format(time.RFC3339), `{"done":true}`)
}

var (
	objectPath = regexp.MustCompile(`/dav/[^<]*\.ics`)
	openStatus = regexp.MustCompile(`(?m)^(STATUS|COMPLETED):.*\n`)
)

func (m *monthEnds) tickByCalDAV(list string, at time.Time) {
	path := objectPath.FindString(m.must(207, "PROPFIND", "/dav/me/"+list+"/", "", "Depth", "1").body)
	object := openStatus.ReplaceAllString(m.must(200, "GET", path, "").body, "")
	object = strings.ReplaceAll(object, "END:VTODO", "STATUS:COMPLETED\r\nCOMPLETED:"+at.Format("20060102T150405Z")+"\r\nEND:VTODO")
	m.must(204, "PUT", path, object, "Content-Type", "text/calendar")
}

func (m *monthEnds) todo(args ...string) *exec.Cmd {
	cmd := exec.Command(program(m.t, "todo"), args...)
	cmd.Env = []string{"HOME=" + m.home, "TZ=UTC", "TODO_SERVER=http://" + m.HTTP}
	return cmd
}

func (m *monthEnds) run(args ...string) {
	if _, errs, code := runCommand(m.t, m.todo(args...)); code != 0 {
		m.t.Fatalf("todo %q: exit code %d\n%s", args, code, errs)
	}
}

func (m *monthEnds) call(tool string, args map[string]any) {
	res, err := m.assistant.CallTool(m.t.Context(), &mcp.CallToolParams{Name: tool, Arguments: args})
	must(m.t, err)
	if res.IsError {
		m.t.Fatalf("the tool %s refused %v: %v", tool, args, res.Content[0])
	}
}
