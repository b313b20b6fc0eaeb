package browser_test

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// A phone names the view By day, and ends a selection whose rows have left.
func TestPhoneHidesNoState(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk", "date": day(0)}, {"title": "Tea", "date": day(0)}})
	b := open(t, node, "/docs").asPhone()

	b.visitByFinger("/")
	b.touchMiddle(".phone-menu")
	b.touchText(".list-menu .item", "Select")
	b.touchMiddle(boxOf("Milk"))
	b.touchText(".selection button", "When")
	b.touchText(".when-common button", "Tomorrow")
	b.waitRows("Tea")
	b.wait(query(".selection[hidden]"))
	b.touchMiddle(boxOf("Tea"))
	waitStored(t, node, "home", "done", "false|true")

	const home = `main a[href^="/list/home"]`
	b.followLink("/list/home")
	b.touchMiddle(listMenuButton)
	b.touchText(".list-menu a", "By day")
	b.followLink("/lists")
	b.touchMiddle(home)
	b.waitText(".rows h2", "By day")
	b.touchText(".rows h2 a", "Show as list")
	b.waitText(".rows", "1 done")
	b.followLink("/lists")
	b.expect("remembered", query(home)+".search", "")
}

func TestAlwaysAddToAList(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	ann.send("POST", "/v1/lists", `{"name":"Packing"}`)
	const menu = ".chip.to select"
	private, shared := []string{"Packing", "· only you"}, []string{"home", "· shared"}
	waitChip := func(path string, want []string) {
		t.Helper()
		// A half-typed line would return with its list.
		ann.eval(`((field) => field && (field.value = "", field.dispatchEvent(new Event("input"))))(` + query(addInput) + `)`)
		ann.visit(path)
		ann.click(addInput)
		ann.write("x")
		ann.waitAll(".chip.to > :is(bdi, small)", want...)
	}

	// A list that is only chosen lasts until the next screen.
	waitChip("/", private)
	ann.pick(menu, "eve/home")
	waitChip("/upcoming", private)

	// The keys store nothing on their way through the menu.
	ann.pick(menu, "eve/home")
	ann.eval(query(menu) + ".focus()")
	ann.keys(kb.End)
	ann.waitText(".chip.to > bdi", "Always add to home")
	ann.keys(kb.Escape)
	waitChip("/", private)

	ann.pick(menu, "eve/home")
	ann.eval(query(menu) + ".focus()")
	ann.keys(kb.End + kb.Enter)
	waitChip("/upcoming?by=week", shared)
	ann.eval(query(addInput) + ".select()")
	ann.addLine("Run")
	waitStored(t, node, "home", "title", "Run")
	ann.followLink("/list/Packing")
	ann.addLine("Socks")
	ann.waitStored("Packing", "title", "Socks")

	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"read"}`)
	waitChip("/", private)
	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
	waitChip("/", shared)

	// Choosing it again ends the choice.
	ann.eval(query(menu) + ".focus()")
	ann.keys(kb.End + kb.Enter)
	waitChip("/", private)
}

// A comment stands there once, also if its event overtakes the node's answer, and if an earlier comment has the same text.
func TestSentCommentShowsOnce(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	say(t, node, "home/entries/1", "Yes")
	b := open(t, node, "/list/home/1")
	b.waitText(".comments", "Yes")
	b.expectHeldReplies()
	b.stopClock()
	b.eval(`void (window.fetch = ((send, hold = () => new Promise((go) => (window.release = go))) => async (url, init) => {
		if (init?.method !== "POST") return send(url, init);
		await hold();
		const reply = await send(url, init);
		await hold();
		return reply;
	})(fetch))`)
	const rows = `[...document.querySelectorAll(".comments li")].map((e) => e.matches(".waits") ? "waits" : "stored").join()`

	b.comment("Yes")
	b.wait(`window.release`)
	b.expect("on its way", rows, "stored,waits")

	b.eval(`release()`)
	waitFor(t, "2", func() string {
		b.advance(100 * time.Millisecond)
		return b.eval(`document.querySelectorAll(".comments li:not(.waits)").length`)
	})
	b.expect("before the answer", rows, "stored,stored")
}

// The header and the add field span the grid of Week and Month, and a message in a sheet covers nothing.
func TestHeaderAndSheetsStayClear(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	b := open(t, node, "/upcoming")
	const spans = `["main header", "main .add"].map((selector) => {
		const [part, grid] = [selector, ".spread"].map((s) => document.querySelector(s).getBoundingClientRect());
		return Math.abs(part.left - grid.left) < 30 && Math.abs(part.right - grid.right) < 30;
	})`
	for _, width := range []int64{1920, 1280} {
		b.size(width, 800, "light")
		for _, view := range []string{"week", "month"} {
			b.followLink("/upcoming?by=" + view)
			b.expect(view, spans, "true,true")
		}
	}

	b.followLink("/list/home")
	b.click(listMenuButton)
	b.wait(query(".list-menu"))
	b.expect("menu", query(".list-menu nav"), "null")
	b.keys(kb.Escape)

	b.keyOn("Milk", "1t")
	b.waitFocusOn(wordsInput)
	waitStored(t, node, "home", "priority", "1")
	b.stopClock()
	b.eval(`document.querySelector(".toasts button").click()`) // the undo brings a message
	b.wait(query("dialog .toast.on"))
	b.expect("message", `((toast, sheet) => toast.top >= sheet.bottom && toast.width <= sheet.width)(
		...["dialog .toast", "dialog > div"].map((s) => document.querySelector(s).getBoundingClientRect()))`, "true")
}
