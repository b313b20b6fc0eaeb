package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// wordsInput is the text field of the When and Repeat sheets.
const wordsInput = "dialog[open] .when-words input"

// factButton opens the sheet for the date or the repeat of the open to-do.
func factButton(field string) string { return fmt.Sprintf(`aside [data-field=%q] button`, field) }

// factJS is an expression for the date or the repeat of the open to-do, in the words of the page.
func factJS(field string) string {
	return query(factButton(field)) + `?.ariaLabel.replace(/^[^:]*: /, "")`
}

func (b *tab) waitFact(field, want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string { return b.eval(factJS(field)) })
}

// enterWords types into the open sheet, and waits until it closes, refuses the text or asks back.
func (b *tab) enterWords(text string) {
	b.t.Helper()
	b.retype(wordsInput, text)
	b.wait(`!document.querySelector(".when-picker") ||
		[...document.querySelectorAll(".when-picker [role=alert]")].some((e) => e.textContent)`)
}

// replace types another date or repeat for the open to-do.
func (b *tab) replace(field, text string) {
	b.t.Helper()
	b.click(factButton(field))
	b.enterWords(text)
}

// Changing one reminder keeps the others. Removing the date removes what depends on it, and nothing else.
func TestEditReminders(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Dentist", "date": far("2040-03-04"), "time": "09:00",
		"repeat": "FREQ=YEARLY", "repeat_from": "done", "remind": []string{"-P2DT3H", far("2040-01-01T08:00:00Z")}})
	b := open(t, node, "/list/home/1")
	b.wait(`document.querySelector('[data-field="remind"] :checked')?.text === "2 days 3 hours before"`)
	b.eval(`(e => (e.value = "-PT1H", e.dispatchEvent(new Event("change"))))(document.querySelector('[data-field="remind"] select'))`)
	reminders := func() string { return stored(t, node, "home", "remind") }
	waitFor(t, far("[-PT1H 2040-01-01T08:00:00Z]"), reminders)
	b.replace("date", "no date")
	b.press("Remove the date") // it repeats
	waitFor(t, far("[2040-01-01T08:00:00Z]"), reminders)
}

// A person can edit a date or a repeat in the words in which the page shows it.
func TestEditDateAndRepeatAsDisplayed(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Plants", "date": day(-3), "time": "09:00", "repeat": "FREQ=WEEKLY;INTERVAL=2", "repeat_from": "done"})
	b := open(t, node, "/list/home/1")
	edit := func(field, old, now string) {
		t.Helper()
		value := factJS(field)
		b.wait(fmt.Sprintf("%s?.includes(%q)", value, old))
		b.replace(field, strings.Replace(b.eval(value), old, now, 1))
	}
	fields := func() string {
		e := call(t, node, "GET", "/v1/lists/home/entries/1", nil)
		return fmt.Sprintf("%s %s %s %s", e["date"], e["time"], e["repeat"], e["repeat_from"])
	}
	edit("date", "09:00", "14:30")
	edit("repeat", "2 weeks after", "3 weeks after")
	waitFor(t, day(-3)+" 14:30 FREQ=WEEKLY;INTERVAL=3 done", fields)
	b.setLanguage("de-DE")
	b.visit("/list/home/1")
	edit("date", "14:30", "15:45")
	edit("repeat", "3 Wochen", "4 Tage")
	waitFor(t, day(-3)+" 15:45 FREQ=DAILY;INTERVAL=4 done", fields)
}

// Long notes are shown in full, and Back stores what was typed.
func TestNotes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.click("li.row a")
	b.click("aside .notes")
	notes := strings.Repeat("A line\n", 60) + "The end"
	b.write(notes)
	b.wait(`(e => e.scrollHeight === e.clientHeight)(document.querySelector("aside .notes"))`)
	b.eval(`history.back()`)
	waitFor(t, notes, func() string { return stored(t, node, "home", "notes") })
}

// Clicks select several to-dos, and the selection bar changes them.
func TestSelectByClicks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"A", "B", "C", "D"} {
		add(t, node, "home", title)
	}
	b := open(t, node, "/list/home")
	row := func(n int) string { return fmt.Sprintf("li.row:nth-child(%d) .content", n) }
	b.size(390, 844, "light")
	b.fromListMenu("Select or reorder")
	for _, n := range []int{1, 2, 3, 2} {
		b.click(row(n))
	}
	b.waitText(".selection", "2 selected")
	b.press("When")
	b.clickOn(withText(".when-common button", "Tomorrow"))
	waitFor(t, day(1)+"|<nil>|"+day(1)+"|<nil>", func() string { return stored(t, node, "home", "date") })
	b.keys(kb.Escape)

	b.size(1280, 800, "light")
	b.click(row(2), chromedp.ButtonModifiers(chromedp.ModifierCtrl))
	b.click(row(4), chromedp.ButtonModifiers(chromedp.ModifierShift))
	b.waitText(".selection", "3 selected")
	b.press("Delete")
	waitFor(t, "A", func() string { return stored(t, node, "home", "title") })
}
