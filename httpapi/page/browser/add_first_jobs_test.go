package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// goToAddField presses the key a, unless an empty screen has given the field the focus.
func (b *tab) goToAddField() {
	b.t.Helper()
	if b.eval(`document.activeElement.matches("main .add input")`) != "true" {
		b.keys("a")
	}
}

// The first letters on an empty page or list are no shortcuts.
func TestEmptyScreenHasTheFocus(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	b.keys("Call the plumber" + kb.Enter)
	waitStored(t, node, "home", "title", "Call the plumber")
	b.waitRows("Call the plumber")
	b.wait(`!document.querySelector("li.row .in")`) // the only list needs no name
	b.click(".side h2 button")
	b.waitFocusOn("dialog input")
	b.keys("Books" + kb.Enter)
	b.waitText("h1", "Books")
	b.keys("Walden" + kb.Enter)
	waitStored(t, node, "Books", "title", "Walden")
	b.followLink("/")
	b.waitText("li.row .in", "home")
}

func TestNameAssigns(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	eve.visit("/list/home")
	eve.click(addInput)
	eve.write("Call the vet @Ann tomorrow @phone")
	eve.wait(query(`.preview [aria-label="Who: Ann"]`))
	eve.keys(kb.Enter)
	waitStored(t, node, "home", "assignee", "ann")
	waitStored(t, node, "home", "tags", "[phone]")
	ann.visit("/settings/people")
	ann.waitText(".invite", "Phones cannot reach todod yet")

	// A first name assigns until two writers have it.
	for _, c := range []struct{ account, name, assignees, tags string }{
		{"miller", "Bob Miller", "ann|miller", "[phone]|<nil>"},
		{"stone", "Bob Stone", "ann|miller|<nil>", "[phone]|<nil>|[Bob]"},
	} {
		ann.send("POST", "/v1/people", fmt.Sprintf(`{"name":%q,"display_name":%q}`, c.account, c.name))
		eve.send("PUT", "/v1/lists/home/shares/"+c.account, `{"may":"write"}`)
		eve.visit("/list/home")
		eve.click(addInput)
		eve.write("Visit " + c.account + " @Bob")
		eve.waitText("main", "Assign to "+c.name)
		eve.write(" tomorrow")
		eve.keys(kb.Enter)
		waitStored(t, node, "home", "assignee", c.assignees)
		waitStored(t, node, "home", "tags", c.tags)
	}

	ann.step(t, "Settings counts the people who were invited elsewhere", func(t *testing.T) {
		ann.followLink("/settings")
		ann.waitText(`main [href="/settings/people"]`, "4")
	})
	eve.step(t, "a move to a private list says what others still see", func(t *testing.T) {
		add(t, node, "Gifts", "Scarf")
		eve.asPhone().visit("/list/home/1")
		eve.pick("aside .in-list select", "Gifts")
		eve.waitToast("Call the vet: now in Gifts. Others still see the title in the activity of the old list.")
		eve.saveScreenshot("moved")
	})
}

func TestOrdinaryJobs(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists", object{"name": "shop", "sections": []string{"Dairy"}})
	addItems(t, node, "shop", []object{{"title": "Eggs x6", "section": "Dairy", "done": true}, {"title": "Butter"}})
	b := open(t, node, "/list/shop")
	b.step(t, "an item finds its section with any amount, and a pasted double is left out", func(t *testing.T) {
		b.click(addInput)
		b.write("12 eggs")
		b.waitText(addOption, "Dairy")
		b.keys(kb.Enter)
		b.paste("butter\n2 eggs\nCake\n  Icing")
		b.waitAll(".paste li small", "already on the list", "already on the list", "", "")
		b.click(".paste li:nth-child(2) input") // both doubles start unticked
		b.checkLooks(axeCore(t), "paste")
		b.click(`.paste .main[aria-disabled="false"]`)
		waitStored(t, node, "shop", "title", "Eggs x6|Butter|12 eggs|2 eggs|Cake|Icing")
		waitStored(t, node, "shop", "section", "Dairy|<nil>|Dairy|Dairy|<nil>|<nil>")
		waitStored(t, node, "shop", "parent", "<nil>|<nil>|<nil>|<nil>|<nil>|5")
	})
	b.step(t, "a list is copied as text", func(t *testing.T) {
		b.visit("/list/shop")
		b.waitRows("Butter", "Cake", "Icing", "12 eggs", "2 eggs", "Eggs x6")
		b.eval(`navigator.clipboard.writeText = async (text) => (window.copied = text)`)
		b.fromListMenu("Copy as text")
		waitFor(t, "- Butter\n- Cake\n  - Icing\n\n## Dairy\n- 12 eggs\n- 2 eggs", func() string { return b.eval(`window.copied`) })
	})
	b.step(t, "a new list does not take over Today, which sorts by priority", func(t *testing.T) {
		b.click(".side h2 button")
		b.waitFocusOn("dialog input")
		b.write("Books")
		b.keys(kb.Enter)
		b.waitText("h1", "Books")
		b.followLink("/")
		b.addLine("Bank")
		b.addLine("Tax p1")
		waitStored(t, node, "shop", "title", "Eggs x6|Butter|12 eggs|2 eggs|Cake|Icing|Bank|Tax")
		b.waitRows("Tax", "Bank", "Eggs x6") // the last was done today
		b.wait(query(`header [aria-label="Select"]`))
	})
	b.step(t, "a row shows its time and the start of its notes, and its tag leads on", func(t *testing.T) {
		addItems(t, node, "health", []object{{"title": "Dentist", "date": day(1), "time": "15:00", "notes": "Bring the card\nand more", "tags": []string{"teeth"}}})
		b.visit("/list/health")
		b.waitAll("li.row .meta > :is(time, .noted)", "Tomorrow 15:00", "Bring the card")
		b.checkLooks(axeCore(t), "row")
		b.click("li.row .tag")
		b.wait(`location.pathname === "/filter"`)
		b.waitRows("Dentist")
	})
	b.step(t, "the key help begins at its top", func(t *testing.T) {
		b.keys("?")
		b.wait(`document.querySelector("dialog[open] .body")?.scrollTop === 0`)
	})
}

// A tap on a tag opens the to-do, Today's menu offers only Select, and a list goes to other apps as text.
func TestRowsAndMenusOfAPhone(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Rent today @money")
	b := open(t, node, "/").asPhone()
	b.wait(`((tag) => document.elementFromPoint(tag.x + 5, tag.y + 5).pathname)(document.querySelector(".row .tag").getBoundingClientRect()) === "/list/home/1"`)
	b.touchMiddle(".phone-menu")
	b.waitAll(".list-menu .body :is(a, button)", "Select")
	b.keys(kb.Escape)
	b.wait(noSheetJS)

	b.followLink("/list/home")
	b.eval(`navigator.share = async ({text}) => (window.sharedText = text)`)
	b.touchMiddle(listMenuButton)
	b.touchText("dialog button", "Copy as text")
	b.wait(`window.sharedText === "- Rent, today"`)

	b.step(t, "the menu of a to-do is a sheet, which Back closes", func(t *testing.T) {
		b.wait(noSheetJS)
		b.touchMiddle("li.row a")
		b.touchMiddle(detailsMenuButton)
		b.wait(`document.querySelector("dialog.details-menu").getBoundingClientRect().bottom === innerHeight`)
		b.saveScreenshot("menu")
		b.eval(`history.back()`)
		b.wait(noSheetJS)
		b.fromDetailsMenu("Remind me in an hour")
		b.waitText(".toasts", "Next reminder: ")
	})
	b.step(t, "the history names the fields that other programs set", func(t *testing.T) {
		const rent = "/v1/lists/home/entries/1"
		call(t, node, "PATCH", rent, object{"time": "09:00", "tz": "Europe/Paris", "repeat": "FREQ=DAILY"})
		call(t, node, "PATCH", rent, object{"start": "2020-03-02", "tz": "Europe/Rome", "repeat_from": "done"})
		b.waitHistory("Start: Mon 2 Mar 2020", "Time zone from Europe/Paris to Europe/Rome", "Repeat counts from: completion")
	})
	b.step(t, "a subtask shows its date", func(t *testing.T) {
		addItems(t, node, "home", []object{{"title": "Ask the bank about the transfer", "parent": 1, "date": day(1)}})
		b.waitText("aside .sub li", "tomorrow")
		b.saveScreenshot("subtask")
	})
	b.step(t, "the view Done has a heading", func(t *testing.T) {
		addItems(t, node, "home", []object{{"title": "Tax", "done": true}})
		b.visit("/list/home?by=done")
		b.waitRows("Tax")
		b.waitText(".rows h2", "Done")
		b.saveScreenshot("done")
	})
}
