//go:build compat

package compat_test

import (
	"net/http"
	"strings"
	"testing"
)

// While a node of release 0.1.0 is a member, assignees, turns, sections, notices and snoozes are refused and everything else works.
// After the upgrade, the writers of that release keep them.
func TestFieldsOfVersion2(t *testing.T) {
	t.Parallel()
	u := &upgrade{t: t, nodes: start(t, format1, 2)}
	u.ann, u.bob = u.addPerson("ann"), u.addPerson("bob")
	ann, upgraded, old := u.ann, u.nodes[0], u.nodes[1]
	const (
		bins  = "/v1/lists/home/entries/1"
		plain = `"title":"Bins","date":"2430-01-07","repeat":"FREQ=WEEKLY"`
		kept  = `"section":"Outside","assignee":"bob","rotation":["ann","bob"]`
	)
	ann.todo(format1, "share home bob")
	ann.call(old, "POST", "/v1/lists/home/entries", `{"uid":"Bins",`+plain+`}`)
	restart(t, upgraded, current)

	for _, leader := range u.nodes {
		u.lead(leader)
		for _, r := range [][3]string{
			{"PATCH", bins, `{"assignee":"bob"}`}, {"PATCH", bins, `{"rotation":["ann","bob"]}`}, {"PATCH", bins, `{"section":"Outside"}`},
			{"PUT", bins, `{` + plain + `,"assignee":null}`}, {"POST", "/v1/lists/home/entries", `{` + plain + `,` + kept + `}`},
			{"PATCH", "/v1/lists/home", `{"sections":["Outside"]}`}, {"PATCH", "/v1/lists/home", `{"view":"board"}`},
			{"PATCH", "/v1/lists/home/sections/Outside", `{"name":"Yard"}`}, {"DELETE", "/v1/lists/home/sections/Outside", ""},
			{"POST", "/v1/lists/home/bulk", `{"filter":"open","op":"patch","assignee":"bob"}`},
			{"PATCH", "/v1/lists/home", `{"sections":["Outside"],"view":"board"}`},
			{"PATCH", "/v1/lists/home/sections/Outside", `{"name":"Garden"}`}, {"DELETE", "/v1/lists/home/sections/Outside"},
			{"PUT", bins + "/snooze", `{"until":"2430-01-07T09:00:00Z"}`}, {"PUT", "/v1/lists/home/notify", `{"on":["done"]}`},
			{"PATCH", "/v1/preferences", `{"summary_at":"07:00"}`}, {"PUT", "/v1/reminders/targets/any/notices"},
			{"POST", "/v1/reminders/targets", `{"kind":"webhook","address":"http://` + old.HTTP + `/hook","notices":true}`},
		} {
			status, answer := 0, ""
			waitFor(t, "an answer", func() bool { status, answer = ann.try(upgraded, r[0], r[1], r[2]); return !unavailable(status) })
			if status != http.StatusConflict || !strings.Contains(answer, `"code":"version"`) {
				t.Errorf("%s while %s leads: %d %s", r, leader.ID, status, answer)
			}
		}
		wantIn(t, ann.run(4, current, "todo", "edit", "home", "1", "--assignee", "bob"), "run a newer todod")
		wantIn(t, ann.run(4, current, "todo", "snooze", "home", "1"), "run a newer todod")
		ann.call(upgraded, "PUT", bins, `{`+plain+`,"notes":"`+leader.ID+`"}`)
		wantIn(t, ann.call(upgraded, "POST", "/v1/lists/"+leader.ID+"/import?format=json", `{"format":"todod","entries":[{`+plain+`,`+kept+`}]}`), `"added":1`, "upgrade")
		wantIn(t, ann.call(upgraded, "GET", "/v1/lists/home/activity", ""), `"by":"ann"`)
		wantIn(t, ann.todo(current, "filter no:assignee"), "Bins")
	}

	restart(t, old, current)
	waitFor(t, "the new version", func() bool { return u.cluster(upgraded).GroupVersion > 1 })
	ann.todo(format1, "export home bins.ics")
	ann.call(upgraded, "PATCH", bins, `{`+kept+`}`)
	for what, write := range map[string]func(){
		"put":    func() { ann.call(upgraded, "PUT", bins, `{`+plain+`,"notes":"put"}`) },
		"edit":   func() { ann.todo(format1, "edit home 1 --notes edit") },
		"import": func() { ann.todo(format1, "edit home 1 --title other", "import home bins.ics") },
		"phone": func() {
			ann.call(upgraded, "PUT", "/dav/ann/home/Bins.ics", calendar("Bins", "PRIORITY:1\r\n"), "Content-Type", "text/calendar")
		},
	} {
		write()
		if !strings.Contains(ann.call(old, "GET", bins, ""), kept) {
			t.Errorf("the %s lost fields", what)
		}
	}
	u.bob.todo(format1, "done ann/home 1")
	wantIn(t, ann.call(old, "GET", bins, ""), `"assignee":"ann"`, `"completed_by":"bob"`)
}
