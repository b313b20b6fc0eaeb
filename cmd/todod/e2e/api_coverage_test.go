package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// Three nodes serve two simulated days. Each day must use every route, parameter, body field and enum value, so an untested
// addition to the API fails the test. The leader is killed early on the second day. In the end, all three nodes must hold the same
// data, including every acknowledged write.
func TestE2EAPICoverage_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	g := newGroup(t, 3)
	w := newWalk(g)
	first := &day{walk: w, g: g, name: "one"}
	first.addEntries()
	first.remainingSteps()
	w.wantFullCoverage()
	w.wantSameLists(g.nodes...)

	dead := g.leader()
	second := &day{walk: w, g: g, name: "two"}
	second.addEntries()
	dead.Kill()
	w.nodes = g.others(dead)
	second.remainingSteps()
	w.wantFullCoverage()
	w.wantSameLists(w.nodes...)

	dead.start()
	g.waitReady(dead)
	w.wantSameLists(g.nodes...)
	g.wantSameHashes(g.nodes...)
}

// day simulates a day of requests by users and an operator.
type day struct {
	*walk
	g    *group
	name string
}

// list returns a list name for this day. Its umlaut is sent decomposed and stored composed.
func (d *day) list(name string) string { return name + " u\u0308 day " + d.name }

func (d *day) path(list string, rest ...any) string {
	return strings.TrimSuffix(entriesPath(d.list(list)), "/entries") + fmt.Sprint(rest...)
}

func (d *day) remainingSteps() {
	d.updateEntries()
	d.queries()
	d.batches()
	d.trashAndUndo()
	d.purges()
	d.listSettings()
	d.sections()
	d.keys()
	d.values()
	d.assignees()
	d.comments()
	d.lateChanges()
	d.staleTicks()
	d.postponing()
	d.exportAndImport()
	d.importsOfOtherFiles()
	d.allLists()
	d.quickAdd()
	d.syncAndWatch()
	d.pageAndReminders()
	d.backupAndRestore()
	d.raftLog()
	d.membership()
}

// batches exercises atomic batches.
func (d *day) batches() {
	plan, done := d.list("plan"), d.list("done")
	got := decoded[api.BatchResult](d.walk, d.sendOK("POST", "/v1/batch?tz=Europe/Berlin", fmt.Sprintf(`{"commands":[
		{"op":"add","list":%[1]q,"title":"Party","date":"2030-06-01","time":"18:00","tz":"Europe/Berlin","priority":1,"tags":["fun"],"notes":"in the garden","remind":["-P1D"],"start":"2030-05-01","uid":"party","x":{"d":4}},
		{"op":"add","list":%[1]q,"title":"Invite","parent_of":0},
		{"op":"add","list":%[1]q,"title":"Cake","date":"2018-06-01","repeat":"FREQ=YEARLY","repeat_from":"due"},
		{"op":"add","list":%[1]q,"title":"Music","parent":1,"done":true},
		{"op":"add","list":%[1]q,"title":"Chairs"},
		{"op":"patch","list":%[1]q,"id_of":2,"done":true},
		{"op":"put","list":%[1]q,"id_of":4,"title":"Ten chairs","date":"2019-06-01","repeat":"FREQ=YEARLY","repeat_from":"done"},
		{"op":"copy","list":%[1]q,"id_of":3,"to":%[2]q},
		{"op":"place","list":%[1]q,"id_of":4,"place":{"first":true}},
		{"op":"place","list":%[1]q,"id_of":4,"place":{"last":true}},
		{"op":"place","list":%[1]q,"id_of":4,"place":{"after":1}},
		{"op":"place","list":%[1]q,"id_of":4,"place":{"before":1}}]}`, plan, done)))
	if n := len(got.Results); n != 12 {
		d.t.Errorf("a batch of 12 has %d results", n)
	}
	if cake := got.Results[5].Entry; cake == nil || cake.Date <= "2025-01-01" {
		d.t.Errorf("the cake is next due %+v", cake)
	}
	tag := d.sendOK("GET", d.path("plan", "/entries/4"), "").header.Get("ETag")
	d.sendOK("POST", "/v1/batch", fmt.Sprintf(`{"commands":[{"op":"move","list":%[1]q,"id":4,"to":%[2]q,"if_match":%[3]q},{"op":"delete","list":%[1]q,"id":3},{"op":"delete","list":%[1]q,"id":5}]}`, plan, done, tag))
	d.sendOK("POST", "/v1/batch", fmt.Sprintf(`{"commands":[{"op":"restore","list":%[1]q,"id":3},{"op":"purge","list":%[1]q,"id":5},{"op":"delete_list","list":%[2]q}]}`, plan, d.list("other")))
	d.send(404, "POST", "/v1/batch", fmt.Sprintf(`{"commands":[{"op":"add","list":%[1]q,"title":"never"},{"op":"delete","list":%[1]q,"id":99}]}`, plan))
	d.wantTitles(plan, "Party", "Invite", "Cake")
	d.wantTitles(done, "Music", "Music")
	d.wantTitles(d.list("other"))
}

// trashAndUndo exercises restore, undo and permanent deletion.
func (d *day) trashAndUndo() {
	ctx, plan := d.t.Context(), d.list("plan")
	for id := uint64(1); id <= 3; id += 2 {
		_, err := d.c.DeleteEntry(ctx, plan, id, api.WriteOptions{})
		d.ok(err)
	}
	d.wantTitles(plan) // the party's subtasks were deleted with it
	d.wantPagesOfOne(d.path("plan", "/trash"), "trash", 3)
	d.entry(d.c.RestoreEntry(ctx, plan, 1, api.WriteOptions{}))
	d.sendOK("POST", d.path("plan", "/trash/3/restore"), "")
	d.wantTitles(plan, "Party", "Invite", "Cake")

	d.entry(d.c.PatchEntry(ctx, plan, 2, api.EntryPatch{Title: new("Invite everybody")}, api.WriteOptions{}))
	wrong := d.entry(d.c.PatchEntry(ctx, plan, 2, api.EntryPatch{Title: new("Invite nobody")}, api.WriteOptions{}))
	_, _, err := d.c.Undo(ctx, wrong.Rev, api.WriteOptions{})
	d.ok(err)
	d.wantTitles(plan, "Party", "Invite everybody", "Cake")
	d.wantPagesOfOne(d.path("plan", "/entries/2/history"), "changes", 6)

	d.send(204, "DELETE", d.path("plan", "/entries/3?purge=true"), "")
	_, err = d.c.DeleteEntry(ctx, plan, 2, api.WriteOptions{})
	d.ok(err)
	_, err = d.c.PurgeTrashed(ctx, plan, 2, api.WriteOptions{})
	d.ok(err)
	d.send(404, "POST", d.path("plan", "/trash/2/restore"), "")
	d.wantTitles(plan, "Party")

	d.send(201, "POST", d.path("spare", "/entries?tz=Europe/Paris"), `{"title":"Spare"}`)
	d.send(204, "DELETE", d.path("spare"), "")
	d.sendOK("GET", "/v1/lists?deleted=true", "")
	d.sendOK("POST", d.path("spare", "/restore"), "")
	d.sendOK("PATCH", d.path("spare"), `{"tz":"Europe/Berlin","tz_chosen":true}`)
	d.send(204, "DELETE", d.path("spare", "?purge=false"), "")
	d.sendOK("POST", d.path("spare", "/restore?as=back-"+d.name), "")
	d.sendOK("GET", "/v1/lists/back-"+d.name+"/entries/1", "")
	d.send(204, "DELETE", "/v1/lists/back-"+d.name+"?purge=true", "")
}

// wantPagesOfOne pages through n rows, one at a time, with the same cursors at all consistency levels.
func (d *day) wantPagesOfOne(path, rows string, n int, more ...string) {
	d.t.Helper()
	cursor := ""
	for i := range n {
		query := append([]string{"limit", "1"}, more...)
		if cursor != "" {
			query = append(query, "cursor", cursor)
		}
		var page map[string]json.RawMessage
		d.ok(json.Unmarshal([]byte(d.read(path, query...)), &page))
		cursor = ""
		if next, ok := page["next"]; ok {
			d.ok(json.Unmarshal(next, &cursor))
		}
		var got []json.RawMessage
		d.ok(json.Unmarshal(page[rows], &got))
		if len(got) != 1 || (cursor == "") != (i == n-1) {
			d.t.Fatalf("%s: page %d of %d has %s and the cursor %q", path, i+1, n, page[rows], cursor)
		}
	}
}

// listSettings exercises list names and settings.
func (d *day) listSettings() {
	bob, robert := d.list("bob"), d.list("robert")
	d.sendOK("PATCH", d.path("bob"), fmt.Sprintf(`{"name":%q,"title":"Robert's","colour":"#3366cc","archived":true,"sort":"due,-priority"}`, robert), "Content-Type", "application/merge-patch+json")
	d.wantTitles(bob)
	d.wantTitles(robert, "Dentist", "Shopping")
	l := decoded[api.List](d.walk, d.sendOK("GET", d.path("robert"), ""))
	if l.Entries != 2 || l.Title != "Robert's" || !l.Archived {
		d.t.Errorf("robert is %+v", l)
	}
	d.read(d.path("robert"))
	d.read("/v1/lists")
	d.wantPagesOfOne("/v1/lists", "lists", d.countLists())
	d.wantPagesOfOne("/v1/lists", "lists", 1, "prefix", robert)
	d.send(204, "DELETE", d.path("done"), "")
	d.wantTitles(d.list("done"))
	d.send(404, "DELETE", d.path("done"), "")
}

func (d *day) countLists() (n int) {
	for _, err := range d.c.AllLists(d.t.Context(), "", api.ReadOptions{}) {
		d.ok(err)
		n++
	}
	return n
}

// exportAndImport exports and imports a list in every format.
func (d *day) exportAndImport() {
	home := []string{"Clean the kitchen", "Bins out", "Old bill", "Water the plants"}
	for _, format := range []string{"json", "csv", "todotxt", "ical", "taskwarrior", "todoist"} {
		to, want := "from "+format, home
		if format == "todoist" {
			want = slices.Concat(home[:2], home[3:]) // Todoist files omit done to-dos
		}
		file := d.read(d.path("home", "/export"), "format", format, "tz", "Europe/Berlin")
		path := d.path(to, "/import?tz=Europe/Berlin&format=", format)
		kind := []string{"Content-Type", "application/octet-stream"}
		dry := decoded[api.ImportReport](d.walk, d.sendOK("POST", path+"&dry_run=true", file, kind...))
		real := decoded[api.ImportReport](d.walk, d.sendOK("POST", path, file, kind...))
		again := decoded[api.ImportReport](d.walk, d.sendOK("POST", path, file, kind...))
		if dry.Added != len(want) || real.Added != len(want) || again.Added+again.Changed != 0 {
			d.t.Errorf("%s: %d would be added, %d were, and again %d, with %d changed", format, dry.Added, real.Added, again.Added, again.Changed)
		}
		d.wantTitles(d.list(to), want...)
	}
}

// quickAdd adds quick-add lines in each date order.
func (d *day) quickAdd() {
	for lang, line := range map[string]string{"es": "Leer el 5 de junio de 2030", "fr": "Lire le 5 juin 2030"} {
		read := decoded[api.QuickResult](d.walk, d.sendOK("POST", "/v1/quick", fmt.Sprintf(`{"text":%q,"lang":%q}`, line, lang)))
		added := decoded[api.Entry](d.walk, d.send(201, "POST", d.path("typed", "/entries"), fmt.Sprintf(`{"quick":%q,"lang":%q}`, line, lang)))
		if read.Entry.Date != "2030-06-05" || added.Date != "2030-06-05" {
			d.t.Errorf("%s was read as %q and added as %q", line, read.Entry.Date, added.Date)
		}
	}
	for order, date := range map[string]string{"dmy": "2030-06-05", "mdy": "2030-05-06", "ymd": "2030-05-06"} {
		lang := "en"
		if order == "dmy" {
			lang = "de"
		}
		typed := fmt.Sprintf(`"literal":["tonight"],"date_order":%q,"at":"2030-01-01T09:00:00Z","tz":"Europe/Berlin","lang":%q`, order, lang)
		line := "Read tonight 5/6"
		if order == "ymd" {
			line = "Read tonight 2030/5/6"
		}
		read := decoded[api.QuickResult](d.walk, d.sendOK("POST", "/v1/quick", fmt.Sprintf(`{"text":%q,"date":"2030-01-31",%s}`, line, typed)))
		added := decoded[api.Entry](d.walk, d.send(201, "POST", d.path("typed", "/entries"), fmt.Sprintf(`{"quick":%q,%s}`, line, typed)))
		if read.Entry.Date != date || added.Date != date || added.Title != "Read tonight" {
			d.t.Errorf("%s: %q is read as %+v and added as %+v", order, line, read.Entry, added)
		}
		if order != "ymd" {
			file := "Task,Due\nRead " + order + ",05/06/2030\n"
			d.sendOK("POST", d.path("typed "+order, "/import?format=csv&date_order="+order), file, "Content-Type", "text/csv")
			d.wantTitles(d.list("typed "+order), "Read "+order)
		}
	}
}

// syncAndWatch checks that a client can resume following changes without missing any.
func (d *day) syncAndWatch() {
	ctx, home := d.t.Context(), d.list("home")
	cursor := ""
	for more := true; more; {
		got := decoded[api.Synced](d.walk, d.sendOK("GET", d.path("home", "/sync?limit=2&cursor=", url.QueryEscape(cursor)), ""))
		cursor, more = got.Cursor, got.More
	}
	before := d.index
	e := d.entry(d.c.AddEntry(ctx, home, api.NewEntry{Title: "Sleep"}, api.WriteOptions{}))
	var got api.Synced
	d.ok(json.Unmarshal([]byte(d.read(d.path("home", "/sync"), "cursor", cursor)), &got))
	if len(got.Entries) != 1 || got.Entries[0].ID != e.ID || got.Entries[0].Title != "Sleep" {
		d.t.Errorf("sync: got %+v, want only the entry Sleep", got)
	}
	d.wantTitles(home, "Clean the kitchen", "Bins out", "Water the plants", "Old bill", "Sleep")

	for _, list := range []string{"", home} {
		path := "/v1/events"
		if list != "" {
			path = d.path("home", "/events")
		}
		var c api.Change
		d.ok(json.Unmarshal([]byte(d.firstEvent(path+"?since="+fmt.Sprint(before))), &c))
		d.wantSleepAdded(c)
		for c, err := range d.c.Watch(ctx, list, fmt.Sprint(before)) {
			d.ok(err)
			d.wantSleepAdded(c)
			break
		}
	}
}

func (d *day) wantSleepAdded(c api.Change) {
	d.t.Helper()
	if len(c.Items) != 1 || c.Items[0].Entry == nil || c.Items[0].Entry.Title != "Sleep" {
		d.t.Errorf("got change %+v, want only the entry Sleep", c)
	}
}

// backupAndRestore takes a backup, deletes a list by mistake and restores the backup.
func (d *day) backupAndRestore() {
	ctx, home := d.t.Context(), d.list("home")
	var saved []byte
	for _, level := range []string{"stale", "auto", "linearizable"} {
		b, err := d.c.Backup(ctx, level)
		d.ok(err)
		saved, err = io.ReadAll(b)
		d.ok(err)
		d.ok(b.Close())
	}
	_, err := d.c.DeleteList(ctx, home, api.WriteOptions{})
	d.ok(err)
	d.page(entriesPath(home), nil)
	was := d.sendOK("GET", "/v1/lists", "").header.Get("ETag")
	_, err = d.c.Restore(ctx, bytes.NewReader(saved), int64(len(saved)), true)
	d.ok(err)
	d.wantRestored()
	d.send(410, "GET", "/v1/events", "", "Last-Event-ID", strings.Trim(was, `"`)) // a new epoch
	for _, path := range []string{"/v1/registry", "/v1/registry/" + url.PathEscape(home), "/v1/hash", "/metrics", "/v1/cluster"} {
		for range d.nodes {
			d.sendOK("GET", path, "")
		}
	}
}
