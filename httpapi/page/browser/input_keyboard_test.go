package browser_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// tabTo presses Tab until an element has the focus.
func (b *tab) tabTo(selector string) {
	b.t.Helper()
	for range 60 {
		if b.eval(fmt.Sprintf(`document.activeElement.matches(%q)`, selector)) == "true" {
			return
		}
		b.keys(kb.Tab)
	}
	b.t.Fatalf("Tab does not reach %s", selector)
}

// The daily tasks need no mouse, and the focus is never lost.
func TestDailyTasksByKeyboard(t *testing.T) {
	t.Parallel()
	node, _, b := sharedHome(t)
	want := func(field, values string) {
		t.Helper()
		waitStored(t, node, "home", field, values)
		b.waitQueue(0)
	}
	add(t, node, "home", "Milk")

	// Open a list, add, tick and undo.
	b.tabTo(`.side a[href="/list/home"]`)
	b.keys(kb.Enter + "aTea" + kb.Enter + kb.Escape)
	want("title", "Milk|Tea")
	b.keys(kb.ArrowDown + " ")
	want("done", "true|false")
	b.keys("u")
	want("done", "false|false")

	// The details take the focus. Space still ticks and moves on.
	b.keys(kb.Home + kb.Enter)
	b.waitFocusOn("aside.details")
	b.keys(" ")
	want("done", "true|false")
	b.keys("u")
	b.waitFocusOn(boxOf("Tea"))
	b.keys(kb.ArrowUp + kb.Enter)
	b.waitFocusOn("aside.details")

	// A date, a person and a note, by Tab.
	b.tabTo(factButton("date"))
	b.keys(kb.Enter)
	b.enterWords("tomorrow")
	want("date", day(1)+"|<nil>")
	b.tabTo(`aside [data-field="assignee"] select`)
	b.keys("E" + kb.Enter)
	want("assignee", "eve|<nil>")
	b.tabTo("aside .notes")
	b.keys("Oat" + kb.Escape + kb.Escape)
	want("notes", "Oat|<nil>")

	// Search, delete the last row, undo, and put back.
	b.keys("/Tea")
	b.waitRows("Tea")
	b.keys(kb.Enter + kb.Delete)
	want("title", "Milk")
	b.waitFocusOn("main .rows")
	b.undoByKeys()
	want("title", "Milk|Tea")
	b.waitRows("Tea")
	b.keys(kb.ArrowDown + kb.Delete)
	want("title", "Milk")
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.waitFocusOn("dialog input")
	b.keys("Trash" + kb.Enter)
	b.waitRows("Tea")
	b.tabTo("li.gone button")
	b.keys(kb.Enter)
	want("title", "Milk|Tea")
	b.waitRows()
	b.waitFocusOn("main .rows")

	// Add in Week.
	b.keys("gu")
	b.tabTo(`header a[href$="week"]`)
	b.keys(kb.Enter)
	b.waitFocusOn(`header a[href$="week"][aria-current]`)
	b.tabTo(column(2) + " h2 button")
	b.keys(kb.Enter + "aHaircut" + kb.Enter + kb.Escape)
	waitFor(t, day(2), func() string { return stored(t, node, "Private", "date") })

	// A new list.
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.waitFocusOn("dialog input")
	b.keys("New list" + kb.Enter)
	b.waitFocusOn("dialog input:not([role])")
	b.keys("Books" + kb.Enter)
	b.waitText("h1", "Books")
}

// unreachedJS begins to record the focus. The function that it defines lists the controls of the top sheet that have not had it.
// The days of a grid are one stop, and so are radio buttons, because the arrows move among them.
const unreachedJS = `((sheet, stops = new Set()) => {
	const stopOf = (e) => e.closest(".when-days") ?? (e.type === "radio" ? e.name : e);
	const controls = [...sheet.querySelectorAll("a[href], button, input, select, summary, textarea")]
		.filter((e) => e.checkVisibility() && !e.matches(":disabled"));
	sheet.addEventListener("focusin", (event) => stops.add(stopOf(event.target)));
	window.unreached = () => controls.filter((e) => !stops.has(stopOf(e))).map((e) => e.outerHTML.slice(0, 100)).join("\n");
	return controls.length;
})([...document.querySelectorAll("aside, dialog")].at(-1))`

// Tab and Shift+Tab each reach every control of the details and of each sheet.
func TestTabReachesEveryControlOfASheet(t *testing.T) {
	t.Parallel()
	_, b := eveAtHome(t)
	names := []string{"details", "when", "repeat", "turns", "menu", "sections", "edit", "share", "links", "paste",
		"remind", "remind-at"}
	isNoSheet := func(s phoneScreen) bool { return !slices.Contains(names, s.name) }
	sheets := slices.DeleteFunc(slices.Clone(phoneScreens), isNoSheet)
	sheets = append(sheets,
		phoneScreen{"chips", "/list/Shopping/1", touching("aside .unset")},
		phoneScreen{"details-menu", "/list/Chores/1", touching(detailsMenuButton, ".details-menu")},
		phoneScreen{"history", "/list/Chores/1", touching("aside .last-done button", ".history time")},
	)
	for _, s := range sheets {
		b.step(t, s.name, func(t *testing.T) {
			b.show(s, "en-GB")
			for _, modifier := range []chromedp.Modifier{chromedp.ModifierNone, chromedp.ModifierShift} {
				if b.eval(unreachedJS) == "0" {
					t.Fatal("the sheet has no controls")
				}
				for presses := 0; presses < 60 && b.evalNow("unreached()") != ""; presses++ {
					b.keysWith(modifier, kb.Tab)
				}
				if got := b.eval("unreached()"); got != "" {
					t.Errorf("Tab with the modifier %v does not reach:\n%s", modifier, got)
				}
			}
		})
	}
}

// A screen reader and a contrast theme get what the symbols and the colours show.
func TestSymbolsAndColoursHaveAlternatives(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Pills", "date": day(0), "priority": 1, "repeat": "FREQ=DAILY", "remind": []string{"-PT15M"}},
	})
	b := open(t, node, "/list/home")
	b.waitLabels("Pills, Today, Priority 1, every day, Remind: 15 minutes before")
	b.expect("region", query(`.toasts[role="status"]`)+".checkVisibility()", "true")

	forced := []*emulation.MediaFeature{{Name: "forced-colors", Value: "active"}, {Name: "prefers-color-scheme", Value: "dark"}}
	devTools(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: forced})
	outline := func(selector string) string { return "getComputedStyle(" + query(selector) + ").outlineStyle" }
	b.keyOn("Pills", kb.Enter)
	b.waitFocusOn("aside.details")
	b.expect("focused details", outline("aside > .top"), "solid")
	b.keys("aTea tomorrow 5pm")
	b.wait(query(".marks mark"))
	b.expect("marks", query(".marks")+".checkVisibility()", "false")
	b.followLink("/settings")
	b.expect("switch", outline(`[role="switch"] i`), "solid")
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.waitFocusOn("dialog input")
	b.expect("palette", outline(`dialog [aria-selected="true"]`), "solid")
}
