package browser_test

import (
	"fmt"
	"testing"
)

// A second import keeps an edit and says so, until one chooses to overwrite. The preview comes before the menus of the columns.
func TestSecondImportInThePage(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")
	const file = "Task,Notes,Section\nHotel,book,Rome\n"
	b.dropFile("Trip.csv", file)
	b.waitText(".read", "Rome")
	if got := b.eval(`[...document.querySelectorAll(".read, .mapping")].map(e => e.className + e.textContent.includes("#Rome")).join()`); got != "readfalse,mappingfalse" {
		t.Errorf("the preview must come first, without a tag for the section: %s", got)
	}
	b.press("Import 1 to-do")
	b.waitText(".import", "Imported: 1 new")
	call(t, node, "PATCH", "/v1/lists/Trip/entries/1", map[string]string{"notes": "QX71, paid"})
	b.dropFile("Trip.csv", file)
	b.waitText(".summary", `kept in "Hotel", though the file differs: notes`)
	b.pick(`[name="overwrite"]`, "file")
	b.waitText(".summary", `notes (was "QX71, paid")`)
	b.checkLook(axeCore(t), "again")
	b.press("Import 1 to-do")
	waitFor(t, "book", func() string { return stored(t, node, "Trip", "notes") })
}

// breakImportJS lets the next import store only the first line of its file, and then fail. The reply is lost unless it reports.
const breakImportJS = `void (window.fetch = ((send, reports) => async (url, init) => {
	if (init?.method !== "POST" || !url.includes("/import?") || url.includes("dry_run")) return send(url, init);
	window.fetch = send;
	const report = await (await send(url, {...init, body: (await init.body.text()).split("\n")[0]})).json();
	if (!reports) throw new TypeError("lost");
	return Response.json({status: 503, code: "no_leader", outcome: "not_applied", import: report}, {status: 503});
})(fetch, %t))`

func TestUndoOfARetriedImport(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	importTwiceAndUndo := func(file string, reports bool) {
		b.waitText(".import", "Choose a file")
		b.dropFile(file, "- [ ] Paint\n- [ ] Mow\n")
		b.waitText(".summary", "2 new")
		b.eval(fmt.Sprintf(breakImportJS, reports))
		b.press("Import 2 to-dos")
		b.press("Try again")
		b.press("Import 1 to-do")
		b.waitText(".import", "Imported")
		b.press("Undo the import")
	}

	importTwiceAndUndo("garden.md", true)
	b.waitText(".import", "The import was undone.")
	if got := listNames(t, node, ""); got != "" {
		t.Errorf("the undo of both attempts left the lists %q, want none", got)
	}

	importTwiceAndUndo("house.md", false)
	b.waitText(".import", "undone only in part")
	b.waitStored("house", "title", "Paint")
	b.saveAtBothWidths("part")
}

func TestImportKeepsTheFirstRowOfATableWithoutHeadings(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")
	b.dropFile("Shop.csv", "Buy milk,2431-02-01\nBuy bread,2431-02-02\nCall Ann,\n")
	b.waitText(".import", "No column clearly holds the titles")
	b.pick(`.mapping [name="Buy milk"]`, "title")
	b.waitText(".import", "Import 2 to-dos")

	b.click(`[name="no-headings"]`)
	b.waitText(".read", "Buy milk")
	b.pick(`.mapping [name="#2"]`, "date")
	b.waitText(".read", "2431")
	b.press("Import 3 to-dos")
	b.waitText(".import", "Imported: 3 new")
}

// The only new row of a file is its last, far behind those that a preview has room for.
func TestPreviewShowsNewRowsFirst(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")
	file := "Task,Notes\n"
	for i := range 25 {
		file += fmt.Sprintf("Item %d,\n", i)
	}
	b.dropFile("Shop.csv", file)
	b.press("Import 25 to-dos")
	b.waitText(".import", "Imported: 25 new")
	call(t, node, "DELETE", "/v1/lists/Shop/entries/1", nil) // its label must be true in the trash too

	b.dropFile("Shop.csv", file+"Kiwi,ripe\n")
	b.waitText(".summary", "1 new, 25 unchanged")
	const firstRows = `[...document.querySelectorAll(".read li")].slice(0, 2).map((row) => row.innerText.replace(/\s+/g, " "))`
	b.expect("first rows", firstRows, "Kiwi ripe new,Item 0 unchanged")
	b.saveInAllLooks("preview")
}
