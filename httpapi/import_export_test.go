package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/format"
	"todod/httpapi/internal/wire"
)

const importPath = "/v1/lists/bob/import?format="

// importFile imports a file and returns the report.
func (w *world) importFile(format, file string, header ...string) api.ImportReport {
	w.t.Helper()
	return w.do("POST", importPath+format, file, header...).want(http.StatusOK, "").report()
}

func (a *answer) report() (r api.ImportReport) {
	a.t.Helper()
	if err := json.Unmarshal([]byte(a.body), &r); err != nil {
		a.t.Fatal(err)
	}
	return r
}

// tally summarises a report: added changed left refused skipped.
func tally(r api.ImportReport) string {
	return fmt.Sprintf("%d %d %d %d %d", r.Added, r.Changed, r.Left, r.Refused, r.Skipped)
}

func TestImportAndExport(t *testing.T) {
	w := newWorld(t)
	const file = "title,date,tags,parent,id\nDentist,2018-12-19,health,,7\n=ring,,,7,8\nSon of a later one,,,10,9\nLater,,,,10\n"
	dry := w.importFile("csv&dry_run=true", file)
	if tally(dry) != "4 0 0 0 0" || !dry.DryRun || dry.Rev != 0 || len(dry.Lines) != 4 {
		t.Errorf("the dry run gave %+v, want 4 added and no write", dry)
	}
	w.do("GET", "/v1/lists/bob", "").problem(api.CodeNotFound, "")
	first := w.importFile("csv", file)
	if tally(first) != "4 0 0 0 0" || first.Lines[1].Line != 3 || first.Lines[1].ID != 2 || first.Rev == 0 {
		t.Errorf("the import gave %+v, want 4 added, with line 3 as entry 2", first)
	}
	for id, parent := range map[int]uint64{1: 0, 2: 1, 3: 4, 4: 0} {
		var e api.Entry
		w.do("GET", "/v1/lists/bob/entries/"+strconv.Itoa(id), "").want(http.StatusOK, "").decode(&e)
		if e.Parent != parent {
			t.Errorf("the parent of %d is %d, want %d", id, e.Parent, parent)
		}
	}
	again := w.importFile("csv", file)
	if tally(again) != "0 0 4 0 0" || again.Rev != 0 {
		t.Errorf("the same file again: %+v", again)
	}
	changed := w.importFile("csv", strings.Replace(file, ",7\n", ",7\nNew,,,,\n", 1)+"Dentist,2018-12-20,,,\n")
	if tally(changed) != "2 0 4 0 0" {
		t.Errorf("a file with two lines more: %+v", changed)
	}
}

// An export depends only on its list. The same rev gives the same bytes, as its strong ETag promises.
func TestExportIsDeterministic(t *testing.T) {
	w := newWorld(t)
	w.importFile("csv", "title,date\nDentist,2018-12-19\nBread,\n")
	for _, f := range format.Names() {
		path := "/v1/lists/bob/export?format=" + f
		first := w.do("GET", path, "").want(http.StatusOK, "")
		tag := first.header.Get("ETag")
		w.add("ann", "another list", "")
		w.do("GET", path, "").want(http.StatusOK, first.body[:len(first.body)-1]).has("ETag", tag)
		w.do("GET", path, "", "If-None-Match: "+tag).want(http.StatusNotModified, "")
		w.do("GET", path, "", "If-Match: "+tag).want(http.StatusOK, "")
		w.add("bob", f, "")
		w.do("GET", path, "", "If-Match: "+tag).problem(api.CodePrecondition, "")
	}
}

// In every format, importing an export leaves the source list unchanged and reproduces it in another list. A second import
// changes nothing.
func TestExportImportRoundTrip(t *testing.T) {
	w := newWorld(t)
	w.importFile("json", `[{"id":1,"title":"Dentist, \"upstairs\"","date":"2026-12-19","time":"09:30","tz":"Europe/Berlin","priority":1,"tags":["health","home"],
		"notes":"bring\ncard","repeat":"FREQ=YEARLY;UNTIL=20301231","remind":["-PT15M"],"x":{"b":1,"a":{"ical":[]}}},
		{"id":2,"title":"=1+1 @home due:2026-01-01","parent":3},{"id":3,"title":"x","done":true,"uid":"u 3"},{"id":4,"title":"over","parent":2}]`)
	w.add("bob", "added by hand", "2018-12-19")
	w.patchBob(1, `{"done":true}`) // the series stays open, and has a last tick
	for _, f := range []string{"json", "csv", "todotxt", "ical", "taskwarrior"} {
		file := w.do("GET", "/v1/lists/bob/export?format="+f, "").want(http.StatusOK, "").has("Content-Type", format.Find(f).Type).
			has("Content-Disposition", `attachment; filename="list`+format.Find(f).Suffix+`"; filename*=UTF-8''bob`+format.Find(f).Suffix).body
		if r := w.importFile(f, file); tally(r) != "0 0 5 0 0" {
			t.Errorf("%s into its own list: %+v\n%s", f, r, file)
		}
		into := "/v1/lists/" + f + "/import?format=" + f
		if r := w.do("POST", into, file).want(http.StatusOK, "").report(); tally(r) != "5 0 0 0 0" {
			t.Errorf("%s into a new list: %+v\n%s", f, r, file)
		}
		if r := w.do("POST", into, file).want(http.StatusOK, "").report(); tally(r) != "0 0 5 0 0" {
			t.Errorf("%s again: %+v", f, r)
		}
		if f != "todotxt" {
			w.sameEntries("bob", f, f == "json" || f == "csv")
		}
	}
}

// Todoist derives the parent of a subtask from the preceding rows.
func TestTodoistHierarchyAndTaskwarriorZone(t *testing.T) {
	w := newWorld(t)
	w.importFile("json", `[{"id":1,"title":"a"},{"id":2,"title":"c"},{"id":3,"title":"b","parent":1},{"id":4,"title":"d","parent":2}]`)
	file := w.do("GET", "/v1/lists/bob/export?format=todoist", "").want(http.StatusOK, "").body
	if r := w.do("POST", "/v1/lists/t/import?format=todoist", file).want(http.StatusOK, "").report(); tally(r) != "4 0 0 0 0" {
		t.Errorf("importing the export gave %+v, want 4 added", r)
	}
	var page api.Entries
	w.do("GET", "/v1/lists/t/entries", "").want(http.StatusOK, "").decode(&page)
	for i, want := range []string{"a 0", "b 1", "c 0", "d 3"} {
		if e := page.Entries[i]; fmt.Sprint(e.Title, " ", e.Parent) != want {
			t.Errorf("%d is %+v, want %s", i, e, want)
		}
	}
	if r := w.do("POST", "/v1/lists/t/import?format=todoist", file).want(http.StatusOK, "").report(); tally(r) != "0 0 4 0 0" {
		t.Errorf("again: %+v", r)
	}
	// A Taskwarrior timestamp at midnight in the file's zone becomes a date.
	w.do("POST", "/v1/lists/w/import?format=taskwarrior&tz=Europe/Berlin", `[{"uuid":"u","description":"a","due":"20261218T230000Z"}]`).want(http.StatusOK, "")
	w.do("GET", "/v1/lists/w/entries", "").want(http.StatusOK, "").decode(&page)
	if e := page.Entries[0]; e.Date != "2026-12-19" || e.Time != "" {
		t.Errorf("the task became %+v, want 2026-12-19 without a time", e)
	}
	if out := w.do("GET", "/v1/lists/w/export?format=taskwarrior&tz=Europe/Berlin", "").want(http.StatusOK, "").body; !strings.Contains(out, `"due":"20261218T230000Z"`) {
		t.Errorf("the export is %s, want the due time that was imported", out)
	}
	w.do("POST", "/v1/lists/w/import?format=taskwarrior&tz=Mars", "[]").problem(api.CodeInvalid, "not_applied", "tz")
}

// sameEntries checks that two lists agree in all settable fields, ignoring ids. With whole, they agree in every field
// that does not belong to the list, including those that todod gains later.
func (w *world) sameEntries(a, b string, whole bool) {
	w.t.Helper()
	var lists [2]api.Entries
	for i, list := range []string{a, b} {
		w.do("GET", "/v1/lists/"+list+"/export?format=json", "").want(http.StatusOK, "").decode(&lists[i])
	}
	if len(lists[0].Entries) != len(lists[1].Entries) {
		w.t.Fatalf("%d and %d entries", len(lists[0].Entries), len(lists[1].Entries))
	}
	for i := range lists[0].Entries {
		x, y := &lists[0].Entries[i], &lists[1].Entries[i]
		same := x.Title == y.Title && x.Date == y.Date && x.Done == y.Done && x.Parent == y.Parent && x.Notes == y.Notes && x.Repeat == y.Repeat &&
			x.Due == y.Due && fmt.Sprint(x.Tags, x.Remind, x.Priority) == fmt.Sprint(y.Tags, y.Remind, y.Priority) && wire.SameJSON(string(x.X), string(y.X)) && x.UID == y.UID
		if whole {
			y.List, y.Rev, y.ETag, y.Created, y.Updated = x.List, x.Rev, x.ETag, x.Created, x.Updated
			want, _ := json.Marshal(x)
			got, _ := json.Marshal(y)
			same = same && wire.SameJSON(string(want), string(got))
		}
		if !same {
			w.t.Errorf("%s has\n%+v, %s\n%+v", a, *x, b, *y)
		}
	}
}

// Errors are reported by line, and everything else is imported.
func TestImportReports(t *testing.T) {
	w := newWorld(t)
	r := w.importFile("csv", "title,date,time,uid,cost,parent\nGood,,,a,p,\n,2030-01-07,,b,,\nBad date,2026-02-30,,c,,\nNo date,,09:30,d,,\nGood,,,a,,\nCopied,,,a,,\nOrphan,,,e,,99\n")
	if tally(r) != "6 0 0 1 0" || fmt.Sprint(r.Remarks) != `[columns that have no place here were left out: "cost"]` {
		t.Errorf("the import gave %+v, want 6 added, 1 refused and a remark on the column cost", r)
	}
	want := []string{"2 added", "3 added it has no title", `4 added date "2026-02-30" was left out: it was not understood; the notes have these words`,
		`5 added "09:30" was left out: it needs a date; the notes have these words`, "6 refused the file has this to-do twice: line 2 is the same", "7 added it got a new uid: line 2 has the same", "8 added " + "its parent is neither in the file nor in the list: it was left without one"}
	for i, l := range r.Lines {
		got := strings.TrimSpace(fmt.Sprint(l.Line, " ", l.Did, " ", strings.Join(l.Remarks, "; ")))
		if i >= len(want) || got != want[i] {
			t.Errorf("line %d: %s", i, got)
		}
	}
	// Fields that the file lacks stay unchanged.
	w.do("PATCH", "/v1/lists/bob/entries/1", `{"notes":"mine","date":"2026-12-19"}`).want(http.StatusOK, "")
	if r := w.importFile("csv", "uid,title\na,Better\n"); tally(r) != "0 1 0 0 0" {
		t.Errorf("a file with a new title gave %+v, want 1 changed", r)
	}
	var e api.Entry
	w.do("GET", "/v1/lists/bob/entries/1", "").want(http.StatusOK, "").decode(&e)
	if e.Title != "Better" || e.Notes != "mine" || e.Date != "2026-12-19" {
		t.Errorf("the entry is %+v, want the title Better with its notes and date kept", e)
	}
	// The list refuses excessive depth and cycles.
	w.importFile("json", `[{"id":1,"uid":"1","title":"1"},{"id":2,"uid":"2","title":"2","parent":1},{"id":3,"uid":"3","title":"3","parent":2},{"id":4,"uid":"4","title":"4","parent":3},
		{"id":5,"uid":"5","title":"5","parent":4}]`)
	if r := w.importFile("json", `[{"id":1,"uid":"1","title":"1","parent":3},{"id":3,"uid":"3","title":"3","parent":1},{"id":6,"uid":"6","title":"6","parent":7},{"id":7,"uid":"7","title":"7"}]`); r.Refused+r.Added+r.Changed+r.Left != 4 || len(r.Lines) != 4 {
		t.Errorf("a file with a cycle gave %+v, want each of its 4 lines counted and reported", r)
	}
}

// After a fatal fault, the preceding entries are imported and the response reports them.
func TestImportFatalErrors(t *testing.T) {
	w := newWorld(t)
	a := w.do("POST", importPath+"json", `[{"title":"a"},{"title":"b"} {`).problem(api.CodeInvalid, "applied", "line 1")
	var p api.Problem
	a.decode(&p)
	if p.Import == nil || tally(*p.Import) != "2 0 0 0 0" || !strings.Contains(p.Detail, "2 entries were added") {
		t.Errorf("the problem is %+v, want it to report the 2 entries that were added", p)
	}
	w.do("POST", importPath+"json", "hello").problem(api.CodeInvalid, "not_applied", "line 1: the file must be JSON")
	w.do("POST", "/v1/lists/bob/import", "Bread\nMilk\n").problem(api.CodeInvalid, "not_applied", "plain text", "todotxt")
	w.do("POST", "/v1/lists/bob/import", "%PDF-1.7\n").problem(api.CodeInvalid, "not_applied", "a PDF")
	w.do("POST", importPath+"csv", "title,date\na,5/6/2030\n").problem(api.CodeInvalid, "not_applied", "line 2", "date_order", "--date-order")
	w.do("POST", importPath+"csv&date_order=ymd", "").problem(api.CodeInvalid, "not_applied", "date_order must be dmy or mdy")
	w.do("POST", importPath+"xml", "").problem(api.CodeInvalid, "not_applied", "format must be")
	w.do("POST", importPath+"csv&dry_run=1", "").problem(api.CodeInvalid, "not_applied", "dry_run")
	w.do("POST", importPath+"json", "[]", "Content-Encoding: gzip").problem(api.CodeMediaType, "not_applied")
	w.do("GET", "/v1/lists/none/export?format=csv", "").problem(api.CodeNotFound, "")
	w.do("GET", "/v1/lists/bob/export", "").problem(api.CodeInvalid, "", "format")
	w.do("HEAD", "/v1/lists/bob/export?format=ical", "").want(http.StatusOK, "").has("Content-Type", "text/calendar; charset=utf-8")
}

// 2,500 entries make three parts and three revs. An import interrupted in the second part resumes with the same key.
func TestImportInParts(t *testing.T) {
	w := newWorld(t)
	var file strings.Builder
	for i := range 2500 {
		fmt.Fprintf(&file, "entry %d\n", i)
	}
	w.node.set(func(g *groupState) { g.failAfter = 1 })
	const key = "Idempotency-Key: 0123456789abcdef"
	var p api.Problem
	w.do("POST", importPath+"todotxt", file.String(), key).problem(api.CodeNoLeader, "applied").decode(&p)
	if p.Import == nil || p.Import.Added != 1000 {
		t.Errorf("the interrupted import reports %+v, want 1000 added", p.Import)
	}
	w.node.set(func(g *groupState) { g.failAfter = 0 })
	if r := w.importFile("todotxt", file.String(), key); tally(r) != "1500 0 1000 0 0" || r.Rev != 3 || len(r.Lines) != 2500 {
		t.Errorf("%s, rev %d", tally(r), r.Rev)
	}
	out := w.do("GET", "/v1/lists/bob/export?format=todotxt", "").want(http.StatusOK, "").body
	if n := strings.Count(out, "\n"); n != 2500 {
		t.Errorf("%d lines", n)
	}
}

// If the list changes between planning and writing, the part is planned again. Nothing is duplicated, and data that the file does
// not mention is kept.
func TestImportDuringConcurrentWrites(t *testing.T) {
	w := newWorld(t)
	w.importFile("csv", "uid,title\na,A\n")
	w.node.set(func(g *groupState) {
		g.beforeWrite = func() {
			w.do("PATCH", "/v1/lists/bob/entries/1", `{"notes":"theirs","title":"Theirs"}`).want(http.StatusOK, "")
			w.do("POST", "/v1/lists/bob/entries", `{"title":"B","uid":"b"}`).want(http.StatusCreated, "")
		}
	})
	if r := w.importFile("csv", "uid,title\na,Mine\nb,B\nc,C\n"); tally(r) != "1 1 1 0 0" {
		t.Errorf("the import gave %+v, want 1 added, 1 changed and 1 left", r)
	}
	var page api.Entries
	w.do("GET", "/v1/lists/bob/entries", "").want(http.StatusOK, "").decode(&page)
	if len(page.Entries) != 3 || page.Entries[0].Title != "Mine" || page.Entries[0].Notes != "theirs" {
		t.Errorf("the list has %+v, want 3 entries, the first with the file's title and the other writer's notes", page.Entries)
	}
	w.node.set(func(g *groupState) {
		g.beforeWrite = func() { w.do("DELETE", "/v1/lists/bob", "").want(http.StatusNoContent, "") }
	})
	if r := w.importFile("csv", "uid,title\na,Again\nb,B\nc,C\n"); tally(r) != "3 0 0 0 0" {
		t.Errorf("import into a deleted list: got %+v, want 3 added", r)
	}
}

func TestTransfersAreBounded(t *testing.T) {
	w := newWorld(t)
	var leave func()
	for range maxTransfers {
		leave, _ = w.srv.transfers.enter("")
	}
	w.do("POST", importPath+"json", "[]").problem(api.CodeOverloaded, "not_applied")
	w.do("GET", "/v1/lists/bob/export?format=json", "").problem(api.CodeOverloaded, "")
	for range maxTransfers {
		leave()
	}
	w.do("POST", importPath+"json", "[]").want(http.StatusOK, "")
}

// RFC 8187 allows neither : nor = nor @ in a value.
func TestExportEscapesItsFileName(t *testing.T) {
	w := newWorld(t)
	const path = "/v1/lists/Work:%20a=b@c+d"
	w.do("POST", path+"/entries", `{"title":"x"}`)
	w.do("GET", path+"/export?format=csv", "").has("Content-Disposition", `attachment; filename="list.csv"; filename*=UTF-8''Work%3A%20a%3Db%40c%2Bd.csv`)
}
