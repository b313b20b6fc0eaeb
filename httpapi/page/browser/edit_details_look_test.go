package browser_test

import (
	"strings"
	"testing"
)

// unevenChipsJS says what keeps the chips of the details from being an even grid with whole labels.
const unevenChipsJS = `(() => {
	const chips = [...document.querySelectorAll(".fact.unset:not([hidden])")];
	const distinct = (measure) => new Set(chips.map((chip) => Math.round(chip.getBoundingClientRect()[measure]))).size;
	const isCut = (label) => label.scrollWidth > label.clientWidth;
	if (distinct("width") > 1 || distinct("height") > 1) return "the sizes differ";
	if (distinct("x") < 2 || distinct("y") !== Math.ceil(chips.length / distinct("x"))) return "the lines are not full";
	return chips.map((chip) => chip.querySelector(".label")).filter(isCut).map((label) => label.innerText).join();
})()`

// seenTitleJS gives the title that is seen just below the top bar of the details.
const seenTitleJS = `(() => {
	const bar = document.querySelector("aside .top").getBoundingClientRect();
	const seen = document.elementFromPoint(bar.x + 100, bar.bottom + 16);
	return seen.matches(".title") ? "whole" : getComputedStyle(seen, "::before").content + " in " + seen.offsetHeight;
})()`

// The chips form an even grid in each language, and the title stays in view in one line.
func TestDetailsKeepTheirShape(t *testing.T) {
	t.Parallel()
	node, b, _ := sharedHome(t)
	title := strings.Repeat("Call the plumber ", 8) + "again"
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": title, "date": day(0), "repeat": "FREQ=DAILY"})
	call(t, node, "POST", "/v1/lists/home/entries/1/comments", object{"text": strings.Repeat("Stir.\n", 60)})
	add(t, node, "home", "Pack")

	for _, language := range []string{"en-GB", "de", "fr", "es"} {
		b.setLanguage(language)
		for _, path := range []string{"/list/eve%2Fhome/2", "/list/eve%2Fhome/1"} { // only a repeat offers turns
			b.visit(path)
			b.wait(query(`.unset[data-field="assignee"]:not([hidden])`))
			for _, width := range []int64{320, 390, 480, 1280} {
				b.size(width, 700, "light")
				if got := b.eval(unevenChipsJS); got != "" {
					t.Errorf("%s in %s, %d wide: %s", path, language, width, got)
				}
			}
		}
	}

	b.waitText(".comments", "Stir.")
	for _, width := range []int64{390, 1280} {
		b.size(width, 700, "light")
		b.eval(query("aside") + `.scrollTop = 0`)
		waitFor(t, "whole", func() string { return b.eval(seenTitleJS) })
		b.eval(query("aside") + `.scrollTop = 9999`)
		waitFor(t, `"`+title+`" in 32`, func() string { return b.eval(seenTitleJS) })
	}
}
