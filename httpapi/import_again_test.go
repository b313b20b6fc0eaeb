package httpapi

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

// brief describes the entries in an answer: "x Milk @Aldi #tag (notes)", with the date, the assignee and the parent if there are any.
func brief(a *answer) string {
	var page api.Entries
	a.want(http.StatusOK, "").decode(&page)
	var all []string
	for _, e := range page.Entries {
		mark := ""
		if e.Done {
			mark = "x"
		}
		text := fmt.Sprintf("%s %s %s @%s #%s (%s) >%s ^%d", mark, e.Title, e.Date, e.Section, strings.Join(e.Tags, "#"), e.Notes, e.Assignee, e.Parent)
		text = strings.NewReplacer(" @ ", " ", " ^0", "").Replace(text)
		for _, empty := range []string{" # ", " () ", " > "} {
			text = strings.Replace(text+" ", empty, " ", 1)
		}
		all = append(all, strings.Join(strings.Fields(text), " "))
	}
	return strings.Join(all, " / ")
}

// imports imports a file into the list bob. It checks the counts, the entries afterwards, and parts of the remarks.
func (w *world) imports(query, file, counts, entries string, remarks ...string) api.ImportReport {
	w.t.Helper()
	r := w.do("POST", "/v1/lists/bob/import?"+query, file).want(http.StatusOK, "").report()
	if got := brief(w.do("GET", "/v1/lists/bob/entries", "")); tally(r) != counts || got != entries {
		w.t.Errorf("%q\ngot  %s: %s\nwant %s: %s\n%+v", file, tally(r), got, counts, entries, r.Lines)
	}
	for _, remark := range remarks {
		if !strings.Contains(fmt.Sprint(r.Lines), remark) {
			w.t.Errorf("no remark has %s: %+v", remark, r.Lines)
		}
	}
	return r
}

func (w *world) patchBob(id int, patch string) {
	w.t.Helper()
	w.do("PATCH", fmt.Sprint("/v1/lists/bob/entries/", id), patch).want(http.StatusOK, "")
}

func TestSecondImportReplacesOnlyWhatTheFileChanged(t *testing.T) {
	w := newWorld(t)
	const file = "Task,Done,Due,Notes,Repeat\nMilk,no,,oat,\nVet,no,2431-03-04,cat,\nBins,no,2431-03-04,,daily\n"
	w.imports("", file, "3 0 0 0 0", "Milk (oat) / Vet 2431-03-04 (cat) / Bins 2431-03-04")
	w.patchBob(1, `{"done":true,"title":"Oat milk"}`)
	w.patchBob(2, `{"date":"2431-04-01","notes":null}`)
	w.patchBob(3, `{"done":true}`)
	const worked = "x Oat milk (oat) / Vet 2431-04-01 / Bins 2431-03-05"
	if r := w.imports("", file, "0 0 3 0 0", worked, `kept in "Oat milk", though the file differs: title, done`, "differs: date, notes"); r.Rev != 0 || r.Kept != 3 {
		t.Errorf("the second import gave %+v, want no write and 3 kept", r)
	}
	changed := strings.Replace(file, "oat", "soy", 1)
	w.imports("dry_run=true", changed, "0 1 2 0 0", worked, `replaced in "Oat milk": notes (was "oat")`)
	r := w.imports("", changed, "0 1 2 0 0", strings.Replace(worked, "(oat)", "(soy)", 1))
	w.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, r.Rev)).want(http.StatusOK, "")
	w.imports("", file, "0 0 3 0 0", worked) // the undo brought the first hashes back
	w.imports("overwrite=true", file, "0 3 0 0 0", "Milk (oat) / Vet 2431-03-04 (cat) / Bins 2431-03-04", "done (was done)")
}

// If the file and the list got the same change, the hash follows, so that the list can go back alone.
func TestImportRemembersAChangeThatTheListHadAlready(t *testing.T) {
	w := newWorld(t)
	w.imports("", "- [ ] Milk", "1 0 0 0 0", "Milk")
	w.patchBob(1, `{"done":true}`)
	w.imports("", "- [x] Milk", "0 0 1 0 0", "x Milk")
	w.patchBob(1, `{"done":false}`)
	w.imports("", "- [x] Milk", "0 0 1 0 0", "Milk")
}

func TestSecondImportKeepsAScheduleWhole(t *testing.T) {
	w := newWorld(t)
	w.imports("", "uid,title,date,time\na,Vet,2431-03-04,\n", "1 0 0 0 0", "Vet 2431-03-04")
	w.patchBob(1, `{"date":null}`)
	w.imports("", "uid,title,date,time\na,Cat,2431-03-04,09:00\n", "0 1 0 0 0", "Cat", "differs: date, time")
}

func TestSecondImportKeepsParents(t *testing.T) {
	w := newWorld(t)
	const file = "uid,Task,Parent\na,Early,Trip\nb,Trip,\nc,Late,Trip\nd,Tax,\n"
	w.imports("", file, "4 0 0 0 0", "Early ^2 / Trip / Late ^2 / Tax")
	w.patchBob(1, `{"parent":null}`)
	w.patchBob(3, `{"parent":4}`)
	w.imports("", file, "0 0 4 0 0", "Early / Trip / Late ^4 / Tax")
	w.imports("", strings.Replace(file, "Early,Trip", "Early,Tax", 1), "0 1 3 0 0", "Early ^4 / Trip / Late ^4 / Tax")
}

func TestSecondImportLeavesTheTrashAlone(t *testing.T) {
	w := newWorld(t)
	const file = "- [ ] Trip\n  - [ ] Pack\n- [ ] Tax\n- [ ] Milk\n"
	r := w.imports("", file, "4 0 0 0 0", "Trip / Pack ^1 / Tax / Milk")
	w.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, r.Rev)).want(http.StatusOK, "")
	w.imports("", file, "4 0 0 0 0", "Trip / Pack ^5 / Tax / Milk") // an undone import can be repeated
	export := w.do("GET", "/v1/lists/bob/export?format=json", "").body
	w.do("DELETE", "/v1/lists/bob/entries/5", "")
	w.do("POST", "/v1/batch", `{"commands":[{"op":"move","list":"bob","id":7,"to":"money"}]}`).want(http.StatusOK, "")
	w.imports("", file, "0 0 4 0 0", "Milk", `"Pack" stays in the trash`, `"Tax" stays in the list that it was moved to`)
	w.do("PATCH", "/v1/lists/money/entries/1", `{"done":true}`).want(http.StatusOK, "")
	w.do("POST", "/v1/lists/money/import", "- [ ] Tax\n  by May").contains(`"changed":1`)
	w.do("GET", "/v1/lists/money/entries/1", "").contains(`"done":true`).contains("by May")
	w.patchBob(8, `{"done":true}`)
	w.imports("", export, "3 1 0 0 0", "Milk / Trip / Pack ^9 / Tax") // todod's own JSON overwrites
}

func TestRowsOfOtherSectionsAreOtherToDos(t *testing.T) {
	w := newWorld(t)
	const aldi, lidl = "## Aldi\n- [ ] Milk\n  two litres\n  - [ ] Lid\n", "## Lidl\n- [ ] Milk\n  oat\n  - [ ] Lid\n"
	const both = "Milk @Aldi (two litres) / Lid ^1 / Milk @Lidl (oat) / Lid ^3"
	w.imports("", aldi, "2 0 0 0 0", "Milk @Aldi (two litres) / Lid ^1")
	w.imports("", lidl, "2 0 0 0 0", both)
	for _, file := range []string{aldi + lidl, lidl + aldi} {
		w.imports("", file, "0 0 4 0 0", both)
	}
	w.patchBob(3, `{"section":"Aldi"}`)
	w.imports("", lidl, "0 0 2 0 0", strings.Replace(both, "Lidl", "Aldi", 1), "differs: section")
}

func TestSecondImportAddsTheAssignee(t *testing.T) {
	p := newPeople(t, "ann", "eve", "eve.miller")
	const list = "/v1/lists/home"
	const file = "Task,Assigned to,Notes,Section\nRoof,\"Miller, Eve\",,Out\nHotel,eve,book,Out\n"
	imported := func(want string) {
		t.Helper()
		p.as("ann", "POST", list+"/import", file).want(http.StatusOK, "")
		if got := brief(p.as("ann", "GET", list+"/entries", "")); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
	imported("Roof @Out (Assigned to: Miller, Eve) / Hotel @Out (book Assigned to: eve)")
	p.as("ann", "PATCH", list+"/entries/2", `{"notes":"QX71, paid","section":"Done"}`).want(http.StatusOK, "")
	for _, name := range []string{"eve", "eve.miller"} {
		p.as("ann", "PUT", list+"/shares/"+name, `{"may":"write"}`).want(http.StatusNoContent, "")
	}
	imported("Roof @Out >eve.miller / Hotel @Done (QX71, paid) >eve")
	p.as("ann", "PATCH", list+"/entries/1", `{"assignee":null}`).want(http.StatusOK, "")
	imported("Roof @Out / Hotel @Done (QX71, paid) >eve")
}

// Below version 3, and for what was imported then, there are no hashes.
func TestImportWithoutHashesOnlyFills(t *testing.T) {
	inHousehold(t, func(h *household) {
		imported := func(file, want string) {
			h.t.Helper()
			h.as("ann", "POST", "/v1/lists/shop/import", file).want(http.StatusOK, "")
			if got := brief(h.as("ann", "GET", "/v1/lists/shop/entries", "")); got != want {
				h.t.Errorf("%q\ngot  %s\nwant %s", file, got, want)
			}
		}
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 2}.Encode()})
		const aldi = "## Aldi\n- [ ] Milk\n  two\n- [x] Tea\n"
		imported(aldi, "Milk @Aldi #Aldi (two) / x Tea @Aldi #Aldi")
		h.must("ann", "PATCH", "/v1/lists/shop/entries/1", `{"done":true,"notes":"three"}`)
		h.must("ann", "PATCH", "/v1/lists/shop/entries/2", `{"done":false}`)
		const filled = "x Milk @Aldi #Aldi (three) / Tea @Aldi #Aldi (green)"
		imported(aldi+"  green\n", filled)
		imported("## Lidl\n- [ ] Milk\n", filled+" / Milk @Lidl #Lidl")
		h.upgrade()
		imported("## Lidl\n- [ ] Milk\n"+aldi+"  green\n", filled+" / Milk @Lidl #Lidl")
		h.restore(h.must("ada", "GET", "/v1/backup", "").body) // it carries the hashes that the last import stored
		imported(aldi+"  black\n", strings.Replace(filled, "green", "black", 1)+" / Milk @Lidl #Lidl")
	})
}

func TestImportedToDosWereNotDoneToday(t *testing.T) {
	w := newWorld(t)
	w.importFile("csv&tz=UTC", "Task,Done,Due,Completed at\nA,yes,,2020-01-05T10:00:00Z\nB,yes,2020-02-01,\nC,yes,,\n")
	w.do("GET", "/v1/lists/bob/entries/1", "").contains(`"completed":"2020-01-05T10:00:00`)
	w.do("GET", "/v1/lists/bob/entries/2", "").contains(`"completed":"2020-02-01T12:00:00`)
	var e api.Entry
	w.do("GET", "/v1/lists/bob/entries/3", "").decode(&e)
	if e.Completed == nil || w.srv.cfg.Now().Sub(*e.Completed).Hours() < 47 {
		t.Errorf("completed at %v", e.Completed)
	}
}

func TestImportOfBrokenJSONAsksForACorrection(t *testing.T) {
	newWorld(t).do("POST", importPath+"json", `[{"title":"Vet"},{"title":"Tax"},]`).problem(api.CodeInvalid, "applied", "correct the file")
}

func TestLargeExportsAreCompressed(t *testing.T) {
	w := newWorld(t)
	var file strings.Builder
	for i := range 100 {
		fmt.Fprintf(&file, "entry %d\n", i)
	}
	w.importFile("todotxt", file.String())
	for _, path := range []string{"/v1/export", "/v1/lists/bob/export?format=ical"} {
		plain := w.do("GET", path, "").has("Vary", "Accept-Encoding")
		packed := w.do("GET", path, "", "Accept-Encoding: gzip").has("Content-Encoding", "gzip").has("ETag", gzipETag(plain.header.Get("ETag")))
		z, err := gzip.NewReader(strings.NewReader(packed.body))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(z); err != nil || string(got) != plain.body || 3*len(packed.body) > len(got) {
			t.Errorf("%s: %d bytes became %d and then %d: %v", path, len(plain.body), len(packed.body), len(got), err)
		}
	}
	c, err := api.NewClient([]string{w.addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	d, err := c.ExportAll(t.Context(), api.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	plain := w.do("GET", "/v1/export", "").has("ETag", d.ETag)
	if got, err := io.ReadAll(d); err != nil || string(got) != plain.body {
		t.Errorf("the client got %d of %d bytes: %v", len(got), len(plain.body), err)
	}
}

// Notes get the place of a calendar file, and keep a later edit.
func TestSecondImportKeepsEditedPlace(t *testing.T) {
	w := newWorld(t)
	const file = "BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\nUID:a\r\nSUMMARY:Boiler\r\nLOCATION:Cellar\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
	w.imports("", file, "1 0 0 0 0", "Boiler (Location: Cellar)")
	w.imports("", file, "0 0 1 0 0", "Boiler (Location: Cellar)")
	w.patchBob(1, `{"notes":"Attic"}`)
	w.imports("", file, "0 0 1 0 0", "Boiler (Attic)")
	w.imports("", strings.Replace(file, "Cellar", "Shed", 1), "0 1 0 0 0", "Boiler (Location: Shed)", `notes (was "Attic")`)
}

func TestSectionWithADecomposedAccentMakesNoTag(t *testing.T) {
	newWorld(t).imports("", "Task,Section,Parent\nTiles,Caf\u00e9,\nGlue,Cafe\u0301,Tiles\n", "2 0 0 0 0", "Tiles @Caf\u00e9 / Glue ^1")
}
