package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// Deleted to-dos and lists can be put back from the trash, also several lists of one name.
func TestTrash(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/trash")
	b.waitText(".empty", "Empty.")
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.waitRows("Milk")
	b.click("li.row button")
	b.waitStored("home", "title", "Milk")
	b.waitRows()

	for _, title := range []string{"Rome", "Paris", "Oslo"} {
		add(t, node, "Trip", title)
		call(t, node, "DELETE", "/v1/lists/Trip", nil)
	}
	b.waitRows("Trip", "Trip", "Trip")
	const disabledJS = `[...document.querySelectorAll(".gone button")].map((button) => button.disabled)`
	b.expect("only the newest can be put back", disabledJS, "false,true,true")
	b.saveAtBothWidths("lists")

	b.setOffline(true)
	b.press("Put back")
	b.expect("the change waits", disabledJS, "true,true,true")
	b.setOffline(false)
	b.waitRows("Trip", "Trip")
	b.waitStored("Trip", "title", "Oslo")

	x, y := b.centre(".gone button")
	b.do(chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
	b.expect("a second click does nothing", query("dialog"), "null")

	b.press("Put back")
	b.waitValue("dialog input", "Trip 2")
	b.retype("dialog input", "home")
	b.waitText("dialog .late", "Another list has this name.")
	b.saveAtBothWidths("name")
	b.retype("dialog input", "Trip 2")
	b.waitToast("Put back: Trip 2")
	b.waitStored("Trip%202", "title", "Paris")

	// Only the node knows that a list once had a name.
	call(t, node, "DELETE", "/v1/lists/Trip%202?purge=true", nil)
	b.wait(`!document.querySelector(".side .lists").innerText.includes("Trip 2")`)
	b.waitRows("Trip")
	b.press("Put back")
	b.waitValue("dialog input", "Trip 2")
	b.keys(kb.Enter)
	b.waitValue("dialog input", "Trip 3")
	b.waitText("dialog .note", "has or had the name “Trip 2”")
	b.keys(kb.Enter)
	b.waitToast("Put back: Trip 3")
	b.waitStored("Trip%203", "title", "Rome")
	b.waitRows()
}

// Offline, a to-do that is put back has the place that the node gives it later.
func TestPutBackOfflineKeepsThePlace(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	items := []object{{"title": "Eggs"}, {"title": "Figs"}, {"title": "Gin"}}
	addItems(t, node, "unseen", items)
	call(t, node, "DELETE", "/v1/lists/unseen/entries/1", nil)
	addItems(t, node, "sorted", items)
	call(t, node, "POST", "/v1/lists/sorted/entries/3/place", object{"first": true})
	b := open(t, node, "/list/unseen")
	show := func(list string) { b.followLink("/list/" + list) }
	putBack := func(title, list string, want ...string) {
		b.followLink("/trash")
		b.wait(rowJS(title) + `?.matches(".gone")`)
		b.setOffline(true)
		b.clickOn(rowJS(title) + `.querySelector("button")`)
		show(list)
		b.waitRows(want...)
		b.setOffline(false)
		b.waitQueue(0)
		b.idle()
		b.waitRows(want...)
	}

	b.waitRows("Figs", "Gin")
	putBack("Eggs", "unseen", "Eggs", "Figs", "Gin")

	show("sorted")
	b.waitRows("Gin", "Eggs", "Figs")
	call(t, node, "DELETE", "/v1/lists/sorted/entries/3", nil)
	b.waitRows("Eggs", "Figs")
	show("unseen")
	show("sorted") // this reads the order again
	putBack("Gin", "sorted", "Gin", "Eggs", "Figs")
}
