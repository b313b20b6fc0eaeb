package browser_test

import (
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// noLongWaitsJS keeps time limits above 5 s and the polling of the cluster's status from helping the page. While window.gateway
// is above 0, the page's own node answers a write as a proxy does whose node has failed.
const noLongWaitsJS = `
	const later = setTimeout, send = fetch;
	window.setTimeout = (run, ms) => ms > 5000 ? 0 : later(run, ms);
	AbortSignal.timeout = () => new AbortController().signal;
	window.fetch = async (url, options) => {
		if (url.endsWith("/v1/cluster")) return new Promise(() => {});
		if (options?.headers?.["Idempotency-Key"] && "gateway" in window) {
			if (!url.startsWith(origin) && !url.startsWith(silent)) throw new TypeError("the certificate is not trusted");
			if (url.startsWith(origin) && gateway-- > 0) return new Response("", {status: 502});
		}
		return send(url, options);
	}`

// A node that neither answers nor refuses makes the page wait for no long time limit.
func TestSilentNode(t *testing.T) {
	t.Parallel()
	first, others := leader(t, start(t, 3))
	add(t, first, "shop", "Milk")
	writer, reader := open(t, first, "/docs"), open(t, others[0], "/docs")
	for _, b := range []*tab{writer, reader} {
		devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: noLongWaitsJS})
		b.visit("/list/shop")
	}
	add(t, first, "shop", "Eggs") // both streams are open once this shows
	writer.waitRows("Milk", "Eggs")
	reader.waitRows("Milk", "Eggs")
	writer.expectHeldReplies()
	others[0].Signal(syscall.SIGSTOP)

	writer.eval(`(window.gateway = 2, window.silent = "http://` + others[0].HTTP + `")`)
	writer.goToAddField()
	writer.write("Bread")
	writer.keys("\r")
	waitFor(t, "Milk|Eggs|Bread", func() string { return stored(t, first, "shop", "title") })
	reader.waitRows("Milk", "Eggs", "Bread")
}

// A node that is cut off from its peers still answers reads and sends heartbeats. The page moves to one that has a leader.
func TestPageLeavesANodeWithoutALeader(t *testing.T) {
	t.Parallel()
	b := open(t, start(t, 3)[0], "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		const send = fetch;
		window.fetch = async (url, options) => {
			if (url === origin + "/readyz") return new Response("no leader", {status: 503});
			const reply = await send(url, options);
			if (url.endsWith("/v1/events") && reply.ok) window.follows = url;
			return url === origin + "/v1/cluster" ? Response.json({...await reply.json(), leader: ""}) : reply;
		}`})
	b.visit("/")
	b.wait(`window.follows && !follows.startsWith(origin)`)
}

// A follower applies a write a moment after its answer. The page shows the write although that answer has no index.
func TestMuteAtAFollower(t *testing.T) {
	t.Parallel()
	_, others := leader(t, start(t, 3))
	add(t, others[0], "shop", "Milk")
	b := open(t, others[0], "/list/shop")
	b.waitRows("Milk")
	// The page reads the muted lists at the end of its start. That read would replace the one that follows the write.
	b.idle()
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.write("No reminders")
	b.wait(`document.querySelector("dialog[open]")?.innerText.includes("No reminders for shop")`)
	b.keys("\r")
	b.wait(`document.querySelector(".toast.on")?.innerText.includes("shop")`)
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.write("remind")
	b.wait(`document.querySelector("dialog[open]")?.innerText.includes("Reminders for shop")`)
}
