package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// holdSearchesJS lets searches hang without a time limit, until the test calls window.answer.
const holdSearchesJS = `((send, held) => {
	window.fetch = (url, init) => String(url).includes("/v1/search") ? held.then(() => send(url, {...init, signal: null})) : send(url, init);
})(fetch, new Promise((go) => window.answer = go))`

// Search shows the to-dos of the copy while the link hangs. The node's hits follow below them, with an excerpt of their comment.
func TestSearchOnAHangingLink(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "shop", []object{{"title": "Hafermilch"}, {"title": "Milchreis"}, {"title": "Kaffee"}, {"title": "Brot"}})
	call(t, node, "POST", "/v1/lists/shop/entries/3/comments", object{"text": "Bitte den milden, der mit Milch gut schmeckt"})
	b := open(t, node, "/list/shop")
	b.holdInHand()
	b.waitRows("Hafermilch", "Milchreis", "Kaffee", "Brot")
	b.eval(holdSearchesJS)
	b.touchMiddle(`.bar a[href="/search"]`)
	b.wait(`document.activeElement.type === "search"`)
	b.write("tee")
	b.waitText(".rows", "Searching")
	b.eval(`document.activeElement.select()`)
	b.write("milch")
	b.waitRows("Milchreis", "Hafermilch")
	b.eval(`answer()`)
	b.waitRows("Milchreis", "Hafermilch", "Kaffee")
	b.waitText(".row .excerpt", "… der mit Milch gut schmeckt")
	b.checkPhone(axeCore(t), "search", ".line")
	b.eval(`document.querySelector("[type=search]").select()`)
	b.write("kafee")
	b.waitRows("Kaffee")
	b.waitText(".rows", "These come close")
}

// The empty field offers the items that were ticked last, and a suggestion keeps the typed amount.
func TestRecentItemsAndAmounts(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	items := []object{{"title": "Coffee", "section": "Drinks"}}
	for _, title := range []string{"Œufs", "Hafermilch", "Butter", "Semi-skimmed milk", "Jam", "Rice", "Toilet paper", "Tea", "Bread"} {
		items = append(items, object{"title": title})
	}
	addItems(t, node, "shop", append(items, object{"title": "Dentist", "date": day(-1)}), 1, 2, 3, 4, 5, 6, 7, 8, 9, 11)
	b := open(t, node, "/list/shop")
	b.holdInHand()
	const chips = `[...document.querySelectorAll(".recent button")].filter((e) => e.checkVisibility()).map((e) => e.textContent + (e.ariaDisabled ? "!" : "")).join("|")`
	waitChips := func(want string) { t.Helper(); waitFor(t, want, func() string { return b.eval(chips) }) }
	b.touchText(addInput, "Add a to-do")
	waitChips("Tea|Toilet paper|Rice|Jam|Semi-skimmed milk|Butter|Hafermilch|Œufs")
	b.touchText(".recent button", "Jam")
	b.touchText(".recent button", "Jam") // a second tap adds nothing, and no chip has moved
	waitChips("Tea|Toilet paper|Rice|Jam!|Semi-skimmed milk|Butter|Hafermilch|Œufs")
	b.checkPhone(axeCore(t), "recent", ".recent")
	b.holdInHand()

	b.write("2 cof")
	waitChips("")
	b.waitOptions("2 Coffee, Drinks")
	b.touchText(addOption, "2 Coffee")
	b.write("milch")
	b.touchText(addOption, "Hafermilch")
	b.write("bread x3")
	b.waitOptions("Bread x3, instead of Bread")
	b.saveScreenshot("amount")
	b.touchText(addOption, "Bread x3")
	b.waitSections(":Hafermilch,Jam,Bread x3 Drinks:2 Coffee")
	waitStored(t, node, "shop", "title", "Coffee|Œufs|Hafermilch|Butter|Semi-skimmed milk|Jam|Rice|Toilet paper|Tea|Bread x3|Dentist|2 Coffee")
	waitStored(t, node, "shop", "done", "true|true|false|true|true|false|true|true|true|false|true|false")

	b.visit("/list/shop")
	b.touchText(addInput, "Add a to-do")
	b.wait(chips + `.startsWith("Tea|")`)
	call(t, node, "DELETE", "/v1/lists/shop/entries/9", nil)
	b.wait(chips + `.startsWith("Toilet paper|")`) // a deleted item does not claim to be on the list
}

// On a phone without accounts: a common day takes one tap, Month has dots, and a list is edited in sheets.
func TestShortWaysOnAPhone(t *testing.T) {
	t.Parallel()
	node, axe := start(t, 1)[0], axeCore(t)
	addItems(t, node, "home", []object{{"title": "Dentist", "date": day(9), "time": "09:30"}})
	addMany(t, node, "work", 6, object{"date": day(0)})
	b := open(t, node, "/list/home/1")
	b.holdInHand()
	b.step(t, "Tomorrow saves at once, and keeps the time", func(t *testing.T) {
		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchText(".when-common button", "Tomorrow")
		b.wait(`!document.querySelector("dialog")`)
		waitStored(t, node, "home", "date", day(1))
		waitStored(t, node, "home", "time", "09:30")
	})
	b.step(t, "Month has dots and says their number", func(t *testing.T) {
		b.visit("/upcoming?by=month")
		b.wait(`document.querySelector('.now [role=img][aria-label="6 to do"] .dot')?.checkVisibility()`)
		if got := b.eval(`document.querySelector(".month-grid .now").innerText.match(/\d+/g).length`); got != "1" {
			t.Errorf("today shows %s numbers, want only its date", got)
		}
		b.checkPhone(axe, "month", ".turn, .month-grid")
	})
	b.step(t, "New list and Edit list are sheets", func(t *testing.T) {
		b.visit("/lists")
		b.touchText("main button", "New list")
		b.waitFocusOn(`.drawer [name="name"]`)
		b.checkPhone(axe, "new", "dialog")
		b.write("Garden")
		b.keys(kb.Enter)
		b.waitText("h1", "Garden")
		b.fromListMenu("Edit list")
		b.waitValue(`.drawer [name="name"]:not(:focus)`, "Garden")
		b.checkPhone(axe, "edit", "dialog .named, dialog .list-foot")
		b.touchText("dialog button", "Time zone")
		b.wait(`document.querySelector('.drawer [name="tz"]')`)
		b.checkPhone(axe, "zone", "dialog .named")
	})
	b.step(t, "Share leads to the read-only links", func(t *testing.T) {
		b.visit("/list/home")
		b.touchMiddle(sharingButton)
		b.saveScreenshot("share")
		b.touchMiddle(linksButton)
		b.wait(`document.querySelector('dialog [name="secret-name"]')`)
	})
}
