package browser_test

import (
	"strings"
	"testing"
)

// Eve takes a list with comments and photos from one cluster to another, by the page alone.
func TestListMovesWithItsPhotos(t *testing.T) {
	t.Parallel()
	old, next := start(t, 1), start(t, 1)
	people, axe := withAccounts(t, old), axeCore(t)
	ann, eve := people["ann"], people["eve"]
	ann.send("PUT", "/v1/lists/club/shares/eve", `{"may":"write"}`)
	add(t, old[0], "home", "Mend the tap")
	eve.visit("/list/home/1")
	eve.attach("before.jpg", cameraPhoto(t))
	waitThread(t, old[0], "home/entries/1", "before.jpg")
	eve.comment("It drips.")
	waitThread(t, old[0], "home/entries/1", "before.jpg", "It drips.")
	eve.attach("after.jpg", cameraPhoto(t))
	waitThread(t, old[0], "home/entries/1", "before.jpg", "It drips.", "after.jpg")

	eve.visit("/settings/import")
	eve.waitValue(`.export [name="format"]`, "zip")
	eve.pick(`.export [name="format"]`, "json")
	eve.saved("Download")
	eve.waitText(".left-out", "Not in this file: attached files (2). The ZIP has them. 1 list that is shared with you is not in the file.")
	eve.checkLook(axe, "export")
	eve.pick(`.export [name="format"]`, "zip")
	name, archive := eve.saved("Download")
	eve.waitText(".left-out", "1 list that is shared with you")
	if got := eve.eval(`document.querySelector(".left-out").textContent`); name != "lists.zip" || strings.Contains(got, "attached") {
		t.Errorf("%s leaves out: %s", name, got)
	}

	b := open(t, next[0], "/settings/import")
	b.waitText(".import", "Choose a file")
	b.chooseFile(name, archive)
	b.waitText(".summary", "2 attached files would be added")
	b.press("Import 1 to-do")
	b.waitText(".import", "2 attached files were added")
	b.visit("/list/home/1")
	b.wait(`[...document.querySelectorAll(".comments .photo img")].filter((img) => img.naturalWidth).length === 2`)
	b.waitText(".comments", "\u2068eve\u2069, imported")
	waitThread(t, next[0], "home/entries/1", "before.jpg", "It drips.", "after.jpg")

	b.visit("/settings/import")
	b.waitText(".import", "Choose a file")
	b.dropFile("old.md", "- [-] Paint\n- [-] Mow\n- [-] Sweep\n")
	b.waitText(".summary", "line 1 · line 2 · line 3 (3 times)")

	// The name of the file tells a checklist from a table of one column.
	for name, remark := range map[string]string{"typed.txt": "is no to-do", "typed.csv": "its check box stays in the title"} {
		b.visit("/settings/import")
		b.waitText(".import", "Choose a file")
		b.dropFile(name, "TODO\n[x] Call the bank\n")
		b.waitText(".summary", remark)
	}
}

func TestValuesInADuplicateAndAnExport(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/batch", object{"commands": []object{
		{"op": "put", "list": "app", "key": "db", "value": "main"},
		{"op": "put", "list": "app", "key": "web1", "value": "up", "ttl": 3600},
	}})

	b := open(t, node, "/list/app")
	b.fromListMenu("Duplicate")
	b.waitText("h1", "app copy")
	if got := b.eval(`fetch("/v1/lists/app copy/values/db").then(r => r.text())`); got != "main" {
		t.Errorf("the duplicate has %q under the key, want main", got)
	}
	b.waitText("header p", "2 values")

	b.visit("/settings/import")
	b.saved("Download")
	b.waitText(".left-out", "2 values with a lifetime are not in the file.")
}
