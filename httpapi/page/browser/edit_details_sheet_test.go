package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
)

// withText is an expression for the first element of a selector whose text begins in some way.
func withText(selector, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].find(e => e.textContent.startsWith(%q))`, selector, text)
}

const detailsMenuButton = "aside .top [aria-haspopup]"

// fromDetailsMenu chooses an item in the menu of the open to-do.
func (b *tab) fromDetailsMenu(text string) {
	b.t.Helper()
	b.click(detailsMenuButton)
	b.clickOn(withText(".details-menu .item", text))
	b.wait(noSheetJS)
}

// waitDetailsMenu waits until the menu of the open to-do offers an item.
func (b *tab) waitDetailsMenu(text string) {
	b.t.Helper()
	b.click(detailsMenuButton)
	b.waitText(".details-menu", text)
	b.keys(kb.Escape)
	b.wait(noSheetJS)
}

// waitHistory waits until the changes of the open to-do have some texts.
func (b *tab) waitHistory(texts ...string) {
	b.t.Helper()
	b.click("aside .last-done button")
	for _, text := range texts {
		b.waitText("dialog .history", text)
	}
	b.saveScreenshot("history")
	b.keys(kb.Escape)
	b.wait(`!document.querySelector("dialog")`)
}

// waitFacts waits for the rows and the chips of the open to-do, in the order in which they are seen.
func (b *tab) waitFacts(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(`[...document.querySelectorAll("aside .fact:not([hidden])")].map((e) => [e, e.getBoundingClientRect()]).sort(([, a], [, b]) => a.y - b.y || a.x - b.x)
			.map(([e]) => e.matches(".unset") ? "(" + e.dataset.field + ")" : e.dataset.field).join(" ")`)
	})
}

func (b *tab) waitFocusOn(selector string) {
	b.t.Helper()
	b.wait(fmt.Sprintf(`document.activeElement.matches(%q)`, selector))
}

func dayButton(days int) string { return fmt.Sprintf(`dialog [data-day=%q]`, day(days)) }

func TestDetailsByFinger(t *testing.T) {
	t.Parallel()
	node, ann, b := sharedHome(t)
	axe := axeCore(t)
	ann.send("POST", "/v1/people", `{"name":"tom"}`)
	b.send("PUT", "/v1/lists/home/shares/tom", `{"may":"write"}`)
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Take out the bins", "date": day(0), "time": "19:00", "repeat": "FREQ=WEEKLY",
		"remind": []string{"PT0S"}, "assignee": "eve", "rotation": []string{"eve", "tom", "ann"}})
	add(t, node, "home", "Book the boiler service")
	call(t, node, "PATCH", "/v1/preferences", object{"default_remind": "-PT15M"})
	want := func(id int, fields, values string) {
		b.t.Helper()
		waitFor(b.t, values, func() string {
			e, got := call(b.t, node, "GET", fmt.Sprint("/v1/lists/home/entries/", id), nil), []string{}
			for field := range strings.FieldsSeq(fields) {
				got = append(got, fmt.Sprint(e[field]))
			}
			return strings.Join(got, " ")
		})
		b.waitQueue(0) // a late reply would put its toast over the next sheet
	}
	look := func(name string) {
		b.t.Helper()
		b.saveScreenshot(name)
		b.checkUncovered(name)
		if got := b.violations(axe) + b.eval(layoutProblemsJS); got != "" {
			b.t.Errorf("the screen %s has faults of access or layout: %s", name, got)
		}
	}
	date := func(days int) string { return time.Now().In(zone).AddDate(0, 0, days).Format("2 January") }
	b.size(390, 844, "light")
	devTools(b, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
	b.visit("/list/home")
	b.idle()

	b.step(t, "day and time, offline", func(t *testing.T) {
		waitFor(t, "true", func() string { return b.eval(savedWritersJS + `.then((all) => all.flat().includes("tom"))`) })
		b.setOffline(true)
		defer b.setOffline(false)
		b.touchMiddle(`main a[href="/list/home/2"]`)
		b.waitFacts("(date) (assignee) (notes) (remind) (repeat) (priority) (tags) (subtasks)")
		b.touchMiddle(`aside [aria-label="When"]`)
		b.touchMiddle(dayButton(3))
		b.eval(`history.back()`)
		b.wait(`!document.querySelector("dialog")`)
		b.waitQueue(0) // Back discards

		b.touchMiddle(`aside [aria-label="When"]`)
		b.wait(`document.querySelector(".when-days .busy[aria-current]") && document.querySelector("[role=switch]").disabled`)
		b.touchMiddle(".when-stepper [aria-label='15 minutes later']") // 9:00
		b.touchMiddle(".when-stepper [aria-label='15 minutes later']")
		b.touchMiddle(dayButton(1))
		b.waitText("dialog .main", "Set to tomorrow, 09:15")
		look("when")
		b.touchMiddle("dialog .main")
		b.waitFacts("date remind (assignee) (notes) (repeat) (priority) (tags) (subtasks)")
		b.setOffline(false)
		want(2, "date time remind", day(1)+" 09:15 [-PT15M]")

		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchMiddle("dialog [role=switch]")
		b.touchMiddle(dayButton(9))
		b.touchMiddle("dialog .main")
		want(2, "date time remind", day(9)+" 09:15 <nil>")
		b.touchMiddle(factButton("repeat"))
		b.touchMiddle(`dialog [aria-label="One more"]`)
		b.touchMiddle("dialog .main")
		want(2, "date repeat", day(9)+" FREQ=WEEKLY;INTERVAL=2")
		b.touchMiddle("aside .notes")
		b.write("Ask for Mr Lee")
		b.fingerAt("touchStart", 195, 50) // a pull down closes the sheet
		b.fingerAt("touchMove", 195, 120)
		b.fingerAt("touchMove", 195, 300)
		b.fingerAt("touchEnd")
		b.wait(`!document.querySelector("aside")`)
		want(2, "notes", "Ask for Mr Lee")
	})
	b.step(t, "turns", func(t *testing.T) {
		b.touchMiddle(`main a[href="/list/home/1"]`)
		b.waitFacts("date remind repeat rotation (notes) (priority) (tags) (subtasks)")
		b.wait(`document.querySelector(".turn-summary > :last-child small").textContent && document.querySelector("main > .sheet").inert`)
		look("details")
		const turns = `aside [data-field="rotation"] button`
		b.touchMiddle(turns)
		b.waitText(".turn-list > :nth-child(2)", "Tom\nNext, on "+date(7))
		b.waitText(".turn-list > :nth-child(3)", "Ann\n"+date(14))
		b.waitText(`[data-action="swap"]`, "Tom today, you on "+date(7))
		b.touchMiddle(`[aria-label="Move Ann"]`)
		look("turns")
		b.touchMiddle(".turn-list > :nth-child(3) .chip")
		want(1, "assignee rotation", "eve [eve ann tom]")
		b.waitFocusOn(".turn-list > :nth-child(2) .chip")
		b.touchMiddle(`[data-action="swap"]`)
		want(1, "assignee rotation", "ann [ann eve tom]")
		b.touchMiddle(turns)
		b.touchMiddle(`[data-action="skip"]`)
		want(1, "assignee date", "ann "+day(7))
		b.touchMiddle(turns)
		b.touchMiddle(`[data-action="morrow"]`)
		want(1, "assignee instead_of", "eve ann")
		b.waitHistory("Handed over to Eve", "Skipped ")
	})
	b.step(t, "a repeat moves once, and ends after a warning", func(t *testing.T) {
		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchMiddle(dayButton(8))
		b.touchMiddle("dialog .main")
		b.waitText(".toasts", "moved only this time")
		want(1, "date time", day(8)+" 19:00")
		next := func() string {
			first := call(t, node, "GET", "/v1/lists/home/entries/1/occurrences", nil)["occurrences"].([]any)[0].(map[string]any)
			return fmt.Sprint(first)
		}
		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchMiddle(".item + .when-common :last-child")
		b.touchMiddle("dialog .main")
		want(1, "date time", day(8)+" 18:00")
		waitFor(t, "map[date:"+day(14)+" time:19:00]", next)
		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchMiddle(everyTime)
		b.touchMiddle("dialog .main")
		waitFor(t, "map[date:"+day(15)+" time:18:00]", next)
		b.size(320, 640, "dark")
		b.setLanguage("de-DE")
		b.waitQueue(0)
		b.visit("/list/home/1")
		b.waitText(".turn-summary", "Du")
		look("german")
		b.touchMiddle(`aside [data-field="date"] button`)
		b.touchMiddle(".when-foot .btn")
		b.waitText(".when-foot", "Ohne Datum enden Wiederholung und Abwechseln.")
		look("warning")
		b.waitQueue(0)
		b.touchMiddle(".when-foot .btn")
		want(1, "repeat rotation", "<nil> <nil>")
	})
}

func TestDetailsByKeyboard(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Renovate", "date": far("2040-03-03"), "time": "23:50", "tags": []string{"diy"}, "priority": 2,
		"notes": "See https://example.org/tiles"})
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Tiles", "parent": 1})
	b := open(t, node, "/list/home")
	b.waitRows("Renovate", "Tiles")
	b.step(t, "Escape leaves the notes, and then returns to the row", func(t *testing.T) {
		b.keys(kb.ArrowDown + "j" + kb.Enter)
		b.waitText("aside .parent", "Renovate")
		b.keys("nBlue" + kb.Escape)
		waitStored(t, node, "home", "notes", "See https://example.org/tiles|Blue")
		b.waitFocusOn(`aside [data-field="notes"]`)
		b.keys("s" + kb.Escape)
		b.waitFacts("notes (date) (remind) (repeat) (priority) (tags) (subtasks)")
		b.keys(kb.Escape)
		b.waitFocusOn(boxOf("Tiles"))
		b.keys(kb.Enter)
		b.click("aside .parent")
		b.waitValue("aside .title", "Renovate")
		b.checkLook(axeCore(t), "parent")
		b.size(1280, 800, "light")
	})
	b.step(t, "arrow keys move in the days, and only the button saves", func(t *testing.T) {
		b.wait(query(factButton("date")))
		b.eval(query(factButton("date")) + ".focus()")
		b.keys(kb.Enter)
		b.wait(`document.querySelector("dialog")`)
		b.keys(strings.Repeat(kb.Tab, 7)) // after the text field, four common days, and the two arrows come first
		b.waitFocusOn(far(`[data-day="2040-03-03"]`))
		b.keys(kb.ArrowUp + kb.ArrowLeft + kb.PageDown + kb.ArrowDown) // 2040 is a leap year
		b.waitFocusOn(far(`[data-day="2040-03-30"][aria-pressed="true"]`))
		b.keys(kb.Tab + kb.Enter + kb.Enter)
		b.waitText("dialog .main", far("Set to Fri 30 Mar 2040, 23:30"))
		b.saveScreenshot("picker")
		b.waitQueue(0)
		waitStored(t, node, "home", "time", "23:50|<nil>")
		b.eval(`document.querySelector("dialog .main").focus()`)
		b.keys(kb.Enter)
		waitStored(t, node, "home", "time", "23:30|<nil>")
		b.waitFact("date", far("Fri 30 Mar 2040, 23:30"))
		b.waitFocusOn(factButton("date"))
	})
	b.step(t, "the menu", func(t *testing.T) {
		b.eval(query(detailsMenuButton) + ".focus()")
		b.keys(kb.Enter + kb.ArrowDown + kb.Escape)
		b.wait(noSheetJS)
		b.waitFocusOn(detailsMenuButton)
		b.keys(kb.Enter + kb.ArrowUp)
		b.saveScreenshot("menu")
		b.keys(kb.Enter) // the last item is Delete
		waitStored(t, node, "home", "title", "")
	})
}
