package transfer

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
)

const chores = "Task,Due,Notes,Done\nPaint,2431-02-01,white,no\nTaxes,2431-03-01,ask Bob,no\n"

// importInto imports a file into the list bob of a world, a second after its last change.
func importInto(w *apitest.World, file string) string {
	w.T.Helper()
	w.Node.Now += 1000
	path := "/v1/lists/bob/import?tz=UTC"
	if strings.Contains(file, " uid:") || strings.Contains(file, " due:") {
		path += "&format=todotxt"
	}
	return tally(w.Do("POST", path, file).Want(http.StatusOK, "").Report())
}

// formatsWithIDs returns the formats of exports in which a renamed to-do is found again.
func formatsWithIDs() []string {
	return slices.DeleteFunc(exportFormats(), func(name string) bool { return name == "todoist" })
}

func exportOf(w *apitest.World, format string) string {
	return w.Do("GET", "/v1/lists/bob/export?tz=UTC&format="+format, "").Want(http.StatusOK, "").Body
}

func entriesOf(w *apitest.World) string { return brief(w.Do("GET", "/v1/lists/bob/entries", "")) }

func wantEntries(w *apitest.World, want string) {
	w.T.Helper()
	if got := entriesOf(w); got != want {
		w.T.Errorf("got  %s\nwant %s", got, want)
	}
}

// workedOn returns a world in which somebody has imported chores and edited them.
func workedOn(t *testing.T) *apitest.World {
	w := apitest.NewWorld(t)
	importInto(w, chores)
	w.Node.Now += 1000
	w.PatchBob(1, `{"title":"Paint the fence","notes":"green"}`)
	w.PatchBob(2, `{"notes":null,"date":"2431-04-01"}`)
	return w
}

func TestUnchangedFileChangesNothingAfterAnExport(t *testing.T) {
	for _, format := range formatsWithIDs() {
		t.Run(format, func(t *testing.T) {
			home, away := workedOn(t), apitest.NewWorld(t)
			export := exportOf(home, format)
			for _, w := range []*apitest.World{home, away} {
				importInto(w, export)
				before := entriesOf(w)
				for range 2 {
					if counts := importInto(w, chores); counts != "0 0 2 0 0" {
						t.Errorf("the unchanged file gave the counts %s, want 2 left", counts)
					}
				}
				wantEntries(w, before)

				importInto(w, strings.Replace(chores, "white,no", "white,yes", 1))
				wantEntries(w, "x "+before)
			}
		})
	}
}

func TestUnchangedFileChangesNothingAfterAnExportForTodoist(t *testing.T) {
	home, away := apitest.NewWorld(t), apitest.NewWorld(t)
	importInto(home, chores)
	home.PatchBob(1, `{"notes":"green"}`)
	export := exportOf(home, "todoist")
	for _, w := range []*apitest.World{home, away} {
		importInto(w, export)
		importInto(w, chores)
		wantEntries(w, "Paint 2431-02-01 (green) / Taxes 2431-03-01 (ask Bob)")
	}
}

// Only JSON and ZIP can tell another cluster what the last file said.
func TestChangedFileAppliesAtOnceAfterAnExport(t *testing.T) {
	const want = "x Paint the fence 2431-02-01 (green) / Taxes 2431-04-01" // the notes were edited on both sides
	changed := strings.Replace(chores, "white,no", "blue,yes", 1)
	for _, format := range formatsWithIDs() {
		t.Run(format, func(t *testing.T) {
			worlds := []*apitest.World{workedOn(t)}
			export := exportOf(worlds[0], format)
			if format == "json" || format == "zip" {
				worlds = append(worlds, apitest.NewWorld(t))
			}
			for _, w := range worlds {
				importInto(w, export)
				importInto(w, changed)
				wantEntries(w, want)
			}
		})
	}
}

func TestEditedTodoTxtExportApplies(t *testing.T) {
	w := workedOn(t)
	export := exportOf(w, "todotxt")
	w.PatchBob(1, `{"title":"Paint the gate"}`)

	importInto(w, "x "+export)
	wantEntries(w, "x Paint the gate 2431-02-01 (green) / Taxes 2431-04-01")
	importInto(w, export)
	wantEntries(w, "Paint the gate 2431-02-01 (green) / Taxes 2431-04-01")
}

func TestExportOfAGuestHasNoHashes(t *testing.T) {
	p := apitest.NewPeople(t, "ann", "eve")
	p.As("ann", "POST", "/v1/lists/home/import", chores).Want(http.StatusOK, "")
	p.As("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`).Want(http.StatusNoContent, "")
	p.As("ann", "GET", "/v1/lists/home/export?format=json", "").Contains(`"imported":`)
	p.As("eve", "GET", "/v1/lists/ann%2Fhome/export?format=json", "").Contains("Paint").Omits(`"imported":`)
}

// unchangedRun is a sequence of edits, exports and imports. Its list moves from cluster to cluster.
type unchangedRun struct {
	dice    *rand.Rand
	world   *apitest.World
	foreign string   // the last file of the other program
	exports []string // of the list in world
	again   []string // the exports that were imported into it
	log     []string
}

func (run *unchangedRun) edit(step int) {
	patches := []string{
		`{"title":"Chore #"}`, `{"notes":"note #"}`, `{"tags":["t#"]}`, `{"date":"25#-01-01"}`,
		`{"notes":null}`, `{"date":null}`, `{"done":true}`, `{"done":false}`, `{"priority":5}`,
	}
	patch := strings.Replace(patches[run.dice.IntN(len(patches))], "#", fmt.Sprintf("%02d", step), 1)
	run.log = append(run.log, "edit "+patch)
	run.world.Node.Now += 1000
	run.world.PatchBob(1+run.dice.IntN(2), patch)
}

func (run *unchangedRun) export() string {
	formats := formatsWithIDs()
	format := formats[run.dice.IntN(len(formats))]
	run.log = append(run.log, "export as "+format)
	return exportOf(run.world, format)
}

// wantNoChange imports a file that the list has seen.
func (run *unchangedRun) wantNoChange(file string) {
	before := entriesOf(run.world)
	counts := importInto(run.world, file)
	if after := entriesOf(run.world); after != before || !strings.HasPrefix(counts, "0 0 ") {
		run.world.T.Fatalf("%s\n%q\ngave %s\nbefore: %s\nafter:  %s", strings.Join(run.log, "\n"), file, counts, before, after)
	}
}

func (run *unchangedRun) step(t *testing.T, step int) {
	switch n := run.dice.IntN(20); {
	case n < 6:
		run.edit(step)
	case n < 9:
		run.exports = append(run.exports, run.export())
	case n < 12 && len(run.exports) > 0:
		at := run.dice.IntN(len(run.exports))
		run.log = append(run.log, fmt.Sprint("import export ", at))
		importInto(run.world, run.exports[at])
		run.again = append(run.again, run.exports[at])
	case n < 15 && len(run.again) > 0:
		run.log = append(run.log, "import an export again")
		run.wantNoChange(run.again[run.dice.IntN(len(run.again))])
	case n == 15:
		export, now := run.export(), run.world.Node.Now
		run.log = append(run.log, "move to another cluster")
		run.world = apitest.NewWorld(t)
		run.world.Node.Now = now
		importInto(run.world, export)
		run.exports, run.again = nil, []string{export}
	default:
		run.log = append(run.log, "import the first file again")
		run.wantNoChange(run.foreign)
	}
}

func TestUnchangedFileChangesNothingInAnySequence_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	files := []string{
		chores,
		"- [ ] Paint\n  white\n- [ ] Taxes\n",
		"(A) Paint @home due:2431-02-01\nTaxes\n",
		"BEGIN:VCALENDAR\r\nBEGIN:VTODO\r\nUID:a\r\nSUMMARY:Paint\r\nDESCRIPTION:white\r\nEND:VTODO\r\n" +
			"BEGIN:VTODO\r\nUID:b\r\nSUMMARY:Taxes\r\nDUE;VALUE=DATE:24310301\r\nEND:VTODO\r\nEND:VCALENDAR\r\n",
	}
	for _, seed := range testseed.Cases(t, 8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			run := &unchangedRun{dice: rand.New(rand.NewPCG(seed, 2)), world: apitest.NewWorld(t)}
			run.foreign = files[seed%uint64(len(files))]
			importInto(run.world, run.foreign)
			for step := range 40 {
				run.step(t, step)
			}
		})
	}
}

// From some number of quick puts in minimal batches on, a key of a list of values gets no records in the history.
func TestOldExportKeepsAPutThatTheHistoryLeftOut(t *testing.T) {
	const busy, path = 20, "/v1/lists/bob/values/mode"
	for _, isTaggedLater := range []bool{false, true} {
		w := apitest.NewWorld(t)
		put := func(value string, afterMillis int64) {
			w.Node.Now += afterMillis
			batch := apitest.BatchOf(fmt.Sprintf(`{"op":"put","list":"bob","key":"mode","value":%q}`, value))
			w.Do("POST", "/v1/batch", batch, "Prefer: return=minimal").Want(http.StatusNoContent, "")
		}
		for i := range busy {
			put(fmt.Sprint(i), 1000)
		}
		put("old", 120_000)
		export := exportOf(w, "json")

		put("new", 1000)
		w.Do("GET", "/v1/lists/bob/entries/1/history", "").Contains(`"old"`).Contains(`no longer kept]","to":"new"`)
		if isTaggedLater {
			w.Node.Now += 1000
			w.ApplyOp(todo.Op{Kind: todo.Patch, List: "bob", ID: 1, Fields: todo.Fields{Set: todo.FieldTags, More: &todo.More{Tags: []string{"db"}}}})
		}
		importInto(w, export)
		w.Do("GET", path, "").Want(http.StatusOK, "new")

		importInto(w, strings.Replace(exportOf(w, "json"), `"new"`, `"edited"`, 1))
		w.Do("GET", path, "").Want(http.StatusOK, "edited")
	}
}
