package browser_test

import (
	"testing"
	"time"
)

// tapTwice touches the middle of an element, and the same point 0.2 s after an expression has become true.
func (b *tab) tapTwice(selector, changed string) {
	b.t.Helper()
	b.advance(500 * time.Millisecond)
	x, y := b.centre(selector)
	b.tapAt(x, y)
	b.wait(changed)
	b.advance(200 * time.Millisecond)
	b.tapAt(x, y)
}

// Two taps answer one reminder, although the next card takes the place of the first.
func TestSecondTapMissesTheNextReminder(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	lists := []string{"b", "c", "d", "f", "g"}
	for _, list := range lists {
		addItems(t, node, list, []object{{"title": "Chore", "date": day(1), "time": "04:47"}})
	}
	b := open(t, node, "/").asPhone()
	remindSoon(t, node, lists...)
	b.waitText(".ring", "1 of 5")
	b.stopClock()
	const place = `document.querySelector(".ring-next").textContent`

	b.tapTwice(".ring .main", place+` === "1 of 4"`)
	b.expect("done", place, "1 of 4")
	b.tapTwice(".ring fieldset button", place+` === "1 of 3"`)
	b.expect("snoozed", place, "1 of 3")
	b.tapTwice(".ring-next", place+` === "2 of 3"`)
	b.expect("both taps turn the page", place, "3 of 3")
	b.tapTwice(`.ring [aria-label="Close the reminder"]`, place+`.endsWith("of 2")`)
	b.expect("closed", place+`.endsWith("of 2")`, "true")
}

// The second tap on a row lands on the details, where a field would take the focus and a menu would open.
func TestSecondTapMissesTheDetails(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Soap"}, {"title": "Tea"}, {"title": "Eggs"}, {"title": "Milk"}})
	b := open(t, node, "/list/home").asPhone()
	b.wait(query(".arrivals"))
	b.stopClock()
	const isInField = `document.activeElement.matches("input, select, textarea")`

	b.eval(`addEventListener("pointerdown", (down) => (window.pressed = down.target), true)`)
	hitFields := 0
	for _, row := range []string{"1", "2", "3", "4"} {
		b.tapTwice("li.row:nth-child("+row+") .content", query(".details .facts"))
		b.expect("the focus after two taps on row "+row, isInField, "false")
		if b.eval(`pressed.matches(".details :is(select, textarea)")`) == "true" {
			hitFields++
		}
		b.tapOn(`.details [aria-label="Close"]`)
		b.wait("!" + query(".details"))
	}
	if hitFields == 0 {
		t.Error("no second tap has hit a field, so the test needs other rows")
	}
}
