package browser_test

import (
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/page"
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
	others[0].Signal(syscall.SIGSTOP)

	writer.eval(`(window.gateway = 2, window.silent = "http://` + others[0].HTTP + `")`)
	writer.keys("a")
	writer.write("Bread")
	writer.keys("\r")
	waitFor(t, "Milk|Eggs|Bread", func() string { return stored(t, first, "shop", "title") })
	reader.waitRows("Milk", "Eggs", "Bread")
}
