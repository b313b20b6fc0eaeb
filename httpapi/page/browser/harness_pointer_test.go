package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// query is an expression for the first element of a selector.
func query(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }

// centreJS scrolls to a visible element and gives its centre. It first ends all animations.
const centreJS = `((e) => {
	if (!e?.checkVisibility()) return "";
	window.harness?.endAnimations();
	e.scrollIntoView({block: %q});
	const r = e.getBoundingClientRect();
	return (r.x + r.width / 2) + " " + (r.y + r.height / 2);
})(%s)`

// centre scrolls to an element and returns its centre.
func (b *tab) centre(selector string) (x, y float64) {
	b.t.Helper()
	return b.centreOf(query(selector), "nearest")
}

// centreOf is centre for the element that an expression finds. block is the option of scrollIntoView.
func (b *tab) centreOf(find, block string) (x, y float64) {
	b.t.Helper()
	b.settle()
	if _, err := fmt.Sscan(b.poll(fmt.Sprintf(centreJS, block, find)), &x, &y); err != nil {
		b.t.Fatal(err)
	}
	return x, y
}

// movedRow is the miss of a tap that the page ignored. It does so for 500 ms of its clock after a row has moved,
// or after a tap on another control at the same place.
const movedRow = "a row that has just moved"

// guardClickJS keeps the next click or tap from the page unless both its press and its release hit the element, and records the miss.
//
// A release is not checked if the mouse takes the focus from a text field. If that moves the element, a user's click is lost too.
const guardClickJS = `(() => {
	window.clickGuard?.abort();
	const guard = window.clickGuard = new AbortController();
	const on = (type, listener) => addEventListener(type, listener, {capture: true, passive: false, signal: guard.signal});
	const miss = (hit) => (guard.missed = hit?.outerHTML.slice(0, 200) ?? "nothing");
	let aimed, down, pressed;
	const release = () => {
		guard.abort();
		addEventListener("click", (click) => {
			guard.awaitsClick = false;
			if (click.cancelBubble) guard.missed = "` + movedRow + `";
		}, {once: true, capture: true});
	};
	on("pointerdown", (event) => {
		try { aimed = %s } catch {}
		if (!aimed?.contains(event.target)) return miss(event.target);
		[down, pressed] = [event, event.target];
		if (event.pointerType === "mouse" && document.activeElement.matches("textarea, input:not([type=checkbox])")) release();
	});
	on("pointerup", (event) => {
		if (!down) return;
		const hit = document.elementFromPoint(event.clientX, event.clientY), isTap = event.pointerType === "touch";
		if (!pressed.isConnected || !aimed.contains(hit)) return miss(hit);
		const isGliding = document.getAnimations().some((a) =>
			a.id === "glide" && a.playState === "running" && a.effect.target.contains(aimed));
		if (isTap && isGliding) return (guard.missed = "a row that glides"); // the click looks for its target later
		if (isTap && harness.browserTimeOf(event) - harness.browserTimeOf(down) > 400) return (guard.missed = "it as a long press");
		guard.awaitsClick = isTap;
		release();
	});
	on("pointercancel", () => (guard.missed = "it as a long press"));
	for (const type of ["contextmenu", "dragstart"]) on(type, (event) => down?.pointerType === "touch" && event.preventDefault());
	for (const type of ["pointerdown", "touchstart", "mousedown", "pointerup", "touchend", "mouseup", "click"])
		on(type, (event) => {
			if (!guard.missed) return;
			event.preventDefault();
			if (!down || type === "mouseup" || type === "click") event.stopImmediatePropagation(); // the page must see a press end
		});
})()`

// hit presses an element at the point that aim returns. It aims again if the layout changes, and fails if the element is covered.
func (b *tab) hit(find string, aim func(again bool) (x, y float64), press func(x, y float64)) {
	b.t.Helper()
	var missed string
	for range 10 {
		if missed == movedRow {
			b.advance(500 * time.Millisecond) // sooner would be a double tap, which a box ignores
		}
		x, y := aim(missed != "" && missed != movedRow)
		b.evalNow(fmt.Sprintf(guardClickJS, find))
		press(x, y)
		var err error // if the click has left the document, and then it was a hit
		if missed, err = b.try(`window.clickGuard?.abort(), window.clickGuard?.missed ?? ""`); err != nil || missed == "" {
			return
		}
	}
	b.t.Fatalf("a click on the middle of %s hits %s", find, missed)
}

// scrollingTo aims at an element once it is enabled. After a miss it scrolls the element away from what floats at the edges.
func (b *tab) scrollingTo(find string) func(again bool) (x, y float64) {
	enabled := "((e) => e?.disabled ? null : e)(" + find + ")"
	return func(again bool) (x, y float64) {
		b.t.Helper()
		if again {
			return b.centreOf(enabled, "center")
		}
		return b.centreOf(enabled, "nearest")
	}
}

// click clicks the centre of an element.
func (b *tab) click(selector string, opt ...chromedp.MouseOption) {
	b.t.Helper()
	b.clickOn(query(selector), opt...)
}

// clickOn clicks the element that an expression finds.
func (b *tab) clickOn(find string, opt ...chromedp.MouseOption) {
	b.t.Helper()
	b.hit(find, b.scrollingTo(find), func(x, y float64) { b.do(chromedp.MouseClickXY(x, y, opt...)) })
}

// fingerDown begins a swipe or a tap. The page's clock stops until the finger lifts, so it sees no long press.
func (b *tab) fingerDown(x, y float64) {
	b.t.Helper()
	b.evalNow(`window.harness?.stop("finger")`)
	b.fingerAt(input.DispatchTouchEventTypeTouchStart, x, y)
}

// tap is hit with a finger. It returns when the page has the click.
func (b *tab) tap(find string, aim func(again bool) (x, y float64)) {
	b.t.Helper()
	b.hit(find, aim, func(x, y float64) {
		b.fingerDown(x, y)
		b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
		b.wait(`!window.clickGuard?.awaitsClick`)
	})
}

// touchOn touches the middle of the element that an expression finds.
func (b *tab) touchOn(find string) {
	b.t.Helper()
	b.tap(find, b.scrollingTo(find))
}

// touchMiddle is touchOn for a selector.
func (b *tab) touchMiddle(selector string) {
	b.t.Helper()
	b.touchOn(query(selector))
}

// A click and a tap arrive once, although the element moves under them or the page stalls for longer than a long press takes.
func TestPointerHelpersAimAgain(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/list/home")
	b.eval(`addEventListener("click", (event) => (event.preventDefault(), clicks.push(event.target.tagName)))`)
	const moves, stalls = `event.target.closest("li").style.marginTop = event.clientY + "px"`, `for (const end = Date.now() + 600; Date.now() < end; );`
	const glides = `const row = event.target.closest("li");
		const glide = row.animate({translate: ["0 0", "0 80px"]}, {id: "glide", duration: 1e6, fill: "forwards"});
		document.addEventListener("pointerup", () => glide.finish(), {once: true})`
	click := func(selector string) { b.click(selector) }
	for _, c := range []struct {
		press  func(selector string)
		mishap string
	}{{click, moves}, {b.touchMiddle, moves}, {b.touchMiddle, stalls}, {b.touchMiddle, glides}} {
		b.eval(`window.clicks = [], document.addEventListener("pointerdown", (event) => { ` + c.mishap + ` }, {once: true})`)
		c.press(boxOf("Milk"))
		if got := b.eval(`clicks + " " + document.querySelector(".selecting")`); got != "INPUT null" {
			t.Errorf("%s: got the clicks and the selection %s", c.mishap, got)
		}
	}
}
