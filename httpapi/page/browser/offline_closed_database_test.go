package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/storage"
	"github.com/chromedp/chromedp/kb"
)

// databasesJS finds the names of the browser's databases.
const databasesJS = `indexedDB.databases().then((all) => all.map((db) => db.name).sort())`

// watchDatabasesJS collects the page's connections. While window.refuses is set, opening fails.
const watchDatabasesJS = `window.connections = [];
	const plainOpen = IDBFactory.prototype.open;
	IDBFactory.prototype.open = function (...args) {
		if (window.refuses) throw new DOMException("Connection to Indexed Database server lost", "UnknownError");
		const request = plainOpen.apply(this, args);
		request.addEventListener("success", () => connections.push(request.result));
		return request;
	};`

// A tick, a to-do and a comment that wait outlast the page, whatever the browser does to its databases.
func TestClosedDatabase(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node := start(t, 1)[0]
	nothing := func(*tab) {}
	for _, c := range []struct {
		list          string
		before, after func(b *tab)
	}{
		{"closed", func(b *tab) {
			b.eval(`connections.splice(0).forEach((db) => (db.close(), db.dispatchEvent(new Event("close"))))`)
		}, nothing},
		{"closed-silently", func(b *tab) { b.eval(`connections.splice(0).forEach((db) => db.close())`) }, nothing},
		{"not-opened", func(b *tab) {
			b.eval(fullLocalStorageJS)
			b.eval(`(window.refuses = true, connections.splice(0).forEach((db) => db.close()))`)
		}, func(b *tab) {
			b.waitText(".toast.off.on", "This browser cannot save just now")
			b.eval(`window.refuses = false`)
			b.waitText(".toast.off.on", "3 changes wait here")
		}},
		{"lost", nothing, func(b *tab) {
			b.waitQueue(2)
			b.waitCommentStore("outbox", 1)
			b.eval(`window.closings = 0, connections.forEach((db) => db.addEventListener("close", () => closings++))`)
			devTools(b, storage.ClearDataForOrigin, storage.ClearDataForOriginParams{Origin: b.url, StorageTypes: "indexeddb"})
			b.wait(`closings > 0`)
			// Chromium may never answer a question that meets the clearing.
			names := `Promise.race([` + databasesJS + `, new Promise((resolve) => setTimeout(resolve, 2000, "no answer"))])`
			waitFor(b.t, "todod,todod.comments", func() string { return b.eval(names) })
		}},
	} {
		t.Run(c.list, func(t *testing.T) {
			add(t, node, c.list, "Milk")
			first := open(t, node, "/docs")
			b := first.openTab("/docs")
			devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: watchDatabasesJS})
			b.visit("/list/" + c.list + "/1")
			b.wait(`new Set(connections.map((db) => db.name)).size === 2`)
			b.setOffline(true)
			c.before(b)
			b.comment("Two litres")
			b.clickOn(rowJS("Milk") + `?.querySelector("input")`)
			b.click(addInput)
			b.write("Eggs")
			b.keys(kb.Enter)
			c.after(b)
			b.waitQueue(2)
			b.waitCommentStore("outbox", 1)
			b.end()
			devTools(first, page.BringToFront, cdp.Empty{})
			first.visit("/")
			waitStored(t, node, c.list, "title", "Milk|Eggs")
			waitStored(t, node, c.list, "done", "true|false")
			waitThread(t, node, c.list+"/entries/1", "Two litres")
		})
	}
}
