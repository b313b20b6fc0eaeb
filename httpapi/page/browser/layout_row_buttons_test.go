package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// hover moves the mouse over the row with a title.
func (b *tab) hover(title string) {
	b.t.Helper()
	x, y := b.centreOf(rowJS(title), "nearest")
	devTools(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: input.DispatchMouseEventTypeMouseMoved, X: x, Y: y})
}

func TestRowOnALaptop(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Milk"},
		{"title": "Bins", "date": day(-1), "time": "19:00", "repeat": "FREQ=WEEKLY"},
		{"title": "Post", "date": day(0)},
		{"title": "Dentist", "date": day(3)},
	})
	b := open(t, node, "/list/home")
	b.wait(`todod.modules`)
	const (
		offered = `[...document.querySelectorAll("li.row button")].filter((e) => e.checkVisibility()).map((e) => e.ariaLabel).join()`
		places  = `JSON.stringify([...document.querySelectorAll("li.row, li.row a")].map((e) => e.getBoundingClientRect()))`
		stops   = `[...document.querySelectorAll("main *")].filter((e) => e.tabIndex >= 0).length`
	)
	height := rowJS("Milk") + ".offsetHeight"

	b.step(t, "the buttons shift nothing, and are no tab stops", func(t *testing.T) {
		before := b.eval(places + "+" + stops)
		for title, want := range map[string]string{"Milk": "Tomorrow,When", "Bins": "Tomorrow,When", "Post": "Tomorrow,When", "Dentist": "When"} {
			b.hover(title)
			b.expect(title, offered, want)
			b.expect(title, places+"+"+stops, before)
		}
		b.hover("Dentist")
		b.click(`li.row [aria-label="When"]`)
		b.waitText("dialog", "Dentist")
		b.keys(kb.Escape)
		b.waitFocusOn(boxOf("Dentist"))
	})
	b.step(t, "Tomorrow keeps the time, and moves a repeat only this time", func(t *testing.T) {
		b.hover("Bins")
		b.click(`li.row [aria-label="Tomorrow"]`)
		waitStored(t, node, "home", "date", fmt.Sprintf("<nil>|%s|%s|%s", day(1), day(0), day(3)))
		b.expect("moved", offered, "When")
		b.click(boxOf("Bins"))
		waitStored(t, node, "home", "date", fmt.Sprintf("<nil>|%s|%s|%s", day(6), day(0), day(3)))
		waitStored(t, node, "home", "time", "<nil>|19:00|<nil>|<nil>")
		b.expect("done", offered, "")
	})
	b.step(t, "a column has only When", func(t *testing.T) {
		b.followLink("/upcoming?by=week")
		b.hover("Post")
		b.expect("week", offered, "When")
		b.followLink("/list/home")
	})
	b.step(t, "an empty chip is not filled", func(t *testing.T) {
		b.click(cardOf("home", 1))
		b.wait(query(".fact.unset"))
		b.expect("chips", `[...new Set([...document.querySelectorAll(".fact.unset")].map((e) => getComputedStyle(e).backgroundColor))]`, "rgba(0, 0, 0, 0)")
		b.keys(kb.Escape)
	})
	b.step(t, "a row without facts is low, also while its tick waits", func(t *testing.T) {
		b.expect("open", height, "36")
		b.setOffline(true)
		b.stopClock()
		b.click(boxOf("Milk"))
		b.shiftDate(2 * time.Second)
		b.advance(2 * time.Second)
		b.wait(rowJS("Milk") + `.matches(".done.pending")`)
		b.expect("ticked", height, "36")
		devTools(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
		b.wait(height + " === 50")
	})
}
