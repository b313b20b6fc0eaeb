package browser_test

import (
	"os"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/page"
)

// largeTextJS lists the texts that hardly grow with the base font, whose lines overlap, that lose their top or bottom to a box
// that clips them, or that lie over another text. The digit in a box is a symbol, and is exempt.
const largeTextJS = `(() => {
	const top = [...document.querySelectorAll("dialog")].at(-1) ?? document.querySelector("aside") ?? document.body;
	const shown = (e) => e.checkVisibility({visibilityProperty: true, opacityProperty: true}) && !e.closest(".tick, .spoken, select");
	const texts = [], walker = document.createTreeWalker(top, NodeFilter.SHOW_TEXT);
	for (let node; (node = walker.nextNode()); ) if (node.data.trim() && shown(node.parentElement)) texts.push(node);
	const fields = [...top.querySelectorAll("textarea, input:not([type=checkbox], [type=radio])")].filter(shown);
	const all = [...texts.map((node) => node.parentElement), ...fields], size = (e) => parseFloat(getComputedStyle(e).fontSize);
	const problems = new Set(), report = (what, e) => problems.add(what + ": " + e.outerHTML.slice(0, 110));
	const lines = [], range = new Range();
	for (const node of texts) {
		const e = node.parentElement;
		if (parseFloat(getComputedStyle(e).lineHeight) < 1.1 * size(e)) report("tight lines", e);
		range.selectNode(node);
		for (const r of range.getClientRects()) {
			const middle = r.top + r.height / 2, line = {e, left: r.left, right: r.right, top: middle - .45 * size(e), bottom: middle + .6 * size(e)};
			let scrolls = false;
			for (let box = e; box !== top.parentElement; box = box.parentElement) {
				const {overflowY} = getComputedStyle(box), clip = box.getBoundingClientRect();
				if (overflowY === "visible") continue;
				scrolls ||= overflowY === "auto";
				if (!scrolls && (line.top < clip.top - 1 || line.bottom > clip.bottom + 1)) report("clipped", e);
				for (const [side, inner] of [["left", Math.max], ["top", Math.max], ["right", Math.min], ["bottom", Math.min]]) line[side] = inner(line[side], clip[side]);
			}
			if (!e.closest(".when-foot, .toasts, .ring, .count, .marks, .top, .tray")) lines.push(line); // these float over the rest
		}
	}
	const overlap = (a, b, from, to) => Math.min(a[to], b[to]) - Math.max(a[from], b[from]) > 2;
	for (const a of lines) if (lines.some((b) => a.e !== b.e && overlap(a, b, "left", "right") && overlap(a, b, "top", "bottom"))) report("overlaps", a.e);
	for (const e of fields) if (e.clientHeight < 1.1 * size(e)) report("clipped", e);
	const large = all.map(size);
	document.documentElement.style.fontSize = "16px";
	all.forEach((e, i) => large[i] < 1.25 * size(e) && report("stays small", e));
	document.documentElement.style.fontSize = "";
	return [...problems].join("\n");
})()`

// Every screen of a phone follows a base font of 28 pixels. PICTURES=DIR also saves them in English and dark.
func TestLargeText(t *testing.T) {
	t.Parallel()
	_, b := eveAtHome(t)
	devTools(b, page.SetFontSizes, page.SetFontSizesParams{FontSizes: &page.FontSizes{Standard: 28}})
	looks := [][2]string{{"fr", "light"}}
	if os.Getenv("PICTURES") != "" {
		looks = append(looks, [2]string{"en-GB", "dark"})
	}
	all := slices.Clone(phoneScreens)
	for _, more := range [][3]string{{"search", "/search?q=the", "li.row"}, {"week", "/upcoming?by=week", ".days li.row"}, {"month", "/upcoming?by=month", ".month-grid button"},
		{"account", "/account", ".settings input"}, {"reminders", "/settings/reminders", ".settings h2"}, {"import", "/settings/import", ".settings h2"}} {
		all = append(all, phoneScreen{more[0], more[1], touching(more[2])})
	}
	for _, s := range all {
		for _, look := range looks {
			b.size(390, 844, look[1])
			b.step(t, s.name+"-"+look[0], func(t *testing.T) {
				b.show(s, look[0])
				b.wait(`getComputedStyle(document.documentElement).fontSize === "28px"`)
				b.saveScreenshot(look[1])
				if got := b.eval(layoutProblemsJS) + b.eval(brokenTextJS) + b.eval(largeTextJS); got != "" {
					t.Errorf("the screen does not fit large text: %v", got)
				}
			})
		}
	}
	b.show(all[len(phoneScreens)], "fr")
	if got := b.eval(`(() => {
		const title = document.querySelector(".row .content a"), range = new Range();
		title.textContent = "Nappies";
		title.parentElement.dataset.note = "added by Ann Miller";
		range.selectNodeContents(title);
		return range.getClientRects().length;
	})()`); got != "1" {
		t.Errorf("a note breaks the word beside it into %s lines", got)
	}
}
