package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/heapprofiler"
	cdpruntime "github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp/kb"
)

// heapMB returns the size of the JavaScript heap in MB after a collection.
func heapMB(b *tab) float64 {
	b.t.Helper()
	devTools(b, heapprofiler.CollectGarbage, cdp.Empty{})
	return devTools(b, cdpruntime.GetHeapUsage, cdp.Empty{}).UsedSize / 1e6
}

// Search matches word prefixes, in notes too, and sends one request per pause in typing.
func TestSearch(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Meet Bob", "notes": "Café Central"})
	call(t, node, "POST", "/v1/lists/work/entries", map[string]any{"title": "Report"})
	b := open(t, node, "/")
	b.keys("/")
	b.wait(`document.activeElement.type === "search"`)
	b.eval(`[..."caf"].forEach(letter => document.execCommand("insertText", false, letter))`) // without a pause
	b.waitRows("Meet Bob")
	const requestsJS = `performance.getEntriesByType("resource").filter(r => r.name.includes("/v1/search")).length`
	b.wait(requestsJS) // the row came from the loaded to-dos, before the pause had ended
	b.advance(time.Second)
	if asked := b.eval(requestsJS); asked != "1" {
		t.Errorf("got %s search requests, want 1", asked)
	}
	b.keys(kb.ArrowDown)
	b.wait(`document.activeElement.ariaLabel === "Meet Bob"`)
	b.keys(kb.Enter)
	b.wait(`document.querySelector("aside .notes")?.value === "Café Central"`)
	b.visit("/search?q=nobody")
	b.waitText(".rows", "No to-do has these words")

	addMany(t, node, "many", 50, nil)
	b.visit("/search?q=to-do")
	b.waitAll("main header p", "50")
	add(t, node, "many", "To-do beyond the limit")
	b.visit("/search?q=to-do")
	b.waitText("main header p", "+")
	b.saveAtBothWidths("more")
	b.eval(`document.querySelector("main .rows").scrollTop = 1e6`)
	b.press("More")
	b.waitAll("main header p", "51")
	b.saveInAllLooks("all")
}

// An invalid filter is explained, and a matching change appears without a reload.
func TestFilter(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Plumber #call")
	add(t, node, "home", "Milk")
	b := open(t, node, "/")
	b.keys("f")
	b.wait(`document.activeElement.type === "search"`)
	b.write("due<tody")
	b.waitText(".preview", "column 5")
	b.visit("/filter?f=" + "!done%20%26%20%23call")
	b.waitRows("Plumber")
	add(t, node, "work", "Bank #call")
	b.waitRows("Plumber", "Bank")
}

// No screen loads from another origin, violates the policy or renders a title as HTML.
func TestContentSecurityPolicy(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addSampleData(t, node)
	call(t, node, "POST", "/v1/lists/Home/entries", map[string]any{"title": `<img src=x onerror="window.harm=1">` + "\u202etfel" + strings.Repeat("🏳️‍🌈", 100), "date": day(0), "notes": "javascript:alert(1) https://elsewhere.example/x"})
	b := open(t, node, "/")
	b.eval(`(() => { window.blocked = []; document.addEventListener("securitypolicyviolation", e => window.blocked.push(e.violatedDirective + " " + e.blockedURI)) })()`)
	for _, path := range []string{"/upcoming", "/upcoming?by=month", "/lists", "/list/Home", "/list/Home/7", "/search?q=the", "/filter?f=p1", "/trash", "/group", "/"} {
		b.eval(fmt.Sprintf(`(() => { const a = document.createElement("a"); a.href = %q; document.body.append(a); a.click(); a.remove() })()`, path))
		b.wait(fmt.Sprintf(`location.pathname + location.search === %q && document.querySelector("h1").textContent`, path))
	}
	b.waitText("header p", "10 to do")
	if got := b.eval(`window.blocked.join()`); got != "" {
		t.Errorf("policy violations: %s", got)
	}
	if got := b.eval(`performance.getEntriesByType("resource").filter(r => new URL(r.name).origin !== location.origin).map(r => r.name).join()`); got != "" {
		t.Errorf("loaded from other origins: %s", got)
	}
	if b.eval(`window.harm`) != "undefined" {
		t.Error("a title was run as HTML")
	}
}
