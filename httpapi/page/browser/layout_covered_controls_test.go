package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// coveredJS lists the controls whose middle a finger cannot hit, however it scrolls. Only the top dialog counts, or a panel that
// fills a phone. A toast is left out, because it goes away. A label stands in for its control.
const coveredJS = `(() => {
	const aside = document.querySelector("aside"), dialog = [...document.querySelectorAll("dialog")].at(-1);
	const top = dialog ?? (aside?.offsetWidth === innerWidth ? aside : document);
	const scrolled = [...document.querySelectorAll("*")].map((e) => [e, e.scrollLeft, e.scrollTop]);
	const hitAt = (e, block) => {
		e.scrollIntoView({block, inline: "center"});
		const r = e.getClientRects()[0];
		return document.elementsFromPoint(r.x + r.width / 2, r.y + r.height / 2).find((over) => !over.closest(".toast"));
	};
	const covered = [...top.querySelectorAll("a[href], button, input, select, summary, textarea")]
		.filter((e) => e.checkVisibility({visibilityProperty: true}) && e.offsetWidth && !e.closest("[aria-hidden=true], .toast"))
		.flatMap((e) => {
			const hits = ["nearest", "center"].map((block) => hitAt(e, block));
			const standsIn = (hit) => hit?.closest("label")?.control === e;
			const isHit = hits.some((hit) => e.contains(hit) || standsIn(hit));
			return isHit ? [] : e.outerHTML.slice(0, 120) + " is under " + hits[1]?.outerHTML.slice(0, 120);
		});
	for (const [e, left, top] of scrolled) e.scrollTo(left, top);
	return covered.join("\n");
})()`

// checkUncovered fails the test if anything covers a control.
func (b *tab) checkUncovered(name string) {
	b.t.Helper()
	if got := b.eval(coveredJS); got != "" {
		b.t.Errorf("%s, %s wide:\n%s", name, b.eval(`innerWidth`), got)
	}
}

// The middle of every control can be hit, on every screen and in the dialogs of a list, on a desktop and on a phone.
func TestNothingCoversAControl(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node := nodes[0]
	addSampleData(t, node)
	for depth := range 5 {
		call(t, node, "POST", "/v1/lists/deep/entries", map[string]any{"title": fmt.Sprint("Level ", depth), "parent": depth, "section": "Soon"})
	}
	addMany(t, node, "deep", 30, nil) // rows lie under what floats above them
	call(t, node, "DELETE", "/v1/lists/Shopping/entries/1", nil)
	b := withAccounts(t, nodes)["ann"]
	b.wait(`document.querySelectorAll("li.row").length > 8`)
	linked := strings.Fields(b.eval(`[...document.querySelectorAll(".side a[href]")].map((a) => a.getAttribute("href")).join(" ")`))
	paths := append(append(linked, screens...), "/list/deep?by=board", "/list/deep?by=day", "/list/Home?by=done", "/list/deep/2")
	seen := map[string]bool{"/docs": true} // it is not a screen of the page
	for _, path := range paths {
		if seen[path] {
			continue
		}
		seen[path] = true
		b.showScreen(path)
		for _, width := range []int64{1280, 390} {
			b.size(width, 800, "light")
			b.checkUncovered(path)
		}
	}
	for _, width := range []int64{1280, 390} {
		b.size(width, 800, "light")
		b.followLink("/list/deep")
		b.fromListMenu("Select or reorder")
		b.click("li.row .content")
		b.checkUncovered("a selection")
		b.keys(kb.Escape)
		for _, opener := range []string{listMenuButton, "Sections", "Edit list", sharingButton} {
			b.wait(`(document.querySelector("dialog")?.close(), !document.querySelector("dialog"))`)
			if strings.ContainsAny(opener, "[.") {
				b.click(opener)
			} else {
				b.fromListMenu(opener)
			}
			b.wait(`document.querySelector("dialog")`)
			b.checkUncovered(opener)
		}
		b.visit("/")
	}

	// The box of the deepest subtask ticks it, and does not open it.
	b.followLink("/list/deep")
	b.click(boxOf("Level 4"))
	waitFor(t, "true", func() string {
		return b.eval(`fetch("/v1/lists/deep/entries/5").then((r) => r.json()).then((e) => e.done)`)
	})
	b.wait(`!document.querySelector("aside")`)
}
