package httpapi

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

const (
	binsOfAnn = "/v1/lists/home/entries/1"
	binsOfEve = "/v1/lists/ann%2Fhome/entries/1"
)

// newChores returns a list that Ann, Eve and Joe write and Bob reads. They take turns at its first entry, from 1 March 2431 on.
func newChores(t *testing.T) *people {
	t.Parallel()
	p := newPeople(t, "ann", "eve", "joe", "bob", "sam")
	for name, may := range map[string]string{"eve": "write", "joe": "write", "bob": "read"} {
		p.as("ann", "PUT", "/v1/lists/home/shares/"+name, `{"may":"`+may+`"}`).want(204, "")
	}
	p.as("ann", "POST", "/v1/lists/home/entries",
		`{"title":"Bins","uid":"bins","date":"2431-03-01","repeat":"FREQ=DAILY","section":"Outside","assignee":"me","rotation":["ann","Eve","joe"]}`).want(201, "")
	return p
}

// wantTurn checks the day of March, the assignee and who completed the entry last.
func (a *answer) wantTurn(want string) *answer {
	a.t.Helper()
	var e api.Entry
	a.want(200, "").decode(&e)
	if got := strings.TrimSpace(fmt.Sprint(e.Date[len("2431-03-"):], " ", e.Assignee, " ", e.CompletedBy)); got != want {
		a.t.Errorf("%s: got %q, want %q", a.what, got, want)
	}
	return a
}

func (p *people) undo(name string, change *answer) {
	p.t.Helper()
	p.as(name, "POST", "/v1/undo", `{"rev":`+change.header.Get("Todod-Rev")+`}`).want(200, "")
}

func TestOneCompletionPassesOneTurn(t *testing.T) {
	p := newChores(t)
	tick := func(header ...string) *answer { return p.as("joe", "PATCH", binsOfEve, `{"done":true}`, header...) }
	const key = "Idempotency-Key: the-same-tick-twice"
	tick(key).wantTurn("02 eve joe")
	tick(key).wantTurn("02 eve joe").has("Idempotency-Replayed", "true")
	p.undo("ann", p.as("ann", "PATCH", binsOfAnn, `{"done":true}`).wantTurn("03 joe ann"))
	p.as("bob", "GET", binsOfEve, "").wantTurn("02 eve joe")

	p.as("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"read"}`).want(204, "")
	tick().wantTurn("03 joe joe")
	tick().wantTurn("04 ann joe")
	tick().wantTurn("05 joe joe").contains(`"rotation":["ann","eve","joe"]`) // Eve is skipped, but stays
	p.change(fsm.SetPerson{Person: fsm.Person{ID: p.ids["joe"], Name: "joseph"}}, fsm.Root)
	p.as("ann", "PATCH", binsOfAnn, `{"assignee":null}`).wantTurn("05  joseph")
	tick().wantTurn("06 ann joseph")

	p.as("ann", "PATCH", binsOfAnn, `{"repeat":"FREQ=DAILY;COUNT=1"}`).want(200, "")
	tick().wantTurn("06 ann joseph").contains(`"done":true`) // the last occurrence has no next turn
	p.as("ann", "PATCH", binsOfAnn, `{"done":false,"repeat":null}`).wantTurn("06 ann").omits("rotation")
}

func TestBadPeopleAreRefused(t *testing.T) {
	p := newChores(t)
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"Milk"}`).want(201, "")
	before := p.as("ann", "GET", "/v1/lists/home/entries", "").body
	for _, c := range []struct {
		id, body string
		code     api.Code
		says     string
	}{
		{"1", `{"assignee":"nobody"}`, api.CodeConflict, "assignee"},
		{"1", `{"assignee":"sam"}`, api.CodeConflict, "assignee"},
		{"1", `{"assignee":"bob"}`, api.CodeConflict, "assignee"},
		{"1", `{"assignee":"` + p.ids["eve"] + `"}`, api.CodeConflict, "assignee"},
		{"1", `{"assignee":"ann eve"}`, api.CodeInvalid, "assignee must be one word"},
		{"1", `{"rotation":["ann","bob"]}`, api.CodeConflict, "rotation"},
		{"1", `{"rotation":["ann","me"]}`, api.CodeConflict, "rotation"},
		{"1", `{"rotation":["ann"]}`, api.CodeInvalid, "rotation must have 2 to 16"},
		{"1", `{"rotation":["ann","ANN"]}`, api.CodeInvalid, "rotation must not name a person twice"},
		{"1", `{"rotation":["a"` + strings.Repeat(`,"b"`, 16) + `]}`, api.CodeInvalid, "rotation must have 2 to 16"},
		{"2", `{"rotation":["ann","eve"]}`, api.CodeConflict, "rotation needs a repeat"},
		{"2", `{"section":"` + strings.Repeat("é", 65) + `"}`, api.CodeInvalid, "section"},
		{"2", `{"completed_by":"eve"}`, api.CodeInvalid, "completed_by"},
	} {
		p.as("ann", "PATCH", "/v1/lists/home/entries/"+c.id, c.body).problem(c.code, "not_applied", c.says)
	}
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"x","rotation":["ann","eve"]}`).problem(api.CodeInvalid, "not_applied", "rotation needs a repeat")
	p.as("ann", "GET", "/v1/lists/home/entries", "").want(200, strings.TrimSpace(before))
	newWorld(t).do("POST", "/v1/lists/l/entries", `{"title":"x","assignee":"me"}`).problem(api.CodeConflict, "not_applied", "assignee", "account")
}

const keptOfBins = `"section":"Outside","assignee":"ann","rotation":["ann","eve","joe"]`

func (p *people) phone(name, method, path, body string, header ...string) *answer {
	p.t.Helper()
	if p.secrets["phone of "+name] == "" {
		p.token("phone of "+name, name, fsm.Credential{})
	}
	pair := base64.StdEncoding.EncodeToString([]byte(name + ":" + p.secrets["phone of "+name]))
	return p.do(method, path, body, append(header, "Authorization: Basic "+pair, calendarType)...)
}

func TestWritersKeepFieldsThatTheyDoNotName(t *testing.T) {
	p := newChores(t)
	const old = `"title":"Bins","date":"2431-03-01","repeat":"FREQ=DAILY"`
	kept := func(title string) { t.Helper(); p.as("ann", "GET", binsOfAnn, "").contains(title).contains(keptOfBins) }
	p.as("ann", "PUT", binsOfAnn, `{`+old+`,"notes":"put"}`).want(200, "")
	kept("put")
	p.as("ann", "POST", "/v1/batch", `{"commands":[{"op":"put","list":"home","id":1,`+old+`,"notes":"batch"}]}`).want(200, "")
	kept("batch")

	got := p.phone("ann", "GET", "/dav/ann/home/bins.ics", "").want(200, "")
	got.omits("Outside")
	p.undo("ann", p.as("ann", "PATCH", binsOfAnn, `{"assignee":"eve"}`)) // a phone cannot see that, so its tag still holds
	p.phone("ann", "PUT", "/dav/ann/home/bins.ics", strings.Replace(got.body, "SUMMARY:Bins", "SUMMARY:Phone", 1), "If-Match: "+got.header.Get("Etag")).want(204, "")
	kept("Phone")

	for _, format := range []string{"json", "csv", "ical", "taskwarrior", "todotxt"} {
		file := p.as("ann", "GET", "/v1/lists/home/export?format="+format, "").want(200, "").body
		p.as("ann", "PATCH", binsOfAnn, `{"title":"other"}`).want(200, "")
		p.as("ann", "POST", "/v1/lists/home/import?overwrite=true&format="+format, file).want(200, "").contains(`"changed":1`)
		kept("Phone")
	}

	p.as("ann", "DELETE", binsOfAnn, "").want(204, "")
	p.as("ann", "GET", "/v1/lists/home/trash", "").contains(keptOfBins)
	p.as("ann", "GET", "/v1/trash", "").contains(keptOfBins)
	p.as("ann", "POST", "/v1/lists/home/trash/1/restore", "").contains(keptOfBins)
	p.as("ann", "POST", "/v1/lists", `{"name":"private","sections":["Outside"]}`).want(201, "")
	p.undo("ann", p.as("ann", "POST", binsOfAnn+"/move", `{"to":"private"}`).contains(keptOfBins))
	for _, path := range []string{"/v1/lists/home/sync", "/v1/entries", "/v1/search?q=phone", "/v1/lists/home/entries?sort=order", "/v1/lists/home/entries?from=2431-01-01"} {
		p.as("ann", "GET", path, "").contains(keptOfBins).contains(`"added_by":"ann"`)
	}

	p.as("ann", "DELETE", "/v1/lists/home/shares/joe", "").want(204, "")
	p.as("ann", "PUT", binsOfAnn, `{`+old+`,`+keptOfBins+`}`).want(200, "") // what was read can be sent back
	p.as("ann", "POST", "/v1/batch", `{"commands":[{"op":"put","list":"home","id":1,`+old+`,"section":""}]}`).contains("rotation").omits("section")
	p.as("ann", "PUT", binsOfAnn, `{`+old+`,"assignee":null}`).contains("rotation").omits("assignee")
	p.as("ann", "PUT", binsOfAnn, `{`+old+`,"rotation":[]}`).want(200, "").omits("rotation")
}

func TestPhonesPassOneTurn(t *testing.T) {
	p := newChores(t)
	put := func(day string, lines ...string) *answer {
		t.Helper()
		lines = append(lines, "UID:bins", "SUMMARY:Bins", "RRULE:FREQ=DAILY", "DUE;VALUE=DATE:243103"+day)
		p.phone("ann", "PUT", "/dav/ann/home/bins.ics", vtodo(lines...)).want(204, "")
		return p.as("ann", "GET", binsOfAnn, "").contains(`"done":false`)
	}
	put("01", "STATUS:COMPLETED").wantTurn("02 eve ann")
	put("01", "STATUS:COMPLETED").wantTurn("02 eve ann") // the answer was lost
	var moved api.Entry
	put("03", "STATUS:NEEDS-ACTION").wantTurn("03 joe ann").decode(&moved) // the app moves the date itself
	put("03", "STATUS:NEEDS-ACTION").wantTurn("03 joe ann")
	p.as("ann", "POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, moved.Rev)).want(200, "")
	p.as("ann", "GET", binsOfAnn, "").wantTurn("02 eve ann")
	put("09").wantTurn("09 eve ann") // postponed

	// Postponing one occurrence through the API passes no turn, nor does a phone that sends the result back.
	p.as("ann", "PATCH", binsOfAnn+"?scope=occurrence", `{"date":"2431-03-10"}`).wantTurn("10 eve ann")
	object := p.phone("ann", "GET", "/dav/ann/home/bins.ics", "").body
	p.phone("ann", "PUT", "/dav/ann/home/bins.ics", strings.ReplaceAll(object, "SUMMARY:Bins", "SUMMARY:Paper")).want(204, "")
	p.as("ann", "GET", binsOfAnn, "").wantTurn("10 eve ann")
	p.as("ann", "PATCH", binsOfAnn, `{"done":true}`).contains(`"assignee":"joe"`)
}

func TestFilterByAssignee(t *testing.T) {
	p := newChores(t)
	for _, body := range []string{`{"title":"a","assignee":"eve"}`, `{"title":"b","assignee":"joe"}`, `{"title":"c"}`} {
		p.as("ann", "POST", "/v1/lists/home/entries", body).want(201, "")
	}
	p.as("eve", "POST", "/v1/lists/own/entries", `{"title":"d","assignee":"me"}`).want(201, "")
	p.as("ann", "PUT", "/v1/lists/home/shares/joe", `{"may":"read"}`).want(204, "")
	for _, c := range [][3]string{{"eve", "assignee:me", "a d"}, {"ann", "assignee:me", "Bins"}, {"bob", "assignee:EVE", "a"}, {"joe", "assignee:me", ""},
		{"ann", "no:assignee", "b c"}, {"ann", "assignee!=ann", "a b c"}, {"ann", "has:rotation", "Bins"}, {"ann", "assignee:nobody", ""}} {
		var found api.FoundEntries
		p.as(c[0], "GET", "/v1/entries?filter="+url.QueryEscape(c[1]), "").want(200, "").decode(&found)
		var titles []string
		for _, e := range found.Entries {
			titles = append(titles, e.Title)
		}
		if got := strings.Join(titles, " "); got != c[2] {
			t.Errorf("%s finds %q with %s, want %q", c[0], got, c[1], c[2])
		}
	}
	p.as("eve", "POST", "/v1/lists/ann%2Fhome/bulk", `{"filter":"no:assignee | assignee:me","op":"patch","assignee":"ann"}`).contains(`"ids":[2,3,4]`)
}

func TestWhoDidWhat(t *testing.T) {
	p := newChores(t)
	const add, key = `{"title":"Milk","done":true,"assignee":"joe"}`, "Idempotency-Key: the-same-add-twice"
	first := p.as("eve", "POST", "/v1/lists/ann%2Fhome/entries", add, key).contains(`"added_by":"eve","completed_by":"eve"`)
	p.as("eve", "POST", "/v1/lists/ann%2Fhome/entries", add, key).want(201, strings.TrimSpace(first.body))
	p.as("joe", "PATCH", binsOfEve, `{"done":true}`).contains(`"added_by":"ann"`)
	p.undo("eve", p.as("eve", "POST", "/v1/lists/ann%2Fhome/entries", `{"title":"Oops"}`))
	p.as("ann", "POST", "/v1/lists/home/entries/2/move", `{"to":"private"}`).contains(`"added_by":"eve"`)
	p.as("ann", "POST", "/v1/lists/private/entries", `{"title":"secret"}`).omits("added_by")

	activity := func(query string) string {
		t.Helper()
		var lines []string
		for cursor, more := "", true; more; {
			var page api.Activity
			p.as("bob", "GET", "/v1/lists/ann%2Fhome/activity?limit=2"+query+cursor, "").want(200, "").decode(&page)
			for _, c := range page.Changes {
				line := fmt.Sprint(c.By, " ", c.Op, " ", c.Title, string(c.Fields["assignee"].To))
				if c.Completes() {
					line += " done"
				}
				lines = append(lines, line)
			}
			cursor, more = "&cursor="+page.Next, page.Next != ""
		}
		return strings.Join(lines, "; ")
	}
	for query, want := range map[string]string{
		"":        `ann move Milk; eve delete Oops; eve add Oops; joe patch Bins"eve" done; eve add Milk; ann add Bins`,
		"&by=Eve": "eve delete Oops; eve add Oops; eve add Milk",
		"&by=sam": "",
	} {
		if got := activity(query); got != want {
			t.Errorf("activity%s: got %s, want %s", query, got, want)
		}
	}
	var history api.History
	p.as("bob", "GET", binsOfEve+"/history", "").decode(&history)
	if len(history.Changes) != 2 || history.Changes[1].Rev != 0 {
		t.Errorf("the history must have the completion and one add: %+v", history.Changes)
	}
	p.as("sam", "GET", "/v1/lists/ann%2Fhome/activity", "").want(404, "")
	p.as("bob", "GET", "/v1/lists/ann%2Fhome/activity?by=a+b", "").problem(api.CodeInvalid, "", "by must")
}

func TestEventsNameTheAuthor(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.upgrade()
		h.script("share l")
		stream := h.open("ann", "GET", "/v1/events", "")
		stream.news()
		h.must("bob", "POST", "/v1/lists/ann%2Fl/entries", `{"title":"a","assignee":"ann"}`)
		if text := stream.news(); !strings.Contains(text, `"by":"bob"`) || !strings.Contains(text, `"assignee":"ann"`) {
			h.t.Errorf("the stream has %s", text)
		}
		stream.end()
	})
}

func TestImportsAssignPeople(t *testing.T) {
	p := newChores(t)
	for _, format := range []string{"json", "csv"} {
		file := p.as("ann", "GET", "/v1/lists/home/export?format="+format, "").body
		p.as("ann", "PUT", "/v1/lists/"+format+"/shares/joe", `{"may":"write"}`).want(204, "")
		p.as("ann", "POST", "/v1/lists/"+format+"/import", file).contains(`"added":1`).contains(`\"eve\" was not assigned`)
		p.as("ann", "GET", "/v1/lists/"+format+"/entries/1", "").contains(`"assignee":"ann","rotation":["ann","joe"]`)
		p.as("ann", "POST", "/v1/lists/"+format+"/import", file).contains(`"left":1`)
		newWorld(t).do("POST", "/v1/lists/l/import", file).contains(`"added":1`).contains(`\"ann\" was not assigned`)
	}
	for name, file := range map[string]string{
		"todoist": "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,AUTHOR,RESPONSIBLE,DATE,DATE_LANG,TIMEZONE\n" +
			"task,Mow,,4,1,Ann (1),Eve Miller (22),,en,UTC\ntask,Rake,,4,1,Ann (1),Zoe (33),,en,UTC\n",
		"trello": `{"id":"b","name":"Garden","lists":[{"id":"l","name":"Next"}],"members":[{"id":"m","fullName":"Eve Miller"},{"id":"n","fullName":"Zoe"}],` +
			`"cards":[{"id":"1","name":"Mow","idList":"l","idMembers":["n","m"]},{"id":"2","name":"Rake","idList":"l","idMembers":["n"]}]}`,
		"vikunja": `[{"id":1,"title":"Garden","tasks":[{"id":1,"title":"Mow","project_id":1,"percent_done":0,"repeat_after":0,"assignees":[{"username":"eve"}]},` +
			`{"id":2,"title":"Rake","project_id":1,"assignees":[{"name":"Zoe","username":"z"}]}]}]`,
		"markdown": "- [ ] Mow @eve\n- [ ] Rake (@Zoe), mail@joe.example\n",
	} {
		list := "/v1/lists/" + name
		p.as("ann", "PUT", list+"/shares/eve", `{"may":"write"}`).want(204, "")
		p.as("ann", "POST", list+"/import", file).contains(`"added":2`).contains(`\"Zoe\" was not assigned`)
		p.as("ann", "GET", list+"/entries/1", "").contains(`"assignee":"eve"`)
		p.as("ann", "GET", list+"/entries/2", "").omits(`"assignee"`)
		p.as("ann", "PATCH", list+"/entries/2", `{"assignee":"ann"}`).want(200, "")
		p.as("ann", "POST", list+"/import", file).contains(`"left":2`)
	}
}
