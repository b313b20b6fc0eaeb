package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// Eve shares her list with Ann. They take turns at a chore, and each sees their own to-dos and what the other did.
func TestTakeTurns(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	people := withAccounts(t, []*localnode.Node{node})
	ann, eve, axe := people["ann"], people["eve"], axeCore(t)
	send := func(b *tab, method, path, body string) {
		t.Helper()
		if got := b.eval(fmt.Sprintf(`fetch(%q, {method: %q, headers: {"Content-Type": "application/json"}, body: %q}).then(r => String(r.ok))`, path, method, body)); got != "true" {
			t.Fatalf("%s %s failed", method, path)
		}
	}
	waitStored := func(field, want string) {
		t.Helper()
		waitFor(t, want, func() string { return fmt.Sprint(call(t, node, "GET", "/v1/lists/home/entries/1", nil)[field]) })
	}
	waitNames := func(b *tab, names ...string) {
		t.Helper()
		waitFor(t, strings.Join(names, " "), func() string {
			return b.eval(`[...document.querySelectorAll("main .row .who .av")].filter(e => e.checkVisibility()).map(e => e.title.toLowerCase()).join(" ")`)
		})
	}
	send(eve, "PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Bins", "date": day(0), "repeat": "FREQ=WEEKLY"})
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Milk"})
	ann.click(`.side a[href="/mine"]`)
	ann.waitText("main", "Nothing is assigned to you.")

	// Eve assigns one to-do, and lets Ann begin with the other.
	eve.visit("/list/home/2")
	eve.wait(`document.querySelector('[data-field="assignee"] [value="ann"]')`)
	eve.pick(`[data-field="assignee"] select`, "ann")
	ann.waitRows("Milk")
	eve.click(`main a[href="/list/home/1"]`)
	eve.waitValue("aside .title", "Bins")
	eve.click(`[data-field="rotation"] button`)
	eve.click(`dialog [value="ann"]`)
	eve.waitText("dialog", "Tick one more person.")
	eve.click(`dialog [value="eve"]`)
	eve.checkLook(axe, "turns")
	eve.press("Save")
	waitStored("rotation", "[ann eve]")
	waitNames(eve, "ann", "ann")
	eve.checkLook(axe, "assignee")
	ann.waitRows("Bins", "Milk")
	ann.checkLook(axe, "mine")

	// Ann's tick passes the turn, and her undo takes it back.
	ann.click("main .row input")
	waitStored("assignee", "eve")
	waitNames(eve, "eve", "ann")
	ann.undoByKeys()
	waitStored("assignee", "ann")
	waitStored("date", day(0))

	eve.fromListMenu("Activity")
	eve.waitText("dialog", "Ann: Done")
	eve.waitText("dialog", "Eve: Assignee")
	eve.checkLook(axe, "activity")
	eve.pick("dialog select", "ann")
	eve.wait(`document.querySelectorAll("dialog li").length === 2`)
	eve.click("dialog li a")
	eve.wait(`!document.querySelector("dialog")`)
	eve.click(`aside button[aria-label="Close"]`)
	eve.checkLook(axe, "list")

	// A new name and a lost right change no rev. Names stay text.
	send(ann, "PATCH", "/v1/people/ann", `{"name":"<b>anna"}`)
	send(eve, "PATCH", "/v1/lists/home", `{"colour":"#336699"}`)
	waitNames(eve, "<b>anna", "<b>anna")
	send(eve, "PUT", "/v1/lists/home/shares/<b>anna", `{"may":"read"}`)
	waitNames(eve)
	ann.waitRows()
}
