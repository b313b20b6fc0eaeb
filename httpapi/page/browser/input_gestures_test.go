package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// visitByFinger loads an address, and waits until the page follows gestures.
func (b *tab) visitByFinger(path string) {
	b.t.Helper()
	b.visit(path)
	b.wait(`document.querySelector("main[data-gestures]")`)
}

// slide moves the finger, which is down, in four steps.
func (b *tab) slide(x, y, dx, dy float64) {
	b.t.Helper()
	for step := 1.0; step <= 4; step++ {
		b.fingerAt(input.DispatchTouchEventTypeTouchMove, x+dx*step/4, y+dy*step/4)
	}
}

// swipeFrom swipes across the middle of an element, from x by dx.
func (b *tab) swipeFrom(selector string, x, dx float64) {
	b.t.Helper()
	_, y := b.centre(selector)
	b.fingerDown(x, y)
	b.slide(x, y, dx, 0)
	b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
}

// pressAndDrag holds a finger on an element until a condition is true, and then drags it down by dy.
func (b *tab) pressAndDrag(selector, until string, dy float64) {
	b.t.Helper()
	x, y := b.centre(selector)
	b.fingerAt(input.DispatchTouchEventTypeTouchStart, x, y)
	b.wait(until)
	if dy != 0 {
		b.slide(x, y, 0, dy)
		b.eval(`new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))`)
	}
	b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
}

func TestGestures(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, line := range []string{"Apples today 23:30", "Bread today", "Cheese"} {
		add(t, node, "shop", line)
	}
	add(t, node, "garden", "Rake")
	b := open(t, node, "/docs")
	b.holdInHand()
	b.visitByFinger("/list/shop")
	b.waitRows("Apples", "Bread", "Cheese")
	undo := func(says string) {
		b.t.Helper()
		b.waitText(".toasts", says)
		b.touchMiddle(".toasts button:not([hidden])")
	}
	const resting = `!document.querySelector(".tray")`

	b.step(t, "a swipe to the right ticks on release", func(t *testing.T) {
		b.eval(`document.documentElement.style.overscrollBehaviorX = "none"`) // or else the browser goes back
		b.swipeFrom(cardOf("shop", 1), 10, 200)                               // from the edge
		b.wait(resting)
		b.swipeFrom(cardOf("shop", 1), 100, 50) // too short
		b.wait(resting)
		_, y := b.centre(cardOf("shop", 2))
		b.fingerDown(100, y)
		b.slide(100, y, 100, 0)
		b.waitText(".armed .tray", "Done")
		b.saveScreenshot("right")
		b.wait(`!document.querySelector("li.row.done")`)
		b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
		waitStored(t, node, "shop", "done", "false|true|false")
		undo("Done: Bread")
		waitStored(t, node, "shop", "done", "false|false|false")
		b.wait(resting + ` && !document.querySelector("aside")`)
	})

	b.step(t, "a swipe to the left offers When and Tomorrow", func(t *testing.T) {
		b.swipeFrom(cardOf("shop", 1), 300, -170)
		b.waitText(".tray", "Tomorrow")
		b.saveScreenshot("left")
		b.touchMiddle(".tray button:last-child")
		waitStored(t, node, "shop", "date", day(1)+"|"+day(0)+"|<nil>")
		waitStored(t, node, "shop", "time", "23:30|<nil>|<nil>")
		undo("Apples")
		waitStored(t, node, "shop", "date", day(0)+"|"+day(0)+"|<nil>")

		b.swipeFrom(cardOf("shop", 3), 300, -170)
		b.touchMiddle(".tray button:first-child")
		b.wait(`document.querySelector("dialog[open]")`)
		b.keys(kb.Escape)
		b.wait(`document.activeElement.ariaLabel === "Cheese" && ` + resting)
	})

	b.step(t, "a to-do without a date has Delete in place of Tomorrow", func(t *testing.T) {
		b.swipeFrom(cardOf("shop", 3), 300, -170)
		b.wait(`document.querySelector(".tray")?.textContent === "WhenDelete"`)
		b.saveScreenshot("delete")
		b.touchMiddle(".tray button:last-child")
		waitStored(t, node, "shop", "title", "Apples|Bread")
		undo("Deleted: Cheese")
		b.waitRows("Apples", "Bread", "Cheese")
	})

	b.step(t, "a pull down and Back close a sheet", func(t *testing.T) {
		for _, closeIt := range []func(){
			func() { b.pressAndDrag("dialog h2", "true", 160) },
			func() { b.eval(`history.back()`) },
		} {
			b.swipeFrom(cardOf("shop", 2), 300, -170)
			b.touchMiddle(".tray button:first-child")
			b.wait(`document.querySelector("dialog[open]")`)
			closeIt()
			b.wait(`!document.querySelector("dialog") && !history.state?.layers && document.activeElement.ariaLabel === "Bread"`)
		}
	})

	b.step(t, "the add field sits on the keyboard", func(t *testing.T) {
		const resize = `Object.defineProperty(visualViewport, "height", {value: %d, configurable: true}).dispatchEvent(new Event("resize"))`
		const tabs = `document.querySelector(".bar").checkVisibility()`
		b.eval(fmt.Sprintf(resize, 500))
		b.wait(`!` + tabs + ` && Math.abs(document.querySelector("main .add").getBoundingClientRect().bottom - 500) < 10`)
		b.eval(fmt.Sprintf(resize, 844))
		b.wait(tabs)
	})

	b.step(t, "a long press selects and drags", func(t *testing.T) {
		b.pressAndDrag(cardOf("shop", 1), `document.querySelector(".selecting .row.on")`, 125)
		waitStored(t, node, "shop", "title", "Bread|Cheese|Apples")
		b.wait(`!document.querySelector(".selecting")`)
		undo("Moved: Apples")
		waitStored(t, node, "shop", "title", "Apples|Bread|Cheese")
		b.waitRows("Apples", "Bread", "Cheese") // the page reads the order a moment later
		b.pressAndDrag(cardOf("shop", 1), `document.querySelector(".selecting .row.on")`, 0)
		b.pressAndDrag(cardOf("shop", 2), `document.querySelectorAll(".row.on").length === 2`, 0)
		b.waitText(".selection", "2 selected")
		b.keys(kb.Escape)
	})

	b.step(t, "a long press reorders the lists", func(t *testing.T) {
		order := func() string { return fmt.Sprint(call(t, node, "GET", "/v1/preferences", nil)["lists"]) }
		b.touchMiddle(`.bar a[href="/lists"]`)
		b.pressAndDrag(`[data-list="garden"]`, `document.querySelector(".lifted")`, 80)
		waitFor(t, "[shop garden]", order)
		undo("Moved: garden")
		waitFor(t, "[garden shop]", order)
	})

	b.step(t, "a finger still scrolls, and a tab keeps its place", func(t *testing.T) {
		addMany(t, node, "chores", 40, map[string]any{"date": day(0)})
		b.touchMiddle(`.bar a[href="/"]`)
		b.wait(`document.querySelectorAll("li.row").length === 42`)
		b.eval(`document.querySelector(".rows").addEventListener("scrollend", () => (window.scrolled = true))`)
		b.shared.touchLead = 0 // Chromium stops a scroll at moves whose times lie in the future
		b.fingerDown(200, 600)
		b.slide(200, 600, 0, -400)
		const top = `document.querySelector(".rows").scrollTop`
		b.wait(top + ` > 200`)
		b.fingerAt(input.DispatchTouchEventTypeTouchCancel)
		b.wait(`window.scrolled`) // or else the finger's last step would add to the next position
		b.eval(`new Promise(done => (document.querySelector(".rows").addEventListener("scroll", done), ` + top + ` = 1000))`)
		b.followLink("/upcoming")
		b.followLink("/")
		b.wait(top + ` === 1000`)
	})
}
