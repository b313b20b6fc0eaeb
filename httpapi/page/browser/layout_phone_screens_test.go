package browser_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"

	"todod/cmd/localnode"
)

// eveAtHome returns the phone of Eve, who shares three lists with Ann and Tom.
func eveAtHome(t *testing.T) (*localnode.Node, *tab) {
	t.Helper()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	node, ann, eve := nodes[0], people["ann"], people["eve"]
	ann.send("POST", "/v1/people", `{"name":"tom"}`)
	call(t, node, "POST", "/v1/lists", object{"name": "Shopping", "sections": []string{"Produce", "Dairy", "Bakery"}})
	for _, list := range []string{"Shopping", "Chores", "Bills"} {
		eve.send("PUT", "/v1/lists/"+list+"/shares/ann", `{"may":"write"}`)
		eve.send("PUT", "/v1/lists/"+list+"/shares/tom", `{"may":"write"}`)
	}
	call(t, node, "PATCH", "/v1/preferences", object{"tz": zone.String()})
	var items []object
	for _, item := range []string{"Produce:Apples", "Produce:Spinach", "Produce:Lemons", "Dairy:Milk", "Dairy:Greek yoghurt, the big tub with the blue lid",
		"Bakery:Bagels", "Bakery:Rye bread", "Bakery:Baguette", "Produce:Bananas"} {
		section, title, _ := strings.Cut(item, ":")
		items = append(items, object{"title": title, "section": section})
	}
	addItems(t, node, "Shopping", items, 8, 9)
	addItems(t, node, "Chores", []object{
		{"title": "Take out the bins", "date": day(0), "time": "19:00", "repeat": "FREQ=WEEKLY", "remind": []string{"PT0S"}, "assignee": "eve", "rotation": []string{"eve", "tom", "ann"}},
		{"title": "Water the ferns", "date": day(0), "repeat": "FREQ=WEEKLY"},
		{"title": "Walk the dog", "date": day(0), "assignee": "ann"},
		{"title": "Dishes", "date": day(0), "assignee": "tom"},
		{"title": "Feed the cat", "date": day(0)},
		{"title": "Clean the bathroom", "date": day(1)}}, 5)
	addItems(t, node, "Bills", []object{{"title": "Pay the water bill", "date": day(-2), "priority": 1, "assignee": "eve"}})
	addItems(t, node, "Personal", []object{{"title": "Collect the parcel", "date": day(0), "time": "16:30"}, {"title": "Ask if the pool is open on Sunday", "date": day(0), "tags": []string{"errand"}}})
	ann.send("POST", "/v1/lists/eve%2FChores/entries", fmt.Sprintf(`{"title":"Book the boiler service","date":%q,"assignee":"eve"}`, day(0)))
	ann.send("POST", "/v1/lists/eve%2FChores/entries/1/comments", `{"text":"The blue one goes out too. It is behind the shed now."}`)
	ann.end()
	return node, eve.asPhone()
}

// phoneScreen is a state of the phone: an address, and what the finger does there.
type phoneScreen struct {
	name, path string
	then       func(b *tab)
}

// touching returns the action that touches elements in turn, and waits for the last one.
func touching(selectors ...string) func(*tab) {
	return func(b *tab) {
		for _, selector := range selectors[:len(selectors)-1] {
			b.touchMiddle(selector)
		}
		b.wait(fmt.Sprintf(`document.querySelector(%q)?.checkVisibility()`, selectors[len(selectors)-1]))
	}
}

// phoneScreens name no text, so they work in each language. The README shows the first four.
var phoneScreens = []phoneScreen{
	{"today", "/", func(b *tab) {
		b.wait(`document.querySelector(".row .unseen")`)
		b.centreOf(rowJS("Water the ferns"), "nearest")
		b.swipeRow("Water the ferns", -150)
		b.wait(`document.querySelector(".tray button")`)
	}},
	{"suggestions", "/list/Shopping", func(b *tab) {
		b.typeInto(addInput, "Ba")
		b.wait(fmt.Sprintf(`document.querySelectorAll(%q).length === 3`, addOption))
	}},
	{"details", "/list/Chores/1", func(b *tab) {
		b.wait(`document.querySelector(".comments li") && /\d/.test(document.querySelector(".turn-summary")?.textContent)`)
	}},
	{"when", "/list/Chores/1", touching(`aside [data-field="date"] button`, ".when-days")},
	{"repeat", "/list/Chores/1", touching(factButton("repeat"), ".repeat-sheet")},
	{"chips", "/", func(b *tab) {
		b.typeInto(addInput, far("Bins 4 March 2040 8pm every 2 weeks after completion remind me 1 hour before @tom"))
		b.wait(`document.querySelector(".outsider button") && document.querySelectorAll(".chips .set").length === 3`)
	}},
	{"turns", "/list/Chores/1", touching(`aside :is([data-field="rotation"], [data-field="assignee"]):not([hidden]) button`, `dialog [data-action="swap"]`)},
	{"menu", "/list/Shopping", touching(".list-tools > :last-child", ".list-menu")},
	{"sections", "/list/Shopping", touching(".list-tools > :last-child", ".list-menu .item + .item", ".sections-dialog li")},
	{"edit", "/list/Shopping", touching(".list-tools > :last-child", ".list-menu .item:last-child", ".colours")},
	{"share", "/list/Bills", touching(".list-tools .chip", ".share select")},
	{"links", "/list/Bills", touching(".list-tools .chip", ".share .apart", `dialog [name="secret-name"]`)},
	{"paste", "/list/Shopping", func(b *tab) {
		b.typeInto(addInput, "")
		b.paste("Milk\n200 g flour\n[x] Salt")
		b.wait(query(`.paste .main[aria-disabled="false"]`))
	}},
	{"remind", "/list/Chores/1", func(b *tab) {
		b.pick(`aside [data-field="remind"] select`, "other")
		b.wait(query(".reminder-time"))
	}},
	{"remind-at", "/list/Chores/1", func(b *tab) {
		b.pick(`aside [data-field="remind"] select`, "other")
		touching(".reminder-time .when-scope :last-child", ".when-days")(b)
	}},
	{"by-day", "/list/Shopping?by=day", touching(".by-day a")},
	{"selection", "/", touching(".phone-menu", ".list-menu .item", "li.row .content > a", ".selection")},
	{"upcoming", "/upcoming", touching("li.row")},
	{"board", "/list/Chores?by=board", touching(".board li.row")},
	{"lists", "/lists", touching(".all-lists li")},
	{"news", "/news", touching(".news li")},
	{"settings", "/settings", touching("[role=switch]")},
}

// show brings the phone to a screen in a language.
func (b *tab) show(s phoneScreen, language string) {
	b.t.Helper()
	devTools(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true}) // a new size ends it
	b.eval(draftKeysJS + `.forEach((key) => localStorage.removeItem(key))`)
	b.setLanguage(language)
	b.visit(s.path)
	b.wait(`document.documentElement.lang === "` + language[:2] + `"`)
	s.then(b)
	b.wait(`!document.querySelector(".updating:not([hidden])")`) // it floats over the header until the event stream is open
}

// brokenTextJS lists the controls and headings whose text sticks out of them or of the screen, or breaks inside a word.
const brokenTextJS = `[...([...document.querySelectorAll("dialog")].at(-1) ?? document).querySelectorAll("h1, h2, button, .bar a, nav a, .item, legend")]
	.filter((e) => e.checkVisibility() && !e.closest(".cut")).filter((e) => {
		const box = e.getBoundingClientRect(), texts = document.createTreeWalker(e, NodeFilter.SHOW_TEXT), range = new Range();
		for (let node; (node = texts.nextNode()); ) {
			if (node.parentElement.closest(".cut, select") || node.data.includes("\u00ad")) continue;
			for (const word of node.data.matchAll(/[\p{L}’]+/gu)) {
				range.setStart(node, word.index);
				range.setEnd(node, word.index + word[0].length);
				const parts = [...range.getClientRects()];
				if (parts.some((r) => r.top > parts[0].top + 4 || r.left < box.left - 1 || r.right > box.right + 1)) return true;
			}
		}
	}).map((e) => "broken text: " + e.innerText).join("\n")`

// smallTargetsJS lists the controls that a finger hits in less than 44 pixels of height. It counts a control's label, and the
// ::after that extends a row's link. Chips and links in a sentence are exempt.
const smallTargetsJS = `[...([...document.querySelectorAll("dialog")].at(-1) ?? document).querySelectorAll("a, button, input, select, summary")]
	.filter((e) => e.checkVisibility({visibilityProperty: true}) && !e.closest("p, .chip, .fact.unset, .swiped"))
	.filter((e) => Math.max(e.offsetHeight, e.labels?.[0]?.offsetHeight ?? 0, parseFloat(getComputedStyle(e, "::after").height) || 0) < 44)
	.map((e) => "small target: " + e.outerHTML.slice(0, 100) + " " + e.offsetHeight).join("\n")`

// floatingJS lists the dialogs that are no sheets: they lack the width of the screen, or do not reach its bottom.
const floatingJS = `[...document.querySelectorAll("dialog")]
	.filter((e) => e.offsetWidth < innerWidth || e.getBoundingClientRect().bottom < innerHeight - 1)
	.map((e) => "floating dialog: " + e.ariaLabel).join("\n")`

// The screens of a phone fit 320 pixels in French, which has the longest texts, and in German, which has the longest words.
// PICTURES=DIR also saves them in English.
func TestLongTextsFitASmallPhone(t *testing.T) {
	t.Parallel()
	node, b := eveAtHome(t)
	type look struct {
		language      string
		width, height int64
		colours       string
	}
	looks := []look{{"fr", 320, 640, "light"}, {"de", 320, 640, "dark"}}
	if os.Getenv("PICTURES") != "" {
		looks = append(looks, look{"en-GB", 390, 844, "light"})
	}
	ring := phoneScreen{"reminder", "/", func(b *tab) {
		remindSoon(t, node, "Bills")
		b.wait(`document.querySelector(".ring")`)
	}}
	for _, s := range append(phoneScreens[:len(phoneScreens):len(phoneScreens)], ring) {
		for _, l := range looks {
			b.size(l.width, l.height, l.colours)
			b.step(t, s.name+"-"+l.language, func(t *testing.T) {
				b.show(s, l.language)
				b.saveScreenshot(l.colours)
				if got := b.eval(layoutProblemsJS) + b.eval(brokenTextJS) + b.eval(smallTargetsJS) + b.eval(floatingJS); got != "" {
					t.Errorf("the screen does not fit a small phone: %v", got)
				}
			})
		}
	}
}

// The README shows four screens of a phone side by side. `make pictures` takes them again.
func TestReadmePhone(t *testing.T) {
	dir := os.Getenv("PICTURES")
	if dir == "" {
		t.Skip("PICTURES is not set")
	}
	const width, height, gap, count = 390, 844, 24, 4
	_, b := eveAtHome(t)
	for colours, ground := range map[string]color.RGBA{"light": {0xcd, 0xd6, 0xd2, 0xff}, "dark": {0x30, 0x3b, 0x3e, 0xff}} {
		all := image.NewRGBA(image.Rect(0, 0, count*(width+gap)+gap, height+2*gap))
		draw.Draw(all, all.Bounds(), image.NewUniform(ground), image.Point{}, draw.Src)
		b.size(width, height, colours)
		for i, s := range phoneScreens[:count] {
			b.show(s, "en-GB")
			draw.Draw(all, image.Rect(0, 0, width, height).Add(image.Pt(gap+i*(width+gap), gap)), b.screenshot(), image.Point{}, draw.Src)
		}
		var file bytes.Buffer
		err := png.Encode(&file, all)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, t.Name()+"-"+colours+".png"), file.Bytes(), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
