package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/page"
)

// An open tab runs old code after an upgrade. It keeps a to-do that an unknown operation names.
func TestUnknownOperationIsIgnored(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		const parse = JSON.parse;
		JSON.parse = (text) => {
			const value = parse(text);
			if (value?.items?.[0]?.entry?.title === "Bread") window.extended = value.items.push({op: "applaud", list: "home", id: 1});
			return value;
		}`})
	add(t, node, "home", "Milk")
	b.visit("/list/home")
	b.waitRows("Milk")
	add(t, node, "home", "Bread")
	b.wait(`window.extended`)
	b.waitRows("Milk", "Bread")
}
