package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// A database that never opens holds back no change.
func TestDatabaseNeverOpens(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `indexedDB.open = () => ({readyState: "pending"})`})
	b.visit("/list/home")
	b.click(addInput)
	b.write("Milk")
	b.keys(kb.Enter)
	waitStored(t, node, "home", "title", "Milk")
}
