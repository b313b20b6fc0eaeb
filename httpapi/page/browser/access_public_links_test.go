package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// Eve makes a link that somebody without an account can read, and a feed. She revokes both.
func TestLinksAndFeeds(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node, b, axe := nodes[0], withAccounts(t, nodes)["eve"], axeCore(t)
	for _, fields := range []map[string]any{
		{"title": "<img src=x> Candles", "date": day(1), "time": "09:30", "notes": "Beeswax,\nnot paraffin", "tags": []string{"party"}},
		{"title": "Milk", "section": "Dairy"}, {"title": "Oat milk", "parent": 2}, {"title": "Soap", "done": true},
	} {
		call(t, node, "POST", "/v1/lists/Shopping/entries", fields)
	}
	address := func() string {
		b.wait(`document.querySelector(".made code")`)
		return strings.TrimPrefix(b.eval(`document.querySelector(".made code").textContent`), b.url)
	}
	fetch := func(path string) string {
		return b.eval(fmt.Sprintf(`fetch(%q, {credentials: "omit"}).then(async r => r.status + " " + await r.text())`, path))
	}
	revoke := func(path string) {
		b.click(`.secrets button`)
		b.wait(`!document.querySelector(".secrets li, .made code")`)
		if got := fetch(path); !strings.HasPrefix(got, "404 ") {
			t.Errorf("%s after its revocation: %s", path, got)
		}
	}

	b.visit("/list/Shopping")
	b.click(sharingButton)
	b.click(linksButton)
	b.click(`[name="notes"]`)
	b.click(`[name="secret-name"]`)
	b.write("<b>Grandma</b>")
	b.keys(kb.Enter)
	link := address()
	b.waitText(".secrets", "<b>Grandma</b>")
	b.waitText(".secrets", "with notes")
	b.checkLook(axe, "dialog")
	grandma := open(t, node, link)
	grandma.waitText("main", "<img src=x> Candles")
	grandma.waitText("main", "not paraffin")
	grandma.wait(`getComputedStyle(document.querySelector("main")).maxWidth === "680px"`) // the policy allows the style
	grandma.checkLook(axe, "page")
	revoke(link)
	b.click("dialog .settings .main") // a link needs no name
	b.waitText(".secrets", "Guest")

	b.setLanguage("de-DE")
	b.visit("/settings/import")
	b.pick(`[name="feed-list"]`, "Shopping")
	b.pick(`[name="secret-name"]`, "Einkauf")
	b.press("Abo erstellen")
	feed := address()
	b.waitText(".secrets", "Shopping")
	b.checkLook(axe, "feed")
	if got := fetch(feed); !strings.Contains(got, "X-WR-CALNAME:Einkauf") || strings.Count(got, "BEGIN:VEVENT") != 1 {
		t.Errorf("the feed: %s", got)
	}
	revoke(feed)
	b.press("Abo erstellen") // a feed needs no name
	b.waitText(".secrets", "todod")
}

// The dialog's first read of the links is answered only after Eve has made one.
func TestNewLinkOutlastsALateReply(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	b := withAccounts(t, nodes)["eve"]
	add(t, nodes[0], "Shopping", "Milk")
	b.visit("/list/Shopping")
	b.click(sharingButton)
	release := b.holdReply("/links", func() { b.click(linksButton) })
	b.click("dialog .settings .main")
	b.waitText(".secrets", "Guest")

	release()
	if got := b.eval(`document.querySelectorAll(".secrets li").length`); got != "1" {
		t.Errorf("%s links are listed, want 1", got)
	}
}
