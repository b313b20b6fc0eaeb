package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// Eve and Ann share Eve's lists. Changes that waited keep their meaning, and wrong taps are taken back.
func TestLateChangesAndWrongTaps(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	people := withAccounts(t, []*localnode.Node{node})
	run := func(name, list string, todo map[string]any, test func(t *testing.T, ann, eve *tab, want func(field, values string))) {
		t.Run(name, func(t *testing.T) {
			ann, eve := people["ann"].in(t), people["eve"].in(t)
			eve.send("PUT", "/v1/lists/"+list+"/shares/ann", `{"may":"write"}`)
			call(t, node, "POST", "/v1/lists/"+list+"/entries", todo)
			eve.visit("/list/" + list)
			test(t, ann, eve, func(field, values string) {
				t.Helper()
				waitFor(t, values, func() string { return stored(t, node, list, field) })
			})
		})
	}
	chore := func(title string, days int) map[string]any {
		return map[string]any{"title": title, "date": day(days), "repeat": "FREQ=DAILY", "assignee": "eve", "rotation": []string{"eve", "ann"}}
	}

	run("a tick of yesterday leaves today's chore", "cat", chore("Feed", -1), func(_ *testing.T, _, eve *tab, want func(string, string)) {
		eve.waitRows("Feed")
		eve.setOffline(true)
		eve.shiftDate(-24 * time.Hour)
		eve.click(boxOf("Feed"))
		eve.waitQueue(1)
		eve.shiftDate(0)
		eve.setOffline(false)
		want("date", day(0))
	})

	run("sections", "shop", map[string]any{"title": "Milk", "section": "Dairy"}, func(t *testing.T, ann, eve *tab, _ func(string, string)) {
		eve.send("PATCH", "/v1/lists/shop", `{"sections":["Produce","Dairy","Bakery","Household"]}`)
		eve.waitSections("Produce: Dairy:Milk Bakery: Household:")
		eve.fromListMenu("Sections") // loads the dialog's script
		eve.click(`dialog [aria-label="Close"]`)
		eve.setOffline(true)
		eve.click(`section[data-section="Dairy"] h2 button`)
		eve.addLine("Butter")
		eve.fromListMenu("Sections")
		eve.click("dialog form input")
		eve.write("Frozen")
		eve.keys(kb.Enter)
		eve.click(`dialog [aria-label="Close"]`)
		eve.waitQueue(2)

		ann.visit("/list/eve%2Fshop")
		ann.send("PATCH", "/v1/lists/eve%2Fshop/sections/Dairy", `{"name":"Fridge"}`)
		ann.fromListMenu("Sections")
		ann.click("dialog form input")
		ann.write("Drinks")
		ann.keys(kb.Enter)
		ann.click(`dialog [aria-label="Move Household up"]`)
		waitFor(t, "[Produce Fridge Household Bakery Drinks] Milk:Fridge", storedSections(t, node, "shop"))

		eve.setOffline(false)
		eve.waitSections("Produce: Fridge:Milk,Butter Household: Bakery: Drinks: Frozen:")
		waitFor(t, "[Produce Fridge Household Bakery Drinks Frozen] Milk:Fridge Butter:Fridge", storedSections(t, node, "shop"))
	})

	run("a wrong tick is asked about and taken back", "dishes", chore("Dishes", 0), func(_ *testing.T, ann, eve *tab, want func(string, string)) {
		eve.click(boxOf("Dishes"))
		want("assignee", "ann")
		ann.visit("/list/eve%2Fdishes")
		// Her page may start from before Eve's tick. A tap then counts as the same tick.
		ann.wait(fmt.Sprintf(`document.querySelector("main .row").textContent.includes("your turn") && !document.querySelector(%q).checked && `, boxOf("Dishes")) + settledJS)
		ann.click(boxOf("Dishes"))
		ann.waitText("dialog.ask", "Dishes was done today by Eve. Complete it for tomorrow too?")
		ann.press("Cancel")
		ann.wait(noSheetJS)
		ann.wait(fmt.Sprintf(`!document.querySelector(%q).checked`, boxOf("Dishes")))
		ann.click(boxOf("Dishes"))
		ann.click("dialog.ask .main")
		want("date", day(2))
		ann.waitQueue(0)

		ann.visit("/list/eve%2Fdishes?by=done")
		ann.wait(`document.querySelector("main .row") && !document.querySelector("main .row .by")?.textContent.includes("Eve")`) // Ann's tick
		ann.click(boxOf("Dishes"))
		want("date", day(1))
		want("assignee", "ann")
		ann.waitText("main .row .by", "Eve")
		ann.waitQueue(0)
		ann.visit("/list/eve%2Fdishes/1")
		ann.fromDetailsMenu("Take back the last tick")
		want("date", day(0))
		want("assignee", "eve")
	})

	run("skip, hand over and swap", "bins", chore("Bins", 0), func(_ *testing.T, _, eve *tab, want func(string, string)) {
		eve.visit("/list/bins/1")
		choose := func(label string) {
			eve.wait(`document.querySelector('[data-field="assignee"] [value="ann"]')`)
			eve.waitQueue(0)
			eve.click(`[data-field="rotation"] button`)
			eve.clickOn(withText("dialog .link", label))
		}
		choose("Skip this time")
		want("date", day(1))
		want("assignee", "eve")
		choose("Hand over to Ann, this time")
		want("instead_of", "eve")
		choose("Swap with Ann")
		want("rotation", "[ann eve]")
		want("assignee", "ann")
		eve.waitQueue(0)
		eve.click(`[data-field="rotation"] button`)
		eve.waitAll("dialog .link", "Swap with Ann", "Skip this time", "Take over, this time") // Eve is next
		eve.keys(kb.Escape)
		eve.wait(noSheetJS)
	})

	run("removing the date says what else goes", "plants", chore("Water", 0), func(_ *testing.T, _, eve *tab, want func(string, string)) {
		eve.visit("/list/plants/1")
		eve.replace("date", "no date")
		eve.waitText(".when-foot", "it no longer repeats and has no turns")
		eve.keys(kb.Enter)
		eve.waitText(".toasts", "No longer repeats, no more turns: Water")
		eve.click(".toast button:last-of-type") // Skip this time
		want("date", day(1))
		want("rotation", "[eve ann]")
		want("assignee", "eve")
	})
}
