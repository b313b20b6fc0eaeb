package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/storage"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// setOffline disconnects a tab from the network, or reconnects it.
func (b *tab) setOffline(off bool) {
	b.t.Helper()
	if off { // a visible page loads its second script after the first paint
		b.wait(`!window.todod || todod.modules || document.hidden`)
	}
	devTools(b, network.Enable, network.EnableParams{})
	rules := network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{}}
	if off {
		rules.MatchedNetworkConditions = append(rules.MatchedNetworkConditions, &network.Conditions{Offline: true, DownloadThroughput: -1, UploadThroughput: -1})
	}
	devTools(b, network.EmulateNetworkConditionsByRule, rules)
	devTools(b, network.OverrideNetworkState, network.OverrideNetworkStateParams{Offline: off, DownloadThroughput: -1, UploadThroughput: -1})
	if off { // the browser takes a moment
		waitFor(b.t, "off", func() string { return b.eval(`fetch("/livez", {cache: "no-store"}).then(() => "on", () => "off")`) })
	}
}

// setDate opens the field for a date and types one.
func (b *tab) setDate(date string) {
	b.t.Helper()
	b.keys("t")
	b.wait(`document.querySelector("dialog input")`)
	b.write(date)
	b.keys(kb.Enter)
	b.wait(`!document.querySelector("dialog")`)
}

// Offline changes are sent once and in order when the page is reopened.
func TestOfflineChangesSurviveClosing(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node := start(t, 1)[0]
	changeOffline(t, node, open(t, node, "/"))
}

func changeOffline(t *testing.T, node *localnode.Node, first *tab) {
	t.Helper()
	add(t, node, "home", "Milk")
	b := first.openTab("/list/home")
	b.waitRows("Milk")
	b.setOffline(true)
	b.keys(kb.ArrowDown + " ")
	b.goToAddField()
	b.write("Bread")
	b.keys(kb.Enter)
	b.write("Butter")
	b.keys(kb.Enter)
	b.wait(`["Milk|Bread|Butter", "Bread|Butter|Milk"].includes(` + rowsJS + `)`) // after 5 s the ticked row joins the done ones
	b.waitText(".toast.off.on", "3 changes wait here")
	waitFor(t, "3", func() string { return b.eval(readStoreJS("changes") + `.then(all => all.length)`) })
	b.end()
	devTools(first, page.BringToFront, cdp.Empty{})
	first.visit("/list/home")
	waitFor(t, "Milk|Bread|Butter", func() string { return stored(t, node, "home", "title") })
	waitFor(t, "true|false|false", func() string { return stored(t, node, "home", "done") })
	first.wait(`!document.querySelector(".content[data-note]")`)
}

// readStoreJS returns JavaScript that reads all values of a store in the page's IndexedDB.
func readStoreJS(store string) string {
	return fmt.Sprintf(`indexedDB.databases().then((all) => all.filter((db) => !db.name.endsWith(".comments"))).then(([db]) => !db ? [] : new Promise(done => {
		const open = indexedDB.open(db.name);
		open.onsuccess = () => open.result.transaction(%[1]q).objectStore(%[1]q).getAll().onsuccess = e => done(e.target.result);
	}))`, store)
}

// snapshotJS finds the snapshot in IndexedDB. The people and the news are in the same store, and may be saved before it.
var snapshotJS = readStoreJS("picture") + `.then(all => all.find(one => Array.isArray(one?.entries)))`

// cachedTitlesJS lists the titles in the snapshot in IndexedDB.
var cachedTitlesJS = snapshotJS + `.then(all => all?.entries.map(e => e.title))`

// With its node down, the page opens from its cache and accepts a to-do. The next start reads only the changes.
func TestOfflineStartFromCache(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	b := open(t, node, "/")
	b.waitRows("Milk")
	b.eval(`navigator.serviceWorker.ready`)
	waitFor(t, "Milk", func() string { return b.eval(cachedTitlesJS) })
	node.Kill()
	b.visit("/")
	b.waitRows("Milk")
	b.goToAddField()
	b.write("Bread")
	b.keys(kb.Enter)
	b.waitRows("Milk", "Bread")
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "home", "title") })
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	add(t, node, "home", "Butter")
	b.visit("/")
	b.followLink("/list/home")
	b.waitRows("Bread", "Butter")
	b.wait(`document.querySelector(".side a[href='/lists'] b").textContent === "2"`)
	if asked := b.eval(`performance.getEntriesByType("resource").filter(r => r.name.includes("/v1/entries?") && r.name.includes("done=false")).length`); asked != "0" {
		t.Error("the page read all to-dos again")
	}
}

// Changes to different fields are merged. For the same field the page asks.
func TestConflict(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Marta")
	b := open(t, node, "/list/home")
	b.waitRows("Marta")
	both := func(mine string, theirs map[string]any) {
		t.Helper()
		b.setOffline(true)
		b.keys(kb.ArrowDown)
		b.setDate(mine)
		call(t, node, "PATCH", "/v1/lists/home/entries/1", theirs)
		b.setOffline(false)
	}
	date := func() string { return stored(t, node, "home", "date") }
	both(far("2040-03-15"), map[string]any{"title": "Answer Marta"})
	waitFor(t, far("2040-03-15"), date)
	b.waitRows("Answer Marta")
	if b.eval(`document.querySelector(".conflict")`) != "null" {
		t.Error("got a conflict prompt for changes to different fields")
	}
	for _, try := range []struct{ mine, theirs, button, want string }{
		{far("2040-03-18"), far("2040-03-20"), "button.main", far("2040-03-20")},
		{far("2040-03-21"), far("2040-03-22"), "button:last-of-type", far("2040-03-21")},
	} {
		both(try.mine, map[string]any{"date": try.theirs})
		b.waitText(".conflict", "Changed in two places")
		waitFor(t, try.theirs, date)
		b.click(".conflict " + try.button)
		waitFor(t, try.want, date)
		b.wait(`!document.querySelector(".conflict")`)
	}
}

// The page offers to recover an edit to a to-do that was deleted elsewhere, even after a reload.
func TestEditOfRemotelyDeletedToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitRows("Milk")
	b.keys(kb.ArrowDown)
	b.setOffline(true)
	b.setDate(far("2040-03-15"))
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.setOffline(false)
	b.waitText(".conflict", "This was deleted elsewhere")
	b.visit("/list/home")
	b.waitText(".conflict", "This was deleted elsewhere")
	b.click(".conflict button:last-of-type")
	waitFor(t, far("Milk 2040-03-15"), func() string { return stored(t, node, "home", "title") + " " + stored(t, node, "home", "date") })
	b.waitRows("Milk")
}

// backup downloads a backup of a node, or restores one.
func backup(t testing.TB, node *localnode.Node, restore string) string {
	t.Helper()
	res, err := http.Get("http://" + node.HTTP + "/v1/backup")
	if restore != "" {
		res, err = http.Post("http://"+node.HTTP+"/v1/restore", "application/octet-stream", strings.NewReader(restore))
	}
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != 200 {
		t.Fatalf("the backup answered %d %s %v; want status 200", res.StatusCode, body, err)
	}
	return string(body)
}

// After a restore, the page reloads all data and asks about queued changes.
func TestRestoreBlocksQueuedChanges(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	saved := backup(t, node, "")
	add(t, node, "home", "Bread")
	b := open(t, node, "/list/home")
	b.waitRows("Milk", "Bread")
	b.keys(kb.ArrowDown)
	b.setOffline(true)
	b.setDate(far("2040-03-15"))
	backup(t, node, saved)
	b.setOffline(false)
	b.waitRows("Milk")
	b.waitText(".conflict", "The lists were restored")
	if got := stored(t, node, "home", "date"); got != "<nil>" {
		t.Errorf("sent without asking: %s", got)
	}
	b.click(".conflict button:last-of-type")
	waitFor(t, far("2040-03-15"), func() string { return stored(t, node, "home", "date") })
}

// A change from another epoch cannot be undone. After a recovery, its rev may be that of somebody else's change.
func TestUndoForgetsChangesBeforeRestore(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	saved := backup(t, node, "")
	add(t, node, "home", "Bread")
	b := open(t, node, "/list/home")
	b.waitRows("Milk", "Bread")
	b.keys(kb.ArrowDown)
	b.setDate(far("2040-03-15"))
	waitFor(t, far("2040-03-15|<nil>"), func() string { return stored(t, node, "home", "date") })
	backup(t, node, saved)
	b.waitRows("Milk")
	b.undoByKeys()
	b.waitText("body", "There is nothing to undo")
}

// The reply to a change arrives after a restore has replaced that change. The page keeps the restored to-do.
func TestReplyFromBeforeARestore(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	saved := backup(t, node, "")
	add(t, node, "home", "Bread")
	b := open(t, node, "/list/home")
	b.waitRows("Milk", "Bread")
	b.eval(`((send) => window.fetch = async (url, init) => {
		const reply = await send(url, init);
		if (url.includes("/v1/batch")) await new Promise((done) => (window.deliver = done));
		return reply;
	})(fetch)`)
	b.keys(kb.ArrowDown)
	b.setDate(far("2040-03-15"))
	b.wait(`window.deliver`)
	b.waitText("li.row", "15 Mar")
	b.waitToast(far("Milk: now due Thu 15 Mar 2040")) // it comes after a second, and would replace the next one

	backup(t, node, saved)
	b.waitRows("Milk")
	b.undoByKeys()
	b.waitText("body", "There is nothing to undo")
	b.eval(`deliver()`)
	b.wait(`!document.querySelector("li.row").innerText.includes("15 Mar")`)
}

// Hidden tabs hold no stream, so even the twelfth tab loads. A tab catches up when it becomes visible.
func TestHiddenTabsCloseTheirStreams(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t) // the headless shell hides no tab
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	first := open(t, node, "/list/home")
	last := first
	for range 11 {
		last = first.openTab("/list/home")
		last.waitRows("Milk")
	}
	add(t, node, "home", "Bread")
	if hidden := first.eval(`document.hidden`); hidden != "true" {
		t.Fatal("the first tab is visible, want hidden")
	}
	last.waitRows("Milk", "Bread")
	devTools(first, page.BringToFront, cdp.Empty{})
	first.waitRows("Milk", "Bread")
}

const fullLocalStorageJS = `void (Storage.prototype.setItem = () => { throw new DOMException("", "QuotaExceededError") })`

// If the browser can store typed text and queued changes nowhere, the page warns. It still sends them once it is online.
func TestStorageQuotaExceeded(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/docs") // Chromium remembers the free space, so the quota must be set before the page's first write
	quota := 1.0
	devTools(b, storage.OverrideQuotaForOrigin, storage.OverrideQuotaForOriginParams{Origin: b.url, QuotaSize: &quota})
	b.visit("/list/home")
	b.waitRows("Milk")
	b.wait(query(".arrivals"))
	b.eval(fullLocalStorageJS)
	b.goToAddField()
	b.write("Bread")
	const asksBeforeLeaving = `!dispatchEvent(new Event("beforeunload", {cancelable: true}))`
	b.waitText(".toast.off.on", "This browser has no room left")
	b.wait(asksBeforeLeaving)
	b.saveInAllLooks("typed")

	b.setOffline(true)
	b.keys(kb.Enter)
	b.waitRows("Milk", "Bread")
	b.waitText(".toast.off.on", "This browser has no room left")
	b.wait(asksBeforeLeaving)

	b.setOffline(false)
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "home", "title") })
	b.wait("!" + query(".toast.off.on"))
	b.wait("!" + asksBeforeLeaving)
}

// A new to-do that the node refuses can be retried. Here its parent is deleted while it is queued.
func TestRefusedAddIsKept(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Trip")
	b := open(t, node, "/list/home/1")
	b.click("aside .small input")
	b.setOffline(true)
	b.write("Passport")
	b.keys(kb.Enter)
	b.click("li.row:nth-child(2) .content") // it has no address yet
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.setOffline(false)
	b.waitText(".conflict", "Passport")
	b.click(".conflict button:last-of-type")
	waitFor(t, "Passport", func() string { return stored(t, node, "home", "title") })
}

// A damaged cache is ignored, and queued changes are sent. A to-do that was stored long ago is recognised by its uid.
func TestDamagedStorage(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Milk", "uid": strings.Repeat("Milk", 4)})
	b := open(t, node, "/list/home")
	waitFor(t, "Milk", func() string { return b.eval(cachedTitlesJS) })
	b.visit("/docs")
	b.eval(`new Promise(done => indexedDB.open("todod").onsuccess = e => {
		const tx = e.target.result.transaction(["picture", "changes"], "readwrite");
		tx.objectStore("picture").put({last: 7}, "all");
		["Milk", "Bread"].forEach((text, n) => {
			const key = text.repeat(4);
			tx.objectStore("changes").put({key, n, at: new Date().toISOString(), says: text, typed: {list: "home", text, literal: [], shown: {}}}, key);
		});
		tx.oncomplete = done;
	})`)
	b.visit("/list/home")
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "home", "title") })
	b.waitRows("Milk", "Bread")
	b.wait(`!document.querySelector(".conflict")`)
}

// The page loads, updates and caches the lists without the features that Safari lacks, and with a localStorage that is full.
func TestWithoutOptionalFeatures(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		delete ReadableStream.prototype[Symbol.asyncIterator];
		delete window.requestIdleCallback;
		Storage.prototype.setItem = () => { throw new DOMException("", "QuotaExceededError") };`})
	add(t, node, "home", "Milk today")
	b.visit("/")
	waitFor(t, "Milk", func() string { return b.eval(cachedTitlesJS) })
	add(t, node, "home", "Bread today")
	b.waitRows("Milk", "Bread")
	b.goToAddField()
	b.write("Butter")
	b.keys(kb.Enter)
	waitFor(t, "Milk|Bread|Butter", func() string { return stored(t, node, "home", "title") })
}
