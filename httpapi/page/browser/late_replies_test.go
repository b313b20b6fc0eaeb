package browser_test

import (
	"fmt"
	"os"
	"strconv"

	"github.com/chromedp/cdproto/page"
)

// lateRepliesJS delays every third reply on average, by a random time up to a limit.
const lateRepliesJS = `{
	const [send, later] = [fetch, setTimeout];
	window.fetch = async (...request) => {
		const reply = await send(...request);
		if (Math.random() < 1 / 3) await new Promise((done) => later(done, Math.random() * %d));
		return reply;
	};
}`

// delayReplies makes replies up to LATE_MS milliseconds late, if that is set. This exposes tests that rely on their order.
func (b *tab) delayReplies() {
	b.t.Helper()
	limit, err := strconv.Atoi(os.Getenv("LATE_MS"))
	if err != nil {
		return
	}
	script := page.AddScriptToEvaluateOnNewDocumentParams{Source: fmt.Sprintf(lateRepliesJS, limit)}
	devTools(b, page.AddScriptToEvaluateOnNewDocument, script)
}

// waitLoaded waits until the page has read all open to-dos. Its last read of a visit asks for those completed today.
func (b *tab) waitLoaded() {
	b.t.Helper()
	b.wait(`performance.getEntriesByType("resource").some((r) => r.name.includes("filter=completed"))`)
}
