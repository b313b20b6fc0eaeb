package browser_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestSmallSlipsDoNoHarm(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists", object{"name": "shop", "sections": []string{"Fruit"}})
	call(t, node, "POST", "/v1/lists/shop/entries", object{"title": "Pears", "section": "Fruit"})
	b := open(t, node, "/list/shop")

	b.step(t, "Escape drops a half-typed name of a section", func(t *testing.T) {
		b.fromListMenu("Sections")
		b.click("dialog li input")
		b.write("Veg")
		b.keys(kb.Escape)
		b.wait("!" + query("dialog"))
		b.idle()
		waitStored(t, node, "shop", "section", "Fruit")
	})
	b.step(t, "a name of over 128 bytes is refused in the dialog", func(t *testing.T) {
		b.click(".side h2 button")
		b.waitFocusOn("dialog input")
		b.write(strings.Repeat("я", 65))
		b.keys(kb.Enter)
		b.waitText("dialog .late", "too long")
		b.keys(kb.Escape)
	})
	b.step(t, "a reload keeps the month and the week", func(t *testing.T) {
		const heading = `document.querySelector(".turn h2")?.textContent + document.querySelector("section[data-day]")?.dataset.day`
		for _, by := range []string{"month", "week"} {
			b.visit("/upcoming?by=" + by)
			b.click(`.turn [aria-label="Later"]`)
			b.click(`.turn [aria-label="Later"]`)
			turned := b.eval(heading)
			b.visit(b.eval(`location.pathname + location.search`))
			waitFor(t, turned, func() string { return b.eval(heading) })
			b.press("Today")
			b.wait(query(`section[data-day="` + day(0) + `"]`))
		}
	})
	b.step(t, "a tick from before a move cannot be taken back", func(t *testing.T) {
		const takeBack = `[...document.querySelectorAll(".details-menu .item")].find((e) => e.textContent.startsWith("Take back"))`
		call(t, node, "POST", "/v1/lists/yard/entries", object{"title": "Bins", "date": day(0), "repeat": "FREQ=DAILY"})
		call(t, node, "PATCH", "/v1/lists/yard/entries/1", object{"done": true})
		call(t, node, "POST", "/v1/lists/yard/entries/1/move", object{"to": "home"})
		b.visit("/list/home/1")
		b.click(detailsMenuButton)
		b.wait(takeBack + "?.disabled")
		b.saveInAllLooks("menu")

		call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"done": true})
		b.visit("/list/home/1")
		b.click(detailsMenuButton)
		b.idle()
		b.wait(takeBack + "?.disabled === false")

		b.keys(kb.Escape)
		b.wait(noSheetJS)
		b.setOffline(true)
		b.pick("aside .in-list select", "shop")
		b.waitQueue(1)
		b.followLink("/list/shop")
		b.clickOn(rowJS("Bins") + `.querySelector(".content a")`)
		b.click(detailsMenuButton)
		b.wait(takeBack + "?.disabled")
	})
}
