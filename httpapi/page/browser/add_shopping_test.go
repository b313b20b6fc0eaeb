package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// holdInHand gives the tab the size and the touch screen of a phone.
func (b *tab) holdInHand() {
	b.t.Helper()
	b.size(390, 844, "light")
	devTools(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
}

// touchText taps the visible element of a kind whose text or name begins with a text. It waits until nothing moves.
func (b *tab) touchText(selector, text string) {
	b.t.Helper()
	b.touchOn(fmt.Sprintf(`[...document.querySelectorAll(%q)].find(e => e.checkVisibility() && !e.disabled && (e.ariaLabel ?? e.textContent).startsWith(%q))`, selector, text))
}

const (
	listMenuButton = `header button[aria-label="List menu"]`
	addOption      = `.add [role="option"]`
)

// fromListMenu chooses an item of the list's menu.
func (b *tab) fromListMenu(item string) {
	b.t.Helper()
	b.click(listMenuButton)
	b.wait(`document.querySelector(".list-menu")?.getAnimations().length === 0`)
	b.press(item)
	b.wait(`!document.querySelector(".list-menu")`)
}

// waitOptions waits for the options of the add field, the nearest first.
func (b *tab) waitOptions(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(fmt.Sprintf(`[...document.querySelectorAll(%q)].map(o => [...o.querySelectorAll(".grow, small")].map(e => e.textContent).filter(Boolean).join(", ")).join("|")`, addOption))
	})
}

// addItems adds to-dos to a list, and then completes some by id, one after the other.
func addItems(t *testing.T, node *localnode.Node, list string, items []object, done ...int) {
	t.Helper()
	for _, item := range items {
		call(t, node, "POST", "/v1/lists/"+list+"/entries", item)
	}
	for _, id := range done {
		call(t, node, "PATCH", fmt.Sprint("/v1/lists/", list, "/entries/", id), object{"done": true})
	}
}

// mostDoneTitlesJS gives the largest number of done to-dos that the browser has saved for one list.
var mostDoneTitlesJS = readStoreJS("picture") + `.then(all => Math.max(...[...all.find(one => one instanceof Map)?.values() ?? []].map(list => list.done.length)))`

// Earlier items come back in their sections, also after a start without a node and for items that the snapshot lacks.
func TestShoppingFromSuggestions(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists", object{"name": "shop", "sections": []string{"Produce", "Bakery", "Household"}})
	addItems(t, node, "shop", []object{{"title": "Bagels", "section": "Bakery"}, {"title": "Baking paper", "section": "Household"},
		{"title": "Bananas", "section": "Produce"}, {"title": "Éclairs", "section": "Bakery", "date": day(-9)},
		{"title": "Soup", "section": "Produce"}, {"title": "Leek", "parent": 5}}, 2, 3, 4, 6, 5)
	b := open(t, node, "/docs")
	// Three days later the page no longer loads these to-dos as done today.
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `Date = class extends Date { constructor(...args) { super(...(args.length ? args : [Date.now()])) } static now() { return super.now() + 3 * 864e5 } }`})
	b.holdInHand()
	b.visit("/")
	waitFor(t, "5", func() string { return b.eval(mostDoneTitlesJS) })
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then(r => r.active.state)`) })
	b.visit("/list/shop")
	b.waitSections("Produce: Bakery:Bagels Household:")
	b.saveScreenshot("list")
	node.Kill()
	b.visit("/list/shop")
	b.waitSections("Produce: Bakery:Bagels Household:")

	b.touchText(addInput, "Add a to-do")
	b.write("Ba")
	b.waitOptions("Bananas, Produce|Baking paper, Household|Bagels, already on the list")
	b.checkLooks(axeCore(t), "suggestions")
	b.holdInHand()
	b.saveScreenshot("suggestions")
	b.touchText(addOption, "Bananas")
	b.waitText(".toasts", "Open again: Bananas")
	b.wait(`document.querySelector(".toasts").getBoundingClientRect().bottom <= document.querySelector(".add").getBoundingClientRect().top`)
	b.write("BAKING paper") // the field is still open
	b.keys(kb.Enter)
	for _, again := range [][2]string{{"ecl", "Éclairs"}, {"so", "Soup"}} { // one had a date, and one a subtask
		b.write(again[0])
		b.touchText(addOption, again[1])
	}
	b.write("ban")
	b.waitOptions("Bananas, already on the list")
	b.eval(`history.back()`)
	b.waitOptions("")
	b.waitValue(addInput, "ban")
	b.touchText(addInput, "Add a to-do")
	b.touchText(addOption, "Bananas")
	b.wait(`document.activeElement.ariaLabel === "Bananas" && !history.state?.layers`)
	b.touchText("h2 button", "Add to Household")
	b.write("Soap")
	b.touchText(".add button", "Add")
	const want = "Produce:Bananas,Soup Bakery:Bagels,Éclairs Household:Baking paper,Soap"
	b.waitSections(want)
	b.waitQueue(5)
	b.visit("/list/shop")
	b.waitSections(want)
	b.touchText(listMenuButton, "")
	b.wait(`document.querySelector(".list-menu button:disabled")?.innerText.includes("needs a connection")`)

	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitStored(t, node, "shop", "title", "Bagels|Baking paper|Bananas|Éclairs|Soup|Leek|Éclairs|Soup|Soap")
	waitStored(t, node, "shop", "done", "false|false|false|true|true|true|false|false|false")
	waitStored(t, node, "shop", "section", "Bakery|Household|Produce|Bakery|Produce|<nil>|Bakery|Produce|Household")
}

func TestPicksInTheAddField(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node, _, b := sharedHome(t)
	call(t, node, "PATCH", "/v1/lists/home", object{"sections": []string{"Dairy", "Deep freeze", "Fruit"}})
	id := 0
	added := func(t *testing.T, list, want string, fields ...string) {
		t.Helper()
		id++
		waitFor(t, want, func() string {
			e, _ := try(t, node, "GET", fmt.Sprint("/v1/lists/", list, "/entries/", id), nil)
			var got []string
			for _, name := range append([]string{"title"}, fields...) {
				got = append(got, fmt.Sprint(e[name]))
			}
			return strings.Join(got, "|")
		})
	}
	b.holdInHand()
	b.visit("/list/home")
	b.touchText(addInput, "Add a to-do")
	b.step(t, "a pick assigns", func(t *testing.T) {
		b.write("Vacuum every saturday @a")
		b.waitOptions("Assign to Ann|Take turns, Ann first|Keep as the tag #a")
		b.saveScreenshot("people")
		b.touchText(addOption, "Take turns")
		b.waitValue(addInput, "Vacuum every saturday ")
		b.touchText(".add button", "Add")
		added(t, "home", "Vacuum|ann|[ann eve]|<nil>", "assignee", "rotation", "tags")
	})
	b.step(t, "without a pick the signs are text", func(t *testing.T) {
		b.write("Cheese /Dairy +ann")
		b.waitOptions("Assign to Ann|Keep as the tag #ann")
		b.keys(kb.Enter)
		added(t, "home", "Cheese /Dairy|<nil>|<nil>|[ann]", "assignee", "section", "tags")
	})
	b.step(t, "keys and chips pick too, also offline", func(t *testing.T) {
		b.setOffline(true)
		b.write("Peas /d")
		b.waitOptions("Dairy|Deep freeze")
		b.keys(kb.ArrowUp + kb.ArrowUp + kb.Enter)
		b.touchText(".chip button", "Who")
		b.touchText(addOption, "Assign to Eve")
		b.saveScreenshot("picked")
		b.keys(kb.Enter)
		b.setOffline(false)
		added(t, "home", "Peas|eve|Deep freeze", "assignee", "section")
	})
	b.step(t, "the chip When asks for a day, and earlier picks are over", func(t *testing.T) {
		b.write("Dentist friday")
		b.wait(`document.querySelector(".typed mark")`)
		b.touchText(".chip button", "When")
		b.touchText("dialog button", "Tomorrow")
		b.waitValue(addInput, "Dentist ")
		b.touchText(".add button", "Add")
		added(t, "home", "Dentist|"+day(1)+"|<nil>|<nil>", "date", "assignee", "section")
	})
	b.step(t, "a to-do is added although its assignee has lost the right meanwhile", func(t *testing.T) {
		b.setOffline(true)
		b.write("Bins @a")
		b.touchText(addOption, "Assign to Ann")
		b.keys(kb.Enter)
		other := b.plainTab()
		other.send("PUT", "/v1/lists/home/shares/ann", `{"may":"read"}`)
		devTools(b, page.BringToFront, cdp.Empty{})
		b.setOffline(false)
		added(t, "home", "Bins|<nil>", "assignee")
	})
	b.step(t, "on Today the list and the date last until the field closes", func(t *testing.T) {
		b.waitQueue(0)
		b.visit("/")
		b.touchText(addInput, "Add a to-do")
		b.waitValue(".preview select", "Private")
		b.pick(".preview select", "home")
		b.write("Toilet paper")
		b.saveScreenshot("today")
		b.touchText(".chip button", "Remove: When")
		b.keys(kb.Enter)
		added(t, "home", "Toilet paper|<nil>", "date")
		b.waitValue(".preview select", "home")
		b.keys(kb.Escape)
		b.waitValue(".preview select", "Private")
	})
	b.step(t, "a shared page is a title with notes", func(t *testing.T) {
		b.waitQueue(0)
		b.visit("/?add=Soup&text=https://a.example/soup&url=https://a.example/soup")
		b.wait(`location.search === ""`)
		b.refresh()
		b.touchText(addInput, "Add a to-do")
		b.waitValue(addInput, "Soup")
		b.touchText(".add button", "Add")
		id = 0
		added(t, "Private", "Soup|https://a.example/soup|<nil>", "notes", "date")
	})
	b.step(t, "the preview follows a line that is typed faster than the node answers", func(t *testing.T) {
		b.eval(`(send => window.fetch = (url, init) => url.includes("/quick") ? new Promise(go => window.answer = go).then(() => send(url, init)) : send(url, init))(fetch)`)
		b.write("Barber tomorrow")
		b.wait(`window.answer`)
		b.write(" 9am")
		b.eval(`answer()`)
		b.wait(`document.querySelector(".typed mark")?.textContent === "tomorrow"`)
	})
}

func TestChangeAWholeList(t *testing.T) {
	t.Parallel()
	node, b, eve := sharedHome(t)
	call(t, node, "PATCH", "/v1/lists/home", object{"sections": []string{"Bag", "Car"}})
	addItems(t, node, "home", []object{{"title": "Tent", "section": "Car"}, {"title": "Socks", "section": "Bag"}, {"title": "Food"},
		{"title": "Rice", "parent": 3}, {"title": "Salt", "parent": 3}, {"title": "Last call", "date": day(0), "repeat": "FREQ=DAILY;COUNT=1"},
		{"title": "Tyres", "date": day(0), "repeat": "FREQ=WEEKLY"}, {"title": "Front", "parent": 7}}, 1, 3, 5, 6, 8)
	call(t, node, "POST", "/v1/batch", object{"commands": []object{{"op": "place", "list": "home", "id": 5, "place": object{"before": 4}}}})
	const (
		titles = "Tent|Socks|Food|Salt|Rice|Last call|Tyres|Front"
		done   = "true|false|true|true|false|true|false|true"
	)
	waitStored(t, node, "home", "done", done)
	b.holdInHand()
	b.visit("/list/eve%2Fhome")
	choose := func(item string) {
		b.t.Helper()
		if item != "Delete done" {
			b.touchText(listMenuButton, "")
			b.touchText(".list-menu button", item)
			return
		}
		b.followLink(b.eval(`location.pathname`) + "?by=done")
		b.touchText("h2 button", item)
		b.waitText(".ask", "forgets their sections")
		b.touchText(".ask button", "Delete")
		b.wait(`!document.querySelector("dialog") && !history.state?.layers && !location.search`) // back on the list
	}
	b.step(t, "untick all skips repeats", func(t *testing.T) {
		b.touchText(listMenuButton, "")
		b.wait(`document.querySelector(".list-menu")?.getAnimations().length === 0`)
		b.saveScreenshot("menu")
		b.touchText(".list-menu button", "Untick all")
		waitStored(t, node, "home", "done", "false|false|false|false|false|true|false|false")
		b.waitText(".toast.on", "Unticked 4 to-dos")
		b.touchText(".toast button", "Undo")
		waitStored(t, node, "home", "done", done)
	})
	b.step(t, "delete done spares open subtasks and the steps of a repeat", func(t *testing.T) {
		b.followLink(b.eval(`location.pathname`) + "?by=done")
		b.touchText("h2 button", "Delete done")
		b.waitText(".ask", "2 done to-dos stay")
		b.touchText(".ask button", "Delete")
		b.wait(`!document.querySelector("dialog") && !history.state?.layers && !location.search`)
		waitStored(t, node, "home", "title", "Socks|Food|Rice|Tyres|Front")
		b.waitText(".toast.on", "Deleted 3 done to-dos")
		b.touchText(".toast button", "Undo")
		waitStored(t, node, "home", "title", titles)
	})
	b.step(t, "a guest's duplicate is private", func(t *testing.T) {
		choose("Duplicate")
		b.waitText("h1", "home copy")
		b.waitSections(":Rice,Tyres Bag:Socks Car:")
		if got := b.eval(`fetch("/v1/lists/home copy/entries?sort=order&parent=3").then(r => r.json()).then(p => p.entries.map(e => e.title + e.done))`); got != "Salttrue,Ricefalse" {
			t.Errorf("the subtasks are %s, want Salt, which is done, and then Rice", got)
		}
		if got := listNames(t, node, ""); strings.Contains(got, "copy") {
			t.Errorf("the owner of the original sees %s", got)
		}
		b.touchText(".toast button", "Undo")
		waitFor(t, "404", func() string { return b.eval(`fetch("/v1/lists/home copy").then(r => r.status)`) })
		b.waitSections(":Rice,Tyres Bag:Socks Car:")
	})
	b.step(t, "all fits 320 pixels in German", func(t *testing.T) {
		b.waitQueue(0)
		b.setLanguage("de-DE")
		b.size(320, 640, "dark")
		b.visit("/list/eve%2Fhome")
		axe := axeCore(t)
		check := func(name string) {
			b.wait(`document.getAnimations().length === 0`)
			b.saveScreenshot(name)
			if got := b.eval(layoutProblemsJS) + b.violations(axe); got != "" {
				t.Errorf("the screen %s has faults of access or layout: %s", name, got)
			}
		}
		b.touchText(addInput, "")
		b.write("Tanken jeden Montag")
		b.wait(`document.querySelector(".typed mark")`)
		b.touchText(".chip button", "Wer")
		check("de-who")
		b.touchText("header button", "Menü")
		b.waitText(".list-menu", "Duplizieren")
		check("de-menu")
		b.touchText(".list-menu .item", "")
		b.touchText("li.row .content > a", "Socks")
		check("de-selection")
		b.setLanguage("en-GB")
		b.visit("/")
	})
	b.step(t, "more than 1,000 are refused", func(t *testing.T) {
		addMany(t, node, "big", 1001, object{"done": true})
		eve.send("PUT", "/v1/lists/big/shares/ann", `{"may":"write"}`)
		b.followLink("/list/eve%2Fbig")
		for _, c := range [][2]string{{"Untick all", "would change more than 1,000"}, {"Duplicate", "cannot be duplicated"}, {"Delete done", "would change more than 1,000"}} {
			choose(c[0])
			b.waitText(".toast.on", c[1])
		}
		if l := call(t, node, "GET", "/v1/lists/big", nil); l["entries"] != 1001.0 || l["open"] != 0.0 {
			t.Errorf("the list is now %v", l)
		}
		waitFor(t, "500", func() string { return b.eval(mostDoneTitlesJS) })
	})
}

func TestArrangeASharedList(t *testing.T) {
	t.Parallel()
	node, _, b := sharedHome(t)
	call(t, node, "PATCH", "/v1/lists/home", object{"sections": []string{"Produce"}})
	addItems(t, node, "home", []object{{"title": "A"}, {"title": "B"}, {"title": "C"}, {"title": "D"}})
	b.holdInHand()
	b.visit("/list/home")
	b.step(t, "the selection bar moves, assigns and sets the section", func(t *testing.T) {
		choose := func(titles ...string) {
			b.fromListMenu("Select or reorder")
			for _, title := range titles {
				b.touchText("li.row .content > a", title)
			}
		}
		choose("B", "C")
		b.saveScreenshot("selection")
		b.touchText(".selection button", "Move down")
		waitStored(t, node, "home", "title", "A|D|B|C")
		for _, want := range []string{"A|B|C|D", "B|C|A|D"} {
			b.touchText(".selection button", "Move up")
			waitStored(t, node, "home", "title", want)
			b.waitRows(strings.Split(want, "|")...)
		}
		b.touchText(".selection button", "Who")
		b.touchText("dialog li", "Ann")
		waitStored(t, node, "home", "assignee", "ann|ann|<nil>|<nil>")
		choose("A", "D")
		b.touchText(".selection button", "Section")
		b.touchText("dialog li", "Produce")
		waitStored(t, node, "home", "section", "<nil>|<nil>|Produce|Produce")
	})
	b.size(1280, 800, "light")
	b.step(t, "a key and the palette assign", func(t *testing.T) {
		b.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("A")))
		b.keys("@")
		b.waitText("dialog", "nobody")
		b.keys("ev" + kb.Enter)
		waitStored(t, node, "home", "assignee", "ann|ann|eve|<nil>")
		b.keysWith(chromedp.ModifierCtrl, "k")
		b.waitText("dialog", "Assign")
		b.keys("share")
		b.waitText("dialog li", "Share: home")
		b.keys(kb.Escape)
	})
	b.step(t, "case makes no new section, and a rename is one line of the activity", func(t *testing.T) {
		b.fromListMenu("Sections")
		b.wait(`document.activeElement.matches("dialog form input")`)
		b.keys("produce" + kb.Enter)
		b.waitText("dialog .late", "has this section already")
		b.keys(kb.Escape)
		call(t, node, "PATCH", "/v1/lists/home/sections/Produce", object{"name": "Fruit"})
		b.fromListMenu("Activity")
		b.wait(`(rows => rows.length === 1 && rows[0].innerText.includes("2 to-dos"))([...document.querySelectorAll(".activity li")].filter(e => e.innerText.includes("Fruit")))`)
		b.keys(kb.Escape)
	})
	b.step(t, "pasted headings become sections", func(t *testing.T) {
		b.waitSections(":B,C Fruit:A,D")
		b.click(addInput)
		b.paste("# Cake\n## Bakery\n- Flour\n## fruit\n- Plums")
		b.waitText(".paste h3", "Bakery")
		b.click(`.paste .main[aria-disabled="false"]`)
		b.waitSections(":B,C Fruit:A,D,Plums Bakery:Flour")
		waitFor(t, "[Fruit Bakery]", func() string { return fmt.Sprint(call(t, node, "GET", "/v1/lists/home", nil)["sections"]) })
		b.saveScreenshot("desktop")
	})
}
