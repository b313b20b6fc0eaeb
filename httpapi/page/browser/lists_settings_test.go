package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// Eve sets a list's zone, archives it and finds it again. She then empties her trash, which leaves everything else alone.
func TestListSettingsAndTrash(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node, people, axe := nodes[0], withAccounts(t, nodes), axeCore(t)
	ann, b := people["ann"], people["eve"]
	send := func(method, path, body string) {
		t.Helper()
		if ok := ann.eval(fmt.Sprintf(`fetch(%q, {method: %q, headers: {"Content-Type": "application/json"}, body: %q || undefined}).then(r => r.ok)`, path, method, body)); ok != "true" {
			t.Fatalf("%s %s failed", method, path)
		}
	}
	add(t, node, "Trip", far("Pack 2040-03-04"))
	add(t, node, "home", "Milk")
	call(t, node, "PATCH", "/v1/preferences", map[string]string{"default_remind": "-PT1H"})
	settings := func() {
		b.fromListMenu("Edit list")
		b.click("dialog .zone")
		b.wait(`document.querySelector('[name="tz"]')`)
	}
	save := func() {
		b.click("dialog + dialog .main")
		b.wait(`document.querySelectorAll("dialog").length === 1`)
		b.keys(kb.Escape)
		b.wait(`!document.querySelector("dialog")`)
	}

	// A to-do that gets its time later has the default reminder too.
	b.visit("/list/Trip/1")
	b.idle()
	b.replace("date", far("2040-03-04 9am"))
	waitFor(t, "[-PT1H]", func() string { return stored(t, node, "Trip", "remind") })

	b.visit("/list/Trip")
	settings()
	b.pick(`[name="tz"]`, "Asia/Tokyo")
	b.checkLook(axe, "dialog")
	save()
	b.fromListMenu("Archive")
	b.wait(`!document.querySelector('.side a[href="/list/Trip"]')`)
	waitFor(t, far("2040-03-03T23:00:00Z"), func() string { // an hour before 9:00 in Tokyo
		return fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["next"].([]any)[0].(map[string]any)["at"])
	})
	b.visit("/lists")
	b.click(".archived summary")
	b.checkLook(axe, "archived")
	b.click(`.archived a[href="/list/Trip"]`)
	b.waitRows("Pack")
	settings()
	b.wait(`document.querySelector('[name="tz"]').value === "Asia/Tokyo"`)
	save()
	b.fromListMenu("Unarchive")
	b.wait(`document.querySelector('.side a[href="/list/Trip"]')`)
	settings()
	b.click("dialog .files")
	b.wait(`!document.querySelector("dialog") && document.querySelector('.export [name="list"]')?.value === "Trip"`)

	// Her trash has a to-do with a subtask, a list, a list whose name is in use again, and a to-do of Ann's shared list.
	send("PATCH", "/v1/cluster/settings", `{"trash_days":7}`)
	send("POST", "/v1/lists/shop/entries", `{"title":"Soap"}`)
	send("PUT", "/v1/lists/shop/shares/eve", `{"may":"write"}`)
	send("DELETE", "/v1/lists/shop/entries/1", "")
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Oat", "parent": 1})
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	for _, list := range []string{"old", "again"} {
		add(t, node, list, "Gone")
		call(t, node, "DELETE", "/v1/lists/"+list, nil)
	}
	add(t, node, "again", "Alive")
	b.visit("/trash")
	b.waitText("header p", "kept for 7 days")
	b.size(390, 844, "light") // the button and the count leave a name its line
	b.wait(`[...document.querySelectorAll(".row.gone .content")].every((name) => name.clientWidth > 150)`)
	b.checkLook(axe, "trash")
	b.press("Empty the trash …")
	b.waitText("dialog", "2 to-dos and 2 lists will be deleted permanently")
	b.checkLook(axe, "empty")
	b.press("Delete permanently")
	b.waitText(".toast.on", "The trash was emptied")
	if got := stored(t, node, "again", "title") + " " + listNames(t, node, "?deleted=true"); got != "Alive " {
		t.Errorf("after emptying the trash: %s", got)
	}
}
