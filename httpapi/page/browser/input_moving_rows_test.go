package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
)

// watchGlidesJS lists the titles of the rows that glide.
const watchGlidesJS = `(() => {
	const animate = Element.prototype.animate;
	window.glided = [];
	Element.prototype.animate = function (frames, options) {
		if (frames.transform && this.matches("li")) glided.push(this.querySelector("input").ariaLabel);
		return animate.call(this, frames, options);
	};
})()`

// tapAt touches a point once the rows are at rest, whatever is there. It returns when the page has the click.
func (b *tab) tapAt(x, y float64) {
	b.t.Helper()
	b.idle()
	b.eval(`window.tapped = false, addEventListener("click", () => (tapped = true), {once: true, capture: true})`)
	b.fingerDown(x, y)
	b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
	b.wait(`tapped`)
}

const tickedJS = `[...document.querySelectorAll(".sections input:checked")].map((e) => e.ariaLabel).join()`

// Bob aims at Yoghurt. Something moves the rows, and his finger comes down 0.1 s later.
func TestTapMissesARowThatHasJustMoved(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, c := range []struct {
		name, motion, glides string
		move                 func(b *tab, list string)
	}{
		{"a ticked row leaves", "no-preference", "Yoghurt,Cheddar", func(b *tab, _ string) {
			b.eval(query(boxOf("Butter")) + ".click()")
			b.waitText(".toasts", "Done: Butter")
			b.advance(5 * time.Second)
			b.wait(`!document.querySelector(".sections .done")`)
		}},
		{"somebody deletes a row", "reduce", "", func(b *tab, list string) {
			call(b.t, node, "DELETE", "/v1/lists/"+list+"/entries/2", nil)
			b.waitRows("Milk", "Yoghurt", "Cheddar")
		}},
		{"something appears above the rows", "no-preference", "Milk,Butter,Yoghurt,Cheddar", func(b *tab, _ string) {
			b.eval(`document.querySelector(".rows").before(Object.assign(document.createElement("div"), {style: "height: 48px"}))`)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			list := fmt.Sprint("shop", len(c.name))
			addItems(t, node, list, []object{{"title": "Milk"}, {"title": "Butter"}, {"title": "Yoghurt"}, {"title": "Cheddar"}})
			b := open(t, node, "/docs").asPhone()
			devTools(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: c.motion}}})
			b.visitByFinger("/list/" + list)
			b.wait(`document.querySelector(".arrivals")`)
			x, y := b.centre(boxOf("Yoghurt"))
			b.advance(500 * time.Millisecond) // the rows have just appeared
			b.stopClock()
			b.eval(watchGlidesJS)
			c.move(b, list)
			b.advance(100 * time.Millisecond)
			b.tapAt(x, y)
			if got := b.eval(tickedJS + `+ "/" + glided`); got != "/"+c.glides {
				t.Fatalf("ticked/glided: got %q, want %q", got, "/"+c.glides)
			}
			b.advance(500 * time.Millisecond)
			b.tapAt(b.centre(boxOf("Yoghurt")))
			b.wait(tickedJS + ` === "Yoghurt"`)
		})
	}
}

// coveredBoxesJS lists the rows whose box lies under a toast, or would after scrolling.
const coveredBoxesJS = `[...document.querySelectorAll("li.row input")].filter((e) => [...document.querySelectorAll(".toasts .toast.on")]
	.some((toast) => toast.getBoundingClientRect().left < e.getBoundingClientRect().right)).map((e) => e.ariaLabel).join()`

// Ann shops from a long list while Eve changes it.
func TestShoppingWhileSomebodyAdds(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	addItems(t, node, "home", []object{{"title": "Soap"}})
	addMany(t, node, "home", 40, nil)
	addItems(t, node, "home", []object{{"title": "Wipes"}}, 42)
	ann.asPhone().visitByFinger("/list/eve%2Fhome")
	ann.wait(`document.querySelector(".arrivals") && document.querySelectorAll(".sections li.row").length === 41`)
	ann.idle() // until then, the page cannot tell an item that comes back from one that it has not read yet
	const inView = `((r, view) => r.top >= view.top && r.bottom <= view.bottom)(%s.getBoundingClientRect(), document.querySelector(".rows").getBoundingClientRect())`

	ann.step(t, "a new item below the screen is named, and no toast covers a box", func(t *testing.T) {
		add(t, node, "home", "Nappies")
		ann.waitText(".arrivals", "Eve added Nappies")
		ann.touchMiddle(boxOf("To-do 00001"))
		ann.waitText(".toasts", "Done: To-do 00001")
		if got := ann.eval(coveredBoxesJS); got != "" {
			t.Error("covered: ", got)
		}
		ann.saveScreenshot("arrival")
	})
	ann.step(t, "an item that comes back is named too, and a tap leads there", func(t *testing.T) {
		call(t, node, "PATCH", "/v1/lists/home/entries/42", object{"done": false})
		ann.wait(`/Eve added (2 to-dos|Wipes)/.test(document.querySelector(".arrivals").innerText)`)
		ann.touchMiddle(".arrivals span")
		ann.wait(fmt.Sprintf(inView, rowJS("Wipes")) + ` && !document.querySelector(".arrivals .toast")`)
	})
	ann.step(t, "a change above the screen moves nothing, and her own item is not named", func(t *testing.T) {
		ann.wait(`!document.querySelector(".sections .done")`)
		x, y := ann.centreOf(query(boxOf("To-do 00020")), "center")
		ann.advance(700 * time.Millisecond) // her last tap holds back events that long
		ann.stopClock()
		ann.eval(watchGlidesJS)
		call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
		ann.send("POST", "/v1/lists/eve%2Fhome/entries", `{"title":"Tea"}`)
		ann.wait(rowJS("Tea") + ` && !` + rowJS("Soap"))
		ann.tapAt(x, y)
		if got := ann.eval(tickedJS + `+ glided + document.querySelector(".arrivals").innerText`); got != "To-do 00020" {
			t.Errorf("ticked, glided or named: %q", got)
		}
	})
}

// Eve reopens Wipes, which was in Ann's view when it was ticked. Since then it has got a place below the screen.
func TestReopenedItemIsNamedByItsNewPlace(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	addItems(t, node, "home", []object{{"title": "Wipes"}})
	addMany(t, node, "home", 40, nil)
	ann.asPhone().visitByFinger("/list/eve%2Fhome")
	ann.wait(`document.querySelector(".arrivals") && document.querySelectorAll(".sections li.row").length === 41`)
	ann.idle()
	call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"done": true})
	ann.wait(`document.querySelectorAll(".sections li.row").length === 40`)

	call(t, node, "POST", "/v1/lists/home/entries/1/place", object{"after": 41})
	call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"done": false})
	ann.waitText(".arrivals", "Eve added Wipes")
}

// Two items are added and the second is ticked, while a read of the order is under way that has neither.
func TestOlderOrderDoesNotPlaceANewRow(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "shop", []object{{"title": "Milk"}, {"title": "Butter"}})
	b := open(t, node, "/list/shop")
	b.idle()
	release := b.holdReply("sort=order", func() {
		call(t, node, "POST", "/v1/lists/shop/entries/2/place", object{"first": true})
	})
	addItems(t, node, "shop", []object{{"title": "Soap"}, {"title": "Tea"}}, 4)
	call(t, node, "PATCH", "/v1/lists/shop/entries/3", object{"title": "Hand soap"})
	b.wait(rowJS("Hand soap")) // so the page has the tick too
	release()

	b.eval(`window.fetch = () => new Promise(() => {})`) // a later read would correct the order
	call(t, node, "PATCH", "/v1/lists/shop/entries/4", object{"done": false})
	b.waitRows("Butter", "Milk", "Hand soap", "Tea")
}
