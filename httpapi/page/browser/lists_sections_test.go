package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// waitSections waits until the page shows sections, each as NAME:TITLE,TITLE.
func (b *tab) waitSections(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(`[...document.querySelectorAll(".sections section")].filter(s => s.checkVisibility()).map(s =>
			s.dataset.section + ":" + [...s.querySelectorAll(".content > a")].map(a => a.textContent)).join(" ")`)
	})
}

// storedSections returns the view and the sections of a list, and its to-dos as TITLE:SECTION.
func storedSections(t testing.TB, node *localnode.Node, list string) func() string {
	return func() string {
		l := call(t, node, "GET", "/v1/lists/"+list, nil)
		out := fmt.Sprintf("%v%v", l["view"], l["sections"])
		for _, e := range call(t, node, "GET", "/v1/lists/"+list+"/entries?sort=order", nil)["entries"].([]any) {
			out += fmt.Sprintf(" %v:%v", e.(map[string]any)["title"], e.(map[string]any)["section"])
		}
		return strings.ReplaceAll(out, "<nil>", "")
	}
}

func cardOf(list string, id int) string { return fmt.Sprintf(`li.row[data-key="%s/%d"]`, list, id) }

func (b *tab) mouseAt(kind input.DispatchMouseEventType, x, y float64) {
	b.t.Helper()
	devTools(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: x, Y: y, Button: input.MouseButtonLeft, ClickCount: 1})
}

// holdOver drags an element by mouse to dy pixels below the centre of another, and returns the function that releases it.
func (b *tab) holdOver(from, to string, dy float64) (release func()) {
	b.t.Helper()
	x, y := b.centre(from)
	toX, toY := b.centre(to)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x, y)
	b.mouseAt(input.DispatchMouseEventTypeMousePressed, x, y)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x+8, y+8)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, toX, toY+dy)
	b.wait(`document.querySelector(".section-drop")`)
	return func() { b.mouseAt(input.DispatchMouseEventTypeMouseReleased, toX, toY+dy) }
}

func (b *tab) fingerAt(kind input.DispatchTouchEventType, xy ...float64) {
	b.t.Helper()
	if xy == nil {
		b.touch(kind)
		return
	}
	b.touch(kind, &input.TouchPoint{X: xy[0], Y: xy[1]})
}

// holdListsJS delays each reply to a read of all lists until the test releases it, once a list's first section is Fruit.
// Earlier replies pass, because the page may still need them to start.
const holdListsJS = `(() => {
	const send = fetch;
	window.held = [];
	window.fetch = async (url, init) => {
		const res = await send(url, init);
		if (!/\/v1\/lists\?.*limit=1000/.test(url)) return res;
		const text = await res.text();
		res.text = () => new Promise(resolve => text.includes('["Fruit"') ? held.push({text, release: () => resolve(text)}) : resolve(text));
		return res;
	};
})()`

func TestSections(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node, axe := nodes[0], axeCore(t)
	tabs := withAccounts(t, nodes)
	b := tabs["eve"]
	step := func(name string, run func(t *testing.T)) {
		t.Run(name, func(sub *testing.T) {
			b.t = sub
			defer func() { b.t = t }()
			run(sub)
		})
	}
	// newBoard makes a list with the to-dos 1 to 5. Number 3 is a subtask, and the list does not know the section of number 5.
	newBoard := func(t *testing.T, list, view string) func() string {
		call(t, node, "POST", "/v1/lists", map[string]any{"name": list, "sections": []string{"Next", "Doing", "Waiting"}, "view": view})
		for _, e := range []map[string]any{{"title": "Sand", "section": "Next", "date": day(1), "priority": 1, "tags": []string{"hall"}, "notes": "Grit 120"},
			{"title": "Paint", "section": "Next"}, {"title": "Tape", "parent": 2}, {"title": "Wire", "section": "Doing"}, {"title": "Roof", "section": "<b>Some day"}} {
			call(t, node, "POST", "/v1/lists/"+list+"/entries", e)
		}
		b.visit("/list/" + list)
		subtask := map[string]string{"list": ",Tape"}[view] // it has no card on a board
		b.waitSections("Next:Sand,Paint" + subtask + " Doing:Wire Waiting: <b>Some day:Roof")
		b.waitText(cardOf(list, 2)+" .subtasks", "0/1")
		return storedSections(t, node, list)
	}

	step("a plain list gets sections, also offline", func(t *testing.T) {
		add(t, node, "shop", "Soap")
		stored := storedSections(t, node, "shop")
		b.visit("/list/shop")
		b.fromListMenu("Sections")
		b.wait(`document.activeElement.matches("dialog form input")`)
		b.keys("Fruit" + kb.Enter + "Dairy" + kb.Enter + "Dairy" + kb.Enter)
		b.waitText("dialog [role=alert]", "already")
		b.click(`dialog [aria-label="Move Dairy up"]`)
		waitFor(t, "[Dairy Fruit] Soap:", stored)
		b.checkLook(axe, "dialog")
		b.keys(kb.Escape)

		b.setOffline(true)
		b.click(`[aria-label="Add to Dairy"]`)
		b.keys("Milk" + kb.Enter)
		b.waitSections(":Soap Dairy:Milk Fruit:")
		b.fromListMenu("Sections")
		b.click(`dialog [aria-label="Name of Dairy"]`)
		b.keys(kb.End + "/Eggs" + kb.Enter + kb.Escape)
		b.waitSections(":Soap Dairy/Eggs:Milk Fruit:")
		b.eval(`document.querySelector('[aria-label="Milk"]').focus()`)
		b.keys("L")
		b.waitSections(":Soap Dairy/Eggs: Fruit:Milk")
		b.setOffline(false)
		waitFor(t, "[Dairy/Eggs Fruit] Soap: Milk:Fruit", stored)

		b.fromListMenu("Sections")
		b.click(`dialog [aria-label="Delete Fruit"]`)
		waitFor(t, "[Dairy/Eggs] Soap: Milk:", stored)
		b.click("dialog [role=status] button")
		b.click("dialog .check input")
		waitFor(t, "board[Dairy/Eggs Fruit] Soap: Milk:Fruit", stored)
		b.keys(kb.Escape)
		b.wait(`document.querySelector(".rows.board")`)
		b.waitSections(":Soap Dairy/Eggs: Fruit:Milk")
	})

	step("a merge does not shift a click to another section", func(t *testing.T) {
		call(t, node, "POST", "/v1/lists", object{"name": "aldi", "sections": []string{"Fruit", "Bread", "Dairy", "Household"}})
		b.visit("/list/aldi")
		b.fromListMenu("Sections")
		typeOver := func(section, text string) {
			b.click(fmt.Sprintf(`dialog [aria-label="Name of %s"]`, section))
			b.eval(`document.activeElement.select()`)
			b.write(text)
		}
		typeOver("Fruit", "Household")
		b.click(`dialog [aria-label="Delete Bread"]`)
		waitFor(t, "[Dairy Household]", storedSections(t, node, "aldi"))
		typeOver("Household", "Soap")
		b.click(`dialog [aria-label="Move Household up"]`)
		waitFor(t, "[Soap Dairy]", storedSections(t, node, "aldi"))
		b.keys(kb.Escape)
	})

	step("a late read does not undo a newer change", func(t *testing.T) {
		add(t, node, "market", "Soap")
		stored := storedSections(t, node, "market")
		b.waitQueue(0)
		b.visit("/list/market")
		b.fromListMenu("Sections")
		b.wait(`document.activeElement.matches("dialog form input")`)
		b.eval(holdListsJS)
		b.keys("Fruit" + kb.Enter)
		b.wait(`held.some(read => read.text.includes('["Fruit"]'))`)
		b.keys("Dairy" + kb.Enter)
		waitFor(t, "[Fruit Dairy] Soap:", stored)
		b.waitQueue(0)
		b.eval(`held.filter(read => read.text.includes('["Fruit"]')).forEach(read => read.release()), new Promise(done => setTimeout(done))`)
		b.keys("Bread" + kb.Enter)
		waitFor(t, "[Fruit Dairy Bread] Soap:", stored)
	})

	step("headings", func(t *testing.T) {
		stored := newBoard(t, "flat", "list")
		b.waitText(".sections section:last-child h2", "<b>Some day")
		b.checkLook(axe, "headings")
		b.holdOver(cardOf("flat", 1)+" .content", cardOf("flat", 4), 8)()
		waitFor(t, "[Next Doing Waiting] Paint:Next Tape: Wire:Doing Sand:Doing Roof:<b>Some day", stored)
		b.click(cardOf("flat", 3) + " .content")
		b.wait(`document.querySelector("aside .title")?.value === "Tape" && !document.querySelector('aside [data-field="section"]').checkVisibility()`)
		b.keys("[") // a former subtask stays in the section of its parent
		waitFor(t, "[Next Doing Waiting] Paint:Next Tape:Next Wire:Doing Sand:Doing Roof:<b>Some day", stored)
		b.waitQueue(0)
		b.wait(`document.querySelector('aside [data-field="section"] select').checkVisibility()`)
		b.eval(`document.querySelector('aside [data-field="section"] select').focus()`)
		b.keys("W" + kb.Enter)
		b.waitSections("Next:Paint Doing:Wire,Sand Waiting:Tape <b>Some day:Roof")
		b.waitHistory("Waiting")
	})

	step("a board by mouse", func(t *testing.T) {
		stored := newBoard(t, "mouse", "board")
		b.waitText(`[data-section="Next"] h2 small`, "2")
		b.checkLook(axe, "board")
		release := b.holdOver(cardOf("mouse", 1), `[data-section="Waiting"]`, 0)
		b.saveScreenshot("dragging")
		b.keys(kb.Escape)
		release()
		b.holdOver(cardOf("mouse", 2), `[data-section="Waiting"]`, 0)()
		b.waitSections("Next:Sand Doing:Wire Waiting:Paint <b>Some day:Roof")
		b.waitText(".toasts", "Paint") // the column was empty
		b.holdOver(cardOf("mouse", 1), cardOf("mouse", 2), 4)()
		waitFor(t, "board[Next Doing Waiting] Paint:Waiting Sand:Waiting Tape: Wire:Doing Roof:<b>Some day", stored)
		b.waitSections("Next: Doing:Wire Waiting:Paint,Sand <b>Some day:Roof")
		b.wait(`!document.querySelector("aside")`)
		b.undoByKeys() // one drag is one change
		waitFor(t, "board[Next Doing Waiting] Sand:Next Paint:Waiting Tape: Wire:Doing Roof:<b>Some day", stored)
		call(t, node, "PATCH", "/v1/lists/mouse/sections/Doing", map[string]string{"name": "Now"})
		b.waitSections("Next:Sand Now:Wire Waiting:Paint <b>Some day:Roof")
		b.click(cardOf("mouse", 4))
		b.wait(`document.querySelector("aside .title")?.value === "Wire"`)
		b.keys(kb.Escape)
		b.click(`header nav a`)
		b.wait(`document.querySelector(".sections") && !document.querySelector(".rows.board")`)
	})

	step("a board by keyboard", func(t *testing.T) {
		stored := newBoard(t, "keys", "board")
		b.keys(kb.ArrowDown + "L")
		b.waitSections("Next:Paint Doing:Sand,Wire Waiting: <b>Some day:Roof")
		b.keys("JJ" + kb.ArrowLeft)
		b.wait(`document.activeElement.ariaLabel === "Paint"`)
		b.keys("H")
		waitFor(t, "board[Next Doing Waiting] Paint: Tape: Wire:Doing Sand:Doing Roof:<b>Some day", stored)
		b.wait(`document.activeElement.ariaLabel === "Paint"`)
		b.keys("ll")
		b.wait(`document.activeElement.ariaLabel === "Roof"`)
	})

	step("long sections", func(t *testing.T) {
		addMany(t, node, "long", 510, map[string]any{"section": "A"})
		addMany(t, node, "long", 510, map[string]any{"section": "B"})
		for _, view := range []string{"list", "board"} {
			b.visit("/list/long?by=" + view)
			b.wait(`[...document.querySelectorAll(".sections h2 small")].filter(e => e.checkVisibility() && e.textContent === "510").length === 2`)
			b.keys(kb.End)
			b.wait(`document.activeElement.closest('` + cardOf("long", 1020) + `')?.getBoundingClientRect().bottom < innerHeight`)
			b.saveScreenshot(view)
		}
		b.keys("H")
		b.wait(`document.activeElement.closest('[data-section="A"] ` + cardOf("long", 1020) + `')`)
	})

	step("a reader moves nothing", func(t *testing.T) {
		b.eval(`fetch("/v1/lists/keys/shares/ann", {method: "PUT", headers: {"Content-Type": "application/json"}, body: '{"may":"read"}'})`)
		ann := tabs["ann"]
		ann.t = t
		ann.visit("/list/eve%2Fkeys")
		const want = ":Paint Next: Doing:Wire,Sand Waiting: <b>Some day:Roof"
		ann.waitSections(want)
		ann.keys(kb.ArrowDown + "L")
		ann.waitSections(want)
		ann.wait(`![...document.querySelectorAll('.rows button')].some(e => e.checkVisibility())`)
		ann.click(listMenuButton)
		ann.wait(`document.querySelector(".list-menu")?.innerText.includes("Sections") === false`)
		ann.keys(kb.Escape)
	})

	step("a board by finger", func(t *testing.T) {
		b.size(390, 844, "light")
		devTools(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
		stored := newBoard(t, "finger", "board")
		x, y := b.centre(cardOf("finger", 1) + " .grip")
		b.fingerDown(x, y)
		b.fingerAt(input.DispatchTouchEventTypeTouchMove, x, y+40)
		b.fingerAt(input.DispatchTouchEventTypeTouchMove, 380, y+200) // the edge scrolls the board to its end
		b.wait(`(rows => rows.scrollLeft + rows.clientWidth > rows.scrollWidth - 2)(document.querySelector(".rows"))`)
		b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
		waitFor(t, "board[Next Doing Waiting] Sand: Paint:Next Tape: Wire:Doing Roof:<b>Some day", stored) // an empty "No section" is last
	})
}
