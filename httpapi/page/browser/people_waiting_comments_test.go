package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
)

// changeOutbox changes the saved comments as another tab does. In js, outbox is their store.
func (b *tab) changeOutbox(js string) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`new Promise((done) => {
		const open = indexedDB.open("todod.comments", 1);
		open.onupgradeneeded = () => ["outbox", "opened", "uses"].forEach((name) => open.result.createObjectStore(name));
		open.onsuccess = () => {
			const tx = open.result.transaction("outbox", "readwrite"), outbox = tx.objectStore("outbox");
			%s;
			tx.oncomplete = () => done(open.result.close());
		};
	})`, js))
}

// saveCommentJS is for changeOutbox. It saves a comment on the first to-do of the list home.
const saveCommentJS = `outbox.put({key: "0123456789abcdef", n: 1, epoch: "", to: {list: "home", id: 1, title: "Milk"}, text: "Two litres"}, "0123456789abcdef")`

// Another tab discards a comment whose to-do waits too. The comment does not come back when the to-do gets its id.
func TestCommentDiscardedInAnotherTab(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitSaved(1)
	b.setOffline(true)
	b.addLine("Tea")
	b.waitRows("Milk", "Tea")
	b.click("li.row + li.row .content a")
	b.comment("Discarded")
	b.waitCommentStore("outbox", 1)
	b.changeOutbox(`outbox.clear()`)
	b.comment("Kept")
	b.waitCommentStore("outbox", 1)
	b.setOffline(false)
	b.waitCommentStore("outbox", 0)
	waitThread(t, node, "home/entries/2", "Kept")
}

// Two tabs hold the same comment, and each follows its to-do to another list. They take turns here, as two page loads.
func TestTwoTabsFollowAMoveWithOneComment(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	call(t, node, "POST", "/v1/batch", object{"commands": []object{{"op": "move", "list": "home", "id": 1, "to": "shop"}}})
	b := open(t, node, "/docs")
	for range 2 {
		b.changeOutbox(saveCommentJS)
		b.visit("/")
		b.waitCommentStore("outbox", 0)
		waitThread(t, node, "shop/entries/1", "Two litres")
	}
}

// A failed read of the database does not mean that another tab has sent the comment.
func TestCommentOutlastsAFailedRead(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/docs")
	b.changeOutbox(saveCommentJS)
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `for (const read of ["get", "count"]) {
		const plain = IDBObjectStore.prototype[read];
		IDBObjectStore.prototype[read] = function (key) {
			if (this.name !== "outbox") return plain.call(this, key);
			window.failed = true;
			throw new DOMException("the disk failed", "UnknownError");
		};
	}`})
	b.visit("/")
	b.wait(`window.failed`)
	waitThread(t, node, "home/entries/1", "Two litres")
}

// The answer to a comment is lost, and the page returns after the cluster has forgotten the key. The comment is stored once.
// An equal one from before the first attempt does not count.
func TestCommentOutlastsItsKey(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	b.eval(`(() => {
		const plain = fetch;
		window.fetch = async (url, init) => {
			const answer = await plain(url, init);
			return init?.method === "POST" && String(url).includes("/comments") ? new Promise(() => {}) : answer;
		};
	})()`)
	b.comment("Two litres")
	waitThread(t, node, "home/entries/1", "Two litres")
	b.visit("/docs")
	// A new key is as unknown to the cluster as a forgotten one.
	b.changeOutbox(`outbox.getAll().onsuccess = ({target: {result: [w]}}) => {
		outbox.clear();
		outbox.put({...w, key: "forgotten-key-0001"}, "forgotten-key-0001");
	}`)
	b.shiftDate(48 * time.Hour)
	b.visit("/")
	b.waitCommentStore("outbox", 0)
	waitThread(t, node, "home/entries/1", "Two litres")

	b.visit("/docs")
	b.changeOutbox(`outbox.put({key: "forgotten-key-0002", n: 1, epoch: "", to: {list: "home", id: 1, title: "Milk"}, text: "Two litres",
		tried: Date.now() - 86400e3}, "forgotten-key-0002")`)
	b.visit("/")
	waitThread(t, node, "home/entries/1", "Two litres", "Two litres")
}

// A phone may reload the page while its camera is open. The to-do that is open then may wait to be added.
func TestReloadOnAWaitingToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitSaved(1)
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	node.Kill()
	b.addLine("Tea")
	b.waitRows("Milk", "Tea")
	b.waitQueue(1)
	b.visit(b.eval(`document.querySelector("li.row + li.row .content a").pathname`))
	b.wait(`[...document.querySelectorAll(".panel textarea, .panel input")].some((field) => field.value === "Tea")`)
}
