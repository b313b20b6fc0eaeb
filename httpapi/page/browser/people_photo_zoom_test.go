package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// restAndLift stops the fingers and lifts them. A moving finger would start a fling, and Chromium drops the tap that ends one.
func (b *tab) restAndLift() {
	b.t.Helper()
	b.shared.touchLead += 150 * time.Millisecond // the browser takes the speed from the times of the events
	b.touch(input.DispatchTouchEventTypeTouchEnd)
}

// pinch moves two fingers, which lie side by side around a point, from one distance to another.
func (b *tab) pinch(x, y, from, to float64) {
	b.t.Helper()
	kind := input.DispatchTouchEventTypeTouchStart
	for _, apart := range []float64{from, (from + to) / 2, to} {
		points := []*input.TouchPoint{{X: x - apart/2, Y: y, ID: new(1.0)}, {X: x + apart/2, Y: y, ID: new(2.0)}}
		b.touch(kind, points...)
		kind = input.DispatchTouchEventTypeTouchMove
	}
	b.restAndLift()
}

func TestZoomAndMoveAPhoto(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Light bulb")
	upload(t, node, "home/entries/1", "bulb.jpg", grainyPhoto(t))
	b := open(t, node, "/docs").asPhone()
	b.visit("/list/home/1")
	b.tapOn(".comments .attached") // it has more than 1 MiB
	b.tapOn(".comments .photo")
	b.wait(`document.querySelector(".zoom img")?.naturalWidth`)
	b.saveScreenshot("whole")
	waitView := func(scale, x, y int) {
		t.Helper()
		waitFor(t, fmt.Sprint(scale, ",", x, ",", y), func() string {
			return b.eval(`((img) => {
				const a = img?.getBoundingClientRect(), b = img?.parentNode.getBoundingClientRect();
				return img && [a.width / b.width, (a.left + a.right - b.left - b.right) / 2, (a.top + a.bottom - b.top - b.bottom) / 2].map(Math.round);
			})(document.querySelector(".zoom img"))`)
		})
	}
	x, y := b.centre(".zoom")
	drag := func(dx, dy float64) {
		b.fingerDown(x, y)
		b.slide(x, y, dx, dy)
		b.restAndLift()
	}
	b.pinch(x, y, 60, 240)
	waitView(4, 0, 0)
	drag(0, 200)
	waitView(4, 0, 200)
	for range 4 {
		drag(180, 0)
	}
	waitView(4, 585, 200) // the left edges meet: (4 * 390 - 390) / 2
	b.saveScreenshot("zoomed")
	b.pinch(x, y, 300, 40)
	waitView(1, 0, 0)
	b.tapOn(".zoom")
	b.wait(`document.querySelector(".zoom").ariaPressed === "true"`)
	b.eval(`document.querySelector(".zoom").focus()`)
	b.keys(kb.Enter + kb.Enter + kb.ArrowDown)
	waitView(3, 0, -60)
	b.keys(kb.Enter)
	waitView(1, 0, 0)

	// A pull closes no sheet while the whole page is zoomed.
	devTools(b, emulation.SetPageScaleFactor, emulation.SetPageScaleFactorParams{PageScaleFactor: 1.2})
	b.wait(`visualViewport.scale > 1.1`)
	drag(0, 200)
	devTools(b, emulation.SetPageScaleFactor, emulation.SetPageScaleFactorParams{PageScaleFactor: 1})
	b.wait(`visualViewport.scale === 1 && document.querySelector("dialog.enlarged[open]")`)
	drag(0, 200)
	b.wait(`!document.querySelector("dialog.enlarged")`)
}

// A small file with very many pixels is fetched ahead, but only a tap decodes it.
func TestHugePictureWaitsForATap(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Plan", "assignee": "ann"})
	upload(t, node, "home/entries/1", "small.png", plainPNG(t, 400, 300))
	upload(t, node, "home/entries/1", "plan.png", plainPNG(t, 4001, 4000))
	ann.asPhone().waitKept("picture|picture|small.png,plan.png")
	const shown = `[...document.querySelectorAll("img[src^=blob]")].map((img) => img.naturalWidth).join()`
	ann.visit("/news")
	ann.wait(`document.querySelectorAll(".thumb").length === 2 && ` + shown + ` === "400"`) // the newer one comes first
	ann.saveScreenshot("news")
	ann.visit("/list/eve%2Fhome/1")
	ann.waitText(".comments li:last-child", "4001 × 4000")
	ann.wait(shown + ` === "400"`)
	ann.saveScreenshot("thread")
	ann.tapOn(".comments li:last-child .attached")
	ann.wait(shown + ` === "400,4001"`)
}
