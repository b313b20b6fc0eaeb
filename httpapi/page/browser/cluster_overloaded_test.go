package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/page"
)

// overloadedJS refuses the first write as a node without memory does, and notes in window.pause when the second came.
const overloadedJS = `
	const send = fetch;
	let refusedAt = 0;
	window.fetch = async (url, options) => {
		if (!options?.headers?.["Idempotency-Key"]) return send(url, options);
		if (refusedAt) {
			window.pause ??= performance.now() - refusedAt;
			return send(url, options);
		}
		refusedAt = performance.now();
		const headers = {"Content-Type": "application/problem+json", "Retry-After": "1"};
		return new Response('{"status":503,"code":"overloaded","outcome":"not_applied"}', {status: 503, headers});
	}`

func TestPageWaitsForAnOverloadedNode(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shop", "Milk")
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: overloadedJS})
	b.visit("/list/shop")
	b.waitRows("Milk")

	b.goToAddField()
	b.write("Bread")
	b.keys("\r")
	waitFor(t, "Milk|Bread", func() string { return stored(t, node, "shop", "title") })
	b.wait(`window.pause > 950`) // a timer may fire a little early
}
