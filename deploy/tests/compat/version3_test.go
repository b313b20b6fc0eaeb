//go:build compat

package compat_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// ask sends a line "METHOD PATH BODY" until the node is available.
func (p *person) ask(n *localnode.Node, line string) (status int, answer string) {
	p.t.Helper()
	parts := strings.SplitN(line+" ", " ", 3)
	body, kind := strings.TrimSuffix(parts[2], " "), "application/json"
	switch {
	case strings.HasPrefix(body, "BEGIN:"):
		kind = "text/calendar"
	case body != "" && !strings.HasPrefix(body, "{"):
		kind = "application/octet-stream"
	}
	waitFor(p.t, line, func() bool {
		status, answer = p.try(n, parts[0], parts[1], body, "Content-Type", kind)
		return !unavailable(status)
	})
	return status, answer
}

// oldRequests use what release 0.2.0 has. LIST stands for the name of a list, and E for the path of its entries.
var oldRequests = []string{
	`POST /v1/lists {"name":"LIST","colour":"#3366cc"}`,
	`PATCH /v1/lists/LIST {"tz":"Asia/Tokyo","sections":["Inside","Outside"],"view":"board"}`,
	`PUT /v1/lists/LIST/shares/bob {"may":"write"}`,
	`POST E {"title":"Bins","uid":"bins","date":"2430-01-07","time":"07:00","repeat":"FREQ=WEEKLY","remind":["-PT15M"],"section":"Outside","assignee":"bob","rotation":["ann","bob"]}`,
	`POST E {"title":"Paper","parent":1}`, `POST E {"quick":"Milk 2430-01-08 #shop"}`, `POST E {"title":"Tea","section":"Inside"}`, `POST E {"title":"Jam"}`,
	`PATCH E/2 {"done":true}`, `PATCH E/1 {"done":true}`, `GET E/2`, `PATCH E/1?scope=occurrence {"date":"2430-01-15"}`,
	`GET /dav/ann/LIST/bins.ics`, `PATCH E/1 {"done":true}`,
	`PUT E/3 {"title":"Oat milk","notes":"two"}`, `POST E/3/place {"first":true}`,
	`PUT E/1/snooze {"until":"` + time.Now().Add(time.Hour).UTC().Format(time.RFC3339) + `"}`, `DELETE E/1/snooze`,
	`POST E/4/copy {"to":"LIST-2"}`, `POST E/4/move {"to":"LIST-2"}`, `GET E/4`, // the section stays, by the old rule
	`DELETE E/5`, `GET /v1/lists/LIST/trash`, `POST /v1/lists/LIST/trash/5/restore`, `DELETE E/5`, `DELETE /v1/lists/LIST/trash/5`,
	`POST /v1/lists/LIST/bulk {"filter":"open","op":"patch","add_tags":["all"]}`,
	`POST /v1/batch {"commands":[{"op":"add","list":"LIST","title":"Soap"},{"op":"patch","list":"LIST","id":3,"priority":1}]}`,
	`PATCH /v1/lists/LIST/sections/Outside {"name":"Yard"}`, `DELETE /v1/lists/LIST/sections/Inside`,
	`PUT /v1/lists/LIST/notify {"on":["done"]}`, `PUT /v1/lists/LIST/mute`, `DELETE /v1/lists/LIST/mute`,
	`PUT /dav/ann/LIST/phone.ics ` + calendar("phone", ""), `PUT /dav/ann/LIST/phone.ics ` + calendar("phone", "STATUS:COMPLETED\r\n"),
	`POST /v1/lists/LIST/import?format=ical ` + calendar("file", ""),
	`POST /v1/lists/LIST/import?format=ical ` + calendar("file", "PRIORITY:1\r\n"),
	`GET E?sort=order`, `GET E/1/history`, `GET /v1/lists/LIST/activity`, `GET /v1/lists/LIST`, `GET /v1/lists/LIST/export?format=json`,
	`PATCH /v1/lists/LIST-2 {"name":"LIST-3"}`, `DELETE /v1/lists/LIST-3`, `POST /v1/lists/LIST-3/restore {}`, `GET /v1/lists/LIST-3/entries`,
	`DELETE /v1/lists/LIST-3?purge=true`, `DELETE /v1/lists/LIST/shares/bob`, `GET E/1`,
	`PATCH /v1/preferences {"summary_at":"07:00","tz":"Europe/Berlin","default_remind":"-PT5M","remind_at":"08:00"}`,
	`PATCH /v1/cluster/settings {"trash_days":60,"quota_mib":100}`,
	`POST /v1/people {"name":"guest-LIST"}`, `PATCH /v1/people/guest-LIST {"role":"admin"}`, `POST /v1/people/guest-LIST/reset`, `DELETE /v1/people/guest-LIST`,
}

var (
	// variable matches the paths of values that differ between two runs of the same requests.
	variable = regexp.MustCompile(` (rev|deleted_rev|revs \d+|etag|epoch|uid|link|next|detail|ical_\w+ (DTSTAMP|LAST-MODIFIED|CREATED).*)$`)
	instant  = regexp.MustCompile(`20\d\d-?\d\d-?\d\dT[\d:.]+Z`)
)

// answers returns what a node answers to a request for a list, as values by their JSON paths.
func (p *person) answers(n *localnode.Node, list, line string) map[string]string {
	status, answer := p.ask(n, strings.ReplaceAll(strings.Replace(line, " E", " /v1/lists/LIST/entries", 1), "LIST", list))
	answer = instant.ReplaceAllString(strings.ReplaceAll(answer, list, "LIST"), "now")
	var value any
	if json.Unmarshal([]byte(answer), &value) != nil {
		value = answer
	}
	all := map[string]string{"status": fmt.Sprint(status)}
	flatten(all, "body", value)
	if strings.Contains(line, "/people") || all["body name"] == "LIST" || strings.HasPrefix(all["body name"], "LIST-") {
		delete(all, "body id")
	}
	maps.DeleteFunc(all, func(at, _ string) bool { return variable.MatchString(at) })
	return all
}

// Beside a node of release 0.2.0, a new node answers the requests of that release as the old one does, whichever leads.
func TestOldRequestsKeepTheirRules(t *testing.T) {
	t.Parallel()
	u := startHousehold(t, 2)
	upgraded, old := u.nodes[0], u.nodes[1]
	restart(t, upgraded, current)
	for _, leader := range u.nodes {
		u.lead(leader)
		for _, line := range oldRequests {
			want, got := u.ann.answers(old, "old-"+leader.ID, line), u.ann.answers(upgraded, "new-"+leader.ID, line)
			if want["status"] >= "400" && line != "GET E/4" {
				t.Errorf("%.80s: release 0.2.0 refuses it: %v", line, want)
			}
			for _, at := range slices.Sorted(maps.Keys(want)) {
				if got[at] != want[at] {
					t.Errorf("%.80s while %s leads: %s is %q, and in release 0.2.0 %q", line, leader.ID, at, got[at], want[at])
				}
			}
		}
	}
	waitFor(t, "equal hashes", func() bool {
		return get[api.Hash](u.ann, upgraded, "/v1/hash") == get[api.Hash](u.ann, old, "/v1/hash")
	})
}

// newRequests need cluster version 3 or later. TARGET stands for the ID of a webhook, and LOCAL for an address on this machine.
var newRequests = []string{
	`POST E/1/comments {"text":"Hello"}`, `DELETE E/1/comments/1`, `POST E/1/attachments?name=a.txt bytes`,
	`POST E/1/reopen {"completed":"2026-01-01T00:00:00Z"}`, `POST E/1/skip`, `POST E/1/hand-over {"assignee":"bob"}`,
	`PATCH E/1?at=2026-01-01T00:00:00Z {"done":true}`, `POST /v1/batch {"commands":[{"op":"skip","list":"home","id":1}]}`,
	`POST /v1/lists/home/sections {"name":"Dairy"}`, `POST /v1/lists/home/sections/Outside/place {"before":"Inside"}`,
	`PATCH /v1/lists/home {"tz_chosen":true}`, `DELETE /v1/lists/home/moved`, `DELETE /v1/lists/home/deleted/1`,
	`PUT /v1/session/name {"display_name":"Ann Miller"}`, `POST /v1/people {"name":"eve","display_name":"Eve"}`, `PATCH /v1/people/bob {"display_name":"Bobby"}`,
	`PATCH /v1/preferences {"news_seen":"2026-01-01T00:00:00Z"}`, `PATCH /v1/preferences {"language":"de"}`,
	`PATCH /v1/cluster/settings {"attachments_mib":10}`, `PATCH /v1/cluster/settings {"heartbeat_url":"LOCAL"}`,
	`PUT /v1/cluster/oidc {"issuer":"LOCAL","client_id":"todod","client_secret":"secret"}`, `DELETE /v1/cluster/oidc`, `DELETE /v1/session/oidc`,
	`PUT /v1/reminders/targets/TARGET/changes {"lists":[]}`, `DELETE /v1/reminders/targets/TARGET/changes`,
	`PUT /v1/lists/home/keys/k {"title":"New"}`, `PATCH /v1/lists/home/keys/k {"done":true}`, `DELETE /v1/lists/home/keys/k`,
	`PATCH /v1/lists/home/keys/k?create=true {"title":"New"}`, `POST /v1/batch {"commands":[{"op":"check","list":"home","id":1}]}`,
	`POST /v1/batch {"commands":[{"op":"delete","list":"home","id":99,"missing_ok":true}]}`,
	`PUT /v1/lists/home/values/k on`, `DELETE /v1/lists/home/values/k`,
}

// newAnswers are new requests that store nothing of version 3, with their status.
var newAnswers = map[string]int{
	`GET E/1/comments`: 200, `GET E/1/attachments/1`: 404, `GET E/1/occurrences`: 200, `GET /v1/entries?filter=has:comments`: 200,
	`GET /v1/news`: 200, `GET /v1/entries/outlook`: 200, `GET /v1/cluster/clock`: 200, `GET /v1/cluster/oidc`: 200, `GET /v1/session/oidc`: 200,
	`POST /v1/cluster/clock/set-back`:          204, // the time is right
	`POST /v1/cluster/snapshot`:                200, // only the node does that
	`DELETE /v1/lists/app/values?prefix=db/`:   200, // it deletes by ID, as a bulk change does
	`GET /v1/cluster/log`:                      200,
	`DELETE /v1/cluster/problems/backups_gone`: 204, // only the node stores that
	`POST /v1/session/oidc {}`:                 409, // there is no provider
	`POST /v1/lists/file/import?format=ical&overwrite=true ` + calendar("file", ""): 200,
}

// wantNewWrites checks that the lines use each route that writes and that release 0.2.0 lacks.
func wantNewWrites(p *person, upgraded, old *localnode.Node, lines []string) {
	type description struct{ Paths map[string]map[string]any }
	was := get[description](p, old, "/openapi.json").Paths
	for path, methods := range get[description](p, upgraded, "/openapi.json").Paths {
		for _, method := range []string{"post", "put", "patch", "delete"} {
			route := regexp.MustCompile(`^` + strings.ToUpper(method) + " " + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, `[^/ ]+`) + `([ ?]|$)`)
			if methods[method] != nil && was[path][method] == nil && !slices.ContainsFunc(lines, route.MatchString) {
				p.t.Errorf("%s %s is new: add it to newRequests", method, path)
			}
		}
	}
}

// While a node of release 0.2.0 is a member, the routes and fields of version 3 are refused and change nothing. The new todo falls back.
func TestFieldsOfVersion3(t *testing.T) {
	t.Parallel()
	u := startHousehold(t, 2)
	ann, upgraded, old := u.ann, u.nodes[0], u.nodes[1]
	ann.call(old, "PATCH", "/v1/lists/home", `{"sections":["Inside","Outside"]}`)
	ann.call(old, "PATCH", annsBins, `{"assignee":"ann","rotation":["ann","bob"]}`)
	ann.todo(format2, "add home Moved", "mv home 2 other")
	ann.call(old, "POST", "/v1/lists/app/entries", `{"title":"Port","uid":"db/port"}`)
	var target struct{ ID json.RawMessage }
	check(t, json.Unmarshal([]byte(ann.call(old, "POST", "/v1/reminders/targets", `{"kind":"webhook","address":"http://`+old.HTTP+`/hook"}`)), &target))
	restart(t, upgraded, current)
	fill := strings.NewReplacer(" E/", " /v1/lists/home/entries/", "TARGET", strings.Trim(string(target.ID), `"`), "LOCAL", "http://"+old.HTTP).Replace

	var lines []string
	before := ann.everything(old)
	for _, leader := range u.nodes {
		u.lead(leader)
		for _, line := range newRequests {
			if status, answer := ann.ask(upgraded, fill(line)); status != http.StatusConflict || !strings.Contains(answer, `"code":"version"`) {
				t.Errorf("%s while %s leads: %d %s", line, leader.ID, status, answer)
			}
			lines = append(lines, fill(line))
		}
	}
	ann.wantEverything(old, before, false)
	if people := ann.call(old, "GET", "/v1/people", ""); strings.Contains(people, `"eve"`) {
		t.Errorf("a refused request added a person: %s", people)
	}
	for line, want := range newAnswers {
		if status, answer := ann.ask(upgraded, fill(line)); status != want || strings.Contains(answer, `"code":"version"`) {
			t.Errorf("%.80s was answered %d %s, want %d and no refusal for the version", line, status, answer, want)
		}
		lines = append(lines, fill(line))
	}
	wantNewWrites(ann, upgraded, old, lines)
	wantIn(t, ann.call(old, "GET", "/v1/lists/app/trash", ""), "db/port")
	ann.call(upgraded, "POST", "/v1/lists/todoist/import?format=todoist", "TYPE,CONTENT,PRIORITY,INDENT\ntask,Tap,4,1\nnote,"+remark+",,\n", "Content-Type", "text/csv")
	wantIn(t, get[api.Entry](ann, old, "/v1/lists/todoist/entries/1").Notes, remark) // the comment of a file goes into the notes

	for _, n := range u.nodes {
		ann.useNewClient(n)
	}
	u.finish(old)
	ann.addThread(old, annsBins)
	ann.wantThread(upgraded, annsBins, "the upgrade")
}

// useNewClient runs the new todo at a node of a cluster at version 2.
func (p *person) useNewClient(n *localnode.Node) {
	p.t.Helper()
	p.todo(current, "config server "+n.HTTP, "login --name ann")
	p.use(current, n, n.ID)
	p.todo(current, "sections add "+n.ID+" Fruit", "sections add "+n.ID+" Dairy", "export home "+n.ID+".ics", "import copy-"+n.ID+" "+n.ID+".ics", "")
	wantIn(p.t, p.todo(current, "sections "+n.ID), "Fruit", "Dairy")
	wantIn(p.t, p.todo(current, "show home 1"), "Bins")
	wantIn(p.t, p.todo(current, "export home --format json"), "Bins")
	p.todo(current, "trash "+n.ID+" --empty --yes", "rm copy-"+n.ID+" --all --purge --yes")
	for line, code := range map[string]int{
		"skip home 1": 4, "hand-over home 1 bob": 4, "display-name Annie": 1, "news": 1, "reminders language de": 1,
		"comment home 1 Hello": 1, "attach home 1 " + n.ID + ".ics": 1,
	} {
		wantIn(p.t, p.run(code, current, "todo", strings.Fields(line)...), "run a newer todod")
	}
}
