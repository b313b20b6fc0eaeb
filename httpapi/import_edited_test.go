package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"todod/fsm/todo"
)

// worldAt returns a world whose next write happens at a given time. The API's clock stands at that time too.
func worldAt(t *testing.T, now time.Time) *world {
	w := newWorld(t, func(cfg *Config) { cfg.Now = func() time.Time { return now } })
	w.node.now = now.UnixMilli() - 1
	return w
}

// exportedMilk returns a list with one to-do, its CSV export with another title and without the notes, and its time of change.
func exportedMilk(t *testing.T) (w *world, edited string, updated time.Time) {
	updated = time.Date(2027, 3, 4, 16, 46, 16, 734e6, time.UTC)
	w = worldAt(t, updated)
	w.post("bob", `{"title":"Milk","notes":"two"}`)
	export := w.do("GET", "/v1/lists/bob/export?format=csv", "").want(http.StatusOK, "").contains("2027-03-04T16:46:16.734Z").body
	return w, strings.NewReplacer("Milk", "Oat milk", "two", "").Replace(export), updated
}

func TestEditsOfAnExportApply(t *testing.T) {
	const exported = "2027-03-04T16:46:16.734Z"
	for cell, applies := range map[string]bool{
		exported: true, "2027-03-04T16:46:16Z": true, "2027-03-04 16:46:16": true, "2027-03-04 16:46:17": true, "2027-03-04 16:46:16.000": true,
		"3/4/2027 4:46:16 PM": true, "04/03/2027 16:46:16": true, "04.03.2027 16:46:16": true, `"04.03.2027 16:46:16,73"`: true,
		"2027-03-04T17:46:16+01:00": true, "46450.69880": true, "46450.6988047917": true, "1804178776": true,

		"2027-03-04 16:46": false, "3/4/2027 4:46 PM": false, "2027-03-04": false, "46450.6988": false, "46450": false, "": false,
		"2027-03-04 16:46:15": false, "2027-03-04 16:46:18": false, "2027-03-04 17:46:16": false, "2027-03-04T16:46:16.733Z": false,
	} {
		w, file, _ := exportedMilk(t)
		file = strings.ReplaceAll(file, exported, cell)
		if applies {
			w.imports("tz=Europe/Berlin", file, "0 1 0 0 0", "Oat milk", `title (was "Milk")`)
		} else {
			w.imports("tz=Europe/Berlin", file, "0 0 1 0 0", "Milk (two)", "though the file differs: title, notes")
		}
	}
}

func TestEditsOfAnExportTakeNoLaterChangeBack(t *testing.T) {
	w, file, _ := exportedMilk(t)
	w.patchBob(1, `{"notes":"three"}`)
	w.imports("", file, "0 1 0 0 0", "Oat milk (three)", "though the file differs: notes")

	w, file, _ = exportedMilk(t)
	w.imports("", file, "0 1 0 0 0", "Oat milk")
	w.patchBob(1, `{"done":true}`)
	w.imports("", strings.Replace(file, "Oat", "Soy", 1), "0 1 0 0 0", "x Soy milk", "differs: done")
}

func TestEditsOfAnExportApplyFromAWorkbook(t *testing.T) {
	w, file, updated := exportedMilk(t)
	book := excelize.NewFile()
	style, err := book.NewStyle(&excelize.Style{CustomNumFmt: new("dd.mm.yyyy hh:mm:ss")})
	if err != nil {
		t.Fatal(err)
	}
	for y, line := range strings.Split(strings.Trim(file, "\ufeff\r\n"), "\r\n") {
		for x, text := range strings.Split(line, ",") {
			cell := fmt.Sprintf("%c%d", 'A'+x, y+1)
			_ = book.SetCellStr("Sheet1", cell, text)
			if strings.HasSuffix(text, "734Z") {
				_, _ = book.SetCellValue("Sheet1", cell, updated), book.SetCellStyle("Sheet1", cell, cell, style)
			}
		}
	}
	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	w.imports("", saved.String(), "0 1 0 0 0", "Oat milk")
}

func TestTickInAnExportSaysThatTheRepeatEnds(t *testing.T) {
	w := newWorld(t)
	w.post("bob", `{"title":"Plants","date":"2031-03-07","repeat":"FREQ=WEEKLY"}`)
	export := w.do("GET", "/v1/lists/bob/export?format=csv", "").body
	w.do("POST", "/v1/lists/bob/import", strings.Replace(export, "Plants,false", "Plants,true", 1)).contains("has ended, because the file says done")
}

// The to-do has changed since the export. An edit of its row still fills an empty field, but a field that was cleared stays empty.
// If the history may have lost changes, the two look alike, and nothing is filled.
func TestEditOfAnOlderRowFillsAField(t *testing.T) {
	for _, c := range []struct {
		days                 int
		counts, entry, stays string
	}{
		{1, "0 1 0 0 0", "Oat milk 2431-03-04", "differs: title, notes"},
		{todo.HistoryDays + 1, "0 0 1 0 0", "Oat milk", "differs: title, date, notes the history does not reach back to this row"},
	} {
		w := newWorld(t)
		w.node.now = time.Now().AddDate(0, 0, -c.days).UnixMilli()
		w.post("bob", `{"title":"Milk","notes":"two"}`)
		export := w.do("GET", "/v1/lists/bob/export?format=csv", "").body
		w.patchBob(1, `{"title":"Oat milk","notes":null}`)
		w.imports("", strings.Replace(export, "Milk,false,", "Milk,false,2431-03-04", 1), c.counts, c.entry, c.stays)
	}
}

// Edits of one export after another apply, also to a to-do that has changed since.
func TestEditOfAnOlderRowReplacesAnImportedField(t *testing.T) {
	w, file, _ := exportedMilk(t)
	w.imports("", file, "0 1 0 0 0", "Oat milk")
	w.patchBob(1, `{"notes":"three"}`)
	export := w.do("GET", "/v1/lists/bob/export?format=csv", "").body
	w.patchBob(1, `{"notes":"four"}`)
	w.imports("", strings.Replace(export, "Oat", "Soy", 1), "0 1 0 0 0", "Soy milk (four)", "differs: notes")
}

// An export omits the last zeros of a time. They must not make its row look like one from a moment later.
func TestUntouchedTimeOfChangeIsExact(t *testing.T) {
	w := worldAt(t, time.Date(2027, 3, 4, 16, 46, 16, 700e6, time.UTC))
	w.post("bob", `{"title":"Milk"}`)
	export := w.do("GET", "/v1/lists/bob/export?format=csv", "").contains("16:46:16.7Z").body
	w.patchBob(1, `{"title":"Oat milk"}`)
	w.imports("", export, "0 0 1 0 0", "Oat milk")
}

// In a shared list the history also counts the adding of a to-do.
func TestEditOfAnOlderRowAppliesInASharedList(t *testing.T) {
	p := newPeople(t, "ann", "eve")
	p.as("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`).want(http.StatusNoContent, "")
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"Milk","notes":"two"}`).want(http.StatusCreated, "")
	export := p.as("ann", "GET", "/v1/lists/home/export?format=csv", "").body
	p.as("ann", "PATCH", "/v1/lists/home/entries/1", `{"title":"Oat milk","notes":null}`).want(http.StatusOK, "")

	edited := strings.Replace(export, "Milk,false,", "Milk,false,2431-03-04", 1)
	p.as("eve", "POST", "/v1/lists/ann%2Fhome/import", edited).want(http.StatusOK, "")
	if got := brief(p.as("ann", "GET", "/v1/lists/home/entries", "")); got != "Oat milk 2431-03-04" {
		t.Errorf("got %s", got)
	}
}

// rentExports exports a rent of January and then of February, from the list home.
func rentExports(t *testing.T) (w *world, january, february string) {
	w = newWorld(t)
	w.node.now = time.Now().UnixMilli()
	w.post("home", `{"title":"Rent","date":"2431-01-01"}`)
	january = w.do("GET", "/v1/lists/home/export?format=csv", "").body
	w.do("PATCH", "/v1/lists/home/entries/1", `{"date":"2431-02-01"}`).want(http.StatusOK, "")
	return w, january, w.do("GET", "/v1/lists/home/export?format=csv", "").body
}

func TestOlderExportDoesNotMakeTheNewerOneLookChanged(t *testing.T) {
	w, january, february := rentExports(t)
	w.imports("", february, "1 0 0 0 0", "Rent 2431-02-01")
	w.patchBob(1, `{"date":"2431-03-01"}`)
	w.imports("", january, "0 0 1 0 0", "Rent 2431-03-01")
	w.imports("", february, "0 0 1 0 0", "Rent 2431-03-01")
}

// Two people edit different cells of one export. The to-do may be older than its history, or in another cluster.
func TestTwoEditsOfOneExportBothApply(t *testing.T) {
	for _, c := range []struct {
		days int
		copy bool
	}{{1, false}, {todo.HistoryDays + 1, false}, {1, true}} {
		w := newWorld(t)
		w.node.now = time.Now().AddDate(0, 0, -c.days).UnixMilli()
		w.post("bob", `{"title":"Milk","notes":"two"}`)
		export := w.do("GET", "/v1/lists/bob/export?format=csv", "").body
		if c.copy {
			w = newWorld(t)
			w.imports("", export, "1 0 0 0 0", "Milk (two)")
		}
		w.imports("", strings.Replace(export, "Milk", "Oat milk", 1), "0 1 0 0 0", "Oat milk (two)")
		w.imports("", strings.Replace(export, "two", "three", 1), "0 1 0 0 0", "Oat milk (three)")
		w.imports("", export, "0 0 1 0 0", "Oat milk (three)")
	}
}

// The ids of a copy differ from those in the file.
func TestCopyFollowsTheParentOfItsOriginal(t *testing.T) {
	w, _, _ := rentExports(t)
	w.post("bob", `{"title":"Own"}`)
	w.post("home", `{"title":"Keys"}`)
	export := func() string { return w.do("GET", "/v1/lists/home/export?format=csv", "").body }
	w.imports("", export(), "2 0 0 0 0", "Own / Rent 2431-02-01 / Keys")
	w.do("PATCH", "/v1/lists/home/entries/2", `{"parent":1}`).want(http.StatusOK, "")
	below := export()
	w.imports("", below, "0 1 1 0 0", "Own / Rent 2431-02-01 / Keys ^2")
	w.patchBob(3, `{"parent":1}`)
	w.do("PATCH", "/v1/lists/home/entries/2", `{"parent":null}`).want(http.StatusOK, "")
	for _, file := range []string{below, export()} {
		w.imports("", file, "0 0 2 0 0", "Own / Rent 2431-02-01 / Keys ^1")
	}
}

func TestEditOfAnExportAppliesAgainAfterAnUndo(t *testing.T) {
	w, file, _ := exportedMilk(t)
	r := w.imports("", file, "0 1 0 0 0", "Oat milk")
	w.do("POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, r.Rev)).want(http.StatusOK, "")
	w.imports("", file, "0 1 0 0 0", "Oat milk")
}
