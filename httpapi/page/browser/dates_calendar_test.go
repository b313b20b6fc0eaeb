package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// In Upcoming, the heading of a day has the to-dos of that day only.
func TestUpcomingHeadings(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for days := 1; days <= 30; days++ {
		call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": day(days), "date": day(days)})
	}
	b := open(t, node, "/upcoming")
	b.wait(`document.querySelectorAll("li.row").length === 30`)
	if wrong := b.eval(`[...document.querySelectorAll("ul.list")].filter(l => !l.ariaLabel.includes("–") && l.children.length > 1).map(l => l.ariaLabel)`); wrong != "" {
		t.Errorf("%s has to-dos of other days", wrong)
	}
}

// dayCell returns the selector of a day in the grid of a month.
func dayCell(date string) string { return fmt.Sprintf(`.month-grid button:has([datetime=%q])`, date) }

// Month is a small grid. Below it are all to-dos of the chosen day, which also gets the typed ones.
func TestMonthShowsTheChosenDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	other := day(1)
	if other[:7] != day(0)[:7] {
		other = day(-1) // it is in the same grid
	}
	addMany(t, node, "home", 6, map[string]any{"date": day(0), "time": "08:15"})
	addItems(t, node, "shop", []object{{"title": "Milk", "date": other}})
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/upcoming?by=month")
	b.waitText("li.row", "To-do 00000\n08:15")
	b.wait(`document.querySelectorAll("li.row").length === 6`)
	b.wait(`document.querySelector(".month-grid").offsetHeight < 320`)
	b.wait(`document.querySelector("li.row:nth-child(3)").getBoundingClientRect().bottom < document.querySelector(".rows").getBoundingClientRect().bottom`)

	b.touchMiddle(dayCell(other))
	b.waitRows("Milk")
	b.addLine("Bread")
	waitFor(t, other, func() string {
		return b.eval(`document.querySelector('.month-grid [aria-pressed="true"] time').dateTime`)
	})
	b.waitRows("Bread", "Milk")
	b.wait(query(dayCell(other) + ` [aria-label="2 to do"]`))
	b.touchMiddle(boxOf("Milk"))
	waitStored(t, node, "shop", "done", "true")

	b.touchMiddle(`.turn [aria-label="Later"]`)
	b.waitRows()
	b.wait(`document.querySelector('.month-grid [aria-pressed="true"]').innerText.trim() === "1"`)
	b.touchText(".turn button", "Today")
	b.wait(`document.querySelectorAll("li.row").length === 6`)
}

// Week has the ordinary rows and the add field. A later date of a repeat has no box, and can only be opened.
func TestWeekHasOrdinaryRows(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Plants", "date": day(1), "repeat": "FREQ=DAILY;INTERVAL=3"},
		{"title": "Dentist", "date": day(2)},
		{"title": "Rent", "date": day(8)},
	})
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/upcoming?by=week")
	b.waitRows("Plants", "Dentist", "Plants")
	const later = ".days section:nth-child(5) li.row"
	b.wait(query(later) + `.querySelector("input") === null && document.querySelectorAll("li.row input").length === 2`)
	b.addLine("Milk")
	waitStored(t, node, "home", "date", strings.Join([]string{day(1), day(2), day(8), day(0)}, "|"))
	revs := stored(t, node, "home", "rev")

	b.swipeFrom(later, 300, -170)
	b.wait(`!document.querySelector(".tray")`)
	b.pressAndDrag(cardOf("home", 2), `document.querySelector(".selecting")`, 0)
	b.touchMiddle(later)
	b.size(1280, 800, "light")
	b.click(later)
	x, y := b.centre(later)
	b.mouseAt(input.DispatchMouseEventTypeMousePressed, x, y)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x, y-150)
	b.mouseAt(input.DispatchMouseEventTypeMouseReleased, x, y-150)
	if got := b.eval(`[...document.querySelectorAll(".row.on a, aside .title")].map((e) => e.textContent)`); got != "Dentist" {
		t.Errorf("selected or open: %q, want Dentist", got)
	}
	b.keys(kb.Escape)
	b.click(later)
	b.waitValue("aside .title", "Plants")
	if got := stored(t, node, "home", "rev"); got != revs {
		t.Errorf("the revisions changed from %s to %s", revs, got)
	}

	b.click(boxOf("Plants"))
	waitStored(t, node, "home", "date", strings.Join([]string{day(4), day(2), day(8), day(0)}, "|"))
	b.wait(query(later + " input:not(:checked)"))
	b.click(`.turn [aria-label="Later"]`)
	b.waitRows("Plants", "Rent", "Plants", "Plants")
}

// A page that stayed open overnight adds to the new day.
func TestOpenOvernight(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	before := b.eval(`document.querySelector("h1").textContent`)
	b.shiftDate(24 * time.Hour)
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	b.wait(fmt.Sprintf(`document.querySelector("h1").textContent !== %q`, before))
	b.goToAddField()
	b.write("Milk")
	b.keys(kb.Enter)
	waitFor(t, day(1), func() string { return stored(t, node, "home", "date") })
}
