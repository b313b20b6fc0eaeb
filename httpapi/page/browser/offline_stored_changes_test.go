package browser_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// keyOn presses keys on the row with a title.
func (b *tab) keyOn(title, keys string) {
	b.t.Helper()
	b.wait(query(boxOf(title)))
	b.eval(query(boxOf(title)) + `.focus()`)
	b.keys(keys)
}

// A waiting delete spares what others have changed, also beneath a change of the user. The note names each, and outlasts a reload.
func TestWaitingDeletes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "shop", []object{{"title": "Bread"}, {"title": "Jam"}, {"title": "Own"}, {"title": "Both"},
		{"title": "Cat", "date": day(0), "repeat": "FREQ=DAILY"}, {"title": "Bins", "date": day(0), "repeat": "FREQ=WEEKLY"}})
	b := open(t, node, "/list/shop")
	b.waitSaved(6)
	b.setOffline(true)
	b.keyOn("Bread", "vjv"+kb.Delete)
	b.keyOn("Own", "1"+kb.Delete)
	b.keyOn("Both", "1"+kb.Delete)
	b.addLine("New")
	b.keyOn("New", kb.Delete)
	b.keyOn("Bins", "")
	b.setDate(day(2))
	b.keyOn("Cat", " ")
	b.waitQueue(9)
	b.shiftDate(2 * time.Second) // now they count as having waited
	b.waitText(".toast.off.on", "9 changes wait here until todod is open and online. As of today, ")
	for id, change := range map[string]object{"1": {"notes": "rye"}, "4": {"notes": "two"}, "5": {"done": true}, "6": {"done": true}} {
		call(t, node, "PATCH", "/v1/lists/shop/entries/"+id, change)
	}
	b.setOffline(false)
	b.waitQueue(0)
	waitStored(t, node, "shop", "title", "Bread|Both|Cat|Bins")
	waitStored(t, node, "shop", "date", "<nil>|<nil>|"+day(1)+"|"+day(7))

	b.visit("/list/shop")
	b.waitAll(".dropped p", "Changed meanwhile, so not deleted: Bread", "Changed meanwhile, so not deleted: Both",
		"Done or moved meanwhile, so left as it is: Bins", "Done or moved meanwhile, so left as it is: Cat")
	b.checkLooks(axeCore(t), "dropped")
	b.click(".dropped button")
	b.wait(`!document.querySelector(".dropped p")`)
}

// A tab sends what a closed tab has left, and not what another tab has undone.
func TestChangesOfOtherTabs(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	first := open(t, node, "/list/home")
	first.setOffline(true)
	second := first.plainTab()
	second.visit("/list/home")
	second.setOffline(true)
	for _, title := range []string{"Bread", "Jam", "Slip"} {
		second.addLine(title)
	}
	second.waitQueue(3)
	first.shiftDate(2 * time.Second) // now they count as having waited
	second.shiftDate(2 * time.Second)

	devTools(first, page.BringToFront, cdp.Empty{})
	first.waitRows("Milk", "Bread", "Jam", "Slip")
	devTools(second, page.BringToFront, cdp.Empty{})
	second.undoByKeys()
	second.waitQueue(2)
	second.end()
	first.setOffline(false)
	devTools(first, page.BringToFront, cdp.Empty{})
	first.addLine("Last")
	waitStored(t, node, "home", "title", "Milk|Bread|Jam|Last")
	first.waitRows("Milk", "Bread", "Jam", "Last")
}

// The stream never opens, so the catch-up does not end. The next start without a connection still has what was stored.
func TestCopyDuringACatchUp(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/list/home")
	b.waitSaved(1)
	m.waitLoaded(t)
	b.visit("/docs")
	add(t, node, "trip", "Passport")
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		isStream := strings.HasSuffix(r.URL.Path, "/events")
		if isStream {
			w.WriteHeader(http.StatusBadGateway)
		}
		return isStream
	})
	b.navigate("/list/home")
	b.waitRows("Milk")
	b.addLine("Jam")
	waitStored(t, node, "home", "title", "Milk|Jam")
	b.waitQueue(0)

	b.expectHeldReplies()
	resume := m.hang()
	defer resume()
	b.navigate("/list/home")
	b.waitRows("Milk", "Jam")
	resume()
	b.wait(cachedTitlesJS + `.then((all) => all.includes("Passport"))`)
}

// A copy that cannot be saved keeps no stored change in the browser.
func TestStoredChangesLeaveAFullBrowser(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `const put = IDBObjectStore.prototype.put;
		IDBObjectStore.prototype.put = function (...args) {
			if (this.name === "picture") throw new DOMException("", "QuotaExceededError");
			return put.apply(this, args);
		}`})
	b.visit("/list/home")
	b.addLine("Jam")
	waitStored(t, node, "home", "title", "Milk|Jam")
	b.waitQueue(0)
}
