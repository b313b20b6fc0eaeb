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

// offline takes the network away from a tab, or gives it back.
func (b *tab) offline(off bool) {
	b.t.Helper()
	ask(b, network.Enable, network.EnableParams{})
	rules := network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{}}
	if off {
		rules.MatchedNetworkConditions = append(rules.MatchedNetworkConditions, &network.Conditions{Offline: true, DownloadThroughput: -1, UploadThroughput: -1})
	}
	ask(b, network.EmulateNetworkConditionsByRule, rules)
	ask(b, network.OverrideNetworkState, network.OverrideNetworkStateParams{Offline: off, DownloadThroughput: -1, UploadThroughput: -1})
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
func TestOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	changeOffline(t, node, open(t, node, "/"))
}

func changeOffline(t *testing.T, node *localnode.Node, first *tab) {
	t.Helper()
	add(t, node, "home", "Milk")
	b := first.another("/list/home")
	b.hasRows("Milk")
	b.offline(true)
	b.keys("j ")
	b.keys("a")
	b.write("Bread")
	b.keys(kb.Enter)
	b.write("Butter")
	b.keys(kb.Enter)
	b.hasRows("Milk", "Bread", "Butter")
	b.says(".toast.off.on", "3 changes wait here")
	waitFor(t, "3", func() string { return b.eval(kept("changes") + `.then(all => all.length)`) })
	b.end()
	ask(first, page.BringToFront, cdp.Empty{})
	first.visit("/list/home")
	waitFor(t, "Milk|Bread|Butter", func() string { return stored(t, node, "home", "title") })
	waitFor(t, "true|false|false", func() string { return stored(t, node, "home", "done") })
	first.wait(`!document.querySelector(".content[data-note]")`)
}

// kept returns JavaScript that reads all values of a store in the page's IndexedDB.
func kept(store string) string {
	return fmt.Sprintf(`indexedDB.databases().then(([db]) => !db ? [] : new Promise(done => {
		const open = indexedDB.open(db.name);
		open.onsuccess = () => open.result.transaction(%[1]q).objectStore(%[1]q).getAll().onsuccess = e => done(e.target.result);
	}))`, store)
}

// keptTitles returns the to-dos that the browser has for a start without a connection.
var keptTitles = kept("picture") + `.then(([all]) => all?.entries.map(e => e.title))`

// With its node down, the page opens from its cache and accepts a to-do. The next start reads only the changes.
func TestOpenedOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	b := open(t, node, "/")
	b.hasRows("Milk")
	b.eval(`navigator.serviceWorker.ready`)
	waitFor(t, "Milk", func() string { return b.eval(keptTitles) })
	node.Kill()
	b.visit("/")
	b.hasRows("Milk")
	b.keys("a")
	b.write("Bread")
	b.keys(kb.Enter)
	b.hasRows("Milk", "Bread")
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "home", "title") })
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	add(t, node, "home", "Butter")
	b.visit("/")
	b.go_("/list/home")
	b.hasRows("Bread", "Butter")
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
	b.hasRows("Marta")
	b.keys("j")
	both := func(mine string, theirs map[string]any) {
		t.Helper()
		b.offline(true)
		b.setDate(mine)
		call(t, node, "PATCH", "/v1/lists/home/entries/1", theirs)
		b.offline(false)
	}
	date := func() string { return stored(t, node, "home", "date") }
	both("2030-03-15", map[string]any{"title": "Answer Marta"})
	waitFor(t, "2030-03-15", date)
	b.hasRows("Answer Marta")
	if b.eval(`document.querySelector(".conflict")`) != "null" {
		t.Error("the page asks though nothing is in conflict")
	}
	for _, try := range []struct{ mine, theirs, button, want string }{
		{"2030-03-18", "2030-03-20", "button.main", "2030-03-20"},
		{"2030-03-21", "2030-03-22", "button:last-of-type", "2030-03-21"},
	} {
		both(try.mine, map[string]any{"date": try.theirs})
		b.says(".conflict", "Changed in two places")
		waitFor(t, try.theirs, date)
		b.click(".conflict " + try.button)
		waitFor(t, try.want, date)
		b.wait(`!document.querySelector(".conflict")`)
	}
}

// The page offers to recover an edit to a to-do that was deleted elsewhere, even after a reload.
func TestDeletedElsewhere(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.hasRows("Milk")
	b.keys("j")
	b.offline(true)
	b.setDate("2030-03-15")
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.offline(false)
	b.says(".conflict", "This was deleted elsewhere")
	b.visit("/list/home")
	b.says(".conflict", "This was deleted elsewhere")
	b.click(".conflict button:last-of-type")
	waitFor(t, "Milk 2030-03-15", func() string { return stored(t, node, "home", "title") + " " + stored(t, node, "home", "date") })
	b.hasRows("Milk")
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
		t.Fatalf("%d %s %v", res.StatusCode, body, err)
	}
	return string(body)
}

// After a restore, the page reloads all data and asks about queued changes.
func TestRestored(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	saved := backup(t, node, "")
	add(t, node, "home", "Bread")
	b := open(t, node, "/list/home")
	b.hasRows("Milk", "Bread")
	b.keys("j")
	b.offline(true)
	b.setDate("2030-03-15")
	backup(t, node, saved)
	b.offline(false)
	b.hasRows("Milk")
	b.says(".conflict", "replaced by a backup")
	if got := stored(t, node, "home", "date"); got != "<nil>" {
		t.Errorf("sent without asking: %s", got)
	}
	b.click(".conflict button:last-of-type")
	waitFor(t, "2030-03-15", func() string { return stored(t, node, "home", "date") })
}

// Hidden tabs hold no stream, so even the twelfth tab loads. A tab catches up when it becomes visible.
func TestTabs(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	first := open(t, node, "/list/home")
	last := first
	for range 11 {
		last = first.another("/list/home")
		last.hasRows("Milk")
	}
	add(t, node, "home", "Bread")
	if hidden := first.eval(`document.hidden`); hidden != "true" {
		t.Fatal("the first tab can be seen")
	}
	last.hasRows("Milk", "Bread")
	ask(first, page.BringToFront, cdp.Empty{})
	first.hasRows("Milk", "Bread")
}

// If the browser cannot store queued changes, the page warns. It still sends them once it is online.
func TestNoRoom(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.hasRows("Milk")
	quota := 1.0
	ask(b, storage.OverrideQuotaForOrigin, storage.OverrideQuotaForOriginParams{Origin: b.url, QuotaSize: &quota})
	b.offline(true)
	b.keys("a")
	b.write("Bread")
	b.keys(kb.Enter)
	b.says(".toast.off.on", "This browser has no room left")
	b.offline(false)
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "home", "title") })
}

// A new to-do that the node refuses is kept and offered. Here its parent was deleted while it waited.
func TestRefusedAddIsKept(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Trip")
	b := open(t, node, "/list/home/1")
	b.click("aside .small input")
	b.offline(true)
	b.write("Passport")
	b.keys(kb.Enter)
	b.click("li.row:nth-child(2) .content") // it has no address yet
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.offline(false)
	b.says(".conflict", "Passport")
	b.click(".conflict button:last-of-type")
	waitFor(t, "Passport", func() string { return stored(t, node, "home", "title") })
}

// A damaged cache is ignored, and queued changes are sent. A to-do that was stored long ago is recognised by its uid.
func TestDamagedStorage(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Milk", "uid": strings.Repeat("Milk", 4)})
	b := open(t, node, "/list/home")
	waitFor(t, "Milk", func() string { return b.eval(keptTitles) })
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
	b.hasRows("Milk", "Bread")
	b.wait(`!document.querySelector(".conflict")`)
}

// The page reads, follows and keeps the lists without the features that Safari lacks, and with a localStorage that is full.
func TestWithoutOptionalFeatures(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	ask(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		delete ReadableStream.prototype[Symbol.asyncIterator];
		delete window.requestIdleCallback;
		Storage.prototype.setItem = () => { throw new DOMException("", "QuotaExceededError") };`})
	add(t, node, "home", "Milk today")
	b.visit("/")
	waitFor(t, "Milk", func() string { return b.eval(keptTitles) })
	add(t, node, "home", "Bread today")
	b.hasRows("Milk", "Bread")
	b.keys("a")
	b.write("Butter")
	b.keys(kb.Enter)
	waitFor(t, "Milk|Bread|Butter", func() string { return stored(t, node, "home", "title") })
}
