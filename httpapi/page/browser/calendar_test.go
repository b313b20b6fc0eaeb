package browser_test

import (
	"fmt"
	"testing"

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

// A day in the month view links to all of its to-dos.
func TestCalendarDayLinksToItsToDos(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "home", 6, map[string]any{"date": day(0), "time": "08:15"})
	add(t, node, "home", "Milk tomorrow")
	b := open(t, node, "/upcoming?by=month")
	b.waitText(".grid .now", "8:15 To-do 00000")
	b.waitText(".grid .now", "3 more")
	b.click(".grid .now .soft a")
	b.wait(`document.querySelectorAll("li.row").length === 6`)
}

// A page that stayed open overnight adds to the new day.
func TestOpenOvernight(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	before := b.eval(`document.querySelector("h1").textContent`)
	b.eval(`window.Date = class extends Date { constructor(...args) { super(...(args.length ? args : [Date.now() + 864e5])) } }`)
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	b.wait(fmt.Sprintf(`document.querySelector("h1").textContent !== %q`, before))
	b.goToAddField()
	b.write("Milk")
	b.keys(kb.Enter)
	waitFor(t, day(1), func() string { return stored(t, node, "home", "date") })
}
