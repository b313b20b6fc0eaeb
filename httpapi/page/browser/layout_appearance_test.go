package browser_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// addSampleData adds realistic lists and to-dos.
func addSampleData(t testing.TB, node *localnode.Node) {
	t.Helper()
	entry := func(list string, fields map[string]any) {
		call(t, node, "POST", "/v1/lists/"+list+"/entries", fields)
	}
	entry("Work", map[string]any{"title": "Send the November invoice to Brandt & Söhne", "date": day(-3), "priority": 1, "tags": []string{"money"}})
	entry("Home", map[string]any{"title": "Return the library books", "date": day(-2), "repeat": "FREQ=WEEKLY;INTERVAL=3"})
	entry("Home", map[string]any{"title": "Answer Marta about the flat", "date": day(-1), "priority": 2})
	entry("Work", map[string]any{"title": "Stand-up: who takes the on-call week", "date": day(0), "time": "09:30", "repeat": "FREQ=WEEKLY"})
	entry("Home", map[string]any{"title": "Call the plumber, the kitchen tap drips again", "date": day(0), "time": "11:00", "priority": 1, "tags": []string{"call"},
		"remind": []string{"-PT15M"}, "notes": "Mr Huber, +43 1 555 0142. He was here in October, so the new washer is still under warranty."})
	entry("Vienna%20in%20March", map[string]any{"title": "Book the night train to Vienna", "date": day(0), "time": "15:30", "priority": 2, "remind": []string{"-PT1H"}})
	entry("Shopping", map[string]any{"title": "Oat milk, bread, lemons", "date": day(0)})
	entry("Reading", map[string]any{"title": "Chapter 4, up to “Processes that may die”", "date": day(0)})
	entry("Home", map[string]any{"title": "Water the plants", "date": day(0), "repeat": "FREQ=WEEKLY"})
	for i, title := range []string{"Find the October bill", "Ask whether he can come before noon", "Clear the cupboard under the sink"} {
		entry("Home", map[string]any{"title": title, "parent": 3, "done": i == 0})
	}
	for i, trip := range []struct {
		title  string
		parent int
		days   int
	}{{"Travel", 0, 28}, {"Seats for the way back", 2, 22}, {"Where to stay", 0, 0}, {"Hotel near Karlsplatz, in case the flat falls through", 4, 0}, {"Tickets", 0, 45},
		{"Musikverein, standing room opens 60 days before", 6, 0}, {"Kunsthistorisches Museum, Thursday evening", 6, 0}, {"People to see", 0, 0}, {"Anna and Georg", 9, 0}, {"Aunt Resi, bring the photographs", 9, 0}, {"Pack", 0, 0}} {
		fields := map[string]any{"title": trip.title, "done": i == 10}
		if trip.parent > 0 {
			fields["parent"] = trip.parent
		}
		if trip.days > 0 {
			fields["date"] = day(trip.days)
		}
		entry("Vienna%20in%20March", fields)
	}
}

// screens are the addresses of all screens.
var screens = []string{"/", "/upcoming", "/upcoming?by=week", "/upcoming?by=month", "/lists", "/list/Vienna%20in%20March", "/list/Home/3", "/search?q=the", "/filter?f=p1", "/trash", "/group", "/account"}

// loadedContent has an element of each screen that reads its content after it is shown. It fits the sample data and a deleted to-do.
var loadedContent = map[string]string{"/upcoming": "li.row", "/list/Home/3": "aside .last-done", "/search?q=the": "li.row", "/filter?f=p1": "li.row",
	"/trash": "li.gone", "/account": ".sessions li", "/list/Home?by=done": "li.row"}

// followLink follows a link within the page, and waits for the script of the screen.
func (b *tab) followLink(path string) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`(() => { const a = document.createElement("a"); a.href = %q; document.body.append(a); a.click(); a.remove() })()`, path))
	b.wait(fmt.Sprintf(`location.pathname + location.search === %q && !document.querySelector("[aria-busy=true]")`, path))
}

// showScreen is followLink for a look at the sample data. It also waits for the content.
func (b *tab) showScreen(path string) {
	b.t.Helper()
	b.followLink(path)
	b.wait(query(cmp.Or(loadedContent[path], "h1")))
}

// layoutProblemsJS lists touch targets that are too small and elements that cause horizontal scrolling. Titles are exempt, because a click
// anywhere on their row opens the to-do.
const layoutProblemsJS = `[...document.querySelectorAll("a, button, input, select, summary, textarea")].filter(e => e.checkVisibility({visibilityProperty: true, opacityProperty: true}) && !e.matches(".row .content a")).map(e => [e, e.getBoundingClientRect()])
	.filter(([e, r]) => r.width && r.right > 0 && (Math.min(r.width, r.height) < 24 || e.type === "checkbox" && e.closest(".row") && r.height < 48)).map(([e, r]) => e.outerHTML.slice(0, 80) + Math.round(r.width) + "x" + Math.round(r.height))
	.concat(document.documentElement.scrollWidth > innerWidth || [...document.querySelectorAll(".rows:not(.board)")].some(e => e.scrollWidth > e.clientWidth) ? ["it scrolls sideways"] : []).join("\n")`

// Every screen fits a phone and has large enough touch targets. axe-core finds no violation of WCAG 2.2 A and AA in any
// size or colour scheme. PICTURES=DIR saves the screenshots.
func TestScreensAreAccessible(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node := nodes[0]
	addSampleData(t, node)
	call(t, node, "DELETE", "/v1/lists/Shopping/entries/1", nil)
	axe := axeCore(t)
	b := withAccounts(t, nodes)["ann"]
	b.send("PUT", "/v1/lists/Home/shares/eve", `{"may":"read"}`)
	signedOut := open(t, node, "/signin")
	b.wait(`document.querySelectorAll("li.row").length > 8`)
	for _, look := range []struct {
		width, height int64
		colours       string
	}{{1280, 800, "light"}, {390, 844, "dark"}, {1280, 800, "dark"}, {390, 844, "light"}} {
		b.size(look.width, look.height, look.colours)
		for i, path := range append(screens, "a selection", "the dialog of a list") {
			switch {
			case strings.HasPrefix(path, "/"):
				b.showScreen(path)
			case path == "a selection":
				b.followLink("/list/Work")
				b.fromListMenu("Select or reorder")
				b.click("li.row .content")
				b.waitText(".selection", "1 selected")
			default:
				b.followLink("/list/Home")
				b.click(sharingButton)
				b.waitText(".share", "eve")
			}
			b.saveScreenshot(fmt.Sprintf("%d-%d-%s", i, look.width, look.colours))
			if got := b.eval(layoutProblemsJS); look.width < 400 && got != "" {
				t.Errorf("%s on a phone: %s", path, got)
			}
			if got := b.violations(axe); got != "" {
				t.Errorf("%s, %d wide, %s: %s", path, look.width, look.colours, got)
			}
		}
		b.keys(kb.Escape + kb.Escape)
		signedOut.size(look.width, look.height, look.colours)
		signedOut.saveScreenshot(fmt.Sprintf("signin-%d-%s", look.width, look.colours))
		if got := signedOut.violations(axe); got != "" {
			t.Errorf("/signin, %d wide, %s: %s", look.width, look.colours, got)
		}
		if look.colours == "dark" && os.Getenv("PICTURES") == "" {
			break // each screen was checked in both sizes and both colours
		}
	}
}

// fetchAxe installs axe-core with npm, once for all tests, and returns its script.
var fetchAxe = sync.OnceValues(func() ([]byte, error) {
	dir := filepath.Join(filepath.Dir(todod), "axe")
	npm := exec.Command("npm", "install", "--prefix", dir, "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts", "axe-core@4.14.2")
	if out, err := npm.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("install axe-core: %w %s", err, out)
	}
	return os.ReadFile(filepath.Join(dir, "node_modules/axe-core/axe.min.js"))
})

// axeCore returns the script of axe-core. It is empty if npm cannot fetch it.
func axeCore(t testing.TB) string {
	t.Helper()
	script, err := fetchAxe()
	if err != nil {
		need.Omit(t, need.Download("axe-core"), err)
	}
	return string(script)
}

// violationsJS runs axe-core. That takes many tasks and caches what it measures. So if the page changed meanwhile, as when a toast
// ends, its findings mix two states, and it runs again.
const violationsJS = `(async () => {
	for (let left = 2; ; left--) {
		let changed = false;
		const watch = new MutationObserver(() => (changed = true));
		watch.observe(document.body, {subtree: true, childList: true, attributes: true, characterData: true});
		const {violations} = await axe.run(document, {runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], resultTypes: ["violations"]});
		watch.disconnect();
		if (violations.length && changed && left) continue;
		return violations.map(v => v.id + ": " + v.help + "\n  " + v.nodes.slice(0, 4).map(n => n.html.slice(0, 160) + " " + (n.any[0]?.message ?? n.all[0]?.message ?? "")).join("\n  ")).join("\n");
	}
})()`

// violations returns what axe-core finds on the screen.
func (b *tab) violations(axe string) string {
	b.t.Helper()
	if axe == "" {
		return ""
	}
	if b.eval(`typeof window.axe`) == "undefined" {
		b.eval("(() => {" + axe + "})()")
	}
	return b.eval(violationsJS)
}

// bypassWorker makes each later visit start from the node's document.
func (b *tab) bypassWorker() {
	b.t.Helper()
	devTools(b, network.Enable, network.EnableParams{})
	devTools(b, network.SetBypassServiceWorker, network.SetBypassServiceWorkerParams{Bypass: true})
}

// setLanguage sets the language of the browser for the next visit. That does not reach the service worker, so the tab bypasses it.
func (b *tab) setLanguage(language string) {
	b.t.Helper()
	b.bypassWorker()
	devTools(b, emulation.SetUserAgentOverride, emulation.SetUserAgentOverrideParams{UserAgent: b.eval("navigator.userAgent"), AcceptLanguage: language})
}

// The page uses the language of the browser.
func TestGerman(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milch today")
	b := open(t, node, "/")
	b.setLanguage("de-DE")
	b.visit("/")
	b.waitText("header p", "1 offen")
	if got := b.eval(`document.documentElement.lang + document.querySelector("main .add input").placeholder`); got != "deAufgabe hinzufügen" {
		t.Errorf("language and placeholder: got %q, want German", got)
	}
}

// A printout shows the to-dos without controls.
func TestPrint(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "home", 60, nil)
	b := open(t, node, "/list/home")
	devTools(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	b.wait(`document.querySelectorAll("li.row").length === 60 && document.body.scrollHeight > 60 * 36`)
	if got := b.eval(`[...document.querySelectorAll(".side, .bar, .add, .toasts, .grip")].filter(e => e.checkVisibility()).length`); got != "0" {
		t.Errorf("got %s controls in the printout, want 0", got)
	}
}

// These two pictures are in the README. `make pictures` takes them again.
func TestReadmePictures(t *testing.T) {
	if os.Getenv("PICTURES") == "" {
		t.Skip("PICTURES is not set")
	}
	node := start(t, 1)[0]
	addOrdinaryWeek(t, node)
	b := open(t, node, "/upcoming?by=week")
	b.wait(`document.querySelectorAll("li.row").length === 29`)
	b.click("main .add input")
	b.write("Haircut tomorrow 9am #health p1 every 6 weeks")
	b.wait(`document.querySelectorAll(".typed mark").length === 4`)
	for _, colours := range []string{"light", "dark"} {
		b.size(1280, 800, colours)
		b.saveScreenshot(colours)
	}
}

// A list has the same colour everywhere, even after another list is inserted before it.
func TestListColoursAreStable(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	add(t, node, "work", "Report today")
	b := open(t, node, "/")
	b.waitRows("Milk", "Report")
	add(t, node, "garden", "Rake today")
	for _, list := range []string{"garden", "home", "work"} {
		b.wait(fmt.Sprintf(`new Set([...document.querySelectorAll(".side .lists a, .row .meta")].filter(e => e.textContent.includes(%q)).map(e => getComputedStyle(e.querySelector(".dot")).backgroundColor)).size === 1`, list))
	}
	b.wait(`new Set([...document.querySelectorAll(".side .lists .dot")].map(e => getComputedStyle(e).backgroundColor)).size === 3`)
}

// saveAtBothWidths saves screenshots for a phone and for a desktop, if PICTURES is set.
func (b *tab) saveAtBothWidths(name string) {
	b.t.Helper()
	if os.Getenv("PICTURES") == "" {
		return
	}
	b.size(390, 844, "light")
	b.saveScreenshot(name + "-390")
	b.size(1280, 800, "light")
	b.saveScreenshot(name + "-1280")
}

// saveInAllLooks is saveAtBothWidths with the dark colours too.
func (b *tab) saveInAllLooks(name string) {
	b.t.Helper()
	if os.Getenv("PICTURES") == "" {
		return
	}
	b.size(390, 844, "dark")
	b.saveScreenshot(name + "-390-dark")
	b.size(1280, 800, "dark")
	b.saveScreenshot(name + "-1280-dark")
	b.saveAtBothWidths(name)
}
