package browser_test

import (
	"strings"
	"testing"
)

const rowHeightsJS = `[...document.querySelectorAll("li.row")].map((row) => row.offsetHeight)`

// seenNotesJS lists the note that each row shows, or "-".
const seenNotesJS = `[...document.querySelectorAll("li.row .content")]
	.map((e) => (getComputedStyle(e, "::after").visibility === "visible" && e.dataset.note) || "-").join("|")`

// A row whose only fact is an icon is as high as a row without facts, before and after its tick.
func TestLoneIconStandsBesideTheTitle(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Milk", "date": day(0)},
		{"title": "Water the plants", "date": day(0), "repeat": "FREQ=DAILY"},
	})
	b := open(t, node, "/")
	b.waitRows("Milk", "Water the plants")
	const isBeside = `((icon, title) => icon.width > 0 && icon.top >= title.top && icon.bottom <= title.top + 24)(
		...[".row use[href='#again']", ".row:last-child .content a"].map((s) => document.querySelector(s).getBoundingClientRect()))`
	for _, width := range []int64{390, 1280} {
		b.size(width, 800, "light")
		b.expect("beside", isBeside, "true")
		b.expect("heights", `new Set(`+rowHeightsJS+`).size`, "1")
	}

	heights := b.eval(rowHeightsJS)
	b.stopClock()
	b.click(boxOf("Water the plants"))
	b.wait(query(".row.done .by"))
	b.expect("ticked", rowHeightsJS+`.slice(0, 2)`, heights)
}

// Of three neighbours that one person has added, only the first says so. The third changes the height of no row.
func TestNeighboursShareTheirNote(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	ann.size(390, 844, "light")
	ann.visit("/list/eve%2Fhome")
	waitNotes := func(want ...string) {
		t.Helper()
		waitFor(t, strings.Join(want, "|"), func() string { return ann.eval(seenNotesJS) })
	}
	ann.stopClock() // the notes end after a minute
	add(t, node, "home", "Bananas")
	add(t, node, "home", "Washing-up liquid with lemon")
	waitNotes("added by Eve", "added by Eve")
	heights := ann.eval(rowHeightsJS)

	add(t, node, "home", "Apples")
	waitNotes("3 added by Eve", "-", "-")
	ann.expect("heights", rowHeightsJS+`.slice(0, 2)`, heights)

	// Ann's own to-do ends the run.
	ann.send("POST", "/v1/lists/eve%2Fhome/entries", `{"title":"Soap"}`)
	add(t, node, "home", "Butter")
	waitNotes("3 added by Eve", "-", "-", "-", "added by Eve")

	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	waitNotes("added by Eve", "added by Eve", "-", "added by Eve")
}
