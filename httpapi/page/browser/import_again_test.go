package browser_test

import "testing"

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
