package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// shopper is a page that is offline with a list of its own, while others change that list.
type shopper struct {
	*tab
	others func(method, path string, body any) // path follows that of the list's entries
	want   func(field, values string)
}

// suggest types a title and presses Enter.
func (b shopper) suggest(title string) {
	b.t.Helper()
	b.click(addInput)
	b.write(title)
	b.waitText(addOption, title)
	b.keys(kb.Enter)
	b.eval(`document.activeElement.blur()`)
}

// toggle presses Space on the box of a row, and waits for its change to be saved. It uses no tap, because two quick taps count as one.
func (b shopper) toggle(title string, waiting int) {
	b.t.Helper()
	b.wait(query(boxOf(title)))
	b.eval(query(boxOf(title)) + `.focus()`)
	b.keys(" ")
	b.waitQueue(waiting)
}

// returns lets the page send all its changes. One that asks a question would stay in the queue.
func (b shopper) returns() {
	b.t.Helper()
	b.setOffline(false)
	b.waitQueue(0)
}

func TestWaitingShoppingChanges(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node := start(t, 1)[0]
	first, lists := open(t, node, "/"), 0
	run := func(name string, items []object, test func(b shopper)) {
		t.Run(name, func(t *testing.T) {
			lists++
			list := fmt.Sprint("shop", lists)
			call(t, node, "POST", "/v1/lists", object{"name": list, "sections": []string{"Bakery"}})
			addItems(t, node, list, append(items, object{"title": "Salt"}))
			b := shopper{first.in(t),
				func(method, path string, body any) { call(t, node, method, "/v1/lists/"+list+"/entries"+path, body) },
				func(field, values string) { t.Helper(); waitStored(t, node, list, field, values) }}
			b.visit("/list/" + list)
			b.wait(query(boxOf("Salt")))
			b.click(addInput) // loads the suggestions
			b.wait(query(".add .preview"))
			b.eval(`document.activeElement.blur()`)
			b.setOffline(true)
			b.waitText(".toast.off.on", "No connection")
			test(b)
		})
	}
	done, reopened := object{"done": true}, object{"done": false}

	run("an old tick leaves an item that is on the list again", []object{{"title": "Butter"}, {"title": "Milk"}}, func(b shopper) {
		b.toggle("Milk", 1)
		b.toggle("Butter", 2)
		b.others("PATCH", "/1", done)
		b.others("PATCH", "/1", reopened)
		b.others("PATCH", "/2", object{"title": "Oat milk"})
		b.returns()
		b.waitText("main", "Reopened or skipped meanwhile, so not ticked: Butter")
		b.want("done", "false|true|false")
	})
	bins := []object{{"title": "Bins", "date": far("2041-03-03"), "repeat": "FREQ=DAILY"}}
	run("an old tick leaves the occurrence after a skipped one", bins, func(b shopper) {
		b.toggle("Bins", 1)
		b.others("POST", "/1/skip", object{})
		b.returns()
		b.waitText("main", "not ticked: Bins")
	})
	run("the user's own changes drop no tick", []object{{"title": "Butter"}}, func(b shopper) {
		for n := range 3 {
			b.toggle("Butter", n+1)
		}
		b.returns()
		b.want("done", "true|false")
	})
	run("nor does the undo of a tick that was under way", []object{{"title": "Butter"}}, func(b shopper) {
		b.toggle("Butter", 1)
		b.wait(readStoreJS("changes") + `.then(([c]) => c.body)`)
		b.undoByKeys()
		b.waitQueue(2)
		b.toggle("Butter", 3)
		b.returns()
		b.want("done", "true|false")
	})
	run("nor do changes that another tab sends", []object{{"title": "Butter"}}, func(b shopper) {
		b.toggle("Butter", 1)
		b.toggle("Butter", 2)
		// The second tab starts with both changes, and cannot write. It ticks, and then the first tab sends the two.
		second := shopper{tab: b.plainTab()}
		defer devTools(b.tab, page.BringToFront, cdp.Empty{})
		defer second.end()
		devTools(second.tab, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `const send = fetch;
			window.fetch = (url, init) => url.includes("/batch") && !window.mayWrite ? Promise.reject(new TypeError("offline")) : send(url, init)`})
		second.visit(b.eval(`location.pathname`))
		second.toggle("Butter", 3)
		devTools(b.tab, page.BringToFront, cdp.Empty{})
		b.setOffline(false)
		b.wait(readStoreJS("changes") + `.then(all => all.filter(c => c.edits[0].set.done === false).length === 0)`)
		devTools(second.tab, page.BringToFront, cdp.Empty{})
		second.eval(`window.mayWrite = true`)
		second.waitQueue(0)
		b.want("done", "true|false")
	})
	run("nobody is asked after Delete done", []object{{"title": "Bread", "section": "Bakery", "done": true}, {"title": "Bananas"}}, func(b shopper) {
		b.toggle("Bananas", 1)
		b.suggest("Bread")
		b.waitQueue(2)
		b.others("DELETE", "/1", nil)
		b.others("DELETE", "/2", nil)
		b.returns()
		b.want("title", "Salt|Bread")
		b.want("section", "<nil>|Bakery")
		b.waitRows("Salt", "Bread")
	})
	run("details do not come back", []object{{"title": "Cream", "section": "Bakery", "priority": 1, "done": true},
		{"title": "Flour", "notes": "for Sunday", "done": true}}, func(b shopper) {
		b.suggest("Cream")
		b.suggest("Flour")
		b.waitQueue(2)
		b.returns()
		b.want("done", "true|true|false|false|false")
		b.want("section", "Bakery|<nil>|<nil>|Bakery|<nil>")
	})
	run("an add gives way to its twin, and Undo deletes nothing", nil, func(b shopper) {
		for _, title := range []string{"Salt", "Tea", "Rice", "Soap", "🥛", `Jam "x" & (y)`} {
			b.addLine(title)
		}
		b.waitQueue(6)
		for _, item := range []object{{"title": "Tea", "notes": "green"}, {"title": "Rice", "section": "Bakery"}, {"title": "Soap", "done": true},
			{"title": "🥛"}, {"title": `jam "x" & (y)`}} {
			b.others("POST", "", item)
		}
		b.returns()
		b.waitText("main", `Already on the list: jam "x" & (y)`)
		b.undoByKeys()
		b.addLine("Last")
		b.want("title", `Salt|Tea|Rice|Soap|🥛|jam "x" & (y)|Salt|Tea|Rice|Soap|Last`)
	})
}
