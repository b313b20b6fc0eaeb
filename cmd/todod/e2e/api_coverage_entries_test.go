package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"todod/httpapi/api"
)

// addEntries checks that the nodes are up and adds to-dos in every supported way.
func (d *day) addEntries() {
	ctx := d.t.Context()
	for range d.nodes {
		d.ok(d.c.Live(ctx))
		d.ok(d.c.Ready(ctx))
	}
	d.sendOK("GET", "/", "")
	d.sendOK("GET", "/phone.svg", "")
	d.sendOK("POST", "/qr.txt", "https://todo.example/", "Content-Type", "text/plain")
	d.send(404, "GET", "/screens.js?v=0", "")
	d.send(404, "GET", "/main.js?v=0", "")
	const shell = "/shell?script=linked" // it names its node, so only that node has the same ETag
	same := d.next()
	d.sendTo(same, 304, "GET", shell, "", "If-None-Match", d.sendTo(same, 200, "GET", shell, "").header.Get("ETag"))
	for _, page := range []string{"upcoming", "mine", "lists", "list/bob", "list/bob/1", "search", "filter", "trash", "group", "settings/import", "first-account", "shell"} {
		d.sendOK("GET", "/"+page, "", "Accept", "text/html")
	}
	for _, path := range []string{"/openapi.json", "/docs", "/sw.js", "/main.js", "/screens.js", "/icon.svg", "/icon-180.png", "/icon-192.png", "/icon-512.png", "/manifest.webmanifest"} {
		d.send(304, "GET", path, "", "If-None-Match", d.sendOK("GET", path, "").header.Get("ETag"))
	}

	bob := d.list("bob")
	form := url.Values{"list": {bob}, "date": {"2018-12-19"}, "title": {"Dentist"}}
	d.sendOK("POST", "/add_entry", form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
	form.Set("title", "Shopping")
	d.sendOK("POST", "/add_entry?"+form.Encode(), "")
	if got := d.read("/entries", "list", bob, "date", "2018-12-19"); got != "2018-12-19 Dentist\n2018-12-19 Shopping" {
		d.t.Errorf("bob has %q", got)
	}
	d.wantTitles(bob, "Dentist", "Shopping")

	home := d.list("home")
	clean := d.entry(d.c.AddEntry(ctx, home, api.NewEntry{Title: "Clean the kitchen", Date: "2099-03-01", More: api.More{Priority: 1, Tags: []string{"home", "Küche"},
		Notes: "The oven, too.", UID: "clean", X: json.RawMessage(`{"colour":"red"}`)}}, api.WriteOptions{}))
	bins := d.entry(d.c.AddEntry(ctx, home, api.NewEntry{Title: "Bins", Date: "2018-12-17", More: api.More{Time: "07:00", TZ: "Europe/Berlin", Repeat: "FREQ=WEEKLY;BYDAY=MO",
		RepeatFrom: "due", Remind: []string{"-PT15M"}, Parent: clean.ID}}, api.WriteOptions{IfNoneMatch: `"0.1"`}))
	d.entry(d.c.AddEntry(ctx, home, api.NewEntry{Title: "Water the plants", Date: "2018-12-20", More: api.More{Start: "2018-12-01", Repeat: "FREQ=DAILY;INTERVAL=3", RepeatFrom: "done"}}, api.WriteOptions{}))
	d.entry(d.c.AddEntry(ctx, home, api.NewEntry{Title: "Old bill", Date: "2018-01-01", Done: true}, api.WriteOptions{}))
	key := "the-key-of-milk-of-day-" + d.name
	milk := `{"title":"Milk"}`
	for i, replayed := range []string{"", "true", "true"} {
		a := d.send(201, "POST", entriesPath(home), milk, "Idempotency-Key", key, "Prefer", "wait=3")
		if a.header.Get("Idempotency-Replayed") != replayed {
			d.t.Errorf("try %d of a write with a key has replayed %q", i, a.header.Get("Idempotency-Replayed"))
		}
	}
	d.wantTitles(home, "Clean the kitchen", "Bins", "Water the plants", "Old bill", "Milk")
	if due := bins.Due; due != "2018-12-17T07:00:00+01:00" {
		d.t.Errorf("the bins are due %s", due)
	}
}

// updateEntries completes, changes and reorders to-dos, singly and in bulk.
func (d *day) updateEntries() {
	ctx, home, shop := d.t.Context(), d.list("home"), d.list("shop")
	_, meta, err := d.c.Entry(ctx, home, 2, api.ReadOptions{})
	d.ok(err)
	d.read(d.path("home", "/entries/2"))

	// Completing a repeating to-do by PUT or PATCH advances its date. The old ETag cannot complete it again.
	e := decoded[api.Entry](d.walk, d.sendOK("PUT", d.path("home", "/entries/2?tz=Europe/Berlin"), `{"title":"Bins","date":"2018-12-17","done":true,"time":"07:00","tz":"Europe/Berlin",
		"priority":2,"tags":["home"],"notes":"n","parent":1,"repeat":"FREQ=WEEKLY;BYDAY=MO","repeat_from":"due","remind":["-PT15M"],"start":"2020-01-01","uid":"bins","x":{"a":1}}`, "If-Match", `"0.7", `+meta.ETag))
	if e.Done || e.Date <= "2025-01-01" { // its first Monday after today
		d.t.Errorf("completed by PUT: got %+v, want it open with a later date", e)
	}
	d.send(412, "PATCH", d.path("home", "/entries/2"), `{"done":true}`, "If-Match", `"1.1"`)
	d.sendOK("PUT", d.path("home", "/entries/3"), `{"title":"Water the plants","date":"2018-12-20","repeat":"FREQ=DAILY;INTERVAL=3","repeat_from":"done"}`)
	e = decoded[api.Entry](d.walk, d.sendOK("PATCH", d.path("home", "/entries/2?tz=Asia/Tokyo"), `{"title":"Bins out","done":true,"date":"2018-12-31","time":"06:30","tz":"Europe/Berlin",
		"priority":3,"tags":["home","street"],"notes":"brown, blue","parent":1,"repeat":"FREQ=WEEKLY;BYDAY=MO","repeat_from":"due","remind":["-PT30M"],"start":"2020-01-01","uid":"bins","x":{"b":2}}`,
		"Content-Type", "application/merge-patch+json"))
	if e.Done || e.Date <= "2025-01-01" {
		d.t.Errorf("completed by PATCH: got %+v, want it open with a later date", e)
	}
	e = d.entry(d.c.PatchEntry(ctx, home, 2, api.EntryPatch{Date: new("2019-01-07")}, api.WriteOptions{}))
	if e.Due != "2019-01-07T06:30:00+01:00" {
		d.t.Errorf("the bins are due %s", e.Due)
	}
	done := true
	e = d.entry(d.c.PatchEntry(ctx, home, 3, api.EntryPatch{Done: &done, RepeatFrom: new("done")}, api.WriteOptions{TZ: "Asia/Tokyo"}))
	if e.Done || e.Date <= "2025-01-01" {
		d.t.Errorf("completed by the Go client: got %+v, want it open with a later date", e)
	}

	for _, place := range []api.Place{{Last: true}, {First: true}, {Before: 4}, {After: 5}} {
		d.entry(d.c.PlaceEntry(ctx, home, 3, place, api.WriteOptions{}))
	}
	d.page(entriesPath(home), []string{"sort", "order"}, "Clean the kitchen", "Bins out", "Old bill", "Milk", "Water the plants")

	d.entry(d.c.CopyEntry(ctx, home, 1, shop, api.WriteOptions{}))
	moved := d.entry(d.c.MoveEntry(ctx, home, 5, shop, api.WriteOptions{}))
	if p := d.send(410, "GET", d.path("home", "/entries/5"), "").problem(); p.Current == nil || p.Current.ID != moved.ID || p.Current.List != moved.List {
		d.t.Errorf("old id of a moved entry: got %+v, want a reference to %s %d", p, moved.List, moved.ID)
	}
	d.wantTitles(home, "Clean the kitchen", "Bins out", "Water the plants", "Old bill")
	d.wantTitles(shop, "Clean the kitchen", "Bins out", "Milk")
	d.bulk()
}

// bulk exercises every bulk operation.
func (d *day) bulk() {
	shop, other := d.list("shop"), d.list("other")
	for _, title := range []string{"Eggs", "Flour", "Salt", "Yeast"} {
		d.entry(d.c.AddEntry(d.t.Context(), shop, api.NewEntry{Title: title}, api.WriteOptions{}))
	}
	for _, b := range []struct {
		ids  string
		body string
	}{
		{"[4]", `{"filter":"Eggs","op":"patch","title":"Six eggs","date":"2020-02-02","done":true,"time":"10:00","tz":"Europe/Berlin","start":"2020-02-01","priority":5,"tags":["baking"],"notes":"fresh",
			"parent":3,"repeat":"FREQ=MONTHLY","repeat_from":"done","remind":["-PT1H"],"x":{"c":3}}`},
		{"[5]", `{"filter":"Flour","op":"patch","date":"2020-02-02","repeat":"FREQ=MONTHLY","repeat_from":"due"}`},
		{"[5 6 7]", `{"filter":"id>=5","op":"patch","add_tags":["bread"],"dry_run":true}`},
		{"[5 6 7]", `{"filter":"id>=5","op":"patch","add_tags":["bread"]}`},
		{"[6]", `{"filter":"#bread & salt","op":"patch","remove_tags":["bread"]}`},
		{"[5 7]", `{"filter":"#bread","op":"copy","to":"` + other + `"}`},
		{"[7]", `{"filter":"#bread & yeast","op":"move","to":"` + other + `"}`},
		{"[6]", `{"filter":"salt","op":"delete"}`},
	} {
		got := decoded[api.BulkResult](d.walk, d.sendOK("POST", d.path("shop", "/bulk?tz=Europe/Berlin"), b.body))
		if fmt.Sprint(got.IDs) != b.ids {
			d.t.Errorf("bulk %s: got ids %v, want %s", b.body, got.IDs, b.ids)
		}
	}
	d.send(400, "POST", d.path("shop", "/bulk"), `{"filter":"id>=1","op":"patch","uid":"of all"}`) // uids must be unique

	// A delete spares a done to-do with an open subtask, which is Six eggs.
	d.sendOK("POST", d.path("shop", "/bulk"), `{"filter":"Milk","op":"patch","done":true}`)
	spared := decoded[api.BulkResult](d.walk, d.sendOK("POST", d.path("shop", "/bulk"), `{"filter":"id=3","op":"delete"}`))
	if fmt.Sprint(spared.IDs, spared.Kept) != "[] [3]" {
		d.t.Errorf("the delete gave %+v, want that it keeps 3", spared)
	}
	move := fmt.Sprintf(`{"filter":"id=3","op":"move","to":%q,"dry_run":true}`, d.list("other"))
	if plan := decoded[api.BulkResult](d.walk, d.sendOK("POST", d.path("shop", "/bulk"), move)); plan.Subtasks != 1 {
		d.t.Errorf("the move gave %+v, want that 1 subtask goes along", plan)
	}
	d.sendOK("POST", d.path("shop", "/bulk"), `{"filter":"Milk","op":"patch","done":false}`)

	d.wantTitles(shop, "Clean the kitchen", "Bins out", "Milk", "Six eggs", "Flour")
	d.wantTitles(other, "Flour", "Yeast", "Yeast")
}

// queries queries one list and all lists with every parameter.
func (d *day) queries() {
	home := d.list("home")
	all := []string{"prefix", "home"}
	for _, try := range []struct {
		query  string
		titles []string
	}{
		{"date=2099-03-01", []string{"Clean the kitchen"}},
		{"from=2018-01-01&to=2019-12-31", []string{"Old bill", "Bins out"}},
		{"done=true", []string{"Old bill"}},
		{"overdue=true", []string{"Bins out"}},
		{"due=<2019-02-01&sort=-due", []string{"Bins out", "Old bill"}},
		{"tag=kuche", []string{"Clean the kitchen"}},
		{"priority=<4&sort=-priority", []string{"Bins out", "Clean the kitchen"}},
		{"q=OVEN", []string{"Clean the kitchen"}},
		{"has=notes,tag,parent", []string{"Bins out"}},
		{"parent=1", []string{"Bins out"}},
		{"filter=done | %23street&tz=Europe/Berlin", []string{"Bins out", "Old bill"}},
	} {
		query := d.query(try.query)
		d.page(entriesPath(home), query, try.titles...)
		d.page("/v1/entries", append(query, "prefix", home), try.titles...)
	}
	for _, at := range []struct {
		path  string
		query []string
	}{{entriesPath(home), nil}, {"/v1/entries", []string{"prefix", home}}} {
		cursor := d.page(at.path, append(at.query, "limit", "2", "sort", "title", "fields", "id,title"), "Bins out", "Clean the kitchen")
		d.page(at.path, append(at.query, "limit", "2", "sort", "title", "fields", "id,title", "cursor", cursor), "Old bill", "Water the plants")
	}
	d.read("/v1/entries", all...)
	d.read("/v1/entries/outlook", "tz", "Europe/Berlin")
	d.page("/v1/search", []string{"q", "küche KIT", "list", home, "done", "false", "limit", "5"}, "Clean the kitchen")
	found, _, err := d.c.Search(d.t.Context(), api.SearchQuery{Text: "the", List: home, Limit: 1}, api.ReadOptions{})
	d.ok(err)
	d.read("/v1/search", "q", "the", "list", home, "cursor", found.Next)
	d.page("/v1/search", []string{"q", "old bill", "list", home, "done", "true"}, "Old bill")
	tag := d.sendOK("GET", entriesPath(home), "").header.Get("ETag")
	d.send(304, "GET", entriesPath(home), "", "If-None-Match", tag)
}

func (d *day) query(text string) (query []string) {
	for part := range strings.SplitSeq(text, "&") {
		name, value, _ := strings.Cut(part, "=")
		value, err := url.QueryUnescape(value)
		d.ok(err)
		query = append(query, name, value)
	}
	return query
}
