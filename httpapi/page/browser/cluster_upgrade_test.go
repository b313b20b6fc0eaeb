package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// refuseWritesJS answers each write with window.refusal while that is set, and counts those answers in window.refused.
const refuseWritesJS = `(() => {
	const send = fetch, headers = {"Content-Type": "application/problem+json"};
	window.refused = 0;
	window.fetch = async (url, options) => {
		if (!window.refusal || !options?.headers?.["Idempotency-Key"]) return send(url, options);
		refused++;
		return new Response(JSON.stringify(refusal), {status: refusal.status, headers});
	};
})()`

// saveChange puts a waiting change into the database of a browser whose page is closed.
func (b *tab) saveChange(key, fields string) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`new Promise((done) => indexedDB.open("todod").onsuccess = ({target}) => {
		const tx = target.result.transaction("changes", "readwrite"), key = %q;
		tx.objectStore("changes").put({key, n: 1e12, at: new Date().toISOString(), says: "", %s}, key);
		tx.oncomplete = done;
	})`, key, fields))
}

// A node that waits for the upgrade of others answers 503. The page would drop a skip after a refusal, and must keep it here.
func TestChangesWaitForAnUpgrade(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Cat today every day")
	b := open(t, node, "/list/home")
	b.waitSaved(1)
	b.visit("/docs")
	b.saveChange(strings.Repeat("1", 32), `edits: [{op: "skip", list: "home", id: 1, old: {date: "`+day(0)+`"}}]`)
	const waits = `window.refusal = {status: 503, code: "joining", outcome: "not_applied"};`
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: waits + refuseWritesJS})
	b.expectHeldReplies()

	b.visit("/list/home")
	b.wait(`refused >= 3`)
	b.waitQueue(1)

	b.eval(`window.refusal = undefined`)
	waitStored(t, node, "home", "date", day(1))
	b.waitQueue(0)
}

// A node refuses a feature that the cluster's version lacks. The page says so, and keeps the change whole for a retry.
func TestFeatureOfALaterVersionIsRefused(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Trip")
	b := open(t, node, "/list/home/1")
	b.eval(refuseWritesJS)
	b.eval(`window.refusal = {status: 409, code: "version", detail: "run a newer todod on every node of the cluster first"}`)

	b.click("aside .small input")
	b.write("Pack")
	b.keys(kb.Enter)
	b.waitText(".conflict", "That works once all nodes are upgraded.")

	b.eval(`window.refusal = undefined`)
	b.click(".conflict button:last-of-type")
	waitFor(t, "<nil>|1", func() string { return stored(t, node, "home", "parent") })
}

// Releases up to 0.12.0 save a spare body with an add that has picked fields. The to-do is stored once, also if that body was sent.
func TestWaitingAddWithASpareBody(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/lists")
	for i, wasSent := range []bool{false, true} {
		list, key := fmt.Sprint("home", i), strings.Repeat(fmt.Sprint(i), 32)
		body := fmt.Sprintf(`{quick: "Bins", uid: %q, priority: 1}`, key)
		add(t, node, list, "Milk")
		b.navigate("/livez") // the page must not run, and /docs allows no requests
		b.wait(`location.pathname === "/livez"`)
		b.saveChange(key, fmt.Sprintf(`isSpare: true, body: %s,
			typed: {list: %q, text: "Bins", literal: [], shown: {title: "Bins"}, fields: {priority: 1}, spare: {quick: "Bins"}}`, body, list))
		if wasSent {
			b.expect("the status of the spare body", fmt.Sprintf(`fetch("/v1/lists/%s/entries", {method: "POST", body: JSON.stringify(%s),
				headers: {"Content-Type": "application/json", "Idempotency-Key": %q}}).then((r) => r.status)`, list, body, key), "201")
		}

		b.visit("/list/" + list)
		b.waitQueue(0)
		waitFor(t, "Milk|Bins", func() string { return stored(t, node, list, "title") })
		waitFor(t, "<nil>|1", func() string { return stored(t, node, list, "priority") })
	}
}
