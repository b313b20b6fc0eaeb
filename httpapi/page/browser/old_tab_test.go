package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// These tests do to the browser's storage what an open tab of release 0.2.0 does.

const databasesJS = `indexedDB.databases().then((all) => all.map((db) => db.name).sort())`

// That release deletes only the first database when it signs out.
func TestSignOutInAnOldTab(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node, _, eve := sharedHome(t)
	add(t, node, "home", "Milk")
	eve.visit("/list/home/1")
	eve.comment("A secret")
	waitThread(t, node, "home/entries/1", "A secret")
	eve.waitCommentStore("outbox", 0)
	eve.eval(`window.fetch = () => new Promise(() => {})`) // otherwise this tab may get a 401 and leave before the database is deleted
	old := eve.plainTab()
	old.send("DELETE", "/v1/session", "")
	old.eval(databasesJS + `.then(([first]) => void indexedDB.deleteDatabase(first))`)
	waitFor(t, "", func() string { return old.eval(databasesJS) })

	// If no newer tab was open, the sign-in page deletes the comments. It keeps those of a person who has not signed out.
	eve.wait(`document.querySelector("#password")`)
	for _, name := range []string{"todod-a", "todod-a.comments", "todod-b.comments"} { // in turn, because Eve's tab may still be looking
		old.eval(`((name) => new Promise((done) => {
			const open = indexedDB.open(name, 1);
			open.onupgradeneeded = () => open.result.createObjectStore(name.includes(".") ? "outbox" : "changes");
			open.onsuccess = () => done(open.result.close());
		}))("` + name + `")`)
	}
	old.visit("/signin")
	waitFor(t, "todod-a,todod-a.comments", func() string { return old.eval(databasesJS) })
}

// That release sends the stored body of a waiting add. Here it misses the reply, so the new page sends the add again.
func TestOldTabSendsPickedFields(t *testing.T) {
	t.Parallel()
	node, _, b := sharedHome(t)
	b.holdInHand()
	b.visit("/list/home")
	b.touchText(addInput, "Add a to-do")
	b.write("Bins tomorrow @a")
	b.touchText(addOption, "Assign to Ann")
	b.eval(`window.fetch = () => Promise.reject(new TypeError("offline"))`) // unlike setOffline, it lasts while the page unloads
	b.keys(kb.Enter)
	b.waitQueue(1)
	b.navigate("/livez")
	b.wait(`location.pathname === "/livez"`)
	status := b.eval(readStoreJS("changes") + `.then(([c]) => fetch("/v1/lists/home/entries", {method: "POST",
		headers: {"Content-Type": "application/json", "Idempotency-Key": c.key}, body: JSON.stringify(c.body)})).then((r) => r.status)`)
	if status != "201" {
		t.Fatalf("the stored body got status %s", status)
	}
	b.visit("/list/home")
	b.waitQueue(0)
	for field, want := range map[string]string{"title": "Bins", "assignee": "ann", "date": day(1)} {
		waitStored(t, node, "home", field, want)
	}
}

// That release saves a snapshot without an id, to which no later changes can be added.
func TestOldTabReplacesALargeSnapshot(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "big", 1100, nil)
	b := open(t, node, "/lists")
	b.waitSaved(1100)
	b.eval(snapshotJS + `.then((all) => new Promise((done) => indexedDB.open("todod").onsuccess = ({target}) => {
		const tx = target.result.transaction("picture", "readwrite");
		tx.objectStore("picture").put({...all, id: undefined}, "all");
		tx.oncomplete = done;
	}))`)
	add(t, node, "big", "Tea")
	b.waitText("header p", "1101 to do")
	b.plainTab() // hides the page
	b.waitSaved(1101)
}
